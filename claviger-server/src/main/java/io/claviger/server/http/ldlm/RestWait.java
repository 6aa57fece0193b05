package io.claviger.server.http.ldlm;

import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.server.http.route.Answer;
import io.claviger.server.http.route.Call;
import io.claviger.server.http.route.WaitingCall;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.BufferUtil;

/**
 * A request of LDLM's REST API that waits for its lock, without a thread. Jetty does not notice a client that leaves, so
 * this class reads from the connection each second, and before the answer. Thread-safe.
 */
final class RestWait {
    private static final Duration CHECK_EVERY = Duration.ofSeconds(1);

    private final Request request;
    private final RestSession session;
    private final RestSessions.Asked<LockResponse> asked;
    private boolean isOver;

    /** Whether a check has read a part of the next request, which the client must then send on a new connection. */
    private boolean hasReadAhead;

    private RestWait(Request request, RestSession session, RestSessions.Asked<LockResponse> asked) {
        this.request = request;
        this.session = session;
        this.asked = asked;
    }

    /** Requests a lock, and returns the answer after the wait. */
    static CompletableFuture<Answer> lock(
            Context context, RestSessions sessions, RestSession session, LockRequest lock) {
        if (!WaitingCall.admission(context).getAsBoolean()) {
            return CompletableFuture.completedFuture(RestAnswers.TOO_MUCH_WAITS);
        }
        Request request = Call.jetty(context);
        request.addIdleTimeoutListener(timeout -> false);
        RestWait wait = new RestWait(
                request, session, sessions.start(session, (ldlm, reply) -> ldlm.lock(lock, reply)::cancelled));
        wait.checkLater();
        return sessions.answer(session, wait.asked, JsonText::of, request.getContext())
                .thenApply(answer -> wait.finish(answer, context));
    }

    private void checkLater() {
        request.getComponents().getScheduler().schedule(this::check, CHECK_EVERY);
    }

    private synchronized void check() {
        if (isOver) {
            return;
        }
        if (session.isEnded() || hasLeft()) {
            asked.response().complete(LockResponse.getDefaultInstance());
            asked.withdraw().run();
        } else {
            checkLater();
        }
    }

    private synchronized Answer finish(Answer answer, Context context) {
        isOver = true;
        if (hasLeft()) {
            asked.withdraw().run();
            return Answer.status(400, 1, "the client has closed its connection, so the request was withdrawn");
        }
        if (hasReadAhead) {
            context.header("Connection", "close");
        }
        return answer;
    }

    private boolean hasLeft() {
        EndPoint client = request.getConnectionMetaData().getConnection().getEndPoint();
        try {
            int read = client.fill(BufferUtil.allocate(1));
            hasReadAhead |= read > 0;
            return read < 0;
        } catch (IOException reset) {
            return true;
        }
    }
}
