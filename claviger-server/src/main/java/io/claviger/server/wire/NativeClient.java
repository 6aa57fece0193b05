package io.claviger.server.wire;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.server.access.Caller;
import io.claviger.server.access.Identity;
import io.claviger.server.access.AccessRole;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.gate.Operation;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.net.LogSanitizer;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Carries out the requests of an identified client of the native protocol. Any identity may open a connection for
 * administration, so each request is checked by itself. Confined to the thread of its {@link NativeSessions}.
 */
final class NativeClient {
    private static final Logger log = LoggerFactory.getLogger(NativeClient.class);
    private static final Response.ServerState NO_STATE =
            new Response.ServerState("", 0, "", 0, 0, 0, 0, 0, 0, List.of(), 0, 0, List.of());

    private final NativeSessions sessions;
    private final AuthorizationGate.CommandSubmitter pass;
    private final Caller caller;
    private final boolean sameUser;

    /** Describes the client in the history of administrative acts. */
    private final String administrator;

    /** @param sameUser whether the client is a process of the server's user or of root, on the same machine */
    NativeClient(NativeSessions sessions, Caller caller, Request.Opening opening, boolean sameUser) {
        this.sessions = sessions;
        this.pass = sessions.gate().submitterFor(caller);
        this.caller = caller;
        this.sameUser = sameUser;
        this.administrator =
                opening instanceof Request.Administer administer ? LockEventHistory.truncate(caller.label(administer.label())) : "";
    }

    AuthorizationGate.CommandSubmitter pass() {
        return pass;
    }

    CompletionStage<Event.Reply> submit(Command command) {
        if (command instanceof Command.Revoke revoke && Operation.UNLOCK.isAllowed(caller, revoke.name())) {
            sessions.status().history().unlocking(revoke.name(), administrator);
        }
        return pass.submit(command);
    }

    /** Returns the reply to a command as the client may see it, and logs an administrative act. */
    Event.Reply answered(Event.Reply reply) {
        if (reply instanceof Event.Revoked revoked) {
            act().addKeyValue("lock", revoked.name())
                    .addKeyValue("holders", revoked.count())
                    .log("Unlocked by an administrator");
        }
        return pass.visible(reply);
    }

    private LoggingEventBuilder act() {
        return caller.isNamed() ? log.atInfo().addKeyValue("identity", caller.name()) : log.atInfo();
    }

    void commandEnded(Request.ReportExit report) {
        sessions.status().history().commandEnded(caller, report.key(), report.exitStatus());
    }

    /** Returns the nodes of a cluster without a leader, as far as the client may see them. */
    Response.Nodes nodes(String outage) {
        return new Response.Nodes(
                0, caller.maySeeServer() ? sessions.status().cluster().states() : List.of(), outage);
    }

    /** Answers a question, or refuses it. */
    CompletionStage<? extends Response> ask(Request question, long session) {
        Optional<Response> refusal = caller.isNamed() ? refusal(question) : Optional.empty();
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(refusal.get());
        }
        if (question instanceof Request.ManageNodes manage) {
            return sessions.askCluster(manage).thenApply(nodes -> recorded(manage, nodes));
        }
        if (question instanceof Request.CompareStates compare) {
            return sessions.askCluster(compare);
        }
        boolean showsKeys = sameUser && caller.mayAll(AccessRole.ADMIN);
        return answer(
                question,
                session,
                caller.identity(),
                new Questions(sessions.status(), caller, session, showsKeys).read(question));
    }

    /** Makes the steps of an answer. If the roles change between two of them, it begins again (A3). */
    @SuppressWarnings("ReferenceEquality") // Each version of an identity is one object.
    private CompletionStage<Response> answer(Request question, long session, Identity roles, Questions.Answering work) {
        return sessions.sequencer()
                .query(work::step)
                .thenCompose(found -> found.isPresent()
                        ? CompletableFuture.completedFuture(found.get())
                        : sessions.afterOthers()
                                .thenCompose(turn -> roles == caller.identity()
                                        ? answer(question, session, roles, work)
                                        : ask(question, session).thenApply(Response.class::cast)));
    }

    private Response.Nodes recorded(Request.ManageNodes request, Response.Nodes answer) {
        if (!caller.isNamed() || !isChange(request) || !answer.problem().isEmpty()) {
            return answer;
        }
        if (request.isCancel()) {
            act().log("A change of the members was cancelled");
        } else if (request.nextLeader().isPresent()) {
            act().log(
                            "The leadership was moved to the node {}",
                            LogSanitizer.of(request.nextLeader().get()));
        } else {
            String change = request.isRemoval() ? "removed" : "added";
            act().log("The node {} was {}", LogSanitizer.of(request.node()), change);
            sessions.status().history().membersChanged(request.node(), change + " by " + administrator);
        }
        return answer;
    }

    private static boolean isChange(Request.ManageNodes request) {
        return !request.node().isEmpty() || !request.address().isEmpty();
    }

    private Optional<Response> refusal(Request question) {
        long number = question.sequence();
        if (question instanceof Request.FindHolders find) {
            return refusal(Operation.SEE_LOCK, find.name(), new Response.Holders(number, List.of()));
        } else if (question instanceof Request.ReadRecord read) {
            return refusal(Operation.READ_RECORD, read.key(), new Response.Records(number, List.of(), false));
        } else if (question instanceof Request.ReadLock read) {
            return refusal(Operation.SEE_LOCK, read.name(), new Response.Locks(number, List.of(), false, List.of()));
        } else if (question instanceof Request.ReadHistory read) {
            return read.name().isEmpty()
                    ? Optional.empty()
                    : refusal(Operation.READ_HISTORY, read.name(), new Response.History(number, List.of(), false));
        } else if (question instanceof Request.ListSessions) {
            return refusal(Operation.SEE_SERVER, "list the sessions", new Response.Sessions(number, List.of(), false));
        } else if (question instanceof Request.CompareStates) {
            return refusal(Operation.SEE_SERVER, "compare the nodes", new Response.Comparison(number, 0, List.of(), ""));
        } else if (question instanceof Request.ManageNodes manage) {
            Optional<String> denial = isChange(manage)
                    ? sessions.gate().denial(caller, Operation.CHANGE_SERVER, "change the cluster")
                    : sessions.gate().denial(caller, Operation.SEE_SERVER, "list the nodes");
            return denial.map(why -> new Response.Denied(new Response.Nodes(number, List.of(), why), why));
        } else if (question instanceof Request.Verify
                || question instanceof Request.ListRecords
                || question instanceof Request.ListLocks) {
            // These answers contain only the client's own grants, or the names that it may see.
            return Optional.empty();
        }
        return refusal(Operation.SEE_SERVER, "read the status of the server", new Response.Status(number, NO_STATE));
    }

    private Optional<Response> refusal(Operation need, String name, Response empty) {
        return sessions.gate().denial(caller, need, name).map(denial -> new Response.Denied(empty, denial));
    }
}
