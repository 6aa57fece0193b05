package io.claviger.dynamodb.sdk;

import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.KeyValueTable;
import io.claviger.dynamodb.items.PrimaryKeyMapper;
import io.claviger.dynamodb.items.RecordTable;
import io.claviger.dynamodb.items.WriteCondition;
import io.claviger.kv.ReadConsistency;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.ConditionCheck;
import software.amazon.awssdk.services.dynamodb.model.QueryRequest;
import software.amazon.awssdk.services.dynamodb.model.QueryResponse;
import software.amazon.awssdk.services.dynamodb.model.ReturnValuesOnConditionCheckFailure;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.services.dynamodb.model.Update;

/** Reads and writes the records of a partition with the AWS SDK. */
public final class SdkKeyValueTable implements KeyValueTable {
    private static final String CONDITION_FAILED = "ConditionalCheckFailed";
    private static final String NO_ERROR = "None";

    private final SdkLockTable table;
    private final String name;
    private final String partition;
    private final PrimaryKeyMapper keys;

    public SdkKeyValueTable(SdkLockTable table, String name, String partition) {
        this(table, name, partition, PrimaryKeyMapper.records(partition));
    }

    /** Returns the items of a table that has no sort key, and so no partition to list. */
    public static RecordTable withoutPartition(SdkLockTable table, String name) {
        return new SdkKeyValueTable(table, name, "", PrimaryKeyMapper.singleAttribute());
    }

    private SdkKeyValueTable(SdkLockTable table, String name, String partition, PrimaryKeyMapper keys) {
        this.table = table;
        this.name = name;
        this.partition = partition;
        this.keys = keys;
    }

    @Override
    public CompletableFuture<DynamoOutcome> read(String key, ReadConsistency consistency, long timeoutNanos) {
        return table.read(keys.of(key), consistency == ReadConsistency.CONSISTENT, timeoutNanos);
    }

    @Override
    public CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos) {
        return table.update(write, timeoutNanos, keys);
    }

    @Override
    public CompletableFuture<DynamoOutcome> writeIf(
            String otherKey, WriteCondition other, ConditionalItemWrite write, long timeoutNanos) {
        TransactWriteItemsRequest request = TransactWriteItemsRequest.builder()
                .transactItems(
                        TransactWriteItem.builder()
                                .conditionCheck(check(otherKey, other))
                                .build(),
                        TransactWriteItem.builder().update(update(write)).build())
                // With one idempotency token, DynamoDB treats all copies as one transaction.
                .clientRequestToken(UUID.randomUUID().toString())
                .build();
        return table.call(
                timeoutNanos,
                timeouts -> table.client()
                        .transactWriteItems(request.toBuilder()
                                .overrideConfiguration(timeouts)
                                .build()),
                response -> SdkLockTable.success(false, Map.of(), response));
    }

    private ConditionCheck check(String key, WriteCondition condition) {
        DynamoExpressionBuilder expressions = new DynamoExpressionBuilder();
        return ConditionCheck.builder()
                .tableName(name)
                .key(keys.of(key))
                .conditionExpression(expressions.condition(condition))
                .expressionAttributeNames(expressions.names())
                .expressionAttributeValues(expressions.values())
                .build();
    }

    private Update update(ConditionalItemWrite write) {
        DynamoExpressionBuilder expressions = new DynamoExpressionBuilder();
        return Update.builder()
                .tableName(name)
                .key(keys.of(write.key()))
                .updateExpression(expressions.update(write.changes()))
                .conditionExpression(expressions.condition(write.condition()))
                .expressionAttributeNames(expressions.names())
                .expressionAttributeValues(expressions.values())
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD)
                .build();
    }

    /** Returns the outcome of a cancelled transaction of {@link #writeIf}. */
    static DynamoOutcome cancelled(TransactionCanceledException cancelled, String table) {
        List<CancellationReason> reasons = cancelled.cancellationReasons();
        for (CancellationReason reason : reasons) {
            if (!NO_ERROR.equals(reason.code()) && !CONDITION_FAILED.equals(reason.code())) {
                return SdkExceptionClassifier.cancelled(
                        cancelled,
                        Objects.toString(reason.code(), ""),
                        Objects.toString(reason.message(), "without a reason"),
                        table);
            }
        }
        boolean held = NO_ERROR.equals(reasons.get(0).code());
        CancellationReason record = reasons.get(reasons.size() - 1);
        Optional<DynamoItem> item = record.hasItem() && !record.item().isEmpty()
                ? Optional.of(AttributeValueConverter.item(record.item()))
                : Optional.empty();
        return held
                ? new DynamoOutcome.ConditionFailed(item, SdkExceptionClassifier.mayBeRepeated(cancelled), 0)
                : new DynamoOutcome.GuardFailed(item);
    }

    @Override
    public CompletableFuture<DynamoOutcome> list(
            String prefix, String after, int limit, ReadConsistency consistency, long timeoutNanos) {
        QueryRequest.Builder request = QueryRequest.builder()
                .tableName(name)
                .limit(limit)
                .consistentRead(consistency == ReadConsistency.CONSISTENT);
        if (prefix.isEmpty()) {
            request.keyConditionExpression("#i = :i")
                    .expressionAttributeNames(Map.of("#i", DynalockRecord.ID))
                    .expressionAttributeValues(Map.of(":i", AttributeValue.fromS(partition)));
        } else {
            request.keyConditionExpression("#i = :i AND begins_with(#n, :n)")
                    .expressionAttributeNames(Map.of("#i", DynalockRecord.ID, "#n", DynalockRecord.NAME))
                    .expressionAttributeValues(
                            Map.of(":i", AttributeValue.fromS(partition), ":n", AttributeValue.fromS(prefix)));
        }
        if (!after.isEmpty()) {
            request.exclusiveStartKey(keys.of(after));
        }
        QueryRequest query = request.build();
        return table.call(
                timeoutNanos,
                timeouts -> table.client()
                        .query(query.toBuilder().overrideConfiguration(timeouts).build()),
                SdkKeyValueTable::toPage);
    }

    private static DynamoOutcome toPage(QueryResponse response) {
        AttributeValue last = response.lastEvaluatedKey().get(DynalockRecord.NAME);
        return new DynamoOutcome.ItemPage(
                response.items().stream().map(AttributeValueConverter::item).toList(),
                last == null ? Optional.empty() : Optional.of(last.s()));
    }
}
