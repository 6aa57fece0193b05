package io.claviger.ldlm;

import io.claviger.LossReason;
import io.claviger.backend.UserCallbacks;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.RenewRequest;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.protocol.ldlm.UnlockResponse;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The locks of one client. Requests, renews and releases them. Its futures complete in threads that must not be
 * blocked. Thread-safe.
 */
final class LdlmLocks {
    /** The token in answers of servers without fencing tokens. */
    private static final long NO_TOKEN = 0;

    private final LdlmSettings settings;
    private final LdlmWire wire;
    private final TimeSource time;
    private final LdlmCalls calls;
    private final Probes probes;
    private final Map<LockKey, Holding> held = new ConcurrentHashMap<>();
    private volatile boolean closed;

    LdlmLocks(LdlmSettings settings, LdlmWire wire, TimeSource time) {
        this.settings = settings;
        this.wire = wire;
        this.time = time;
        this.calls = new LdlmCalls(settings, wire, time);
        this.probes = new Probes(calls);
        wire.onConnectionEnd(this::connectionEnded);
    }

    // ------------------------------------------------------------------------------------------ locking

    /**
     * Creates the object that the user gets for a request, either a lock or a context. The holding is null if the lock
     * was not granted.
     */
    interface View<L extends LdlmLock> extends BiFunction<String, @Nullable Holding, L> {}

    <L extends LdlmLock> CompletableFuture<L> lock(String name, LdlmOptions options, View<L> view) {
        LockRequest.Builder request = LockRequest.newBuilder().setName(name);
        options.waitTimeout()
                .filter(wait -> !wait.isZero())
                .map(WholeSeconds::of)
                .ifPresent(request::setWaitTimeoutSeconds);
        options.size().ifPresent(request::setSize);
        Duration lockTimeout = settings.lockTimeout(options);
        if (!lockTimeout.isZero()) {
            request.setLockTimeoutSeconds(WholeSeconds.of(lockTimeout));
        }
        return asked(name, Rpc.lock(request.build(), settings), lockTimeout, view);
    }

    <L extends LdlmLock> CompletableFuture<L> tryLock(String name, LdlmOptions options, View<L> view) {
        TryLockRequest.Builder request = TryLockRequest.newBuilder().setName(name);
        options.size().ifPresent(request::setSize);
        Duration lockTimeout = settings.lockTimeout(options);
        if (!lockTimeout.isZero()) {
            request.setLockTimeoutSeconds(WholeSeconds.of(lockTimeout));
        }
        return asked(name, Rpc.tryLock(request.build(), settings), lockTimeout, view);
    }

    private <Q, L extends LdlmLock> CompletableFuture<L> asked(
            String name, Rpc<Q, LockResponse> rpc, Duration lockTimeout, View<L> view) {
        CompletableFuture<Reply<LockResponse>> source = calls.start(rpc, (key, late) -> giveBack(name, key, late));
        CompletableFuture<L> target = new CompletableFuture<>();
        source.whenComplete((reply, failure) -> {
            if (failure != null) {
                target.completeExceptionally(unwrapped(failure));
            } else {
                answered(name, reply, lockTimeout, view, target);
            }
        });
        target.whenComplete((lock, failure) -> {
            if (failure != null) {
                source.cancel(true);
            }
        });
        return target;
    }

    private <L extends LdlmLock> void answered(
            String name, Reply<LockResponse> reply, Duration lockTimeout, View<L> view, CompletableFuture<L> target) {
        LockResponse message = reply.message();
        if (message.getLocked()) {
            granted(name, reply, lockTimeout, view, target);
        } else if (message.hasError() && message.getError().getCodeValue() != LockWaitTimeoutException.CODE) {
            target.completeExceptionally(ErrorTable.of(message.getError()));
        } else {
            target.complete(view.apply(name, null));
        }
    }

    private <L extends LdlmLock> void granted(
            String name, Reply<LockResponse> reply, Duration lockTimeout, View<L> view, CompletableFuture<L> target) {
        LockKey key = new LockKey(name, reply.message().getKey());
        Holding holding = new Holding(this, key, reply.message().getFencingToken());
        L lock = view.apply(name, holding);
        holding.belongsTo(lock);
        Duration certain = endsWithConnection(reply.message().getFencingToken())
                ? HeldTime.silenceLimit(lockTimeout)
                : lockTimeout;
        long third = RenewalRule.EVERY_THIRD.interval(certain).toNanos();
        if (certain.isZero() || reply.sent().elapsedNanos(time) < third) {
            hold(holding, lockTimeout, reply);
            deliver(lock, target);
            return;
        }
        // The request had to wait, so the time of the grant is unknown. After a renewal, the lock timeout counts from
        // its sending. A lock without a timeout cannot be renewed, and counts from a probe.
        boolean renews = !lockTimeout.isZero();
        CompletableFuture<Reply<LockResponse>> renewal =
                renews ? calls.start(renewal(key, lockTimeout)) : probes.send();
        renewal.whenComplete((renewed, failure) -> {
            RuntimeException refused =
                    failure != null ? unwrapped(failure) : renews ? refusal(renewed.message()) : null;
            if (refused == null) {
                hold(holding, lockTimeout, renews ? renewed : reply);
                deliver(lock, target);
            } else {
                unlockQuietly(key);
                target.completeExceptionally(refused);
            }
        });
        target.whenComplete((value, failure) -> {
            if (failure != null) {
                renewal.cancel(true);
            }
        });
    }

    private void hold(Holding holding, Duration lockTimeout, Reply<LockResponse> since) {
        held.put(holding.key(), holding);
        holding.begin(lockTimeout, since.sent(), since.connection());
        if (closed) {
            holding.lose(LossReason.CLIENT_CLOSED);
        } else if (!wire.isLive(since.connection())) {
            holding.connectionEnded(since.connection());
        }
    }

    /** Completes the future with the lock. If the caller has stopped waiting, unlocks the lock. */
    private static <L extends LdlmLock> void deliver(L lock, CompletableFuture<L> target) {
        if (!target.complete(lock)) {
            lock.abandon();
        }
    }

    // ------------------------------------------------------------------------------------------ unlocking

    /** Unlocks by key, whether or not this client locked the lock. */
    CompletableFuture<Void> unlock(LockKey key) {
        Holding holding = held.get(key);
        return holding != null ? holding.release() : unlockAtServer(key);
    }

    CompletableFuture<Void> unlockAtServer(LockKey key) {
        CompletableFuture<Reply<UnlockResponse>> source = calls.start(Rpc.unlock(key, settings));
        CompletableFuture<Void> target = new CompletableFuture<>();
        source.whenComplete((reply, failure) -> {
            RuntimeException refused = failure == null ? refusal(key.name(), reply) : unwrapped(failure);
            if (refused == null) {
                target.complete(null);
            } else {
                target.completeExceptionally(refused);
            }
        });
        return target;
    }

    private static @Nullable LdlmException refusal(String name, Reply<UnlockResponse> reply) {
        if (reply.message().getUnlocked()) {
            return null;
        }
        if (!reply.message().hasError()) {
            return new LdlmException(0, "the server did not unlock '" + name + "', and did not say why");
        }
        LdlmException refused = ErrorTable.of(reply.message().getError());
        // The first attempt unlocked the lock but its response was lost, or the lock ended with its connection.
        return reply.isRepeat() && ErrorTable.isNotHeld(refused) ? null : refused;
    }

    /**
     * Unlocks a lock that is no longer wanted. A failure is only logged, because the server also unlocks the lock when
     * its connection or its timeout ends.
     */
    void unlockQuietly(LockKey key) {
        unlockAtServer(key).whenComplete((done, failure) -> {
            if (failure != null) {
                LdlmCalls.log(
                        settings(),
                        System.Logger.Level.DEBUG,
                        () -> "'" + key.name() + "' was not released: " + failure.getMessage());
            }
        });
    }

    /**
     * Unlocks a lock that its request perhaps got, although the response is lost or no longer wanted. Original servers do
     * not know the key of the request, and then do nothing.
     */
    private void giveBack(String name, String key, @Nullable LockResponse late) {
        if (late == null) {
            unlockQuietly(new LockKey(name, key));
        } else if (late.getLocked()) {
            unlockQuietly(new LockKey(name, late.getKey()));
        }
    }

    // ------------------------------------------------------------------------------------------ renewing

    /** Renews by key, whether or not this client locked the lock. */
    CompletableFuture<LdlmLock> renew(LockKey key, Duration lockTimeout) {
        Holding known = held.get(key);
        if (known != null) {
            return known.renew(lockTimeout).thenApply(done -> known.lock());
        }
        return calls.start(renewal(key, lockTimeout)).handle((reply, failure) -> {
            RuntimeException refused = failure == null ? refusal(reply.message()) : unwrapped(failure);
            if (refused != null) {
                throw refused;
            }
            Holding holding = held.computeIfAbsent(key, unknown -> new Holding(this, unknown, NO_TOKEN));
            // The connection that locked this lock is unknown, so the end of a connection does not affect it here.
            holding.renewedFor(lockTimeout, reply.sent());
            if (closed) {
                holding.lose(LossReason.CLIENT_CLOSED);
            }
            return holding.lock();
        });
    }

    /** Returns the call for a renewal by the user, with the client's deadline and retries. */
    Rpc<RenewRequest, LockResponse> renewal(LockKey key, Duration lockTimeout) {
        return Rpc.renew(key, lockTimeout, settings.rpcDeadline(), settings.retries());
    }

    /** Returns the reason why a renewal failed; null if it succeeded. */
    static @Nullable LdlmException refusal(LockResponse renewed) {
        if (renewed.hasError()) {
            return ErrorTable.ofRenewal(renewed.getError());
        }
        if (!renewed.getLocked()) {
            return new LockDoesNotExistOrInvalidKeyException("the lock expired while it was renewed");
        }
        return null;
    }

    /** Returns the failure of a future as an exception that can be thrown. */
    static RuntimeException unwrapped(Throwable failure) {
        Throwable cause = UserCallbacks.cause(failure);
        return cause instanceof RuntimeException known ? known : new CompletionException(cause);
    }

    // ------------------------------------------------------------------------------------------ used by holdings

    LdlmCalls calls() {
        return calls;
    }

    Probes probes() {
        return probes;
    }

    /** Returns whether a lock with this token is from a Claviger server that frees it when its connection ends. */
    boolean endsWithConnection(long token) {
        return token != NO_TOKEN && !settings.locksOutliveConnection();
    }

    LdlmSettings settings() {
        return settings;
    }

    TimeSource time() {
        return time;
    }

    void forget(Holding holding) {
        held.remove(holding.key(), holding);
        probes.forget(holding.key());
    }

    // ------------------------------------------------------------------------------------------ end

    private void connectionEnded(long connection) {
        calls.connectionEnded();
        List.copyOf(held.values()).forEach(holding -> holding.connectionEnded(connection));
    }

    /** Closes the client. The server unlocks its locks when the connection ends. */
    void close() {
        closed = true;
        List.copyOf(held.values()).forEach(holding -> holding.lose(LossReason.CLIENT_CLOSED));
        calls.close();
        wire.close();
    }
}
