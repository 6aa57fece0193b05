package io.claviger.postgresql;

import io.claviger.engine.EndReason;
import io.claviger.engine.Event;
import io.claviger.wire.Protocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves a client that only reads. Its session holds nothing, so the database need not know it, and a pause does not concern it (P7). */
final class ReaderCalls {
    private static final long SESSION = 1;

    private final Database database;
    private final SessionMemory memory;
    private final Inbox inbox;
    private final SessionCalls.Client client;

    ReaderCalls(Database database, SessionMemory memory, Inbox inbox, SessionCalls.Client client) {
        this.database = database;
        this.memory = memory;
        this.inbox = inbox;
        this.client = client;
    }

    /** Answers queries until the stream ends. */
    void serve(Request opening) throws SQLException {
        database.recover();
        memory.opened(SESSION, 0);
        deliver(
                0,
                opening instanceof Request.Attach
                        ? new Response.Accepted(Protocol.LEVEL_WITHOUT_WATCHES)
                        : new Response.Opened(Protocol.LEVEL_WITHOUT_WATCHES, SESSION, Commands.NO_KEY));
        try {
            for (Inbox.Work work = next(); work != null; work = next()) {
                perform(work);
            }
        } catch (SQLException failed) {
            if (Failures.isOfStatement(failed)) {
                client.requestsFailed(failed);
            }
            throw failed;
        }
    }

    private Inbox.@Nullable Work next() {
        return inbox.take(Long.MAX_VALUE, 0, 0);
    }

    private void perform(Inbox.Work work) throws SQLException {
        if (work.heartbeat() != 0) {
            deliver(work.heartbeat(), new Response.HeartbeatApplied(work.heartbeat()));
        }
        for (Request.Apply command : work.commands()) {
            Event refusal = Event.Rejected.notAllowed(0, "this client only reads. Open another one with connect()");
            deliver(0, new Response.Told(command.sequence(), refusal));
        }
        Request request = work.next();
        if (request instanceof Request.Apply end) {
            deliver(0, new Response.Told(end.sequence(), new Event.SessionEnded(0, EndReason.CLOSED)));
        } else if (request != null) {
            deliver(0, Queries.answer(database, request));
        }
    }

    private void deliver(long frame, Response response) {
        client.deliver(frame, List.of(response));
    }
}
