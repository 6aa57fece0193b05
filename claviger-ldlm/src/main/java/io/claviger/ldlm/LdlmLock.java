package io.claviger.ldlm;

import io.claviger.LossReason;
import io.claviger.backend.UserCallbacks;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The result of a lock request: a lock that is held, or a lock that is not. Any thread may unlock it. See
 * {@link LdlmClient} for when a lock is lost. Thread-safe.
 */
public sealed class LdlmLock permits LdlmLockContext {
    private final String name;
    private final @Nullable HeldLdlmLock held;

    LdlmLock(String name, @Nullable HeldLdlmLock held) {
        this.name = name;
        this.held = held;
    }

    /** Returns the name of the lock. */
    public final String name() {
        return name;
    }

    /** Returns the secret key that proves to the server that the lock is held. Empty if the lock was never locked. */
    public final String key() {
        return held == null ? "" : held.key().key();
    }

    /**
     * Returns whether the lock is held: it was locked, and has not been unlocked or lost since. Then
     * {@link #validity()} is not zero.
     */
    public final boolean isLocked() {
        return held != null && held.isHeld();
    }

    /**
     * Returns the fencing token of this grant. It is greater than the token of every earlier grant of the name, so
     * storage can reject writes with an older token. Empty if the lock was never locked, or if the server is not
     * Claviger.
     */
    public final OptionalLong fencingToken() {
        return held == null ? OptionalLong.empty() : held.token();
    }

    /**
     * Returns for how long the lock is certainly still held. The time counts from the sending of the last confirmed
     * request. The result is zero for a lock that is not held.
     *
     * <p>With a Claviger server, the result is at most 30 s, or 13 s for a lock without a lock timeout. Each response to
     * the client's probes restarts this time. With an original server, or with
     * {@link LdlmClientBuilder#locksOutliveConnection}, a lock without a timeout has {@link Long#MAX_VALUE} nanoseconds.
     */
    public final Duration validity() {
        return held == null ? Duration.ZERO : held.validity();
    }

    /**
     * Adds a listener, which is notified once if the lock is lost, or now if it is lost already. Unlocking does not
     * call it. It runs on the client's executor.
     */
    public final void onLost(Consumer<LossReason> listener) {
        if (held != null) {
            held.onLost(listener);
        }
    }

    /**
     * Unlocks. From now on the lock counts as not locked and is not renewed, whatever the outcome.
     *
     * <p><b>Blocks</b> until the server responds, but does not wait for a renewal. An interrupted thread waits at most
     * two more seconds.
     *
     * @throws IllegalStateException if the lock is not locked; the call had no effect
     * @throws LockLostException if the lock was lost before. In case the server still holds it, it is unlocked in the
     *     background
     * @throws LdlmException for the same reasons as {@link LdlmClient#unlock}. After an
     *     {@link LdlmUnavailableException} the call may be repeated
     */
    public final void unlock() {
        FutureAwaiter.awaitSent(release());
    }

    /** Unlocks as {@link #unlock()} does, without blocking. The future fails with the exceptions of {@code unlock}. */
    public final CompletableFuture<Void> unlockAsync() {
        return held == null ? release() : UserCallbacks.onExecutor(held.executor(), release());
    }

    /**
     * Restarts the lock timeout with another value. Renewals in the background use the new value from then on.
     *
     * <p><b>Blocks</b> until the server responds. An interrupted thread waits at most two more seconds.
     *
     * @param lockTimeout in whole seconds, above zero
     * @throws IllegalArgumentException if the lock timeout is out of range; the call had no effect
     * @throws IllegalStateException if the lock is not locked; the call had no effect
     * @throws LockLostException if the lock was lost before; the call had no effect
     * @throws LockDoesNotExistOrInvalidKeyException if the server reports that the lock is lost, or that it has no lock
     *     timeout; the call had no effect
     * @throws LdlmException for the same reasons as {@link LdlmClient#renew}
     */
    public final void renew(Duration lockTimeout) {
        FutureAwaiter.awaitSent(restart(lockTimeout));
    }

    /** Renews as {@link #renew} does, without blocking. The future fails with the exceptions of {@code renew}. */
    public final CompletableFuture<Void> renewAsync(Duration lockTimeout) {
        CompletableFuture<Void> restarted = restart(lockTimeout);
        return held == null ? restarted : UserCallbacks.onExecutor(held.executor(), restarted);
    }

    /** Does the same as {@link #renew}. LDLM's clients before version 1.1 use this name. */
    public final void refresh(Duration lockTimeout) {
        renew(lockTimeout);
    }

    /** Does the same as {@link #renewAsync}. */
    public final CompletableFuture<Void> refreshAsync(Duration lockTimeout) {
        return renewAsync(lockTimeout);
    }

    final CompletableFuture<Void> release() {
        return held == null ? CompletableFuture.failedFuture(notLocked("unlock")) : held.release();
    }

    private CompletableFuture<Void> restart(Duration lockTimeout) {
        Duration checked = LdlmClient.aboveZero(lockTimeout);
        return held == null ? CompletableFuture.failedFuture(notLocked("renew")) : held.renew(checked);
    }

    /** Returns whether there is nothing to unlock and no loss to report. */
    final boolean isSettled() {
        return held == null || held.isSettled();
    }

    /** Unlocks a lock whose caller has stopped waiting for it. */
    final void abandon() {
        if (!isSettled()) {
            release();
        }
    }

    static IllegalStateException notLocked(String method) {
        return new IllegalStateException(method + "() called on unlocked lock");
    }

    /** Returns the name and whether the lock is locked, without the key. */
    @Override
    public final String toString() {
        return "LdlmLock['" + name + "', " + (isLocked() ? "locked" : "not locked") + "]";
    }
}
