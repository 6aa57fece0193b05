package io.claviger.mysql;

import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.client.internal.jdbc.PooledConnectionReservation;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.mysql.MySqlErrorClassifier.ClassifiedSqlException;
import io.claviger.spi.SystemTimeSource;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Runs the statements of one client on its connections, in threads of its own. Thread-safe.
 *
 * <p>One thread keeps its connection for as long as the client lives. While tasks wait, extra threads help it. Each of them gets
 * its connection before it takes a task, so a busy pool makes the client slower, but holds up no task (SPEC M6).
 */
final class StatementRunner implements AutoCloseable {
    /** Work on the table. After a conflict it runs again, so it must begin with a read. */
    interface Work<T> {
        T run(RowTable table) throws SQLException;
    }

    /** Learns of each kept connection that has passed its check, before any task runs on it. */
    interface ConnectionListener {
        void connected(RowTable table, ServerInspection server, ControlRow control) throws SQLException;
    }

    private static final String THREAD_NAME = "claviger-mysql";

    static final Executor THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, THREAD_NAME);
        thread.setDaemon(true);
        return thread;
    });

    private static final long MILLISECOND = 1_000_000;
    private static final long WATCH_INTERVAL_NANOS = 500 * MILLISECOND;

    /** After this time without a response, the connection may be dead: 1 s. */
    private static final long SILENCE_NANOS = 1_000 * MILLISECOND;

    /** How long an extra connection to a URL stays open for further tasks: 10 s. A borrowed one goes back after each task. */
    private static final long LINGER_NANOS = 10_000 * MILLISECOND;

    /** The extra connections to a URL, or from a pool that does not tell its size. Other pools lend half of theirs. */
    private static final int DEFAULT_EXTRA_CONNECTIONS = 3;

    private static final int MAX_EXTRA_CONNECTIONS = 16;

    private final MySqlSettings settings;
    private final SharingCheck sharing;
    private final @Nullable PooledConnectionReservation reservation;
    private final Outage outage;
    private final ConnectionListener listener;
    private final StatementTask.Context taskContext;
    private final TableAge age = new TableAge();
    private final StatementQueue<StatementTask<?>> queue = new StatementQueue<>();
    private final AtomicInteger unfinishedTasks = new AtomicInteger();
    private final CountDownLatch connected = new CountDownLatch(1);
    private final CountDownLatch closing = new CountDownLatch(1);
    private final CountDownLatch stopped = new CountDownLatch(1);
    private volatile @Nullable MySqlConnection kept;
    private volatile long attemptStartNanos = System.nanoTime();

    /** Null until a connection has passed its check. The database stays the same after that. */
    private volatile @Nullable Location location;

    /** 0 until a connection has passed its check. */
    private volatile int maxExtraConnections;

    private StatementRunner(MySqlSettings settings, ConnectionListener listener) {
        this.listener = listener;
        this.settings = settings;
        this.sharing = new SharingCheck(settings.sharing());
        this.outage = new Outage(settings);
        this.taskContext = new StatementTask.Context(settings, outage, this::enqueue, unfinishedTasks::decrementAndGet);
        this.reservation =
                settings.isBorrowed() ? new PooledConnectionReservation(settings.source(), THREAD_NAME) : null;
    }

    /** Starts to connect, and returns at once. */
    static StatementRunner start(MySqlSettings settings) {
        return start(settings, (table, server, control) -> {});
    }

    static StatementRunner start(MySqlSettings settings, ConnectionListener listener) {
        StatementRunner runner = new StatementRunner(settings, listener);
        THREADS.execute(runner::keepConnected);
        later(runner::watch, WATCH_INTERVAL_NANOS);
        return runner;
    }

    /** Returns whether this thread runs statements, so that it must not wait for one. */
    static boolean isOwnThread() {
        return Thread.currentThread().getName().equals(THREAD_NAME);
    }

    Outage outage() {
        return outage;
    }

    /** Waits until a connection has passed its check, as {@link MySqlConfig#connect} describes. Closes the runner if none does. */
    void awaitConnection() {
        long start = System.nanoTime();
        long timeout = settings.connectTimeout().toNanos();
        try {
            while (!connected.await(10, TimeUnit.MILLISECONDS)) {
                Optional<Throwable> cause = outage.cause();
                long limit = cause.isEmpty() ? 3 * timeout : timeout;
                if (System.nanoTime() - start >= limit
                        || cause.filter(MySqlErrorClassifier::isRefusal).isPresent()) {
                    close();
                    throw MySqlErrorClassifier.ofOpening(
                            settings.source(),
                            cause.orElseGet(() -> new SQLException("the database does not respond")));
                }
            }
        } catch (InterruptedException interrupted) {
            close();
            Thread.currentThread().interrupt();
            throw new UnavailableException("interrupted while connecting");
        }
    }

    /** Runs work, and repeats it after conflicts. The future fails if a statement does, and soon if there is no connection. */
    <T> CompletableFuture<T> tryOnce(boolean isUrgent, Work<T> work) {
        return submit(new StatementTask<>(taskContext, work, isUrgent));
    }

    private <T> CompletableFuture<T> submit(StatementTask<T> task) {
        unfinishedTasks.incrementAndGet();
        enqueue(task);
        return task.result();
    }

    /** Runs work like {@link #tryOnce}, and also repeats it after failures, for the connect timeout. */
    <T> CompletableFuture<T> call(Work<T> work) {
        return call(work, outage.retries());
    }

    /** Like {@link #call(Work)}, for a call that has begun earlier. */
    <T> CompletableFuture<T> call(Work<T> work, Outage.Retries retries) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Optional<Throwable> cause = outage.cause();
        if (kept == null && cause.isPresent() && retries.isOverdue()) {
            result.completeExceptionally(MySqlErrorClassifier.ofCall(settings.source(), cause.get()));
        } else {
            repeat(new StatementTask<>(taskContext, work, /* isUrgent= */ false), retries, result);
        }
        return result;
    }

    private <T> void repeat(StatementTask<T> task, Outage.Retries retries, CompletableFuture<T> result) {
        submit(task).whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else if (retries.continuesAfter(failure)) {
                later(() -> repeat(task.successor(), retries, result), Outage.RETRY_NANOS);
            } else {
                result.completeExceptionally(failure);
            }
        });
    }

    /** Returns whether all tasks have ended, and have passed on their results. */
    boolean isIdle() {
        return unfinishedTasks.get() == 0;
    }

    /** Returns whether tasks wait for a connection that is busy with others. */
    boolean hasBacklog() {
        return kept != null && connected.getCount() == 0 && queue.backlog() > 0;
    }

    private void enqueue(StatementTask<?> task) {
        if (!queue.add(task, task.isUrgent())) {
            task.fail(closedException());
        } else if (outage.cause().isEmpty() && queue.needsExtraThread(maxExtraConnections)) {
            THREADS.execute(this::help);
        }
    }

    static RejectedException closedException() {
        return new RejectedException("the client is closed");
    }

    private void keepConnected() {
        ConnectionSource source = reservation == null ? settings.source() : reservation;
        try {
            do {
                attemptStartNanos = System.nanoTime();
                try (MySqlConnection connection = MySqlConnection.open(source, settings)) {
                    kept = connection;
                    if (passesCheck(connection)) {
                        serve(connection);
                    }
                } catch (SQLException | RuntimeException | LinkageError failed) {
                    outage.failed(failed);
                } finally {
                    kept = null;
                }
            } while (!closing.await(attemptStartNanos + reconnectNanos() - System.nanoTime(), TimeUnit.NANOSECONDS));
        } catch (InterruptedException impossible) {
            throw new IllegalStateException("no other code knows this thread", impossible);
        } finally {
            stopped.countDown();
        }
    }

    /** Each attempt on a server that refuses the client fills its log or that of the pool. */
    private long reconnectNanos() {
        return outage.cause()
                .filter(cause -> MySqlErrorClassifier.isRefusal(cause) || MySqlErrorClassifier.isReadOnly(cause))
                .map(cause -> 4 * Outage.RETRY_NANOS)
                .orElse(Outage.RETRY_NANOS);
    }

    private boolean passesCheck(MySqlConnection connection) {
        try {
            ServerInspection server = ServerInspection.of(connection);
            Location known = location;
            Location found = server.location(known == null ? server.database(settings.source()) : known.database());
            // The refusals come only at first, because they would later cost the client its locks.
            if (known == null) {
                server.requireSafe(found.database());
            }
            RowTable table = new RowTable(connection, found, age);
            ControlRow control = table.check();
            sharing.connected(table, known == null);
            listener.connected(table, server, control);
            location = found;
        } catch (SQLException failed) {
            outage.failedOn(connection, failed);
            return false;
        }
        int half = settings.source().poolSize().orElse(2 * DEFAULT_EXTRA_CONNECTIONS) / 2;
        maxExtraConnections = Math.min(half, MAX_EXTRA_CONNECTIONS);
        outage.ended();
        return true;
    }

    private void serve(MySqlConnection connection) throws InterruptedException {
        RowTable table = new RowTable(connection, Objects.requireNonNull(location), age);
        // In this order, the first task finds this thread idle, and opens no other connection.
        queue.countIdle(1);
        connected.countDown();
        try {
            while (!connection.isBroken() && !queue.isClosed()) {
                if (!runNext(table, Long.MAX_VALUE) && !connection.isBroken() && !queue.isClosed()) {
                    connection.inspect();
                }
            }
        } finally {
            queue.countIdle(-1);
        }
    }

    /** Runs an extra thread. */
    private void help() {
        boolean isAble;
        do {
            try (MySqlConnection connection = MySqlConnection.open(settings.source(), settings)) {
                RowTable table = new RowTable(connection, Objects.requireNonNull(location), age);
                long end = System.nanoTime() + (settings.isBorrowed() ? 0 : LINGER_NANOS);
                while (runNext(table, end - System.nanoTime()) && !settings.isBorrowed()) {
                    // Until there is no task at the end of its time.
                }
                isAble = !connection.isBroken();
            } catch (SQLException | RuntimeException | InterruptedException noConnection) {
                // The first thread does the work, and reports its own failures. The delay keeps this one's place taken.
                later(() -> queue.keepsExtraThread(false), SILENCE_NANOS);
                return;
            }
        } while (queue.keepsExtraThread(isAble));
    }

    /** Returns whether there was a task, and the connection can take another. */
    private boolean runNext(RowTable table, long timeoutNanos) throws InterruptedException {
        sharing.tryIfBusy(table, queue);
        if (table.connection().isBroken()) {
            return false;
        }
        StatementTask<?> task = queue.take(timeoutNanos);
        if (task == null) {
            return false;
        }
        List<StatementTask<?>> group = TaskGroup.around(task, queue, sharing.current());
        Runnable report = group.isEmpty() ? task.run(table) : SharedRun.run(group, table, outage);
        if (table.connection().isBroken() && !settings.isBorrowed()) {
            // The idle connections may be dead too, and a heartbeat has no time to try one after the other. So the
            // extra ones end, and the kept one is tested. A pool tests its own.
            queue.wakeIdle();
        }
        // In this order, a caller's next task finds this thread idle, and starts no other.
        queue.countIdle(1);
        report.run();
        return !table.connection().isBroken();
    }

    /** Asks for a spare connection if the kept one is silent, and lets the tasks that wait in an outage fail. */
    private void watch() {
        if (queue.isClosed()) {
            return;
        }
        later(this::watch, WATCH_INTERVAL_NANOS);
        MySqlConnection connection = kept;
        if (reservation != null && connection != null && connection.isSilentFor(SILENCE_NANOS)) {
            reservation.silent(connection.jdbc(), settings.connectTimeout(), spare -> false);
        } else if (reservation != null && connection != null) {
            reservation.responds(connection.jdbc());
        } else if (reservation != null && System.nanoTime() - attemptStartNanos >= SILENCE_NANOS) {
            outage.failed(new ClassifiedSqlException(
                    ConnectFailure.OTHER,
                    "there is no connection. Check that the database is running, and that the pool is large enough"));
        }
        outage.cause()
                .ifPresent(cause -> queue.drain()
                        .forEach(task -> task.fail(MySqlErrorClassifier.ofCall(settings.source(), cause))));
    }

    /** These delays concern the network, so they follow the real time even if the client has another clock. */
    private static void later(Runnable task, long nanos) {
        var unused = SystemTimeSource.INSTANCE.schedule(task, nanos);
    }

    /** Fails the waiting tasks, and waits a moment for the kept connection, because the application may close its pool next. */
    @Override
    public void close() {
        queue.close();
        closing.countDown();
        queue.drain().forEach(task -> task.fail(closedException()));
        if (reservation != null) {
            reservation.close();
        }
        MySqlConnection connection = kept;
        try {
            if (connection != null && !isOwnThread() && !stopped.await(SILENCE_NANOS, TimeUnit.NANOSECONDS)) {
                THREADS.execute(connection::abort);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
