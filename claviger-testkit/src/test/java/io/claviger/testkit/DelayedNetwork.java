package io.claviger.testkit;

import static io.claviger.fixtures.Await.await;

import java.time.Duration;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Delivers messages to other threads after random delays, and counts those that have not arrived yet. */
final class DelayedNetwork implements AutoCloseable {
    private static final int LONGEST_DELAY_NANOS = 400_000;

    private final SplittableRandom random;
    private final ScheduledExecutorService network = Executors.newSingleThreadScheduledExecutor();
    private final ExecutorService listeners = Executors.newFixedThreadPool(2);
    private final AtomicLong underWay = new AtomicLong();

    DelayedNetwork(long seed) {
        random = new SplittableRandom(seed);
    }

    /** One direction of a client's connection. Its messages keep their order, but other connections may be faster. */
    final class Lane {
        private final Queue<Runnable> messages = new ConcurrentLinkedQueue<>();

        void send(Runnable message) {
            underWay.incrementAndGet();
            messages.add(message);
            // The first timer to fire takes the oldest message.
            network.schedule(() -> arrive(messages.remove()), randomDelay(), TimeUnit.NANOSECONDS);
        }
    }

    /** Runs user code, which may block. */
    Executor listeners() {
        return task -> {
            underWay.incrementAndGet();
            listeners.execute(() -> arrive(task));
        };
    }

    void settle() {
        // A message takes less time than the usual pause between two checks.
        await("the arrival of all messages").pollInterval(Duration.ZERO).until(() -> underWay.get() == 0);
    }

    @Override
    public void close() {
        network.shutdownNow();
        listeners.shutdownNow();
    }

    private void arrive(Runnable message) {
        try {
            message.run();
        } finally {
            // At the end, because by now all messages that this one caused are counted.
            underWay.decrementAndGet();
        }
    }

    private synchronized int randomDelay() {
        return random.nextInt(LONGEST_DELAY_NANOS);
    }
}
