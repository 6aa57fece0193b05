package io.claviger.cli.tcpnetlock;

import static io.claviger.wire.BoundSessionTimeouts.PROBE_INTERVAL;
import static io.claviger.wire.BoundSessionTimeouts.SILENCE_LIMIT;

import io.claviger.cli.process.OneLineEscaper;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Monitors a granted lock. While it is held, one thread reads the connection and sends the keep-alives. So the tool
 * notices a lost server at once. No other thread reads, so that no response is mistaken for another.
 *
 * <p>A Claviger server gets keep-alives in any case. If it is silent, another server may have taken over, and will free
 * the lock (S18). An original server has no successor, so its silence matters only with {@code --keep-alive}.
 *
 * <p>{@link #close} always frees the lock. {@link #release} frees it by name, and reports whether the server confirmed
 * the release.
 */
final class HeldLockMonitor implements AutoCloseable {
    /** Limit for the response to a keep-alive or to the release. */
    static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

    /** The reason why a lock was lost. */
    sealed interface LockLoss {
        String reason();
    }

    /** The connection ended, or the server stopped responding. */
    record Disconnected(String reason) implements LockLoss {}

    /** The server sent a line that a holder should not get. */
    record UnexpectedResponse(String reason) implements LockLoss {}

    private final TcpLineConnection connection;
    private final boolean byClaviger;
    private final Optional<Duration> keepAlive;
    private final Consumer<LockLoss> onLoss;

    /**
     * Completed when the watching thread ends. The value is empty if the server confirmed the release, else it is the
     * problem.
     */
    private final CompletableFuture<Optional<String>> end = new CompletableFuture<>();

    private volatile boolean releasing;

    // Only the watching thread uses the next two fields. The first is the time at which it must act. The second
    // indicates whether it waits for the response to a keep-alive.
    private long dueNanos;
    private boolean awaitingAlive;

    /** When the newest request was sent. Only the watching thread uses it. */
    private long sentNanos;

    private HeldLockMonitor(
            TcpnetlockRequest.Granted granted, Optional<Duration> keepAlive, Consumer<LockLoss> onLoss) {
        this.connection = granted.connection();
        this.byClaviger = granted.byClaviger();
        this.sentNanos = granted.requestedNanos();
        this.keepAlive = byClaviger
                ? keepAlive.filter(time -> time.compareTo(PROBE_INTERVAL) < 0).or(() -> Optional.of(PROBE_INTERVAL))
                : keepAlive;
        this.onLoss = onLoss;
    }

    /**
     * Starts to watch the connection of a granted lock.
     *
     * @param keepAlive time between a response and the next keep-alive that the user has asked for; empty for none
     * @param onLoss called by the watching thread, at most once, and not after the release has begun
     */
    static HeldLockMonitor watch(
            TcpnetlockRequest.Granted granted, Optional<Duration> keepAlive, Consumer<LockLoss> onLoss) {
        HeldLockMonitor lock = new HeldLockMonitor(granted, keepAlive, onLoss);
        Thread watcher = new Thread(lock::watch, "lock-watch");
        watcher.setDaemon(true);
        watcher.start();
        return lock;
    }

    /**
     * Releases the lock and closes the connection.
     *
     * <p><b>Blocks</b> up to {@link #RESPONSE_TIMEOUT}.
     *
     * @return empty if the server confirmed the release, else the problem
     */
    Optional<String> release() {
        releasing = true;
        try {
            connection.send("release");
            return end.get(RESPONSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        } catch (TimeoutException | ExecutionException e) {
            return Optional.of("no response within " + RESPONSE_TIMEOUT.toSeconds() + " s");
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
            lost(new Disconnected(OneLineEscaper.of(String.valueOf(e.getMessage()))));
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
        if (byClaviger && (code.equals("lost") || (line.get().equals("err,not held") && !releasing))) {
            // The end of the connection follows.
            lost(new Disconnected("the server closed the connection"));
            return false;
        }
        lost(new UnexpectedResponse("unexpected response '" + OneLineEscaper.of(line.get()) + "'"));
        return false;
    }

    private void scheduleKeepAlive() {
        awaitingAlive = false;
        dueNanos = (byClaviger ? sentNanos : System.nanoTime())
                + keepAlive.map(HeldLockMonitor::nanos).orElse(FAR_NANOS);
    }

    private boolean keepAliveDue() throws IOException {
        if (awaitingAlive) {
            lost(new Disconnected(
                    byClaviger
                            ? "no response for " + SILENCE_LIMIT.toSeconds() + " s"
                            : "no response to a keep-alive within " + RESPONSE_TIMEOUT.toSeconds() + " s"));
            return false;
        }
        if (keepAlive.isPresent()) {
            long now = System.nanoTime();
            // After a pause of this process, the server still gets the time to respond.
            long leftNanos = Math.max(sentNanos + SILENCE_LIMIT.toNanos() - now, PROBE_INTERVAL.toNanos());
            dueNanos = now + (byClaviger ? leftNanos : RESPONSE_TIMEOUT.toNanos());
            sentNanos = now;
            awaitingAlive = true;
            connection.send(".keepalive");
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

    private void lost(LockLoss loss) {
        // release() reads the reason from this future. The callback is only for a loss before the release.
        end.complete(Optional.of(loss.reason()));
        if (!releasing) {
            onLoss.accept(loss);
        }
    }
}
