package io.claviger.cli;

import io.claviger.Capability;
import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.LockBackend;
import io.claviger.spi.SystemTimeSource;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Locks that are granted at once. The test controls their loss, and their time, which stands still otherwise. */
public final class FakeLocks implements LockBackend {
    private static final long FOR_EVER = Long.MAX_VALUE;

    final AtomicInteger renewals = new AtomicInteger();

    /** How often a lease was asked for its validity. */
    final AtomicInteger looks = new AtomicInteger();

    private final List<FakeLease> leases = new ArrayList<>();
    private final Optional<Duration> renewedTo;
    private boolean closed;
    private volatile LongSupplier clock = () -> 0;
    private volatile Runnable beforeListening = () -> {};
    private volatile Runnable beforeRelease = () -> {};

    /** Creates locks that never end. */
    public FakeLocks() {
        this(Optional.empty());
    }

    /**
     * Creates locks that end unless they are renewed.
     *
     * @param validity the validity after a grant and after each renewal
     */
    FakeLocks(Duration validity) {
        this(Optional.of(validity));
    }

    private FakeLocks(Optional<Duration> renewedTo) {
        this.renewedTo = renewedTo;
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.allOf(Capability.class);
    }

    @Override
    public Executor executor() {
        return Runnable::run;
    }

    @Override
    public synchronized CompletableFuture<Optional<Lease>> acquire(AcquireRequest request) {
        FakeLease lease = new FakeLease(request.name(), leases.size() + 1, renewedTo);
        leases.add(lease);
        return CompletableFuture.completedFuture(Optional.of(lease));
    }

    @Override
    public CompletableFuture<Lease> adopt(String text) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("adopt"));
    }

    @Override
    public TimeSource time() {
        return SystemTimeSource.INSTANCE;
    }

    @Override
    public CompletableFuture<List<Holder>> holders(String name) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("holders"));
    }

    /** Ends all current leases and tells their listeners. */
    synchronized void lose(LossReason reason) {
        leases.forEach(lease -> lease.lose(reason));
    }

    /** Ends all current leases without telling their listeners. */
    synchronized void loseSilently(LossReason reason) {
        leases.forEach(lease -> lease.reason = reason);
    }

    /** Runs an action whenever a listener for a loss is about to be added. */
    void beforeListening(Runnable action) {
        beforeListening = action;
    }

    /** Runs an action whenever a lease is about to be released. */
    void beforeRelease(Runnable action) {
        beforeRelease = action;
    }

    /** From now on, renewals do not extend the current leases. */
    synchronized void becomeUnreachable() {
        leases.forEach(lease -> lease.reachable = false);
    }

    /** Lets time pass for the leases. */
    void pass(Duration time) {
        long now = clock.getAsLong() + time.toNanos();
        clock = () -> now;
    }

    /** Lets the leases read another clock, in nanoseconds. */
    void useClock(LongSupplier nanos) {
        clock = nanos;
    }

    synchronized boolean allReleased() {
        return closed && !leases.isEmpty() && leases.stream().allMatch(lease -> lease.closed);
    }

    @Override
    public synchronized void close() {
        closed = true;
    }

    private final class FakeLease implements Lease {
        private final String name;
        private final long token;
        private final Optional<Duration> length;
        private volatile boolean reachable = true;
        private volatile boolean closed;
        private volatile long endNanos;
        private volatile @Nullable LossReason reason;
        private final CompletableFuture<LossReason> told = new CompletableFuture<>();

        FakeLease(String name, long token, Optional<Duration> length) {
            this.name = name;
            this.token = token;
            this.length = length;
            this.endNanos = length.map(l -> clock.getAsLong() + l.toNanos()).orElse(0L);
        }

        @Override
        public boolean isExclusive() {
            return true;
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public FencingToken token() {
            return new FencingToken(token);
        }

        @Override
        public String key() {
            return "key-of-" + name;
        }

        @Override
        public String handOff(Duration adoptable) {
            throw new UnsupportedOperationException("handOff");
        }

        @Override
        public CompletableFuture<String> handOffAsync(Duration adoptable) {
            throw new UnsupportedOperationException("handOffAsync");
        }

        @Override
        public synchronized Duration validity() {
            looks.incrementAndGet();
            if (reason != null) {
                return Duration.ZERO;
            }
            return Duration.ofNanos(length.isEmpty() ? FOR_EVER : Math.max(0, endNanos - clock.getAsLong()));
        }

        @Override
        public boolean isValid() {
            return !validity().isZero();
        }

        @Override
        public synchronized void checkpoint() {
            if (validity().isZero()) {
                throw new LeaseLostException(name, reason == null ? LossReason.EXPIRED : reason);
            }
        }

        @Override
        public void onLost(Consumer<LossReason> listener) {
            beforeListening.run();
            var unused = told.thenAccept(listener);
        }

        synchronized void lose(LossReason why) {
            reason = why;
            told.complete(why);
        }

        @Override
        public Optional<String> renewalFailure() {
            return Optional.empty();
        }

        @Override
        public void renew() {
            renewAsync().join();
        }

        @Override
        public CompletableFuture<Void> renewAsync() {
            renewals.incrementAndGet();
            if (reachable) {
                length.ifPresent(l -> endNanos = clock.getAsLong() + l.toNanos());
            }
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public void renew(Duration length) {
            throw new UnsupportedOperationException("renew");
        }

        @Override
        public CompletableFuture<Void> renewAsync(Duration length) {
            throw new UnsupportedOperationException("renewAsync");
        }

        @Override
        public void release() {
            releaseAsync().join();
        }

        @Override
        public CompletableFuture<Void> releaseAsync() {
            beforeRelease.run();
            try {
                checkpoint();
            } catch (LeaseLostException e) {
                return CompletableFuture.failedFuture(e);
            } finally {
                closed = true;
            }
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public void close() {
            closed = true;
        }

        @Override
        public void closeUnused() {
            closed = true;
        }
    }
}
