package io.claviger.postgresql;

import io.claviger.client.Connector;
import io.claviger.client.Connector.Ending;
import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.local.SystemTime;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.Protocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A connection to the database, and the thread that answers the client's frames with it. */
final class DatabaseStream implements Connector.Stream, SessionCalls.Client {
    /** After the end of the stream, how long its last calls may take. */
    private static final long LAST_CALLS_NANOS = 2_000_000_000L;

    private final Database.Settings settings;
    private final Patience patience;
    private final Executor loop;
    private final Connector.Listener listener;
    private final Inbox inbox = new Inbox();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Thread thread = new Thread(this::run, "claviger-postgresql");
    private volatile @Nullable Database database;

    DatabaseStream(Database.Settings settings, Patience patience, Executor loop, Connector.Listener listener) {
        this.settings = settings;
        this.patience = patience;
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
            var unused = SystemTime.INSTANCE.schedule(this::abort, database == null ? 0 : LAST_CALLS_NANOS);
        }
    }

    private void abort() {
        Database open = database;
        if (open == null) {
            // Ends the wait for a pool.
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
        report(patience.judge(Failures.describe(failed, settings), Failures.repeats(failed) && database != null));
    }

    private void report(Ending ending) {
        loop.execute(() -> {
            if (!ended.get()) {
                end();
                listener.ended(ending);
            }
        });
    }

    private void run() {
        Optional<Ending> fatal = patience.fatal();
        if (fatal.isPresent()) {
            report(fatal.get());
            return;
        }
        try (Database opened = Database.open(settings)) {
            database = opened;
            if (!ended.get()) {
                opened.check();
                serve(opened);
            }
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
        } else if (opening != null) {
            try (SessionCalls session = new SessionCalls(opened, settings, inbox, this)) {
                session.serve(opening);
            }
        }
    }

    @Override
    public void opened() {
        patience.sessionOpened();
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
