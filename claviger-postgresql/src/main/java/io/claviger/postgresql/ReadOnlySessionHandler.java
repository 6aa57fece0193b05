package io.claviger.postgresql;

import io.claviger.engine.EndReason;
import io.claviger.engine.Event;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves a client that only reads. Its session holds nothing, so the database need not know it, and a pause does not concern it (P7). */
final class ReadOnlySessionHandler {
    private static final long SESSION = 1;

    private final DatabaseConnection database;
    private final PostgresSessionState sessionState;
    private final PostgresRequestQueue queue;
    private final PostgresSessionHandler.ResponseSink sink;

    ReadOnlySessionHandler(
            DatabaseConnection database,
            PostgresSessionState sessionState,
            PostgresRequestQueue queue,
            PostgresSessionHandler.ResponseSink sink) {
        this.database = database;
        this.sessionState = sessionState;
        this.queue = queue;
        this.sink = sink;
    }

    /** Serves queries until the stream ends. */
    void serve(Request opening) throws SQLException {
        database.recover();
        sessionState.opened(SESSION, 0);
        deliver(
                0,
                opening instanceof Request.Attach
                        ? new Response.Accepted(NativeProtocol.LEVEL_WITHOUT_WATCHES)
                        : new Response.Opened(NativeProtocol.LEVEL_WITHOUT_WATCHES, SESSION, SqlCommandCodec.NO_KEY));
        try {
            for (PostgresRequestQueue.WorkBatch work = next(); work != null; work = next()) {
                sessionState.slowLinkWarning().observe(work, queue, this::perform);
            }
        } catch (SQLException failed) {
            if (PostgresErrorClassifier.isStatementError(failed)) {
                sink.requestsFailed(failed);
            }
            throw failed;
        }
    }

    private PostgresRequestQueue.@Nullable WorkBatch next() {
        return queue.take(Long.MAX_VALUE, 0, 0);
    }

    private void perform(PostgresRequestQueue.WorkBatch work) throws SQLException {
        if (work.heartbeat() != 0) {
            deliver(work.heartbeat(), new Response.HeartbeatApplied(work.heartbeat()));
        }
        for (Request.Apply command : work.commands()) {
            Event refusal = Event.Rejected.notAllowed(0, "this client only reads. Open another one with connect()");
            deliver(0, new Response.EngineEvent(command.sequence(), refusal));
        }
        Request request = work.next();
        if (request instanceof Request.Apply end) {
            deliver(0, new Response.EngineEvent(end.sequence(), new Event.SessionEnded(0, EndReason.CLOSED)));
        } else if (request != null) {
            deliver(0, PostgresQueryHandler.handle(database, request));
        }
    }

    private void deliver(long frame, Response response) {
        sink.deliver(frame, List.of(response));
    }
}
