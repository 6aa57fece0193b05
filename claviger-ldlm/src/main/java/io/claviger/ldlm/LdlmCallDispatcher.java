package io.claviger.ldlm;

import io.claviger.backend.UserCallbacks;
import io.claviger.spi.TimeSource;
import io.grpc.Status;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Starts and tracks the calls of one client. Decides which failures are retried, and translates the others into
 * exceptions. Thread-safe.
 */
final class LdlmCallDispatcher {
    /** The limit of pending calls of one client, including requests that wait for a lock. */
    static final int MAX_CALLS = 65_536;

    static final System.Logger LOG = System.getLogger("io.claviger.ldlm");

    private final LdlmClientSettings settings;
    private final LdlmWire transport;
    private final TimeSource time;
    private final Set<RetriedCall<?, ?>> pending = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /**
     * Whether the server of this connection does not know the method {@code Renew}. The next connection may lead to a
     * newer server.
     */
    private volatile boolean isOldServer;

    /** Logs on the client's executor. A handler can block, and the calling thread may have losses to report (S7). */
    static void log(LdlmClientSettings settings, System.Logger.Level level, Supplier<String> message) {
        UserCallbacks.run(settings.executor(), () -> LOG.log(level, message));
    }

    LdlmCallDispatcher(LdlmClientSettings settings, LdlmWire transport, TimeSource time) {
        this.settings = settings;
        this.transport = transport;
        this.time = time;
    }

    /**
     * Starts a call. Cancelling the future cancels the call. The future completes in a thread that must not be blocked.
     * It fails with an {@link LdlmException}, or with an {@link IllegalStateException} if the client is closed or has
     * too many pending calls.
     */
    <Q, R> CompletableFuture<RpcResponse<R>> start(RpcSpec<Q, R> rpc) {
        return start(rpc, (key, late) -> {});
    }

    /** Undoes the possible effect of an attempt, although its response is lost or no longer needed. */
    interface AttemptUndoAction<R> {
        /**
         * Undoes an attempt that was sent.
         *
         * @param key the key in the request
         * @param late the response; null if none came
         */
        void undo(String key, @Nullable R late);
    }

    /** Starts a call as {@link #start(RpcSpec)} does, and undoes each attempt that may have succeeded unnoticed. */
    <Q, R> CompletableFuture<RpcResponse<R>> start(RpcSpec<Q, R> rpc, AttemptUndoAction<R> undo) {
        if (closed) {
            return CompletableFuture.failedFuture(new IllegalStateException("the client is closed"));
        }
        if (pending.size() >= MAX_CALLS) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("the client has " + MAX_CALLS + " calls under way, which is the limit"));
        }
        RetriedCall<Q, R> call = new RetriedCall<>(this, rpc, undo);
        pending.add(call);
        call.result().whenComplete((response, failure) -> pending.remove(call));
        call.attempt();
        if (closed) {
            call.fail(closedMeanwhile());
        }
        return call.result();
    }

    /** Fails all pending calls. */
    void close() {
        closed = true;
        List.copyOf(pending).forEach(call -> call.fail(closedMeanwhile()));
    }

    private static LdlmUnavailableException closedMeanwhile() {
        return new LdlmUnavailableException(
                LdlmUnavailableException.Outcome.PERHAPS_DONE, "the client was closed before the server answered");
    }

    void connectionEnded() {
        isOldServer = false;
    }

    void serverIsOld() {
        isOldServer = true;
    }

    boolean isOldServer() {
        return isOldServer;
    }

    LdlmClientSettings settings() {
        return settings;
    }

    LdlmWire transport() {
        return transport;
    }

    TimeSource time() {
        return time;
    }

    /** Returns whether a retry may succeed after this failure although nothing changes at the client. */
    boolean isRetryable(Status status) {
        return status.getCode() == Status.Code.UNAVAILABLE
                && (!GrpcCallFailure.of(settings.server(), status).refused() || isCutOff(status.getCause()));
    }

    /**
     * Returns whether the connection broke during the TLS handshake, as happens when a server stops. Such a failure
     * looks like a failed handshake, but a retry may succeed.
     */
    private static boolean isCutOff(@Nullable Throwable cause) {
        boolean tls = false;
        boolean refused = false;
        for (Throwable each = cause; each != null; each = each.getCause()) {
            tls |= each instanceof SSLException;
            refused |= each instanceof javax.net.ssl.SSLHandshakeException
                    || each instanceof io.netty.handler.ssl.NotSslRecordException;
        }
        return tls && !refused;
    }

    /** Returns the exception for the last failure of a call. */
    LdlmException failure(RpcSpec<?, ?> rpc, Status status, boolean perhapsDone) {
        String description = status.getCode() == Status.Code.DEADLINE_EXCEEDED
                ? settings.server() + " gave " + status.getDescription()
                : GrpcCallFailure.of(settings.server(), status).message();
        return switch (status.getCode()) {
            case UNAUTHENTICATED, PERMISSION_DENIED -> new LdlmRefusedException(description);
            case UNIMPLEMENTED ->
                new LdlmRefusedException(settings.server() + " speaks gRPC, but does not know "
                        + rpc.method().getFullMethodName() + "; is it a server of LDLM?");
            default -> {
                if (status.getCode() == Status.Code.UNAVAILABLE && !isRetryable(status)) {
                    yield new LdlmRefusedException(description);
                }
                LdlmUnavailableException.Outcome outcome = perhapsDone
                        ? LdlmUnavailableException.Outcome.PERHAPS_DONE
                        : LdlmUnavailableException.Outcome.NOT_DONE;
                yield new LdlmUnavailableException(
                        outcome,
                        "could not " + rpc.what() + ": " + description + (perhapsDone ? "; perhaps it was done" : ""));
            }
        };
    }
}
