package io.claviger.backend;

import io.claviger.FencingToken;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A lease with a time limit (SPEC O10). After the limit, its holder sees a loss, while the underlying lease is still
 * held and renewed. Thread-safe.
 *
 * <p>Internal; may change in any release.
 */
public final class TimeLimitedLease extends LeaseWrapper implements Lease {
    private enum LimitState {
        WITHIN_LIMIT,
        EXCEEDED,
        LOST,
        RELEASED
    }

    private final Lease lease;
    private final Duration limit;
    private final TimeSource time;
    private final long startNanos;
    private final LeaseLossListeners listeners;
    private final AtomicReference<LimitState> state = new AtomicReference<>(LimitState.WITHIN_LIMIT);
    private volatile TimeSource.Timer timer = () -> {};

    private TimeLimitedLease(LockBackend backend, Lease lease, Duration limit) {
        super(lease);
        this.lease = lease;
        this.limit = limit;
        this.time = backend.time();
        this.startNanos = time.nanoTime();
        this.listeners = new LeaseLossListeners(backend.executor());
    }

    /** Starts the limit of a lease that was just granted. */
    public static Lease of(LockBackend backend, Lease granted, Duration limit) {
        TimeLimitedLease limited = new TimeLimitedLease(backend, granted, limit);
        limited.timer = backend.time().schedule(limited::exceed, limit.toNanos());
        granted.onLost(limited::lost);
        return limited;
    }

    /** Returns a lease without its limit. */
    public static Lease unwrap(Lease lease) {
        return limitOf(lease).map(limited -> limited.lease).orElseGet(() -> innermost(lease));
    }

    /** Returns the time until the limit of a lease; empty if it has none. */
    public static Optional<Duration> timeLeft(Lease lease) {
        return limitOf(lease).map(TimeLimitedLease::remaining);
    }

    private static Optional<TimeLimitedLease> limitOf(Lease lease) {
        return lease instanceof TimeLimitedLease limited
                ? Optional.of(limited)
                : wrappedBy(lease).flatMap(TimeLimitedLease::limitOf);
    }

    private Duration remaining() {
        return Duration.ofNanos(Math.max(0, limit.toNanos() - (time.nanoTime() - startNanos)));
    }

    private void exceed() {
        if (state.compareAndSet(LimitState.WITHIN_LIMIT, LimitState.EXCEEDED)) {
            listeners.lost(LossReason.EXPIRED);
        }
    }

    private void lost(LossReason reason) {
        timer.cancel();
        if (state.updateAndGet(now -> now == LimitState.EXCEEDED ? now : LimitState.LOST) == LimitState.LOST) {
            listeners.lost(reason);
        }
    }

    private boolean isExceeded() {
        if (remaining().isZero()) {
            exceed();
        }
        return state.get() == LimitState.EXCEEDED;
    }

    private void checkLimit() {
        if (isExceeded()) {
            throw LeaseLostException.ofTimeLimit(name(), limit);
        }
    }

    private <T> CompletableFuture<T> withinLimit(Supplier<CompletableFuture<T>> call) {
        return isExceeded()
                ? CompletableFuture.failedFuture(LeaseLostException.ofTimeLimit(name(), limit))
                : call.get();
    }

    private void endLimit() {
        timer.cancel();
        if (!isExceeded()) {
            state.compareAndSet(LimitState.WITHIN_LIMIT, LimitState.RELEASED);
        }
    }

    @Override
    public Duration validity() {
        return isExceeded() ? Duration.ZERO : Collections.min(List.of(remaining(), lease.validity()));
    }

    @Override
    public boolean isValid() {
        return !validity().isZero();
    }

    @Override
    public void checkpoint() {
        checkLimit();
        lease.checkpoint();
    }

    @Override
    public Optional<String> renewalFailure() {
        return lease.renewalFailure();
    }

    @Override
    public void onLost(Consumer<LossReason> listener) {
        listeners.add(listener);
    }

    @Override
    public void renew() {
        checkLimit();
        lease.renew();
    }

    @Override
    public void renew(Duration length) {
        checkLimit();
        lease.renew(length);
    }

    @Override
    public CompletableFuture<Void> renewAsync() {
        return withinLimit(lease::renewAsync);
    }

    @Override
    public CompletableFuture<Void> renewAsync(Duration length) {
        return withinLimit(() -> lease.renewAsync(length));
    }

    @Override
    public void release() {
        endLimit();
        lease.release();
        checkLimit();
    }

    @Override
    public CompletableFuture<Void> releaseAsync() {
        endLimit();
        return isExceeded() ? lease.releaseAsync().thenRun(this::checkLimit) : lease.releaseAsync();
    }

    @Override
    public String handOff(Duration adoptable) {
        checkLimit();
        String text = lease.handOff(adoptable);
        endLimit();
        return text;
    }

    @Override
    public CompletableFuture<String> handOffAsync(Duration adoptable) {
        CompletableFuture<String> text = withinLimit(() -> lease.handOffAsync(adoptable));
        endLimit();
        return text;
    }

    @Override
    public void close() {
        endLimit();
        lease.close();
    }

    @Override
    public void closeUnused() {
        endLimit();
        lease.closeUnused();
    }

    @Override
    public String name() {
        return lease.name();
    }

    @Override
    public boolean isExclusive() {
        return lease.isExclusive();
    }

    @Override
    public FencingToken token() {
        return lease.token();
    }

    @Override
    public String key() {
        return lease.key();
    }

    @Override
    public String toString() {
        return lease.toString();
    }
}
