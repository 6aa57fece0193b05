package io.claviger.election;

import io.claviger.FencingToken;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A leadership that a candidate has won. The owner of this object is the leader until it resigns or loses the
 * leadership. Any thread may use the object.
 *
 * <p>Thread-safe. A leadership ends once: it is resigned, closed or lost. {@link LeaderElection} has an example.
 */
public final class Leadership implements AutoCloseable {
    private final Lease lease;

    Leadership(Lease lease) {
        this.lease = lease;
    }

    /**
     * Returns the lease of this leadership. Fences see it in the thread whose blocking call has won the election. A leader that
     * works in another thread passes it to {@link io.claviger.CurrentLeases#run} there.
     */
    public Lease lease() {
        return lease;
    }

    /**
     * Returns the fencing token of this leadership. Requests of earlier leaders carry smaller tokens, so storage can
     * refuse them (SPEC S3).
     */
    public FencingToken token() {
        return lease.token();
    }

    /**
     * Returns whether this candidate is certainly still the leader. The result becomes false before another candidate
     * can be elected (SPEC S7).
     */
    public boolean isLeader() {
        return lease.isValid();
    }

    /** Returns how long the leader may still act, as a conservative estimate; see {@link Lease#validity}. */
    public Duration validity() {
        return lease.validity();
    }

    /**
     * Returns normally only if it is still safe to act as the leader.
     *
     * @throws LeaseLostException if the leadership was lost
     * @throws IllegalStateException if this leader has resigned
     */
    public void checkpoint() {
        lease.checkpoint();
    }

    /**
     * Calls the listener once if the leadership is lost, or now if it is already lost.
     *
     * <p><b>Order.</b> The listener is called before another candidate can be elected, under the conditions of
     * {@link Lease#onLost} (SPEC S7). Resigning does not call it.
     */
    public void onLost(Consumer<LossReason> listener) {
        lease.onLost(listener);
    }

    /**
     * Gives up the leadership. If other candidates campaign, the next one is elected at once.
     *
     * <p><b>Blocks</b> until the response arrives. A second call has no effect.
     *
     * @throws LeaseLostException if the leadership was lost before the call; another candidate may have led since
     */
    public void resign() {
        lease.release();
    }

    /** Like {@link #resign()}, without blocking. The future fails with the exceptions of {@code resign()}. */
    public CompletableFuture<Void> resignAsync() {
        return lease.releaseAsync();
    }

    @Override
    public String toString() {
        return "Leadership of " + lease;
    }

    /**
     * Resigns if this candidate is still the leader. It never throws for a lost leadership, and a second call has no
     * effect.
     */
    @Override
    public void close() {
        lease.close();
    }
}
