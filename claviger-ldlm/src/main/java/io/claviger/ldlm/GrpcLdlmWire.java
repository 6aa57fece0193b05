package io.claviger.ldlm;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientTransportFilter;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls over gRPC. Each client has a connection of its own, because the server unlocks all locks of a connection
 * when that connection ends.
 */
final class GrpcLdlmWire implements LdlmWire {
    /**
     * After this long without data, the client pings the server. LDLM's servers reject clients that ping more often
     * than every 10 s.
     */
    private static final long KEEP_ALIVE_SECONDS = 30;

    private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 10;

    /** How long {@link #close()} waits for the connection to close. */
    private static final long CLOSE_SECONDS = 2;

    /** The header with the password, which is sent without a scheme such as {@code Basic}. */
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private static final Attributes.Key<Long> CONNECTION = Attributes.Key.create("io.claviger.ldlm.connection");

    private final ManagedChannel channel;
    private final Metadata headers = new Metadata();
    private final Set<Long> live = ConcurrentHashMap.newKeySet();
    private final AtomicLong connections = new AtomicLong();
    private volatile ConnectionEnd listener = connection -> {};

    GrpcLdlmWire(LdlmClientSettings settings) {
        settings.password().ifPresent(password -> headers.put(AUTHORIZATION, password));
        channel = GrpcChannelFactory.builder(settings)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                // A client may hold a lock for hours without a call.
                .keepAliveWithoutCalls(true)
                .addTransportFilter(new ConnectionTracker())
                .build();
    }

    @Override
    public void onConnectionEnd(ConnectionEnd endListener) {
        listener = endListener;
    }

    @Override
    public boolean isLive(long connection) {
        return live.contains(connection);
    }

    @Override
    public <Q, R> Runnable start(MethodDescriptor<Q, R> method, Q request, Outcome<R> callback) {
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            // Connect at once. Otherwise the call would fail with the error of the last attempt, although the server
            // may be back.
            channel.enterIdle();
        }
        ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
        Metadata own = new Metadata();
        own.merge(headers);
        call.start(new ResponseListener<>(call, callback), own);
        call.request(2);
        call.sendMessage(request);
        call.halfClose();
        return () -> call.cancel("given up", null);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        try {
            channel.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private final class ConnectionTracker extends ClientTransportFilter {
        @Override
        public Attributes transportReady(Attributes attributes) {
            long connection = connections.incrementAndGet();
            live.add(connection);
            return attributes.toBuilder().set(CONNECTION, connection).build();
        }

        @Override
        public void transportTerminated(Attributes attributes) {
            Long connection = attributes.get(CONNECTION);
            if (connection != null && live.remove(connection)) {
                listener.ended(connection);
            }
        }
    }

    private static final class ResponseListener<R> extends ClientCall.Listener<R> {
        private final ClientCall<?, R> call;
        private final Outcome<R> callback;
        private @Nullable R response;

        ResponseListener(ClientCall<?, R> call, Outcome<R> callback) {
            this.call = call;
            this.callback = callback;
        }

        @Override
        public void onMessage(R message) {
            response = message;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            Long connection = call.getAttributes().get(CONNECTION);
            if (response != null && connection != null) {
                // Forward the response even if the caller gave up meanwhile, so that a granted lock can be unlocked.
                callback.answered(response, connection);
            } else {
                callback.failed(
                        status.isOk() ? Status.INTERNAL.withDescription("no response") : status, connection != null);
            }
        }
    }
}
