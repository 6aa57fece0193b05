package io.claviger.dynamodb;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockOptions;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.items.AttributeChange;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynalockItemLayout;
import io.claviger.dynamodb.items.DynalockRecord;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.locks.DynamoBackend;
import io.claviger.dynamodb.locks.DynamoGrant;
import io.claviger.dynamodb.records.DynalockKeyValueBackend;
import io.claviger.internal.holds.AcquiredLeases;
import io.claviger.internal.holds.TransactionLease;
import io.claviger.spi.BackendLease;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/**
 * A lock of {@link Dynalock#newLock}: dynalock's {@code Locker}, with its options. Thread-safe. At most one caller
 * holds it at a time. It can be acquired again after a release or a loss. Example:
 *
 * <pre>{@code
 * DynalockLocker lock = store.newLock("orchestra/w1", DynalockLocker.lockWithTTL(Duration.ofSeconds(30)));
 * CompletableFuture<Void> lost = lock.lock();
 * job.runUntil(lost);
 * lock.unlock();
 * }</pre>
 *
 * <p>Differences from dynalock:
 *
 * <ul>
 *   <li>A waiting client notices a release within a fraction of a second.
 *   <li>After a failed renewal, the client retries until the lease expires.
 *   <li>The event that ends the waiting does not end the renewal.
 *   <li>The future that {@code lock} returns also completes in time for a lock that is not renewed.
 * </ul>
 */
public final class DynalockLocker {
    /** The default lease: 20 s. A lock is held for that long after its last renewal. */
    public static final Duration DEFAULT_LOCK_TTL = DynamoConfig.DEFAULT_LEASE;

    private final DynamoBackend backend;
    private final Dynalock store;
    private final String key;
    private final CombinedLockOptions settings;

    /** This object's monitor guards this field and the next one. */
    private Optional<Lease> held = Optional.empty();

    private CompletableFuture<Void> holdEnded = new CompletableFuture<>();

    DynalockLocker(DynamoBackend backend, Dynalock store, String key, LockOption... options) {
        this.backend = backend;
        this.store = store;
        this.key = key;
        this.settings = new CombinedLockOptions();
        for (LockOption option : options) {
            option.effect.accept(settings);
        }
    }

    // ------------------------------------------------------------------------------------------ options

    /** An option of a lock. */
    public static final class LockOption {
        private final Consumer<CombinedLockOptions> effect;

        private LockOption(Consumer<CombinedLockOptions> effect) {
            this.effect = effect;
        }
    }

    /** The combined options of a lock. */
    private static final class CombinedLockOptions {
        private Duration ttl = DEFAULT_LOCK_TTL;
        private Optional<String> payload = Optional.empty();
        private Optional<CompletionStage<?>> stopRenewing = Optional.empty();
        private boolean renews = true;
        private boolean polls = true;
    }

    /** Sets the value of the lock's record to bytes while the lock is held. This costs one more write. */
    public static LockOption lockWithBytes(byte[] value) {
        String payload = Base64.getEncoder().encodeToString(value);
        return new LockOption(combined -> combined.payload = Optional.of(payload));
    }

    /** Sets the lease: how long the lock is held after its last renewal. Zero = {@link #DEFAULT_LOCK_TTL}. */
    public static LockOption lockWithTTL(Duration ttl) {
        return new LockOption(combined -> combined.ttl = ttl.isZero() ? DEFAULT_LOCK_TTL : ttl);
    }

    /** Stops the renewal when the given stage completes, normally or with a failure. Dynalock's name for this option is misleading. */
    public static LockOption lockWithRenewLock(CompletionStage<?> stop) {
        return new LockOption(combined -> combined.stopRenewing = Optional.of(stop));
    }

    /** Switches the renewal off. The lock expires unless it is unlocked before. */
    public static LockOption lockWithNoRenew() {
        return new LockOption(combined -> combined.renews = false);
    }

    /** Makes {@link #lock()} try only once instead of waiting. */
    public static LockOption lockWithNoTryPolling() {
        return new LockOption(combined -> combined.polls = false);
    }

    // ------------------------------------------------------------------------------------------ locking

    /**
     * Acquires the lock.
     *
     * <p><b>Blocks</b> until the lock is granted. With {@link #lockWithNoTryPolling} it blocks only for one response.
     *
     * @return a future that completes when the lock is lost or unlocked
     * @throws LockAcquireFailedException if another client holds the lock, and this call does not wait
     * @throws IllegalStateException if this object holds the lock already
     * @throws InterruptedException if the thread is interrupted: the lock is not held
     */
    public CompletableFuture<Void> lock() throws InterruptedException {
        return lock(new CompletableFuture<>());
    }

    /**
     * Acquires the lock as {@link #lock()} does, but stops waiting when {@code stop} completes. A lock that was granted
     * before stays held.
     *
     * @throws LockAcquireCancelledException if the lock was not granted in time: the lock is not held
     */
    public CompletableFuture<Void> lock(CompletionStage<?> stop) throws InterruptedException {
        requireFree();
        DistributedLock lock = store.client().lock(key, options());
        if (!settings.polls) {
            return hold(tryOnce(lock));
        }
        CompletableFuture<Lease> request = lock.acquireAsync();
        stop.whenComplete((ended, failure) -> request.cancel(false));
        return hold(await(request).orElseThrow(() -> new LockAcquireCancelledException(key)));
    }

    /**
     * Acquires the lock as {@link #lock()} does, but waits only for a limited time. In dynalock this is
     * {@code LockWithContext} with a deadline. Here the limit ends only the waiting, not the lock.
     *
     * @param limit zero tries once
     * @throws LockAcquireCancelledException if the lock was not granted in time: the lock is not held
     */
    public CompletableFuture<Void> lock(Duration limit) throws InterruptedException {
        requireFree();
        DistributedLock lock = store.client().lock(key, options());
        Optional<Lease> lease =
                TransactionLease.plain(() -> settings.polls ? lock.acquire(limit) : Optional.of(tryOnce(lock)));
        return hold(lease.orElseThrow(() -> new LockAcquireCancelledException(key)));
    }

    private LockOptions options() {
        return settings.renews ? LockOptions.lease(settings.ttl) : LockOptions.manualLease(settings.ttl);
    }

    private Lease tryOnce(DistributedLock lock) {
        return lock.tryAcquire().orElseThrow(() -> new LockAcquireFailedException(key));
    }

    private static Optional<Lease> await(CompletableFuture<Lease> request) throws InterruptedException {
        try {
            return Optional.of(request.get());
        } catch (CancellationException stopped) {
            return Optional.empty();
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof RuntimeException known) {
                throw known;
            }
            throw new IllegalStateException(failed);
        } catch (InterruptedException interrupted) {
            if (!request.cancel(false)) {
                // The lock was granted at the same moment. No caller receives the lease, so it must be released here.
                request.thenAccept(Lease::close);
            }
            throw interrupted;
        }
    }

    private synchronized void requireFree() {
        if (held.filter(Lease::isValid).isPresent()) {
            throw new IllegalStateException("'" + key + "' is held by this object already");
        }
    }

    private CompletableFuture<Void> hold(Lease lease) {
        // A locker belongs to no thread.
        AcquiredLeases.forget(lease);
        settings.payload.ifPresent(payload -> writePayload(lease, payload));
        CompletableFuture<Void> ended = new CompletableFuture<>();
        lease.onLost(reason -> ended.complete(null));
        settings.stopRenewing.ifPresent(stop ->
                stop.whenComplete((any, failure) -> ((DynamoGrant) ((BackendLease) lease).grant()).stopRenewing()));
        synchronized (this) {
            held = Optional.of(lease);
            holdEnded = ended;
        }
        return ended.copy();
    }

    /** Writes the value of the lock's record. The version stays the same, so no conditional write of another client fails because of it. */
    private void writePayload(Lease lease, String payload) {
        ConditionalItemWrite write = ConditionalItemWrite.update(
                key,
                List.of(AttributeChange.set(DynalockRecord.PAYLOAD, payload)),
                DynalockItemLayout.isHeld(lease.key()));
        DynamoOutcome outcome = DynalockKeyValueBackend.tableOf(backend)
                .write(write, backend.queryNanos())
                .join();
        if (!(outcome instanceof DynamoOutcome.Success)) {
            lease.close();
            throw new UnavailableException("'" + key + "' was released: its value could not be written"
                    + (outcome instanceof DynamoOutcome.Failed failed ? ": " + failed.message() : ""));
        }
    }

    /**
     * Returns the lease of this lock, for features that dynalock lacks: its token, its validity, and writes that take
     * effect only while the lock is held ({@link io.claviger.kv.KeyValueStore#ifHolding}).
     *
     * @throws IllegalStateException if this object does not hold the lock
     */
    public synchronized Lease lease() {
        return held.orElseThrow(() -> new IllegalStateException("'" + key + "' is not held by this object"));
    }

    /**
     * Releases the lock.
     *
     * @throws Dynalock.KeyNotFoundException if the lock was lost, or this object does not hold it
     */
    public void unlock() {
        Lease lease;
        CompletableFuture<Void> ended;
        synchronized (this) {
            lease = held.orElseThrow(() -> new Dynalock.KeyNotFoundException(key));
            ended = holdEnded;
            held = Optional.empty();
        }
        try {
            lease.release();
        } catch (LeaseLostException lost) {
            throw new Dynalock.KeyNotFoundException(key);
        } finally {
            ended.complete(null);
        }
    }

    /** Thrown if the waiting ended before the lock was granted: {@code ErrLockAcquireCancelled}. */
    public static final class LockAcquireCancelledException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        LockAcquireCancelledException(String key) {
            super("lock acquire was cancelled: '" + key + "'");
        }
    }

    /** Thrown if another client holds the lock and the call does not wait: {@code ErrLockAcquireFailed}. */
    public static final class LockAcquireFailedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        LockAcquireFailedException(String key) {
            super("failed to acquire lock: '" + key + "'");
        }
    }
}
