package io.claviger.postgresql;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects to the first of several hosts or addresses that accepts. Each has a head start, after which the next one is
 * tried in parallel. So a silent host does not hide the next one (P7), and a slow one is still reached.
 */
final class HostConnectionRace<T> {
    /** Connects to one host. Blocks, for a limited time. */
    interface ConnectAttempt<T> {
        Connection open(T host) throws SQLException;
    }

    private final ConnectAttempt<T> attempt;

    /** All fields below are guarded by this. */
    private final Map<T, SQLException> failures = new LinkedHashMap<>();

    private @Nullable Connection winner;
    private boolean finished;

    private HostConnectionRace(ConnectAttempt<T> attempt) {
        this.attempt = attempt;
    }

    /**
     * Returns the first connection, and closes later ones. <b>Blocks</b> until all hosts have failed, or the thread is
     * interrupted.
     *
     * @param hosts without duplicates
     * @param timeout how long to wait after the last head start
     */
    static <T> Connection open(List<T> hosts, Duration headStart, Duration timeout, ConnectAttempt<T> attempt)
            throws SQLException {
        return hosts.size() == 1
                ? attempt.open(hosts.get(0))
                : new HostConnectionRace<>(attempt).run(hosts, headStart, timeout);
    }

    private synchronized Connection run(List<T> hosts, Duration headStart, Duration timeout) throws SQLException {
        try {
            for (int i = 0; i < hosts.size() && winner == null; i++) {
                T host = hosts.get(i);
                Thread thread = new Thread(() -> tryHost(host), "claviger-postgresql-connect");
                thread.setDaemon(true);
                thread.start();
                await(headStart, () -> failures.containsKey(host));
            }
            await(timeout, () -> failures.size() == hosts.size());
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        } finally {
            finished = true;
        }
        if (winner != null) {
            return winner;
        }
        Map<String, SQLException> all = new LinkedHashMap<>();
        hosts.forEach(
                host -> all.put(host.toString(), failures.getOrDefault(host, new SQLException("does not answer"))));
        throw new PostgresErrorClassifier.AllHostsFailedException(all);
    }

    private void await(Duration limit, BooleanSupplier failed) throws InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        while (winner == null && !failed.getAsBoolean() && end - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
        }
    }

    private void tryHost(T host) {
        try {
            Connection opened = attempt.open(host);
            if (!wins(opened)) {
                opened.close();
            }
        } catch (SQLException | RuntimeException | LinkageError failed) {
            synchronized (this) {
                failures.put(host, failed instanceof SQLException known ? known : new SQLException(failed));
                notifyAll();
            }
        }
    }

    private synchronized boolean wins(Connection opened) {
        if (finished || winner != null) {
            return false;
        }
        winner = opened;
        notifyAll();
        return true;
    }
}
