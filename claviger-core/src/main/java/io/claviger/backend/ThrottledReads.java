package io.claviger.backend;

import io.claviger.UnavailableException;
import io.claviger.internal.failure.Throttling;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Iterator;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/**
 * Retries a read of a job, a pool or a command while the store {@linkplain Throttling throttles} it (SPEC K8). Any other
 * failure ends the call at once. A program's own reads do not come here, because it may prefer a quick error.
 */
public final class ThrottledReads {
    /** The backoff doubles from 50 ms to 1.6 s. */
    private static final long FIRST_BACKOFF_NANOS = 50_000_000;

    private static final int MAX_DOUBLINGS = 5;

    private final TimeSource time;
    private final long startNanos;
    private long tryStartNanos;
    private int failures;

    private ThrottledReads(TimeSource time) {
        this.time = time;
        this.startNanos = time.nanoTime();
        this.tryStartNanos = startNanos;
    }

    /** Makes a blocking call, and repeats it in this thread. Like the call itself, the backoff ignores interrupts. */
    public static <T> T retry(TimeSource time, Supplier<T> read) {
        ThrottledReads tries = new ThrottledReads(time);
        while (true) {
            try {
                return read.get();
            } catch (UnavailableException failed) {
                long backoffNanos = tries.backoffAfter(failed).orElseThrow(() -> failed);
                CompletableFuture<Void> due = new CompletableFuture<>();
                time.schedule(() -> due.complete(null), backoffNanos);
                UserCallbacks.join(due);
            }
        }
    }

    /** Returns a listing that retries each of its pages. An iterator of the original must keep its position if it fails. */
    public static <T> Iterable<T> retryPages(TimeSource time, Iterable<T> listing) {
        return () -> new Iterator<>() {
            private final Iterator<T> original = retry(time, listing::iterator);

            @Override
            public boolean hasNext() {
                return retry(time, original::hasNext);
            }

            @Override
            public T next() {
                return retry(time, original::next);
            }
        };
    }

    /** Starts a call, and repeats it on the backend's executor. Returns at once. */
    public static <T> CompletableFuture<T> retryAsync(LockBackend backend, Supplier<CompletableFuture<T>> read) {
        return retryAsync(backend.time(), backend.executor(), read);
    }

    /** Starts a call, and repeats it on an executor. Returns at once. */
    public static <T> CompletableFuture<T> retryAsync(
            TimeSource time, Executor executor, Supplier<CompletableFuture<T>> read) {
        return new ThrottledReads(time).start(executor, read);
    }

    private <T> CompletableFuture<T> start(Executor executor, Supplier<CompletableFuture<T>> read) {
        return read.get().exceptionallyCompose(failure -> {
            OptionalLong backoffNanos = backoffAfter(failure);
            if (backoffNanos.isEmpty()) {
                return CompletableFuture.failedFuture(failure);
            }
            CompletableFuture<Void> due = new CompletableFuture<>();
            CompletableFuture<T> next = due.thenCompose(ready -> start(executor, read));
            // A read may block while its SDK fetches credentials, which the thread of the timers must not.
            time.schedule(() -> UserCallbacks.run(executor, () -> due.complete(null)), backoffNanos.getAsLong());
            return next;
        });
    }

    /** Records a failure, and returns the delay of the next try. There is none if a try like the last would end too late. */
    private OptionalLong backoffAfter(Throwable failure) {
        long now = time.nanoTime();
        long longest = FIRST_BACKOFF_NANOS << Math.min(failures++, MAX_DOUBLINGS);
        long backoff = ThreadLocalRandom.current().nextLong(longest / 2, longest);
        long nextEnd = now + backoff + (now - tryStartNanos);
        tryStartNanos = now + backoff;
        Duration timeout = Throttling.timeoutOf(failure).orElse(Duration.ZERO);
        return nextEnd - startNanos < timeout.toNanos() ? OptionalLong.of(backoff) : OptionalLong.empty();
    }
}
