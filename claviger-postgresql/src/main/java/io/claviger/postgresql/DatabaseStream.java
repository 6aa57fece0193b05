package io.claviger.postgresql;

import io.claviger.client.Connector;
import io.claviger.client.Connector.Ending;
import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.local.SystemTimeSource;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.Protocol;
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

/** A connection to the database, and the thread that answers the client's frames with it. */
final class DatabaseStream implements Connector.Stream, SessionCalls.Client {
    /** After the end of the stream, how long its last calls may take. */
    private static final long LAST_CALLS_NANOS = 2_000_000_000L;

    private final Database.Settings settings;
    private final ConnectionSource source;
    private final SessionMemory memory;
    private final Executor loop;
    private final Connector.Listener listener;
    private final Inbox inbox = new Inbox();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Thread thread = new Thread(this::run, "claviger-postgresql");
    private volatile @Nullable Database database;

    DatabaseStream(
            Database.Settings settings,
            ConnectionSource source,
            SessionMemory memory,
            Executor loop,
            Connector.Listener listener) {
        this.settings = settings;
        this.source = source;
        this.memory = memory;
        this.loop = loop;
        this.listener = listener;
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void send(ByteBuffer frame) {
        inbox.add(ClientFrame.read(new ByteReader(frame.position(frame.position() + Protocol.LENGTH_BYTES)), 0, 0));
    }

    /** With a URL, the driver has its own timeout for the port. Loading the driver and logging in may take longer. */
    @Override
    public boolean isConnecting() {
        return database == null && settings.source() instanceof ConnectionSource.Borrowed;
    }

    @Override
    public void end() {
        if (ended.compareAndSet(false, true)) {
            inbox.close();
            var unused = SystemTimeSource.INSTANCE.schedule(this::abortAside, database == null ? 0 : LAST_CALLS_NANOS);
        }
    }

    /** Closing a socket can block, and the timer's thread reports the losses of all clients (S7). */
    private void abortAside() {
        if (thread.isAlive()) {
            Thread closer = new Thread(this::abort, "claviger-postgresql-close");
            closer.setDaemon(true);
            closer.start();
        }
    }

    private void abort() {
        Database open = database;
        if (open == null) {
            // Ends the wait for a pool, or for several hosts.
            thread.interrupt();
        } else {
            open.abort();
        }
    }

    void poll() {
        inbox.wake(true);
    }

    void awaitEnd() {
        try {
            TimeUnit.NANOSECONDS.timedJoin(thread, database == null ? 0 : LAST_CALLS_NANOS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends the stream, and tells the client. */
    void fail(Throwable failed) {
        Ending ending = memory.judge(Failures.describe(failed, settings));
        loop.execute(() -> {
            if (!ended.get()) {
                end();
                listener.ended(ending);
            }
        });
    }

    private void run() {
        try (Database opened = Database.open(settings, source)) {
            database = opened;
            if (!ended.get()) {
                opened.check();
                serve(opened);
            }
            opened.markReusable();
        } catch (SQLException | RuntimeException | Error failed) {
            fail(failed);
        }
    }

    private void serve(Database opened) throws SQLException {
        Request opening = inbox.take();
        if (opening instanceof Request.Administer) {
            AdminCalls admin = new AdminCalls(opened, settings);
            deliver(0, List.of(admin.open()));
            for (Request next = inbox.take(); next != null; next = inbox.take()) {
                deliver(0, List.of(admin.answer(next)));
            }
        } else if (opening != null && settings.reads()) {
            new ReaderCalls(opened, memory, inbox, this).serve(opening);
        } else if (opening != null) {
            try (SessionCalls session = new SessionCalls(opened, settings, memory, inbox, this)) {
                session.serve(opening);
            }
        }
    }

    @Override
    public void requestsFailed(SQLException failed) {
        tell(() -> listener.requestsFailed(Failures.describe(failed, settings).message()));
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
        tell(() -> listener.received(new ByteReader(out.asBuffer().position(Protocol.LENGTH_BYTES))));
    }

    @Override
    public void waiterEnded() {
        tell(listener::waiterEnded);
    }

    private void tell(Runnable news) {
        loop.execute(() -> {
            if (!ended.get()) {
                news.run();
            }
        });
    }
}
