package io.claviger.client;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.client.AdminConnection.EndedException;
import io.claviger.internal.ConnectFailure;
import io.claviger.wire.Request;
import io.claviger.wire.Request.ManageNodes;
import io.claviger.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** Sends the requests of a {@link RemoteAdmin} that change the members of a cluster. The methods block. */
final class MemberRequests {
    /** How long a server may take without a sign of progress. It gives up a stalled change earlier. */
    static final long LIMIT_NANOS = 65_000_000_000L;

    private static final long PROGRESS_NANOS = 10_000_000_000L;

    /** The answer of a leader of 0.1.0 to {@link ManageNodes#cancel}. */
    private static final String CANNOT_CANCEL = "there is no node '-'";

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
                .filter(each -> each.name().equals(node) && each.state().startsWith(ManageNodes.JOINS))
                .map(each -> each.state().substring(ManageNodes.JOINS.length()))
                .findFirst();
    }

    Response remove(String node) {
        if (ManageNodes.remove(0, node).isCancel()) {
            throw new RejectedException("there is no node '" + node + "'");
        }
        return send(number -> ManageNodes.remove(number, node));
    }

    Response cancel() {
        Response answer = send(ManageNodes::cancel);
        if (((Response.Nodes) answer).problem().equals(CANNOT_CANCEL)) {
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
        if (lost.ending().refused() || lost.ending().reason() == ConnectFailure.RIGHTS) {
            return lost.toUser();
        }
        return new UnavailableException("no response came, so the members may or may not have changed: "
                + lost.getMessage() + ". See claviger cluster status, and repeat the command if needed");
    }
}
