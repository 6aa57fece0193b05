package io.claviger;

import io.claviger.backend.DelayableRelease;
import io.claviger.backend.LeaseWrapper;
import io.claviger.backend.UserCallbacks;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** A lease that reports its end to a {@link LockListener}. */
final class InstrumentedLease extends LeaseWrapper implements Lease, DelayableRelease {
    private final Lease lease;
    private final LockListener.Use use;
    private final AtomicBoolean ended = new AtomicBoolean();

    private InstrumentedLease(Lease lease, LockListener.Use use) {
        super(lease);
        this.lease = lease;
        this.use = use;
    }

    static Lease of(Lease granted, LockListener.Use use) {
        InstrumentedLease lease = new InstrumentedLease(granted, use);
        UserCallbacks.runHere(() -> use.granted(lease));
        granted.onLost(lease::lost);
        return lease;
    }

    @Override
    public void delayReleaseAfterLoss(CompletionStage<?> write) {
        if (lease instanceof DelayableRelease delayable) {
            delayable.delayReleaseAfterLoss(write);
        }
    }

    private void lost(LossReason reason) {
        if (ended.compareAndSet(false, true)) {
            UserCallbacks.runHere(() -> use.lost(reason));
        }
    }

    /** Reports the end of this lease when its holder ends it. A loss may not have been reported yet. */
    private void reportEnd() {
        try {
            lease.checkpoint();
        } catch (LeaseLostException lost) {
            lost(lost.reason());
        } catch (IllegalStateException handedOff) {
            // The end is reported below.
        }
        if (ended.compareAndSet(false, true)) {
            UserCallbacks.runHere(use::released);
        }
    }

    @Override
    public void release() {
        reportEnd();
        lease.release();
    }

    @Override
    public CompletableFuture<Void> releaseAsync() {
        reportEnd();
        return lease.releaseAsync();
    }

    @Override
    public void close() {
        reportEnd();
        lease.close();
    }

    @Override
    public void closeUnused() {
        reportEnd();
        lease.closeUnused();
    }

    @Override
    public String handOff(Duration adoptable) {
        String text = lease.handOff(adoptable);
        reportEnd();
        return text;
    }

    @Override
    public CompletableFuture<String> handOffAsync(Duration adoptable) {
        CompletableFuture<String> done = lease.handOffAsync(adoptable);
        // The lease has ended by now, whatever the response is and whatever the caller does with the future.
        reportEnd();
        return done;
    }

    @Override
    public boolean isExclusive() {
        return lease.isExclusive();
    }

    @Override
    public String name() {
        return lease.name();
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
    public Duration validity() {
        return lease.validity();
    }

    @Override
    public boolean isValid() {
        return lease.isValid();
    }

    @Override
    public void checkpoint() {
        lease.checkpoint();
    }

    @Override
    public Optional<String> renewalFailure() {
        return lease.renewalFailure();
    }

    @Override
    public void onLost(Consumer<LossReason> listener) {
        lease.onLost(listener);
    }

    @Override
    public void renew() {
        lease.renew();
    }

    @Override
    public CompletableFuture<Void> renewAsync() {
        return lease.renewAsync();
    }

    @Override
    public void renew(Duration length) {
        lease.renew(length);
    }

    @Override
    public CompletableFuture<Void> renewAsync(Duration length) {
        return lease.renewAsync(length);
    }

    @Override
    public String toString() {
        return lease.toString();
    }
}
