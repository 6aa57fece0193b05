package io.claviger.dynamodb;

import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.sdk.SdkExceptionClassifier;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;

/** Sends requests that manage tables to DynamoDB, and waits for each response. */
final class TableAdminClient {
    /** The failure for a response without the requested part. The SDK returns null in that case. */
    private static final DynamoOutcome.Failed NOT_DYNAMODB = new DynamoOutcome.Failed(
            DynamoOutcome.WriteEffect.HOPELESS,
            SdkExceptionClassifier.notDynamoDbMessage("its response lacks the requested data"));

    private final DynamoDbAsyncClient client;
    private final UnaryOperator<Throwable> nameProxy;
    private final AwsRequestOverrideConfiguration timeouts;

    /** @param timeout the timeout of a request, including its retries */
    TableAdminClient(DynamoDbAsyncClient client, UnaryOperator<Throwable> nameProxy, Duration timeout) {
        this.client = client;
        this.nameProxy = nameProxy;
        this.timeouts = AwsRequestOverrideConfiguration.builder()
                .apiCallTimeout(timeout)
                .apiCallAttemptTimeout(timeout.dividedBy(2))
                .build();
    }

    /** Returns the timeouts that every request must have. */
    AwsRequestOverrideConfiguration timeouts() {
        return timeouts;
    }

    /**
     * The response to a request.
     *
     * @param value the requested value; empty = the request failed
     * @param code the service's error code, such as {@code ResourceInUseException}; may be empty
     * @param failure the failure, with a message for users
     */
    record AdminResponse<T>(Optional<T> value, String code, DynamoOutcome.Failed failure) {
        private static final Set<String> DENIALS =
                Set.of("AccessDeniedException", "AccessDenied", "UnauthorizedOperation");
        private static final DynamoOutcome.Failed NONE =
                new DynamoOutcome.Failed(DynamoOutcome.WriteEffect.NOT_DONE, "");

        /** Whether the request failed because a permission is missing. */
        boolean isDenied() {
            return DENIALS.contains(code);
        }

        /** Whether there is no table of that name. */
        boolean isAbsent() {
            return code.equals("ResourceNotFoundException");
        }

        /**
         * Returns the value.
         *
         * @throws RejectedException if the service refused, and a retry would fail too: the request had no effect
         * @throws UnavailableException if there was no usable response: the request may have taken effect
         */
        T orThrow() {
            return orThrow("");
        }

        /** Returns the value as {@link #orThrow()} does, and puts a prefix before the message of a failure. */
        T orThrow(String prefix) {
            return value.orElseThrow(() -> failure.effect() == DynamoOutcome.WriteEffect.HOPELESS
                    ? new RejectedException(prefix + failure.message())
                    : new UnavailableException(prefix + failure.message()));
        }
    }

    /** Sends a request about a table. <b>Blocks</b> until the response arrives or the timeout is reached. */
    <T> AdminResponse<T> send(String table, Function<DynamoDbAsyncClient, CompletableFuture<T>> call) {
        return send(call, failed -> SdkExceptionClassifier.classify(failed, table));
    }

    /** Sends a request that concerns no single table. <b>Blocks</b> like {@link #send(String, Function)}. */
    <T> AdminResponse<T> send(Function<DynamoDbAsyncClient, CompletableFuture<T>> call) {
        return send(call, failed -> SdkExceptionClassifier.classifyFor(failed, "DynamoDB"));
    }

    private <T> AdminResponse<T> send(
            Function<DynamoDbAsyncClient, CompletableFuture<T>> call,
            Function<Throwable, DynamoOutcome.Failed> classifier) {
        try {
            T value = call.apply(client).join();
            return value == null
                    ? new AdminResponse<>(Optional.empty(), "", NOT_DYNAMODB)
                    : new AdminResponse<>(Optional.of(value), "", AdminResponse.NONE);
        } catch (CompletionException failed) {
            return new AdminResponse<>(
                    Optional.empty(), code(UserCallbacks.cause(failed)), classifier.apply(nameProxy.apply(failed)));
        } catch (LinkageError error) {
            throw DynamoDependencyChecker.explain(error);
        }
    }

    private static String code(Throwable failure) {
        if (failure instanceof AwsServiceException response && response.awsErrorDetails() != null) {
            String code = response.awsErrorDetails().errorCode();
            return code == null ? "" : code;
        }
        return "";
    }

    /** Describes a table; empty = there is no such table. */
    Optional<TableDescription> describe(String table) {
        AdminResponse<TableDescription> response = tryDescribe(table);
        return response.isAbsent() ? Optional.empty() : Optional.of(response.orThrow());
    }

    /** Describes a table as {@link #describe} does, but returns a failure as a response. */
    AdminResponse<TableDescription> tryDescribe(String table) {
        return send(
                table,
                sdk -> sdk.describeTable(request -> request.tableName(table).overrideConfiguration(timeouts))
                        .thenApply(response -> response.table()));
    }
}
