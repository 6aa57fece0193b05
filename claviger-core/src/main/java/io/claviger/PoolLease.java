package io.claviger;

import io.claviger.backend.LeaseLoss;
import io.claviger.backend.LossListeners;
import io.claviger.backend.UserCallbacks;
import io.claviger.spi.LockBackend;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The lease of one item of a {@link Pool}. Its name, token and key are those of the item's own lock, so storage is fenced
 * for each item. It cannot be handed off. Thread-safe.
 */
public final class PoolLease implements Lease {
    private final String item;
    private final Lease ofItem;
    private final Lease permit;
    private final LossListeners listeners;
    private final AtomicBoolean lost = new AtomicBoolean();

    private PoolLease(String item, Lease ofItem, Lease permit, LossListeners listeners) {
        this.item = item;
        this.ofItem = ofItem;
        this.permit = permit;
        this.listeners = listeners;
    }

    static PoolLease of(LockBackend backend, String item, Lease ofItem, Lease permit) {
        PoolLease lease = new PoolLease(item, ofItem, permit, new LossListeners(backend.executor()));
        ofItem.onLost(reason -> {
            lease.lose(reason);
            // The next caller can have the permit now. It waits until an item is free.
            permit.releaseAsync();
        });
        permit.onLost(reason -> {
            // As after the revocation of a lock, the holder has the rest of its validity to stop.
            Duration left = ofItem.validity();
            lease.lose(reason);
            if (!left.isZero() && left.compareTo(LockOptions.MAX_LEASE) <= 0) {
                backend.time().schedule(ofItem::releaseAsync, left.toNanos());
            }
        });
        return lease;
    }

    private void lose(LossReason reason) {
        if (lost.compareAndSet(false, true)) {
            listeners.lost(reason);
        }
    }

    /** Returns the lease of the item's lock if this is the lease of a pool, and otherwise the lease itself. */
    static Lease unwrap(Lease lease) {
        return lease instanceof PoolLease pooled ? pooled.ofItem : lease;
    }

    /** Returns the item, as the pool names it. */
    public String item() {
        return item;
    }

    /** Returns the name of the item's lock: {@code POOL/.item/ITEM}. */
    @Override
    public String name() {
        return ofItem.name();
    }

    @Override
    public boolean isExclusive() {
        return true;
    }

    @Override
    public FencingToken token() {
        return ofItem.token();
    }

    @Override
    public String key() {
        return ofItem.key();
    }

    @Override
    public Duration validity() {
        Duration first = ofItem.validity();
        Duration second = permit.validity();
        return first.compareTo(second) < 0 ? first : second;
    }

    @Override
    public boolean isValid() {
        return !validity().isZero();
    }

    @Override
    public void checkpoint() {
        LeaseLoss.throwIfLost(permit);
        ofItem.checkpoint();
    }

    @Override
    public void onLost(Consumer<LossReason> listener) {
        listeners.add(listener);
    }

    @Override
    public void renew() {
        checkpoint();
        ofItem.renew();
    }

    @Override
    public CompletableFuture<Void> renewAsync() {
        return checked().thenCompose(held -> ofItem.renewAsync());
    }

    @Override
    public void renew(Duration length) {
        checkpoint();
        ofItem.renew(length);
    }

    @Override
    public CompletableFuture<Void> renewAsync(Duration length) {
        return checked().thenCompose(held -> ofItem.renewAsync(length));
    }

    private CompletableFuture<Void> checked() {
        return CompletableFuture.runAsync(this::checkpoint, Runnable::run);
    }

    /** Releases the item before the permit, so that the next caller finds it free. */
    @Override
    public void release() {
        try {
            ofItem.release();
        } catch (RuntimeException failure) {
            permit.close();
            throw failure;
        }
        permit.release();
    }

    @Override
    public CompletableFuture<Void> releaseAsync() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        ofItem.releaseAsync()
                .whenComplete((first, ofFirst) -> permit.releaseAsync().whenComplete((second, ofSecond) -> {
                    if (ofFirst == null && ofSecond == null) {
                        done.complete(null);
                    } else {
                        done.completeExceptionally(UserCallbacks.cause(ofFirst == null ? ofSecond : ofFirst));
                    }
                }));
        return done;
    }

    /** Always throws {@link UnsupportedOperationException}. */
    @Override
    public String handOff(Duration adoptable) {
        throw new UnsupportedOperationException("an item of a pool cannot be handed off. Use a lock for that item");
    }

    /** Always throws {@link UnsupportedOperationException}. */
    @Override
    public CompletableFuture<String> handOffAsync(Duration adoptable) {
        return CompletableFuture.completedFuture(handOff(adoptable));
    }

    @Override
    public void close() {
        ofItem.close();
        permit.close();
    }

    @Override
    public void closeUnused() {
        ofItem.closeUnused();
        permit.close();
    }

    @Override
    public String toString() {
        return ofItem.toString();
    }
}
