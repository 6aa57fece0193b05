package io.claviger.postgresql;

import io.claviger.client.Connector;
import io.claviger.client.Connector.Ending;
import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.client.internal.jdbc.PooledConnectionReservation;
import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.spi.SystemTimeSource;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Serves the client's frames with one database connection, on a thread of its own. */
final class PostgresRequestStream implements Connector.Stream, PostgresSessionHandler.ResponseSink {
    /** After the end of the stream, how long its last calls may take. */
    private static final long LAST_CALLS_NANOS = 2_000_000_000L;

    /** How often a stream on the application's pool looks whether its connection is silent. */
    private static final long WATCH_INTERVAL_NANOS = 500_000_000L;

    private final DatabaseConnection.Settings settings;
    private final ConnectionSource source;
    private final PostgresSessionState sessionState;
    private final Executor loop;
    private final Connector.Listener listener;
    private final PostgresRequestQueue queue = new PostgresRequestQueue();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Thread thread = new Thread(this::run, "claviger-postgresql");
    private volatile @Nullable DatabaseConnection database;

    PostgresRequestStream(
            DatabaseConnection.Settings settings,
            ConnectionSource source,
            PostgresSessionState sessionState,
            Executor loop,
            Connector.Listener listener) {
        this.settings = settings;
        this.source = source;
        this.sessionState = sessionState;
        this.loop = loop;
        this.listener = listener;
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void send(ByteBuffer frame) {
        queue.add(
                ClientFrame.read(new ByteReader(frame.position(frame.position() + NativeProtocol.LENGTH_BYTES)), 0, 0));
    }

    /** With a URL, the driver has its own timeout for the port. Loading the driver and logging in may take longer. */
    @Override
    public boolean isConnecting() {
        return database == null && settings.source() instanceof ConnectionSource.Borrowed;
    }

    @Override
    public void end() {
        if (ended.compareAndSet(false, true)) {
            queue.close();
            var unused = SystemTimeSource.INSTANCE.schedule(
                    this::abortInBackground, database == null ? 0 : LAST_CALLS_NANOS);
        }
    }

    /** Closing a socket can block, and the timer's thread reports the losses of all clients (S7). */
    private void abortInBackground() {
        if (thread.isAlive()) {
            Thread closer = new Thread(this::abort, "claviger-postgresql-close");
            closer.setDaemon(true);
            closer.start();
        }
    }

    private void abort() {
        DatabaseConnection open = database;
        if (open == null) {
            // Ends the wait for a pool, or for several hosts.
            thread.interrupt();
        } else {
            open.abort();
        }
    }

    void poll() {
        queue.wake(true);
    }

    void awaitEnd() {
        try {
            TimeUnit.NANOSECONDS.timedJoin(thread, database == null ? 0 : LAST_CALLS_NANOS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends the stream, and notifies the client. */
    void fail(Throwable failed) {
        Ending ending = sessionState.toReport(PostgresErrorClassifier.describe(failed, settings));
        loop.execute(() -> {
            if (!ended.get()) {
                end();
                listener.ended(ending);
            }
        });
    }

    private void run() {
        try (DatabaseConnection opened = DatabaseConnection.open(settings, source)) {
            database = opened;
            watch(opened);
            if (!ended.get()) {
                checkAndServe(opened);
            }
            opened.markReusable();
        } catch (SQLException | RuntimeException | Error failed) {
            fail(failed);
        }
    }

    private void checkAndServe(DatabaseConnection opened) throws SQLException {
        try {
            opened.check();
            if (source instanceof PooledConnectionReservation reservation) {
                reservation.setBehindPooler(opened.isPooled());
            }
            serve(opened);
        } catch (SQLException failed) {
            ConnectFailure reason =
                    PostgresErrorClassifier.describe(failed, settings).reason();
            if (settings.source() instanceof ConnectionSource.Borrowed
                    && (reason == ConnectFailure.STANDBY || reason == ConnectFailure.RIGHTS)) {
                // The pool would lend this connection again, although a new one may lead to another server or role.
                opened.abort();
            }
            throw failed;
        }
    }

    private void watch(DatabaseConnection opened) {
        if (source instanceof PooledConnectionReservation reservation && !ended.get() && thread.isAlive()) {
            opened.reportTo(reservation, settings.connectTimeout());
            var unused = SystemTimeSource.INSTANCE.schedule(() -> watch(opened), WATCH_INTERVAL_NANOS);
        }
    }

    private void serve(DatabaseConnection opened) throws SQLException {
        Request opening = queue.take();
        if (opening instanceof Request.Administer) {
            PostgresAdminHandler admin = new PostgresAdminHandler(opened, settings);
            deliver(0, List.of(admin.open()));
            for (Request next = queue.take(); next != null; next = queue.take()) {
                deliver(0, List.of(admin.handle(next)));
            }
        } else if (opening != null && settings.reads()) {
            new ReadOnlySessionHandler(opened, sessionState, queue, this).serve(opening);
        } else if (opening != null) {
            try (PostgresSessionHandler session =
                    new PostgresSessionHandler(opened, settings, sessionState, queue, this)) {
                session.serve(opening);
            }
        }
    }

    @Override
    public void requestsFailed(SQLException failed) {
        notifyListener(() -> listener.requestsFailed(
                PostgresErrorClassifier.describe(failed, settings).message()));
    }

    @Override
    public void deliver(long appliedFrame, List<Response> responses) {
        if (responses.isEmpty()) {
            return;
        }
        ByteWriter out = new ByteWriter();
        int begin = ServerFrame.begin(appliedFrame, out);
        responses.forEach(response -> ServerFrame.write(response, out));
        ServerFrame.end(begin, out);
        notifyListener(() -> listener.received(new ByteReader(out.asBuffer().position(NativeProtocol.LENGTH_BYTES))));
    }

    @Override
    public void waiterEnded() {
        notifyListener(listener::waiterEnded);
    }

    private void notifyListener(Runnable notification) {
        loop.execute(() -> {
            if (!ended.get()) {
                notification.run();
            }
        });
    }
}
