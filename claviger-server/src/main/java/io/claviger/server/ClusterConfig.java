package io.claviger.server;

import io.claviger.ServerAddress;
import io.claviger.internal.text.ServerListParser;
import io.claviger.internal.text.StrayCharacters;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The settings of a server that is a node of a cluster.
 *
 * @param node the name of this node
 * @param members the addresses at which the nodes reach each other, by the names of the nodes
 * @param tls the certificates for connections between nodes; empty = without TLS, which is possible on one machine only
 * @param electionTimeout how long the leader may be silent before the others elect a new one: 1 s to 1 min, and the same
 *     on all nodes
 * @param listen the address on which this node listens for the others; empty = its own entry in {@code members}
 */
public record ClusterConfig(
        String node,
        Map<String, ServerAddress> members,
        Optional<NodeTls> tls,
        Duration electionTimeout,
        Optional<ServerAddress> listen) {
    /**
     * The certificates for connections between nodes.
     *
     * @param certificate the certificate of this node (PEM), which must name its host
     * @param key the private key of the certificate (PEM, PKCS #8)
     * @param authority the CA of all nodes' certificates (PEM). Any program with a certificate from this CA can
     *     change the cluster, so it must not sign certificates for clients
     */
    public record NodeTls(Path certificate, Path key, Path authority) {}

    /** The default port for the other nodes: 7660. */
    public static final int DEFAULT_PORT = 7660;

    /** The smallest cluster. Two nodes cannot survive the loss of one. */
    public static final int LEAST_NODES = 3;

    /** The largest cluster. */
    public static final int MOST_NODES = 7;

    /** The default election timeout: 1.5 s. */
    public static final Duration DEFAULT_ELECTION_TIMEOUT = Duration.ofMillis(1_500);

    private static final Duration MIN_ELECTION_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration MAX_ELECTION_TIMEOUT = Duration.ofMinutes(1);
    private static final String NAME = "[A-Za-z0-9_]{1,32}";

    /**
     * Checks the settings.
     *
     * @throws IllegalArgumentException if this node is not a member, the members cannot form a cluster, or the timeout
     *     is out of range
     */
    public ClusterConfig {
        members = Collections.unmodifiableMap(new LinkedHashMap<>(members));
        if (members.size() < LEAST_NODES || members.size() > MOST_NODES) {
            throw new IllegalArgumentException("a cluster has " + LEAST_NODES + " to " + MOST_NODES + " nodes, not "
                    + members.size() + (members.size() == 2 ? ": two nodes cannot survive the loss of one" : ""));
        }
        for (String name : members.keySet()) {
            if (!name.matches(NAME)) {
                throw new IllegalArgumentException(
                        "'" + name + "' is not a valid node name: a name has 1 to 32 letters, digits and underscores");
            }
        }
        if (!members.containsKey(node)) {
            throw new IllegalArgumentException(
                    "node '" + node + "' is not one of the nodes " + String.join(", ", members.keySet()));
        }
        if (new HashSet<>(members.values()).size() < members.size()) {
            throw new IllegalArgumentException("two nodes have the same address");
        }
        if (electionTimeout.compareTo(MIN_ELECTION_TIMEOUT) < 0
                || electionTimeout.compareTo(MAX_ELECTION_TIMEOUT) > 0) {
            throw new IllegalArgumentException("the election timeout must be between 1s and 1m");
        }
    }

    /** Creates the settings of a node that listens on its own entry in {@code members}, with the default election timeout. */
    public ClusterConfig(String node, Map<String, ServerAddress> members, Optional<NodeTls> tls) {
        this(node, members, tls, DEFAULT_ELECTION_TIMEOUT, Optional.empty());
    }

    /** Returns these settings for a node that listens on another address than the others use, as behind NAT. */
    public ClusterConfig withListen(ServerAddress address) {
        return new ClusterConfig(node, members, tls, electionTimeout, Optional.of(address));
    }

    /**
     * Returns these settings with another election timeout.
     *
     * @throws IllegalArgumentException unless it is between 1 s and 1 min
     */
    public ClusterConfig withElectionTimeout(Duration timeout) {
        return new ClusterConfig(node, members, tls, timeout, listen);
    }

    /**
     * Reads the members from text such as {@code a=lock1:7660,b=lock2:7660,c=lock3:7660}.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static Map<String, ServerAddress> parseMembers(String text) {
        Map<String, ServerAddress> members = new LinkedHashMap<>();
        for (String member : ServerListParser.split(text)) {
            int equals = member.indexOf('=');
            if (equals < 1) {
                throw new IllegalArgumentException(StrayCharacters.quoted(member)
                        + " is not NAME=HOST:PORT, as in a=lock1:7660,b=lock2:7660,c=lock3:7660");
            }
            String name = member.substring(0, equals).strip();
            if (members.put(name, ServerAddress.parse(member.substring(equals + 1), DEFAULT_PORT)) != null) {
                throw new IllegalArgumentException("node '" + name + "' is there twice");
            }
        }
        return members;
    }

    /** Returns the address of this node. */
    public ServerAddress address() {
        return Objects.requireNonNull(members.get(node));
    }
}
