package io.claviger.ldlm;

import io.claviger.internal.BoundSessionTimeouts;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource.Timer;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a Claviger server still answers, while locks depend on that (S18). A probe renews a lock that does not
 * exist. It changes nothing, and only a server that still leads can refuse it. Thread-safe.
 */
final class Probes {
    private static final LockKey NO_LOCK = new LockKey("", "");

    private final LdlmCalls calls;

    /** This object guards all fields below. */
    private final Set<LockKey> watched = new HashSet<>();

    private @Nullable Reply<?> newest;
    private @Nullable Timer next;
    private boolean isUnderWay;

    Probes(LdlmCalls calls) {
        this.calls = calls;
    }

    /** Sends probes until this lock and all others are forgotten. */
    synchronized void watch(LockKey lock) {
        watched.add(lock);
        schedule(BoundSessionTimeouts.PROBE_INTERVAL.toNanos());
    }

    synchronized void forget(LockKey lock) {
        if (watched.remove(lock) && watched.isEmpty() && next != null) {
            next.cancel();
            next = null;
        }
    }

    /** Returns when the newest probe was sent that was answered over a connection, or {@code other} if that is later. */
    synchronized SendTime lastContact(long connection, SendTime other) {
        return newest != null
                        && newest.connection() == connection
                        && newest.sent().nanos() - other.nanos() > 0
                ? newest.sent()
                : other;
    }

    /** Returns whether a probe of the timer is unanswered. */
    synchronized boolean isUnderWay() {
        return isUnderWay;
    }

    /** Sends a probe now. The future completes in a thread that must not be blocked. */
    CompletableFuture<Reply<LockResponse>> send() {
        return calls.start(Rpc.renew(NO_LOCK, Duration.ofSeconds(1), Optional.of(BoundSessionTimeouts.SILENCE_LIMIT), 0))
                .thenApply(this::answered);
    }

    private synchronized Reply<LockResponse> answered(Reply<LockResponse> reply) {
        if (newest == null || reply.sent().nanos() - newest.sent().nanos() >= 0) {
            newest = reply;
        }
        return reply;
    }

    private void schedule(long delayNanos) {
        if (next == null && !isUnderWay && !watched.isEmpty()) {
            next = calls.time().schedule(this::sendInBackground, Math.max(0, delayNanos));
        }
    }

    private void sendInBackground() {
        synchronized (this) {
            next = null;
            isUnderWay = true;
        }
        SendTime sent = SendTime.now(calls.time());
        send().whenComplete((reply, failure) -> {
            synchronized (this) {
                isUnderWay = false;
                schedule(BoundSessionTimeouts.PROBE_INTERVAL.toNanos() - sent.elapsedNanos(calls.time()));
            }
        });
    }
}
