package io.claviger.cli.tcpnetlock;

import io.claviger.cli.process.OneLine;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * A granted lock. While it is held, one thread reads the connection and sends the keep-alives. So the tool notices a
 * lost server at once. No other thread reads, so that no answer is taken for another.
 *
 * <p>{@link #close} always frees the lock. {@link #release} frees it by name, and tells whether the server confirmed
 * the release.
 */
final class HeldLock implements AutoCloseable {
    /** Limit for the answer to a keep-alive or to the release. */
    static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

    /** The reason why a lock was lost. */
    sealed interface Loss {
        String reason();
    }

    /** The connection ended, or the server stopped answering. */
    record Disconnected(String reason) implements Loss {}

    /** The server sent a line that a holder should not get. */
    record UnexpectedAnswer(String reason) implements Loss {}

    private final TextConnection connection;
    private final Optional<Duration> keepAlive;
    private final Consumer<Loss> onLoss;

    /**
     * Completed when the watching thread ends. The value is empty if the server confirmed the release, else it is the
     * problem.
     */
    private final CompletableFuture<Optional<String>> end = new CompletableFuture<>();

    private volatile boolean releasing;

    // Only the watching thread uses the next two fields. The first is the time at which it must act. The second tells
    // whether it waits for the answer to a keep-alive.
    private long dueNanos;
    private boolean awaitingAlive;

    private HeldLock(TextConnection connection, Optional<Duration> keepAlive, Consumer<Loss> onLoss) {
        this.connection = connection;
        this.keepAlive = keepAlive;
        this.onLoss = onLoss;
    }

    /**
     * Starts to watch the connection of a granted lock.
     *
     * @param keepAlive time between an answer and the next keep-alive; empty for none
     * @param onLoss called by the watching thread, at most once, and not after the release has begun
     */
    static HeldLock watch(TextConnection connection, Optional<Duration> keepAlive, Consumer<Loss> onLoss) {
        HeldLock lock = new HeldLock(connection, keepAlive, onLoss);
        Thread watcher = new Thread(lock::watch, "lock-watch");
        watcher.setDaemon(true);
        watcher.start();
        return lock;
    }

    /**
     * Releases the lock and closes the connection.
     *
     * <p><b>Blocks</b> up to {@link #ANSWER_TIMEOUT}.
     *
     * @return empty if the server confirmed the release, else the problem
     */
    Optional<String> release() {
        releasing = true;
        try {
            connection.send("release");
            return end.get(ANSWER_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        } catch (TimeoutException | ExecutionException e) {
            return Optional.of("no response within " + ANSWER_TIMEOUT.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.of("interrupted");
        } finally {
            close();
        }
    }

    @Override
    public void close() {
        releasing = true;
        connection.close();
    }

    private void watch() {
        try {
            scheduleKeepAlive();
            while (step()) {}
        } catch (IOException e) {
            lost(new Disconnected(OneLine.of(String.valueOf(e.getMessage()))));
        }
    }

    private boolean step() throws IOException {
        Optional<String> line = connection.readLine(dueNanos - System.nanoTime());
        if (line.isEmpty()) {
            return keepAliveDue();
        }
        String code = line.get().split(",", 2)[0];
        if (code.equals("alive") && awaitingAlive) {
            scheduleKeepAlive();
            return true;
        }
        if (code.equals("released") && releasing) {
            end.complete(Optional.empty());
            return false;
        }
        lost(new UnexpectedAnswer("unexpected response '" + OneLine.of(line.get()) + "'"));
        return false;
    }

    private void scheduleKeepAlive() {
        awaitingAlive = false;
        dueNanos = System.nanoTime() + keepAlive.map(HeldLock::nanos).orElse(FAR_NANOS);
    }

    private boolean keepAliveDue() throws IOException {
        if (awaitingAlive) {
            lost(new Disconnected("no response to a keep-alive within " + ANSWER_TIMEOUT.toSeconds() + " s"));
            return false;
        }
        if (keepAlive.isPresent()) {
            connection.send(".keepalive");
            awaitingAlive = true;
            dueNanos = System.nanoTime() + ANSWER_TIMEOUT.toNanos();
        } else {
            scheduleKeepAlive();
        }
        return true;
    }

    /** Longer than any wait, but short enough that adding it to the clock cannot overflow. */
    private static final long FAR_NANOS = TimeUnit.DAYS.toNanos(365);

    private static long nanos(Duration duration) {
        return duration.compareTo(Duration.ofNanos(FAR_NANOS)) < 0 ? duration.toNanos() : FAR_NANOS;
    }

    private void lost(Loss loss) {
        // release() reads the reason from this future. The callback is only for a loss before the release.
        end.complete(Optional.of(loss.reason()));
        if (!releasing) {
            onLoss.accept(loss);
        }
    }
}
