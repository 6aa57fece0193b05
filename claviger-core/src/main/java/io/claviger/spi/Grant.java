package io.claviger.spi;

import io.claviger.IndeterminateException;
import io.claviger.LeaseLostException;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A grant at its backend: how it is renewed, released and handed off. {@link BackendLease} makes a {@link io.claviger.Lease}
 * of it. Thread-safe.
 *
 * <p>No method blocks. The futures may complete on a thread of the backend. If no response came, they fail with an
 * {@link IndeterminateException}, or with a {@link LeaseLostException} if the client was closed.
 */
public interface Grant {

    /** Returns the secret key of the grant as text. */
    String key();

    /** Returns the length of the lease; 0 if the grant has none. */
    long leaseNanos();

    /** Returns whether only {@link #renew} renews the lease. */
    default boolean isManual() {
        return false;
    }

    /**
     * Returns how long no other client can get the permits, as a conservative estimate (S7). The result is not positive
     * if the time has passed, and {@link Long#MAX_VALUE} if there is no limit.
     */
    long leftNanos();

    /** Returns the reason for a loss that only {@link #leftNanos()} shows. */
    LossReason overdueReason();

    /**
     * Returns why the last renewal failed, as human-readable text; empty if it succeeded, or if the reason is unknown.
     */
    default Optional<String> renewalFailure() {
        return Optional.empty();
    }

    /**
     * Checks the length of a lease before a renewal or a hand-off.
     *
     * @throws IllegalArgumentException if the backend does not support this length
     */
    default void checkLease(Duration length) {
        LockOptions.manualLease(length);
    }

    /**
     * Restarts the lease. The next renewal begins only after this one has completed.
     *
     * <p>A longer lease counts only when the backend has confirmed it. A shorter one counts from the sending, because
     * it may take effect even if its response is lost (S7). Then the grant calls {@link BackendLease#watch()}.
     *
     * @param leaseNanos the new length of the lease; 0 to keep the current one
     * @return whether the grant was still held
     */
    CompletableFuture<Boolean> renew(long leaseNanos);

    /**
     * Releases the permits, or confirms that the holder of a lost grant has stopped.
     *
     * @param unused whether no work was done under the grant, so that its minimum hold time does not count
     * @param lost the reason if the lease was lost before
     * @return whether the grant was held until now
     */
    CompletableFuture<Boolean> release(boolean unused, Optional<LossReason> lost);

    /**
     * Parks the grant until another process adopts it.
     *
     * @return the text for {@link io.claviger.LockClient#adopt}; empty if the grant was lost before
     */
    CompletableFuture<Optional<String>> handOff(Duration adoptable);

    /**
     * Called once when the lease has ended: before a release or a hand-off, or after a loss.
     *
     * @param overdue whether only the validity has ended. The backend may still count the grant as held, so it must be
     *     released, but not before it could have expired there
     */
    void ended(boolean overdue);

    /** Returns a future for a response. A backend can return one whose waiting threads help to receive the response. */
    default <T> CompletableFuture<T> newFuture() {
        return new CompletableFuture<>();
    }

    /** Returns whether this thread serves the backend, so that it must not wait for a response. */
    default boolean isOnLoop() {
        return false;
    }
}
