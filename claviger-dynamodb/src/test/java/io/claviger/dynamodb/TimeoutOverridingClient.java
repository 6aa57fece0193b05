package io.claviger.dynamodb;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbRequest;

/**
 * Replaces the time limits of the requests of an SDK client. The backend allows a call only a few seconds of real time,
 * which a pause of the machine would use up. Such a pause also makes it send a copy of a write, which is held back here.
 */
record TimeoutOverridingClient(DynamoDbAsyncClient client, Duration limit, Map<Object, CompletableFuture<?>> writes)
        implements InvocationHandler {
    private static final Set<String> WRITES = Set.of("putItem", "updateItem", "deleteItem", "transactWriteItems");

    static DynamoDbAsyncClient of(DynamoDbAsyncClient client, Duration limit) {
        return (DynamoDbAsyncClient) Proxy.newProxyInstance(
                TimeoutOverridingClient.class.getClassLoader(),
                new Class<?>[] {DynamoDbAsyncClient.class},
                new TimeoutOverridingClient(client, limit, new ConcurrentHashMap<>()));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        Object first = arguments == null ? null : arguments[0];
        if (first instanceof Consumer) {
            // The method builds the request, and passes it to the proxy.
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        if (first instanceof DynamoDbRequest request) {
            Object patient = request.toBuilder()
                    .overrideConfiguration(
                            limits -> limits.apiCallTimeout(limit).apiCallAttemptTimeout(limit))
                    .build();
            writes.values().removeIf(CompletableFuture::isDone);
            CompletableFuture<?> original = writes.get(patient);
            if (original != null) {
                return original.copy();
            }
            CompletableFuture<?> sent = (CompletableFuture<?>) method.invoke(client, patient);
            if (WRITES.contains(method.getName())) {
                writes.put(patient, sent);
            }
            return sent;
        }
        return method.invoke(client, arguments);
    }
}
