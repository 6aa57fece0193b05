package io.claviger.dynamodb;

import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.ResourceInUseException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;

/** An SDK client with prepared answers, for cases that the emulator does not have. The last answer to an operation is repeated. */
final class ScriptedDynamo {
    private final Map<String, Deque<Object>> responses = new HashMap<>();
    private final List<String> asked = new ArrayList<>();

    /** @param response a response, or the exception of a failed request */
    ScriptedDynamo answer(String operation, Object response) {
        responses.computeIfAbsent(operation, none -> new ArrayDeque<>()).add(response);
        return this;
    }

    /** Creates a failure like those of the service. */
    static Object failure(String code, String message) {
        AwsErrorDetails details =
                AwsErrorDetails.builder().errorCode(code).errorMessage(message).build();
        return switch (code) {
            case "ResourceNotFoundException" ->
                ResourceNotFoundException.builder()
                        .awsErrorDetails(details)
                        .statusCode(400)
                        .build();
            case "ResourceInUseException" ->
                ResourceInUseException.builder()
                        .awsErrorDetails(details)
                        .statusCode(400)
                        .build();
            default ->
                DynamoDbException.builder()
                        .awsErrorDetails(details)
                        .statusCode(400)
                        .build();
        };
    }

    /** Returns the names of the requested operations, in order. */
    List<String> asked() {
        return asked;
    }

    DynamoDbAsyncClient client() {
        return (DynamoDbAsyncClient) Proxy.newProxyInstance(
                DynamoDbAsyncClient.class.getClassLoader(),
                new Class<?>[] {DynamoDbAsyncClient.class},
                (proxy, method, arguments) -> {
                    checkRequest(method.getName(), arguments[0]);
                    asked.add(method.getName());
                    Deque<Object> left = responses.getOrDefault(method.getName(), new ArrayDeque<>());
                    Object next = left.size() > 1 ? left.poll() : left.peek();
                    if (next == null) {
                        throw new AssertionError("no answer to " + method.getName());
                    }
                    return next instanceof Throwable failure
                            ? CompletableFuture.failedFuture(failure)
                            : CompletableFuture.completedFuture(next);
                });
    }

    private static void checkRequest(String operation, Object request) {
        if (!(request instanceof Consumer<?>)) {
            throw new AssertionError(operation + " is not asked for by a builder");
        }
    }
}
