package io.claviger.ldlm;

import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource.Timer;
import io.claviger.wire.BoundSessionTimeouts;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a Claviger server still responds, while locks depend on that (S18). A probe renews a lock that does not
 * exist. It changes nothing, and only a server that is still the leader can refuse it. Thread-safe.
 */
final class ServerLivenessProber {
    private static final LockNameAndKey NO_LOCK = new LockNameAndKey("", "");

    private final LdlmCallDispatcher calls;

    /** This object guards all fields below. */
    private final Set<LockNameAndKey> watched = new HashSet<>();

    private @Nullable RpcResponse<?> newest;
    private @Nullable Timer next;
    private boolean isPending;

    ServerLivenessProber(LdlmCallDispatcher calls) {
        this.calls = calls;
    }

    /** Sends probes until this lock and all others are forgotten. */
    synchronized void watch(LockNameAndKey lock) {
        watched.add(lock);
        schedule(BoundSessionTimeouts.PROBE_INTERVAL.toNanos());
    }

    synchronized void forget(LockNameAndKey lock) {
        if (watched.remove(lock) && watched.isEmpty() && next != null) {
            next.cancel();
            next = null;
        }
    }

    /**
     * Returns when the newest probe was sent that got a response over a connection, or {@code other} if that is later.
     */
    synchronized SendTime lastContact(long connection, SendTime other) {
        return newest != null
                        && newest.connection() == connection
                        && newest.sent().nanos() - other.nanos() > 0
                ? newest.sent()
                : other;
    }

    /** Returns whether a probe of the timer is pending. */
    synchronized boolean isPending() {
        return isPending;
    }

    /** Sends a probe now. The future completes in a thread that must not be blocked. */
    CompletableFuture<RpcResponse<LockResponse>> send() {
        return calls.start(RpcSpec.renew(
                        NO_LOCK, Duration.ofSeconds(1), Optional.of(BoundSessionTimeouts.SILENCE_LIMIT), 0))
                .thenApply(this::recordResponse);
    }

    private synchronized RpcResponse<LockResponse> recordResponse(RpcResponse<LockResponse> response) {
        if (newest == null || response.sent().nanos() - newest.sent().nanos() >= 0) {
            newest = response;
        }
        return response;
    }

    private void schedule(long delayNanos) {
        if (next == null && !isPending && !watched.isEmpty()) {
            next = calls.time().schedule(this::sendInBackground, Math.max(0, delayNanos));
        }
    }

    private void sendInBackground() {
        synchronized (this) {
            next = null;
            isPending = true;
        }
        SendTime sent = SendTime.now(calls.time());
        send().whenComplete((response, failure) -> {
            synchronized (this) {
                isPending = false;
                schedule(BoundSessionTimeouts.PROBE_INTERVAL.toNanos() - sent.elapsedNanos(calls.time()));
            }
        });
    }
}
