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
 * Requests, renews and releases the locks of one client. Its futures complete in threads that must not be
 * blocked. Thread-safe.
 */
final class LdlmLockOperations {
    /** The token in responses of servers without fencing tokens. */
    private static final long NO_TOKEN = 0;

    private final LdlmClientSettings settings;
    private final LdlmWire transport;
    private final TimeSource time;
    private final LdlmCallDispatcher calls;
    private final ServerLivenessProber prober;
    private final Map<LockNameAndKey, HeldLdlmLock> heldByKey = new ConcurrentHashMap<>();
    private volatile boolean closed;

    LdlmLockOperations(LdlmClientSettings settings, LdlmWire transport, TimeSource time) {
        this.settings = settings;
        this.transport = transport;
        this.time = time;
        this.calls = new LdlmCallDispatcher(settings, transport, time);
        this.prober = new ServerLivenessProber(calls);
        transport.onConnectionEnd(this::connectionEnded);
    }

    // ------------------------------------------------------------------------------------------ locking

    /**
     * Creates the object that the user gets for a request, either a lock or a context. The second argument is null if
     * the lock was not granted.
     */
    interface LockFactory<L extends LdlmLock> extends BiFunction<String, @Nullable HeldLdlmLock, L> {}

    <L extends LdlmLock> CompletableFuture<L> lock(String name, LdlmOptions options, LockFactory<L> factory) {
        LockRequest.Builder request = LockRequest.newBuilder().setName(name);
        options.waitTimeout()
                .filter(wait -> !wait.isZero())
                .map(WholeSecondsConverter::of)
                .ifPresent(request::setWaitTimeoutSeconds);
        options.size().ifPresent(request::setSize);
        Duration lockTimeout = settings.lockTimeout(options);
        if (!lockTimeout.isZero()) {
            request.setLockTimeoutSeconds(WholeSecondsConverter.of(lockTimeout));
        }
        return acquire(name, RpcSpec.lock(request.build(), settings), lockTimeout, factory);
    }

    <L extends LdlmLock> CompletableFuture<L> tryLock(String name, LdlmOptions options, LockFactory<L> factory) {
        TryLockRequest.Builder request = TryLockRequest.newBuilder().setName(name);
        options.size().ifPresent(request::setSize);
        Duration lockTimeout = settings.lockTimeout(options);
        if (!lockTimeout.isZero()) {
            request.setLockTimeoutSeconds(WholeSecondsConverter.of(lockTimeout));
        }
        return acquire(name, RpcSpec.tryLock(request.build(), settings), lockTimeout, factory);
    }

    private <Q, L extends LdlmLock> CompletableFuture<L> acquire(
            String name, RpcSpec<Q, LockResponse> rpc, Duration lockTimeout, LockFactory<L> factory) {
        CompletableFuture<RpcResponse<LockResponse>> source =
                calls.start(rpc, (key, late) -> releaseAbandoned(name, key, late));
        CompletableFuture<L> target = new CompletableFuture<>();
        source.whenComplete((response, failure) -> {
            if (failure != null) {
                target.completeExceptionally(unwrapped(failure));
            } else {
                onLockResponse(name, response, lockTimeout, factory, target);
            }
        });
        target.whenComplete((lock, failure) -> {
            if (failure != null) {
                source.cancel(true);
            }
        });
        return target;
    }

    private <L extends LdlmLock> void onLockResponse(
            String name,
            RpcResponse<LockResponse> response,
            Duration lockTimeout,
            LockFactory<L> factory,
            CompletableFuture<L> target) {
        LockResponse message = response.message();
        if (message.getLocked()) {
            granted(name, response, lockTimeout, factory, target);
        } else if (message.hasError() && message.getError().getCodeValue() != LockWaitTimeoutException.CODE) {
            target.completeExceptionally(LdlmErrorTranslator.of(message.getError()));
        } else {
            target.complete(factory.apply(name, null));
        }
    }

    private <L extends LdlmLock> void granted(
            String name,
            RpcResponse<LockResponse> response,
            Duration lockTimeout,
            LockFactory<L> factory,
            CompletableFuture<L> target) {
        LockNameAndKey key = new LockNameAndKey(name, response.message().getKey());
        HeldLdlmLock held = new HeldLdlmLock(this, key, response.message().getFencingToken());
        L lock = factory.apply(name, held);
        held.setLock(lock);
        Duration certain = endsWithConnection(response.message().getFencingToken())
                ? LockValidityTracker.silenceLimit(lockTimeout)
                : lockTimeout;
        long third = RenewalRule.EVERY_THIRD.interval(certain).toNanos();
        if (certain.isZero() || response.sent().elapsedNanos(time) < third) {
            hold(held, lockTimeout, response);
            deliver(lock, target);
            return;
        }
        // The request had to wait, so the time of the grant is unknown. After a renewal, the lock timeout counts from
        // its sending. A lock without a timeout cannot be renewed, and counts from a probe.
        boolean renews = !lockTimeout.isZero();
        CompletableFuture<RpcResponse<LockResponse>> renewal =
                renews ? calls.start(renewal(key, lockTimeout)) : prober.send();
        renewal.whenComplete((renewed, failure) -> {
            RuntimeException refused =
                    failure != null ? unwrapped(failure) : renews ? errorOf(renewed.message()) : null;
            if (refused == null) {
                hold(held, lockTimeout, renews ? renewed : response);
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

    private void hold(HeldLdlmLock held, Duration lockTimeout, RpcResponse<LockResponse> since) {
        heldByKey.put(held.key(), held);
        held.begin(lockTimeout, since.sent(), since.connection());
        if (closed) {
            held.lose(LossReason.CLIENT_CLOSED);
        } else if (!transport.isLive(since.connection())) {
            held.connectionEnded(since.connection());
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
    CompletableFuture<Void> unlock(LockNameAndKey key) {
        HeldLdlmLock held = heldByKey.get(key);
        return held != null ? held.release() : unlockAtServer(key);
    }

    CompletableFuture<Void> unlockAtServer(LockNameAndKey key) {
        CompletableFuture<RpcResponse<UnlockResponse>> source = calls.start(RpcSpec.unlock(key, settings));
        CompletableFuture<Void> target = new CompletableFuture<>();
        source.whenComplete((response, failure) -> {
            RuntimeException refused = failure == null ? errorOf(key.name(), response) : unwrapped(failure);
            if (refused == null) {
                target.complete(null);
            } else {
                target.completeExceptionally(refused);
            }
        });
        return target;
    }

    private static @Nullable LdlmException errorOf(String name, RpcResponse<UnlockResponse> response) {
        if (response.message().getUnlocked()) {
            return null;
        }
        if (!response.message().hasError()) {
            return new LdlmException(0, "the server did not unlock '" + name + "', and did not say why");
        }
        LdlmException refused = LdlmErrorTranslator.of(response.message().getError());
        // The first attempt unlocked the lock but its response was lost, or the lock ended with its connection.
        return response.isRepeat() && LdlmErrorTranslator.isNotHeld(refused) ? null : refused;
    }

    /**
     * Unlocks a lock that is no longer needed. A failure is only logged, because the server also unlocks the lock when
     * its connection or its timeout ends.
     */
    void unlockQuietly(LockNameAndKey key) {
        unlockAtServer(key).whenComplete((done, failure) -> {
            if (failure != null) {
                LdlmCallDispatcher.log(
                        settings(),
                        System.Logger.Level.DEBUG,
                        () -> "'" + key.name() + "' was not released: " + failure.getMessage());
            }
        });
    }

    /**
     * Unlocks a lock that its request may have acquired, although the response is lost or no longer needed. Original
     * servers do not know the key of the request, and then do nothing.
     */
    private void releaseAbandoned(String name, String key, @Nullable LockResponse late) {
        if (late == null) {
            unlockQuietly(new LockNameAndKey(name, key));
        } else if (late.getLocked()) {
            unlockQuietly(new LockNameAndKey(name, late.getKey()));
        }
    }

    // ------------------------------------------------------------------------------------------ renewing

    /** Renews by key, whether or not this client locked the lock. */
    CompletableFuture<LdlmLock> renew(LockNameAndKey key, Duration lockTimeout) {
        HeldLdlmLock known = heldByKey.get(key);
        if (known != null) {
            return known.renew(lockTimeout).thenApply(done -> known.lock());
        }
        return calls.start(renewal(key, lockTimeout)).handle((response, failure) -> {
            RuntimeException refused = failure == null ? errorOf(response.message()) : unwrapped(failure);
            if (refused != null) {
                throw refused;
            }
            HeldLdlmLock held = heldByKey.computeIfAbsent(key, unknown -> new HeldLdlmLock(this, unknown, NO_TOKEN));
            // The connection that locked this lock is unknown, so the end of a connection does not affect it here.
            held.renewedFor(lockTimeout, response.sent());
            if (closed) {
                held.lose(LossReason.CLIENT_CLOSED);
            }
            return held.lock();
        });
    }

    /** Returns the call for a renewal by the user, with the client's deadline and retries. */
    RpcSpec<RenewRequest, LockResponse> renewal(LockNameAndKey key, Duration lockTimeout) {
        return RpcSpec.renew(key, lockTimeout, settings.rpcDeadline(), settings.retries());
    }

    /** Returns the reason why a renewal failed; null if it succeeded. */
    static @Nullable LdlmException errorOf(LockResponse renewed) {
        if (renewed.hasError()) {
            return LdlmErrorTranslator.ofRenewal(renewed.getError());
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

    // ------------------------------------------------------------------------------------------ used by held locks

    LdlmCallDispatcher calls() {
        return calls;
    }

    ServerLivenessProber prober() {
        return prober;
    }

    /** Returns whether a lock with this token is from a Claviger server that frees it when its connection ends. */
    boolean endsWithConnection(long token) {
        return token != NO_TOKEN && !settings.locksOutliveConnection();
    }

    LdlmClientSettings settings() {
        return settings;
    }

    TimeSource time() {
        return time;
    }

    void forget(HeldLdlmLock held) {
        heldByKey.remove(held.key(), held);
        prober.forget(held.key());
    }

    // ------------------------------------------------------------------------------------------ end

    private void connectionEnded(long connection) {
        calls.connectionEnded();
        List.copyOf(heldByKey.values()).forEach(held -> held.connectionEnded(connection));
    }

    /** Closes the client. The server unlocks its locks when the connection ends. */
    void close() {
        closed = true;
        List.copyOf(heldByKey.values()).forEach(held -> held.lose(LossReason.CLIENT_CLOSED));
        calls.close();
        transport.close();
    }
}
