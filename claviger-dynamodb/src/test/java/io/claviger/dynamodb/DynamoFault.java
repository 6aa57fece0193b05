package io.claviger.dynamodb;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.claviger.dynamodb.FaultyHttpClient.Answer;
import io.claviger.dynamodb.FaultyHttpClient.Incident;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * A fault of a single request to DynamoDB, for a {@link FaultyHttpClient}.
 *
 * @param effect sends the request, if at all, and returns the answer for the client
 */
public record DynamoFault(String name, Function<Incident, CompletableFuture<Answer>> effect) {
    static final String TRANSACTION = "TransactWriteItems";
    static final Set<String> WRITES = Set.of("PutItem", "UpdateItem", "DeleteItem", TRANSACTION);

    static final Duration TRANSACTION_LENGTH = Duration.ofMillis(20);

    private static final Answer INTERNAL = error(500, "InternalServerError", "");

    /** Lets a request pass. */
    static final DynamoFault NONE = new DynamoFault("none", Incident::send);

    // -------------------------------------------------------------------------------- the request is not applied

    static final DynamoFault CUT = new DynamoFault("cut", request -> cut());
    static final DynamoFault SERVER_ERROR = refusal("server error", INTERNAL);

    /** A load balancer answers instead of the service. */
    static final DynamoFault UNAVAILABLE = refusal("unavailable", Answer.of(503, "Service Unavailable"));

    /** A table with provisioned capacity gets too many requests. */
    static final DynamoFault OVER_CAPACITY =
            refusal("over capacity", error(400, "ProvisionedThroughputExceededException", ""));

    /** A table that is billed by request gets too many of them. */
    static final DynamoFault THROTTLED = refusal("throttled", error(400, "ThrottlingException", ""));

    /** The account has reached its quota of throughput. */
    static final DynamoFault OVER_QUOTA = refusal("over quota", error(400, "RequestLimitExceeded", ""));

    /** Temporary credentials have expired. */
    static final DynamoFault EXPIRED = refusal("expired", error(400, "ExpiredTokenException", ""));

    /** A permission was withdrawn. */
    static final DynamoFault DENIED = refusal("denied", error(400, "AccessDeniedException", ""));

    /** The table was deleted. */
    static final DynamoFault NO_TABLE = refusal("no table", error(400, "ResourceNotFoundException", ""));

    /** The tags of a table have not arrived yet, as in its first seconds. Only for {@code ListTagsOfResource}. */
    static final DynamoFault LATE_TAGS = refusal("late tags", Answer.of(200, "{\"Tags\":[]}"));

    /** A partition throttles one item of a transaction. The SDK does not retry. Only for transactions. */
    static final DynamoFault TRANSACTION_THROTTLED = refusal(
            "transaction throttled",
            error(
                    400,
                    "TransactionCanceledException",
                    ",\"CancellationReasons\":[{\"Code\":\"None\"},{\"Code\":\"ThrottlingError\"}]"));

    /** Another transaction uses the item. Only for writes. */
    static final DynamoFault TRANSACTION_CONFLICT = new DynamoFault(
            "transaction conflict",
            request -> CompletableFuture.completedFuture(
                    request.operation.equals(TRANSACTION)
                            ? error(
                                    400,
                                    "TransactionCanceledException",
                                    ",\"CancellationReasons\":[{\"Code\":\"None\"},{\"Code\":\"TransactionConflict\"}]")
                            : error(400, "TransactionConflictException", "")));

    /** The service is still processing a copy of the request. Only for transactions. */
    static final DynamoFault TRANSACTION_IN_PROGRESS =
            refusal("transaction in progress", error(400, "TransactionInProgressException", ""));

    private static Answer error(int status, String type, String details) {
        return Answer.of(status, "{\"__type\":\"" + type + "\",\"message\":\"simulated\"" + details + "}");
    }

    private static DynamoFault refusal(String name, Answer response) {
        return new DynamoFault(name, request -> CompletableFuture.completedFuture(response));
    }

    private static CompletableFuture<Answer> cut() {
        return CompletableFuture.failedFuture(new IOException("The connection was closed during the request"));
    }

    // -------------------------------------------------------------------------------- the request is applied

    static final DynamoFault APPLIED_BUT_ERROR =
            new DynamoFault("applied but error", request -> request.send().thenApply(real -> INTERNAL));

    static final DynamoFault APPLIED_BUT_CUT =
            new DynamoFault("applied but cut", request -> request.send().thenCompose(real -> cut()));

    /** The request arrives late, even if its client has given up by then. */
    static DynamoFault slowRequest(Duration delay) {
        return new DynamoFault("slow request", request -> request.send(delay));
    }

    static DynamoFault slowAnswer(Duration delay) {
        return new DynamoFault(
                "slow answer",
                request -> request.send()
                        .thenApplyAsync(real -> real, CompletableFuture.delayedExecutor(delay.toNanos(), NANOSECONDS)));
    }

    /** The connection breaks, so the request seems lost. But it arrives later. */
    static DynamoFault late(Duration delay) {
        return new DynamoFault("late", request -> {
            request.send(delay);
            return cut();
        });
    }

    /** A copy of the request arrives later. */
    static DynamoFault duplicated(Duration delay) {
        return new DynamoFault("duplicated", request -> {
            request.send(delay);
            return request.send();
        });
    }

    /** An eventually consistent read is answered like the first equal one that had this fault. Only for reads. */
    static DynamoFault staleReads() {
        Map<String, Answer> first = new ConcurrentHashMap<>();
        return new DynamoFault(
                "stale",
                request -> request.send()
                        .thenApply(real -> request.body.contains("\"ConsistentRead\":true")
                                ? real
                                : first.computeIfAbsent(request.body, none -> real)));
    }

    /**
     * Applies DynamoDB's rule that the emulator lacks: while a transaction runs, other writes of its items are refused. Only
     * for writes.
     *
     * @param length how long a transaction takes
     */
    static DynamoFault conflicts(Duration length) {
        Set<JsonElement> busy = new HashSet<>();
        return new DynamoFault("conflicts", request -> {
            List<JsonElement> keys = keys(JsonParser.parseString(request.body).getAsJsonObject());
            synchronized (busy) {
                if (keys.stream().anyMatch(busy::contains)) {
                    return TRANSACTION_CONFLICT.effect().apply(request);
                } else if (!request.operation.equals(TRANSACTION)) {
                    return request.send();
                }
                busy.addAll(keys);
            }
            return request.send(length).whenComplete((response, failure) -> {
                synchronized (busy) {
                    keys.forEach(busy::remove);
                }
            });
        });
    }

    private static List<JsonElement> keys(JsonObject request) {
        if (!request.has("TransactItems")) {
            return request.has("Key") ? List.of(request.get("Key")) : List.of();
        }
        return request.getAsJsonArray("TransactItems").asList().stream()
                .flatMap(item -> item.getAsJsonObject().asMap().values().stream())
                .map(action -> action.getAsJsonObject().get("Key"))
                .toList();
    }

    /** Selects random faults for some requests. They depend only on the seed and on the order of the operations. */
    static Function<String, DynamoFault> random(long seed, int percent, Duration longest) {
        SplittableRandom requests = new SplittableRandom(seed);
        DynamoFault conflicts = conflicts(TRANSACTION_LENGTH);
        return operation -> {
            SplittableRandom random = requests.split();
            if (random.nextInt(100) >= percent) {
                return WRITES.contains(operation) ? conflicts : NONE;
            }
            Duration delay = Duration.ofNanos(random.nextLong(longest.toNanos()));
            List<DynamoFault> fitting = new ArrayList<>(List.of(
                    CUT,
                    SERVER_ERROR,
                    UNAVAILABLE,
                    OVER_CAPACITY,
                    THROTTLED,
                    OVER_QUOTA,
                    EXPIRED,
                    APPLIED_BUT_ERROR,
                    APPLIED_BUT_CUT,
                    slowRequest(delay),
                    slowAnswer(delay),
                    late(delay),
                    duplicated(delay)));
            if (WRITES.contains(operation)) {
                fitting.add(TRANSACTION_CONFLICT);
            }
            if (operation.equals(TRANSACTION)) {
                fitting.add(TRANSACTION_IN_PROGRESS);
                fitting.add(TRANSACTION_THROTTLED);
            }
            return fitting.get(random.nextInt(fitting.size()));
        };
    }

    @Override
    public String toString() {
        return name;
    }
}
