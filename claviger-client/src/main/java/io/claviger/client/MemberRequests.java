package io.claviger.client;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.client.AdminConnection.EndedException;
import io.claviger.internal.ConnectFailure;
import io.claviger.wire.ProtocolTexts;
import io.claviger.wire.Request;
import io.claviger.wire.Request.ManageNodes;
import io.claviger.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** Sends the requests of a {@link RemoteAdmin} that change the members or the leader of a cluster. The methods block. */
final class MemberRequests {
    /** How long a server may take without a sign of progress. It gives up a stalled change earlier. */
    static final long LIMIT_NANOS = 65_000_000_000L;

    private static final long PROGRESS_NANOS = 10_000_000_000L;

    /** Another node can win the election, or the request can be lost with a connection. */
    private static final int LEAD_ATTEMPTS = 3;

    private static final long POLL_NANOS = 50_000_000;

    private final AdminServers servers;

    MemberRequests(AdminServers servers) {
        this.servers = servers;
    }

    Response add(String node, String address, Consumer<String> progress) {
        if (address.equals(ManageNodes.REMOVE)) {
            // The server would remove the node.
            throw new RejectedException("'" + address + "' is not an address. Write HOST:PORT");
        }
        try {
            return servers.longChange(number -> ManageNodes.add(number, node, address), LIMIT_NANOS, () -> {
                Optional<String> state = progressOf(node);
                state.ifPresent(progress);
                return state.isPresent();
            });
        } catch (EndedException lost) {
            throw unknownOutcome(lost);
        }
    }

    private Optional<String> progressOf(String node) {
        List<Response.Node> nodes;
        try {
            nodes = ((Response.Nodes) servers.query(ManageNodes::list, PROGRESS_NANOS)).nodes();
        } catch (ClavigerException unknown) {
            // The answer to the change decides.
            return Optional.empty();
        }
        return nodes.stream()
                .filter(each -> each.name().equals(node))
                .flatMap(each -> ProtocolTexts.progressIn(each.state()).stream())
                .findFirst();
    }

    Response remove(String node) {
        if (!ManageNodes.remove(0, node).isRemoval()) {
            throw new RejectedException(ProtocolTexts.unknownNode(node));
        }
        Response.Nodes answer = (Response.Nodes) send(number -> ManageNodes.remove(number, node));
        Optional<String> successor = ProtocolTexts.successorIn(answer);
        if (successor.isEmpty()) {
            return answer;
        }
        lead(successor.get());
        return send(number -> ManageNodes.remove(number, node));
    }

    /** Returns the nodes as the new leader sees them. The request can be repeated without harm. */
    Response lead(String node) {
        for (int attempt = 0; attempt < LEAD_ATTEMPTS; attempt++) {
            requestLead(node);
            Response.Nodes answer = awaitLeader();
            if (answer.nodes().stream().anyMatch(each -> each.name().equals(node) && leads(each))) {
                return answer;
            }
        }
        throw new RejectedException(
                "node '" + node + "' has not taken the lead. Read its log, and see claviger cluster status");
    }

    private void requestLead(String node) {
        Response.Nodes answer;
        try {
            answer = (Response.Nodes) servers.change(number -> ManageNodes.lead(number, node), LIMIT_NANOS);
        } catch (EndedException lost) {
            if (isRefusal(lost)) {
                throw lost.toUser();
            }
            // A leader closes its connections when it steps down.
            return;
        }
        if (ProtocolTexts.isUnsupported(ManageNodes.lead(0, node), answer)) {
            throw new RejectedException(
                    "the leader runs 0.1.0, which cannot move the leadership. Restart or upgrade it");
        }
        if (!answer.problem().isEmpty()) {
            throw new RejectedException(answer.problem());
        }
    }

    private Response.Nodes awaitLeader() {
        long end = System.nanoTime() + LIMIT_NANOS;
        UnavailableException last =
                new UnavailableException("no node has taken the lead yet. See claviger cluster status");
        while (System.nanoTime() - end < 0 && !Thread.currentThread().isInterrupted()) {
            try {
                Response.Nodes answer = (Response.Nodes) servers.query(ManageNodes::list, LIMIT_NANOS);
                // The former leader may still answer, but it knows no lags. A leader of 0.1.0 knows no versions.
                if (answer.nodes().stream()
                        .anyMatch(node -> leads(node)
                                && (node.lag() >= 0 || node.version().isEmpty()))) {
                    return answer;
                }
            } catch (UnavailableException election) {
                last = election;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        throw last;
    }

    private static boolean leads(Response.Node node) {
        return ProtocolTexts.isLeader(node.state());
    }

    private static boolean isRefusal(EndedException lost) {
        return lost.ending().refused() || lost.ending().reason() == ConnectFailure.RIGHTS;
    }

    Response cancel() {
        Response answer = send(ManageNodes::cancel);
        if (ProtocolTexts.isUnsupported(ManageNodes.cancel(0), (Response.Nodes) answer)) {
            throw new RejectedException(
                    "the leader runs 0.1.0, which cannot cancel a change. Stop the new node, or restart the leader");
        }
        return answer;
    }

    private Response send(LongFunction<Request> form) {
        try {
            return servers.change(form, LIMIT_NANOS);
        } catch (EndedException lost) {
            throw unknownOutcome(lost);
        }
    }

    private static ClavigerException unknownOutcome(EndedException lost) {
        if (isRefusal(lost)) {
            return lost.toUser();
        }
        return new UnavailableException("no response came, so the members may or may not have changed: "
                + lost.getMessage() + ". See claviger cluster status, and repeat the command if needed");
    }
}
