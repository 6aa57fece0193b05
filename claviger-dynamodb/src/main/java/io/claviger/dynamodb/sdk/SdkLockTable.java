package io.claviger.dynamodb.sdk;

import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.AttributeChange;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoLockTable;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.PrimaryKeyMapper;
import io.claviger.dynamodb.locks.DaemonThreadEventLoop;
import io.claviger.kv.ListOptions;
import io.claviger.kv.ReadConsistency;
import io.claviger.spi.SystemTimeSource;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkPlugin;
import software.amazon.awssdk.core.SdkResponse;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.retries.api.RetryStrategy;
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
import software.amazon.awssdk.services.dynamodb.model.Tag;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemRequest;

/** Reads and writes the items of a table with the AWS SDK. */
public final class SdkLockTable implements DynamoLockTable {
    private final DynamoDbAsyncClient client;
    private final String name;
    private final Runnable onClose;
    private final PrimaryKeyMapper keys;
    private final List<SdkPlugin> plugins;
    private final HedgedRequestSender hedging =
            new HedgedRequestSender(SystemTimeSource.INSTANCE, new DaemonThreadEventLoop());

    /** Whether the SDK has reported that its client is closed. */
    private volatile boolean closed;

    public SdkLockTable(DynamoDbAsyncClient client, String name, Runnable onClose) {
        this(client, name, PrimaryKeyMapper.singleAttribute(), onClose);
    }

    public SdkLockTable(DynamoDbAsyncClient client, String name, PrimaryKeyMapper keys, Runnable onClose) {
        this(client, name, keys, onClose, List.of());
    }

    private SdkLockTable(
            DynamoDbAsyncClient client, String name, PrimaryKeyMapper keys, Runnable onClose, List<SdkPlugin> plugins) {
        this.client = client;
        this.name = name;
        this.keys = keys;
        this.onClose = onClose;
        this.plugins = plugins;
    }

    /**
     * Uses a client of the caller, and never closes it. The requests get Claviger's timeouts and retries. With its own
     * defaults, the SDK would retry a throttled request beyond the timeout, and then report only the timeout.
     */
    public static SdkLockTable borrowing(DynamoDbAsyncClient client, String name, PrimaryKeyMapper keys, int attempts) {
        RetryStrategy retries = retries(attempts);
        SdkPlugin plugin = config -> config.overrideConfiguration(all -> all.retryStrategy(retries));
        return new SdkLockTable(client, name, keys, () -> {}, List.of(plugin));
    }

    /** Returns how the SDK retries a request after an error, with at most this many attempts. */
    public static RetryStrategy retries(int attempts) {
        return AwsRetryStrategy.standardRetryStrategy().toBuilder()
                .maxAttempts(attempts)
                .retryOnException(NetworkErrorFormatter::isNettyFailure)
                .build();
    }

    @Override
    public CompletableFuture<DynamoOutcome> write(ConditionalItemWrite write, long timeoutNanos) {
        return switch (write.kind()) {
            case UPDATE -> update(write, timeoutNanos, keys);
            case PUT -> put(write, timeoutNanos);
            case DELETE -> delete(write, timeoutNanos);
        };
    }

    @Override
    public CompletableFuture<DynamoOutcome> read(String key, long timeoutNanos) {
        return read(keys.of(key), true, timeoutNanos);
    }

    CompletableFuture<DynamoOutcome> read(Map<String, AttributeValue> key, boolean consistent, long timeoutNanos) {
        return call(
                timeoutNanos,
                timeouts -> client.getItem(GetItemRequest.builder()
                        .tableName(name)
                        .key(key)
                        .consistentRead(consistent)
                        .overrideConfiguration(timeouts)
                        .build()),
                response -> success(response.hasItem(), response.item(), response));
    }

    @Override
    public CompletableFuture<DynamoOutcome> list(String prefix, String after, long timeoutNanos) {
        AttributeValue partition = keys.of("").get(DynalockRecord.ID);
        if (partition != null) {
            return new SdkKeyValueTable(this, name, partition.s())
                    .list(prefix, after, ListOptions.MAX_LIMIT, ReadConsistency.CONSISTENT, timeoutNanos);
        }
        return hedging.call(timeoutNanos, leftNanos -> scan(prefix, after, leftNanos));
    }

    @Override
    public CompletableFuture<DynamoOutcome> scan(String prefix, String after, long timeoutNanos) {
        ScanRequest.Builder request = ScanRequest.builder().tableName(name).consistentRead(true);
        if (!prefix.isEmpty()) {
            request.filterExpression("begins_with(#k, :k)")
                    .expressionAttributeNames(Map.of("#k", KEY))
                    .expressionAttributeValues(Map.of(":k", AttributeValue.fromS(prefix)));
        }
        if (!after.isEmpty()) {
            request.exclusiveStartKey(keys.of(after));
        }
        ScanRequest scan = request.build();
        return callOnce(
                timeoutNanos,
                timeouts -> client.scan(
                        scan.toBuilder().overrideConfiguration(timeouts).build()),
                response -> new DynamoOutcome.ItemPage(
                        response.items().stream()
                                .map(AttributeValueConverter::item)
                                .toList(),
                        Optional.ofNullable(response.lastEvaluatedKey().get(KEY))
                                .map(AttributeValue::s)));
    }

    DynamoDbAsyncClient client() {
        return client;
    }

    /** Describes the table. The future fails with the SDK's exception. */
    public CompletableFuture<DescribeTableResponse> describe(DescribeTableRequest request) {
        return client.describeTable(request);
    }

    /** Reads the first page of the table's tags. The future fails with the SDK's exception. */
    public CompletableFuture<Map<String, String>> tags(String arn, Duration timeout) {
        return client.listTagsOfResource(request ->
                        request.resourceArn(arn).overrideConfiguration(limits -> limits.apiCallTimeout(timeout)))
                .thenApply(response -> response.tags().stream().collect(Collectors.toMap(Tag::key, Tag::value)));
    }

    /** Updates an item whose primary key comes from another mapping. */
    CompletableFuture<DynamoOutcome> update(ConditionalItemWrite write, long timeoutNanos, PrimaryKeyMapper found) {
        DynamoExpressionBuilder expressions = new DynamoExpressionBuilder();
        UpdateItemRequest request = UpdateItemRequest.builder()
                .tableName(name)
                .key(found.of(write.key()))
                .updateExpression(expressions.update(write.changes()))
                .conditionExpression(expressions.condition(write.condition()))
                .expressionAttributeNames(expressions.names())
                .expressionAttributeValues(expressions.values())
                .returnValues(ReturnValue.ALL_NEW)
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD)
                .build();
        return call(
                timeoutNanos,
                timeouts -> client.updateItem(
                        request.toBuilder().overrideConfiguration(timeouts).build()),
                response -> success(true, response.attributes(), response));
    }

    private CompletableFuture<DynamoOutcome> put(ConditionalItemWrite write, long timeoutNanos) {
        Map<String, AttributeValue> item = new HashMap<>(keys.of(write.key()));
        for (AttributeChange change : write.changes()) {
            AttributeChange.Set set = (AttributeChange.Set) change;
            item.put(set.path().steps().get(0), AttributeValueConverter.of(set.value()));
        }
        DynamoExpressionBuilder expressions = new DynamoExpressionBuilder();
        PutItemRequest.Builder request = PutItemRequest.builder()
                .tableName(name)
                .item(item)
                .conditionExpression(expressions.condition(write.condition()))
                .expressionAttributeNames(expressions.names())
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD);
        if (!expressions.values().isEmpty()) {
            request.expressionAttributeValues(expressions.values());
        }
        PutItemRequest put = request.build();
        return call(
                timeoutNanos,
                timeouts -> client.putItem(
                        put.toBuilder().overrideConfiguration(timeouts).build()),
                response -> success(true, item, response));
    }

    private CompletableFuture<DynamoOutcome> delete(ConditionalItemWrite write, long timeoutNanos) {
        DynamoExpressionBuilder expressions = new DynamoExpressionBuilder();
        DeleteItemRequest request = DeleteItemRequest.builder()
                .tableName(name)
                .key(keys.of(write.key()))
                .conditionExpression(expressions.condition(write.condition()))
                .expressionAttributeNames(expressions.names())
                .expressionAttributeValues(expressions.values())
                .returnValuesOnConditionCheckFailure(ReturnValuesOnConditionCheckFailure.ALL_OLD)
                .build();
        return call(
                timeoutNanos,
                timeouts -> client.deleteItem(
                        request.toBuilder().overrideConfiguration(timeouts).build()),
                response -> success(false, Map.of(), response));
    }

    static DynamoOutcome success(boolean found, Map<String, AttributeValue> item, SdkResponse response) {
        return new DynamoOutcome.Success(
                found ? Optional.of(AttributeValueConverter.item(item)) : Optional.empty(),
                serviceMillis(response.sdkHttpResponse()));
    }

    /** Returns DynamoDB's time from the header of a response, in milliseconds since 1970; 0 = unknown. */
    public static long serviceMillis(@Nullable SdkHttpResponse response) {
        Optional<String> date = response == null ? Optional.empty() : response.firstMatchingHeader("Date");
        try {
            return date.map(text -> ZonedDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME)
                            .toInstant()
                            .toEpochMilli())
                    .orElse(0L);
        } catch (DateTimeParseException otherServer) {
            return 0;
        }
    }

    /**
     * Makes a call.
     *
     * @param request sends one copy of the request, with the given timeouts
     */
    <R> CompletableFuture<DynamoOutcome> call(
            long timeoutNanos,
            Function<AwsRequestOverrideConfiguration, CompletableFuture<R>> request,
            Function<R, DynamoOutcome> reader) {
        return hedging.call(timeoutNanos, leftNanos -> callOnce(leftNanos, request, reader));
    }

    private <R> CompletableFuture<DynamoOutcome> callOnce(
            long timeoutNanos,
            Function<AwsRequestOverrideConfiguration, CompletableFuture<R>> request,
            Function<R, DynamoOutcome> reader) {
        boolean closedBefore = closed;
        CompletableFuture<R> pending = send(request, timeoutNanos);
        CompletableFuture<DynamoOutcome> outcome =
                pending.thenApply(reader).exceptionally(failure -> failed(UserCallbacks.cause(failure), closedBefore));
        // Frees the connection of a copy that is no longer needed.
        outcome.whenComplete((any, cancelled) -> pending.cancel(false));
        return outcome;
    }

    private <R> CompletableFuture<R> send(
            Function<AwsRequestOverrideConfiguration, CompletableFuture<R>> request, long timeoutNanos) {
        Duration timeout = Duration.ofNanos(Math.max(1_000_000, timeoutNanos));
        try {
            // The second timeout replaces a shorter one of the caller's client.
            return request.apply(AwsRequestOverrideConfiguration.builder()
                    .apiCallTimeout(timeout)
                    .apiCallAttemptTimeout(timeout)
                    .plugins(plugins)
                    .build());
        } catch (RuntimeException notSent) {
            return CompletableFuture.failedFuture(notSent);
        }
    }

    private DynamoOutcome failed(Throwable failure, boolean closedBefore) {
        DynamoOutcome outcome = classify(failure, closedBefore);
        if (!SdkExceptionClassifier.hidesAttempts(failure)) {
            return outcome;
        }
        // An earlier attempt may have taken effect (K4).
        if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
            return new DynamoOutcome.ConditionFailed(refused.item(), true, refused.serviceMillis());
        }
        return outcome instanceof DynamoOutcome.Failed failed ? failed.perhapsDone() : outcome;
    }

    private DynamoOutcome classify(Throwable failure, boolean closedBefore) {
        if (failure instanceof ConditionalCheckFailedException refused) {
            Optional<DynamoItem> item =
                    refused.hasItem() ? Optional.of(AttributeValueConverter.item(refused.item())) : Optional.empty();
            SdkHttpResponse response = refused.awsErrorDetails() == null
                    ? null
                    : refused.awsErrorDetails().sdkHttpResponse();
            return new DynamoOutcome.ConditionFailed(
                    item, SdkExceptionClassifier.mayBeRepeated(refused), serviceMillis(response));
        } else if (failure instanceof TransactionCanceledException cancelled
                && !cancelled.cancellationReasons().isEmpty()) {
            return SdkKeyValueTable.cancelled(cancelled, name);
        }
        DynamoOutcome.Failed failed = SdkExceptionClassifier.classify(failure, name);
        if (SdkExceptionClassifier.isClosed(failure)) {
            closed = true;
            // The SDK client was closed during this request, so its first attempt may have arrived. Later requests are
            // not sent at all.
            return closedBefore
                    ? failed
                    : new DynamoOutcome.Failed(DynamoOutcome.WriteEffect.PERHAPS_DONE, failed.message());
        }
        return failed;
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
