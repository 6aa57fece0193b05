package io.claviger.dynamodb.sdk;

import io.claviger.dynamodb.items.Change;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.Item;
import io.claviger.dynamodb.items.Keys;
import io.claviger.dynamodb.items.Outcome;
import io.claviger.dynamodb.items.Table;
import io.claviger.dynamodb.items.Write;
import io.claviger.kv.ListOptions;
import io.claviger.kv.ReadConsistency;
import io.claviger.spi.Callbacks;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.SdkResponse;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.DeleteItemRequest;
import software.amazon.awssdk.services.dynamodb.model.DescribeTableRequest;
import software.amazon.awssdk.services.dynamodb.model.DescribeTableResponse;
import software.amazon.awssdk.services.dynamodb.model.GetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.PutItemRequest;
import software.amazon.awssdk.services.dynamodb.model.ReturnValue;
import software.amazon.awssdk.services.dynamodb.model.ReturnValuesOnConditionCheckFailure;
import software.amazon.awssdk.services.dynamodb.model.ScanRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemRequest;

/** Reads and writes the items of a table with the AWS SDK. */
public final class SdkTable implements Table {
    /** The longest time for one attempt: 1 s. If a response is lost, the next attempt begins after that time. */
    private static final long ATTEMPT_NANOS = 1_000_000_000L;

    /** The timeout of a call leaves room for at least this many attempts. */
    private static final long ATTEMPTS = 2;

    private final DynamoDbAsyncClient client;
    private final String name;
    private final Runnable onClose;
    private final Keys keys;

    /** Whether the SDK has said that its client is closed. */
    private volatile boolean closed;

    public SdkTable(DynamoDbAsyncClient client, String name, Runnable onClose) {
        this(client, name, Keys.whole(), onClose);
    }

    public SdkTable(DynamoDbAsyncClient client, String name, Keys keys, Runnable onClose) {
        this.client = client;
        this.name = name;
        this.keys = keys;
        this.onClose = onClose;
    }

    @Override
    public CompletableFuture<Outcome> write(Write write, long timeoutNanos) {
        return switch (write.kind()) {
            case UPDATE -> write(write, timeoutNanos, keys);
            case PUT -> outcome(() -> put(write, timeoutNanos));
            case DELETE -> outcome(() -> delete(write, timeoutNanos));
        };
    }

    @Override
    public CompletableFuture<Outcome> read(String key, long timeoutNanos) {
        GetItemRequest request = GetItemRequest.builder()
                .tableName(name)
                .key(keys.of(key))
                .consistentRead(true)
                .overrideConfiguration(limits(timeoutNanos))
                .build();
        return outcome(
                () -> client.getItem(request).thenApply(answer -> done(answer.hasItem(), answer.item(), answer)));
    }

    @Override
    public CompletableFuture<Outcome> list(String prefix, String after, long timeoutNanos) {
        AttributeValue partition = keys.of("").get(DynalockRecord.ID);
        if (partition != null) {
            return new SdkRecords(this, name, partition.s())
                    .list(prefix, after, ListOptions.MAX_LIMIT, ReadConsistency.CONSISTENT, timeoutNanos);
        }
        ScanRequest.Builder request =
                ScanRequest.builder().tableName(name).consistentRead(true).overrideConfiguration(limits(timeoutNanos));
        if (!prefix.isEmpty()) {
            request.filterExpression("begins_with(#k, :k)")
                    .expressionAttributeNames(Map.of("#k", KEY))
                    .expressionAttributeValues(Map.of(":k", AttributeValue.fromS(prefix)));
        }
        if (!after.isEmpty()) {
            request.exclusiveStartKey(keys.of(after));
        }
        return outcome(() -> client.scan(request.build())
                .thenApply(answer -> new Outcome.Listed(
                        answer.items().stream().map(Attributes::item).toList(),
                        Optional.ofNullable(answer.lastEvaluatedKey().get(KEY)).map(AttributeValue::s))));
    }

    DynamoDbAsyncClient client() {
        return client;
    }

    /** Describes the table. The future fails with the SDK's exception. */
    public CompletableFuture<DescribeTableResponse> describe(DescribeTableRequest request) {
        return client.describeTable(request);
    }

    /** Updates an item whose primary key comes from another mapping. */
    CompletableFuture<Outcome> write(Write update, long timeoutNanos, Keys others) {
        return outcome(() -> update(update, timeoutNanos, others));
    }

    private CompletableFuture<Outcome> update(Write write, long timeoutNanos, Keys found) {
        Expressions expressions = new Expressions();
        UpdateItemRequest request = UpdateItemRequest.builder()
                .tableName(name)
                .key(found.of(write.key()))
                .updateExpression(expressions.update(write.changes()))
                .conditionExpression(expressions.condition(write.condition()))
                .expressionAttributeNames(expressions.names())
                .expressionAttributeValues(expressions.values())
                .returnValues(ReturnValue.ALL_NEW)
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD)
                .overrideConfiguration(limits(timeoutNanos))
                .build();
        return client.updateItem(request).thenApply(answer -> done(true, answer.attributes(), answer));
    }

    private CompletableFuture<Outcome> put(Write write, long timeoutNanos) {
        Map<String, AttributeValue> item = new HashMap<>(keys.of(write.key()));
        for (Change change : write.changes()) {
            Change.Set set = (Change.Set) change;
            item.put(set.path().steps().get(0), Attributes.of(set.value()));
        }
        Expressions expressions = new Expressions();
        PutItemRequest.Builder request = PutItemRequest.builder()
                .tableName(name)
                .item(item)
                .conditionExpression(expressions.condition(write.condition()))
                .expressionAttributeNames(expressions.names())
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD)
                .overrideConfiguration(limits(timeoutNanos));
        if (!expressions.values().isEmpty()) {
            request.expressionAttributeValues(expressions.values());
        }
        return client.putItem(request.build()).thenApply(answer -> done(true, item, answer));
    }

    private CompletableFuture<Outcome> delete(Write write, long timeoutNanos) {
        Expressions expressions = new Expressions();
        DeleteItemRequest request = DeleteItemRequest.builder()
                .tableName(name)
                .key(keys.of(write.key()))
                .conditionExpression(expressions.condition(write.condition()))
                .expressionAttributeNames(expressions.names())
                .expressionAttributeValues(expressions.values())
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD)
                .overrideConfiguration(limits(timeoutNanos))
                .build();
        return client.deleteItem(request).thenApply(answer -> done(false, Map.of(), answer));
    }

    static Outcome done(boolean found, Map<String, AttributeValue> item, SdkResponse answer) {
        return new Outcome.Done(
                found ? Optional.of(Attributes.item(item)) : Optional.empty(), serviceMillis(answer.sdkHttpResponse()));
    }

    /** Returns DynamoDB's time from the header of a response, in milliseconds since 1970; 0 = unknown. */
    public static long serviceMillis(@Nullable SdkHttpResponse answer) {
        Optional<String> date = answer == null ? Optional.empty() : answer.firstMatchingHeader("Date");
        try {
            return date.map(text -> ZonedDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME)
                            .toInstant()
                            .toEpochMilli())
                    .orElse(0L);
        } catch (DateTimeParseException otherServer) {
            return 0;
        }
    }

    CompletableFuture<Outcome> outcome(Supplier<CompletableFuture<Outcome>> call) {
        boolean closedBefore = closed;
        CompletableFuture<Outcome> asked;
        try {
            asked = call.get();
        } catch (RuntimeException notSent) {
            asked = CompletableFuture.failedFuture(notSent);
        }
        return asked.exceptionally(failure -> failed(Callbacks.cause(failure), closedBefore));
    }

    private Outcome failed(Throwable failure, boolean closedBefore) {
        if (failure instanceof ConditionalCheckFailedException refused) {
            Optional<Item> item = refused.hasItem() ? Optional.of(Attributes.item(refused.item())) : Optional.empty();
            SdkHttpResponse answer = refused.awsErrorDetails() == null
                    ? null
                    : refused.awsErrorDetails().sdkHttpResponse();
            return new Outcome.Refused(item, SdkFailures.attempts(refused) > 1, serviceMillis(answer));
        } else if (failure instanceof TransactionCanceledException cancelled) {
            return SdkRecords.cancelled(cancelled, name);
        }
        Outcome.Failed failed = SdkFailures.failed(failure, name);
        if (SdkFailures.isClosed(failure)) {
            closed = true;
            // The SDK client was closed during this request, so its first attempt may have arrived. Later requests are
            // not sent at all.
            return closedBefore ? failed : new Outcome.Failed(Outcome.Kind.PERHAPS_DONE, failed.message());
        }
        return failed;
    }

    static Consumer<AwsRequestOverrideConfiguration.Builder> limits(long timeoutNanos) {
        Duration call = Duration.ofNanos(Math.max(1_000_000, timeoutNanos));
        Duration attempt = Duration.ofNanos(Math.min(ATTEMPT_NANOS, call.toNanos() / ATTEMPTS));
        return limits -> limits.apiCallTimeout(call).apiCallAttemptTimeout(attempt);
    }

    @Override
    public String toString() {
        return "DynamoDB table " + name;
    }

    @Override
    public void close() {
        onClose.run();
    }
}
