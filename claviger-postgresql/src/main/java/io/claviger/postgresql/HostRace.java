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
 * Connects to the first of several places that accepts. Each place has a head start, after which the next one is tried beside it. So a silent
 * place does not hide the next one (P7), and a slow one is still reached.
 */
final class HostRace<T> {
    /** Connects to one place. Blocks, for a limited time. */
    interface Attempt<T> {
        Connection open(T place) throws SQLException;
    }

    private final Attempt<T> attempt;

    /** All fields below are guarded by this. */
    private final Map<T, SQLException> failures = new LinkedHashMap<>();

    private @Nullable Connection winner;
    private boolean over;

    private HostRace(Attempt<T> attempt) {
        this.attempt = attempt;
    }

    /**
     * Returns the first connection, and closes later ones. <b>Blocks</b> until all places have failed, or the thread is interrupted.
     *
     * @param places without duplicates
     * @param patience how long to wait after the last head start
     */
    static <T> Connection open(List<T> places, Duration headStart, Duration patience, Attempt<T> attempt)
            throws SQLException {
        return places.size() == 1
                ? attempt.open(places.get(0))
                : new HostRace<>(attempt).run(places, headStart, patience);
    }

    private synchronized Connection run(List<T> places, Duration headStart, Duration patience) throws SQLException {
        try {
            for (int i = 0; i < places.size() && winner == null; i++) {
                T place = places.get(i);
                Thread thread = new Thread(() -> tryPlace(place), "claviger-postgresql-connect");
                thread.setDaemon(true);
                thread.start();
                await(headStart, () -> failures.containsKey(place));
            }
            await(patience, () -> failures.size() == places.size());
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        } finally {
            over = true;
        }
        if (winner != null) {
            return winner;
        }
        Map<String, SQLException> all = new LinkedHashMap<>();
        places.forEach(
                place -> all.put(place.toString(), failures.getOrDefault(place, new SQLException("does not answer"))));
        throw new Failures.Several(all);
    }

    private void await(Duration limit, BooleanSupplier failed) throws InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        while (winner == null && !failed.getAsBoolean() && end - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
        }
    }

    private void tryPlace(T place) {
        try {
            Connection opened = attempt.open(place);
            if (!wins(opened)) {
                opened.close();
            }
        } catch (SQLException | RuntimeException | LinkageError failed) {
            synchronized (this) {
                failures.put(place, failed instanceof SQLException known ? known : new SQLException(failed));
                notifyAll();
            }
        }
    }

    private synchronized boolean wins(Connection opened) {
        if (over || winner != null) {
            return false;
        }
        winner = opened;
        notifyAll();
        return true;
    }
}
