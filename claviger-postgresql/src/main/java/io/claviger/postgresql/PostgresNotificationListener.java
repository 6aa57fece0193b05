package io.claviger.postgresql;

import java.sql.SQLException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGNotification;

/**
 * Listens for the notifications of a session, with its own connection and thread. They only save time: polls and heartbeats find the same
 * grants and losses. A connection that only receives can die silently, so it is tested periodically. Thread-safe.
 */
final class PostgresNotificationListener {
    /** How long the thread may take to notice {@link #stop} or {@link #recheck}. */
    private static final int WAIT_MILLIS = 250;

    private static final long TEST_INTERVAL_NANOS = 30_000_000_000L;
    private static final long RETRY_MILLIS = 1_000;

    private final DatabaseConnection.Settings settings;
    private final long session;
    private final PostgresRequestQueue queue;
    private final Thread thread = new Thread(this::run, "claviger-postgresql-listener");
    private final CountDownLatch stopped = new CountDownLatch(1);
    private volatile @Nullable DatabaseConnection database;
    private volatile boolean receiving;

    private PostgresNotificationListener(
            DatabaseConnection.Settings settings, long session, PostgresRequestQueue queue) {
        this.settings = settings;
        this.session = session;
        this.queue = queue;
    }

    static PostgresNotificationListener start(
            DatabaseConnection.Settings settings, long session, PostgresRequestQueue queue) {
        PostgresNotificationListener notifications = new PostgresNotificationListener(settings, session, queue);
        notifications.thread.setDaemon(true);
        notifications.thread.start();
        return notifications;
    }

    /** Returns whether notifications seem to reach this client. */
    boolean isReceiving() {
        return receiving;
    }

    /** Tests the connection, because a poll has found a grant that no notification has announced. */
    void recheck() {
        receiving = false;
    }

    /** Lets the thread end at the next notification. The end of a session sends one. */
    void stop() {
        stopped.countDown();
    }

    /** Waits until the connection is returned. */
    void close() {
        stop();
        if (database == null) {
            // Ends the wait for a pool.
            thread.interrupt();
            return;
        }
        try {
            thread.join(4 * WAIT_MILLIS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        DatabaseConnection stuck = database;
        if (stuck != null) {
            stuck.abort();
        }
    }

    private void run() {
        try {
            do {
                listen();
            } while (!stopped.await(RETRY_MILLIS, TimeUnit.MILLISECONDS));
        } catch (InterruptedException closed) {
            return;
        }
    }

    private void listen() {
        try (DatabaseConnection opened = DatabaseConnection.open(settings)) {
            database = opened;
            long testedNanos = 0;
            while (stopped.getCount() > 0) {
                if (!receiving || System.nanoTime() - testedNanos > TEST_INTERVAL_NANOS) {
                    opened.listen(session);
                    testedNanos = System.nanoTime();
                    receiving = true;
                    // Notifications may have been missed until now.
                    queue.wake(true);
                }
                for (PGNotification each : opened.awaitNotifications(WAIT_MILLIS)) {
                    queue.wake(each.getParameter().equals("lost"));
                }
            }
        } catch (SQLException | RuntimeException failed) {
            receiving = false;
            // The other connection has probably failed too. A call finds that out.
            if (database != null) {
                queue.wake(true);
            }
        } finally {
            database = null;
        }
    }
}
