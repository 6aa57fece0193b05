package io.claviger.client;

import io.claviger.ServerAddress;
import io.claviger.client.Connector.Ending;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.internal.failure.ConnectFailure;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Tracks why the last attempt to connect to each server has failed, so that an error names all of them. Not
 * thread-safe.
 */
final class ConnectErrorTracker {
    private final long count;
    private final Set<ServerAddress> unverifiedPeers = new HashSet<>();
    private final Map<ServerAddress, Ending> byServer = new LinkedHashMap<>();

    ConnectErrorTracker(List<ServerAddress> servers) {
        this.count = servers.stream().distinct().count();
    }

    /**
     * Records a failed attempt, and returns the ending that describes all servers. A refusal is returned unchanged. For
     * that of an unverified peer (another protocol, or a TLS failure), this holds only if all servers are unverified.
     */
    Ending add(ServerAddress server, Ending ending) {
        if (count == 1 || (ending.refused() && !ending.unverifiedPeer())) {
            return ending;
        }
        byServer.put(server, named(server, ending));
        if (ending.unverifiedPeer()) {
            unverifiedPeers.add(server);
        } else {
            unverifiedPeers.remove(server);
        }
        if (unverifiedPeers.size() == count) {
            return ending;
        }
        // A node that runs knows more about the cluster than one that does not.
        List<Ending> all = byServer.values().stream()
                .sorted(Comparator.comparing((Ending each) -> each.reason() == ConnectFailure.CONNECTION_REFUSED))
                .toList();
        String message = all.stream().map(Ending::message).collect(Collectors.joining("; "));
        return new Ending(false, message, all.get(0).reason(), all.stream().anyMatch(Ending::full))
                .named()
                .with(all.stream().map(Ending::details).reduce(ConnectDetails.NONE, ConnectDetails::and));
    }

    private static Ending named(ServerAddress server, Ending ending) {
        String message = ending.message();
        if (ending.reason() == ConnectFailure.CONNECTION_REFUSED) {
            // Without the advice to start a server, which is wrong for a node.
            message = ConnectionErrors.refuses(server);
        } else if (!ending.namesServer()) {
            message = server + ": " + message;
        }
        return ending.retryable().named(message);
    }

    /** Returns why the last attempt at one of several servers has failed. */
    Optional<Ending> last(ServerAddress server) {
        return Optional.ofNullable(byServer.get(server));
    }

    /** Forgets all failures, because a server has responded. */
    void clear() {
        byServer.clear();
        unverifiedPeers.clear();
    }
}
