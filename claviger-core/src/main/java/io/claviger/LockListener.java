package io.claviger;

import io.claviger.spi.AcquireRequest;

/**
 * A listener for the requests and leases of a client, for metrics, traces and logs. Thread-safe. Attach it with
 * {@link LockClient#withListener}.
 *
 * <p>All methods must return quickly, because the thread that calls them may serve all locks of the client. An
 * exception from a {@link Use} goes to the uncaught exception handler of the thread.
 */
@FunctionalInterface
public interface LockListener {

    /**
     * Called for each request for a lock, in the thread of the caller, before the request is sent. Adopted leases and
     * the key-value store are not reported.
     *
     * @return an object that is notified of the outcome of this request
     */
    Use requested(AcquireRequest request);

    /**
     * One use of a lock: a request and, if it is granted, the lease. Exactly one of {@link #granted}, {@link #notGranted}
     * and {@link #failed} is called. After {@code granted}, the end of the lease calls {@link #released} or {@link #lost}.
     */
    interface Use {
        /** The lock was granted. */
        default void granted(Lease lease) {}

        /** The lock was not free, or it did not become free within the timeout. */
        default void notGranted() {}

        /**
         * The request failed.
         *
         * @param failure the reason. It is a {@link java.util.concurrent.CancellationException} if the caller was
         *     interrupted or cancelled the request
         */
        default void failed(Throwable failure) {}

        /** The holder has released the lease or handed it off. */
        default void released() {}

        /** The holder has lost the lease. */
        default void lost(LossReason reason) {}
    }
}
