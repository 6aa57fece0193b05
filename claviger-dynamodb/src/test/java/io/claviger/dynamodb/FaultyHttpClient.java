package io.claviger.dynamodb;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.claviger.backend.UserCallbacks;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.core.async.SdkPublisher;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.http.async.AsyncExecuteRequest;
import software.amazon.awssdk.http.async.SdkAsyncHttpClient;
import software.amazon.awssdk.http.async.SdkAsyncHttpResponseHandler;

/**
 * An HTTP client for the AWS SDK that simulates faults of DynamoDB and of the network. Unlike the testkit's {@code
 * FaultProxy}, it knows single requests. So it can lose a request, or apply it and lose the answer.
 */
public final class FaultyHttpClient implements SdkAsyncHttpClient {
    private final SdkAsyncHttpClient network;
    private final Map<String, Deque<DynamoFault>> next = new HashMap<>();
    private Function<String, DynamoFault> others = operation -> DynamoFault.NONE;
    private final List<Incident> incidents = new CopyOnWriteArrayList<>();

    FaultyHttpClient(SdkAsyncHttpClient network) {
        this.network = network;
    }

    /** Sets the fault of the next request of an operation, such as {@code UpdateItem}, that has none yet. */
    synchronized void next(String operation, DynamoFault fault) {
        next.computeIfAbsent(operation, none -> new ArrayDeque<>()).add(fault);
    }

    /** Sets the function that selects the faults of all other requests, by their operation. */
    synchronized void always(Function<String, DynamoFault> faults) {
        others = faults;
    }

    /** Ends all faults. Delayed requests and answers still arrive. */
    synchronized void heal() {
        next.clear();
        always(operation -> DynamoFault.NONE);
    }

    private synchronized DynamoFault take(String operation) {
        Deque<DynamoFault> foretold = next.getOrDefault(operation, new ArrayDeque<>());
        return foretold.isEmpty() ? others.apply(operation) : foretold.remove();
    }

    /** Returns the requests that had a fault, in order. */
    List<Incident> incidents() {
        return List.copyOf(incidents);
    }

    /** Waits until the table has answered all requests that had a fault, and their copies. */
    void awaitArrivals(Duration limit) {
        CompletableFuture<?>[] sent =
                incidents.stream().flatMap(each -> each.sent.stream()).toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(sent).orTimeout(limit.toNanos(), NANOSECONDS).join();
    }

    @Override
    public CompletableFuture<Void> execute(AsyncExecuteRequest request) {
        String target = request.request().firstMatchingHeader("X-Amz-Target").orElseThrow();
        String operation = target.substring(target.indexOf('.') + 1);
        DynamoFault fault = take(operation);
        if (fault.equals(DynamoFault.NONE)) {
            return network.execute(request);
        }
        Incident incident = new Incident(operation, fault, request);
        incidents.add(incident);
        CompletableFuture<Void> done = new CompletableFuture<>();
        fault.effect().apply(incident).whenComplete((response, failure) -> {
            if (done.isDone()) {
                return; // The SDK has given up. Its handler may already serve the next attempt.
            }
            if (failure == null) {
                request.responseHandler().onHeaders(response.head());
                request.responseHandler().onStream(response.body());
                done.complete(null);
            } else {
                request.responseHandler().onError(UserCallbacks.cause(failure));
                done.completeExceptionally(UserCallbacks.cause(failure));
            }
        });
        return done;
    }

    @Override
    public void close() {
        network.close();
    }

    private static CompletableFuture<byte[]> read(Publisher<ByteBuffer> body) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        return SdkPublisher.adapt(body)
                .subscribe(
                        part -> bytes.writeBytes(SdkBytes.fromByteBuffer(part).asByteArray()))
                .thenApply(end -> bytes.toByteArray());
    }

    /** A request that has a fault. */
    final class Incident {
        final String operation;
        final String body;
        final DynamoFault fault;
        private final AsyncExecuteRequest request;

        /** One element for each time that the request is sent. It tells whether the table has applied the request. */
        private final List<CompletableFuture<Boolean>> sent = new CopyOnWriteArrayList<>();

        private Incident(String operation, DynamoFault fault, AsyncExecuteRequest request) {
            this.operation = operation;
            this.body = new String(read(request.requestContentPublisher()).join(), StandardCharsets.UTF_8);
            this.fault = fault;
            this.request = request;
        }

        /** Returns whether the table has applied the request, even if the client had already given up. */
        boolean isApplied() {
            return sent.stream().anyMatch(applied -> applied.getNow(false));
        }

        /** Sends the request to the table after a delay. */
        CompletableFuture<Answer> send(Duration delay) {
            Receiver receiver = new Receiver();
            AsyncExecuteRequest copy = AsyncExecuteRequest.builder()
                    .request(request.request())
                    .requestContentPublisher(request.requestContentPublisher())
                    .responseHandler(receiver)
                    .build();
            sent.add(receiver.response.handle(
                    (response, failure) -> failure == null && response.head().isSuccessful()));
            CompletableFuture.delayedExecutor(delay.toNanos(), NANOSECONDS).execute(() -> network.execute(copy));
            return receiver.response;
        }

        CompletableFuture<Answer> send() {
            return send(Duration.ZERO);
        }
    }

    /** A complete answer. It can be given to a client later, or several times. */
    record Answer(SdkHttpResponse head, AsyncRequestBody body) {
        static Answer of(int status, String body) {
            return new Answer(SdkHttpResponse.builder().statusCode(status).build(), AsyncRequestBody.fromString(body));
        }
    }

    private static final class Receiver implements SdkAsyncHttpResponseHandler {
        final CompletableFuture<Answer> response = new CompletableFuture<>();
        private final CompletableFuture<SdkHttpResponse> head = new CompletableFuture<>();

        @Override
        public void onHeaders(SdkHttpResponse headers) {
            head.complete(headers);
        }

        @Override
        public void onStream(Publisher<ByteBuffer> stream) {
            read(stream)
                    .thenAccept(body -> response.complete(new Answer(head.join(), AsyncRequestBody.fromBytes(body))));
        }

        @Override
        public void onError(Throwable failure) {
            response.completeExceptionally(failure);
        }
    }
}
