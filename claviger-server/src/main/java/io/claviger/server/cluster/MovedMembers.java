package io.claviger.server.cluster;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerQuery;
import io.claviger.server.cluster.port.PeerQuery.TextCodec;
import io.claviger.server.cluster.port.PeerQueryDispatcher;
import io.claviger.server.cluster.raft.MemberNetwork;
import io.claviger.server.limits.LogRateLimiter;
import io.claviger.server.log.UserFacingIOException;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the members that have moved to other addresses.
 *
 * <p>A member is identified by its data directory, not by its address. The log keeps the address with which it joined,
 * and a move changes only where its messages are sent. So the members and their quorums stay the same, and a move needs
 * no leader.
 *
 * <p>Each node announces its address to the others when it starts. A node that has moved repeats this, because the others
 * forget it at a restart. Two processes with copies of one directory would vote twice, so one halts when they detect
 * each other.
 */
final class MovedMembers {
    /** The interval between two calls of {@link #announce}. */
    static final long ANNOUNCE_INTERVAL_MILLIS = 1_000;

    /** While there is a leader, a node that has moved repeats its address after this many rounds. */
    private static final int ROUNDS_PER_REPEAT = 5;

    private static final PeerQuery<PeerQuery.NoArgument, ProcessIdentity> IDENTITY_QUERY =
            PeerQuery.of("who", new TextCodec<>(ProcessIdentity::encode, ProcessIdentity::decode));

    /** A node queries two addresses before it responds to an announcement. */
    private static final PeerQuery<AddressAnnouncement, String> ANNOUNCE_QUERY = new PeerQuery<>(
            "at ",
            3 * PeerQuery.DEFAULT_TIMEOUT_SECONDS,
            new TextCodec<>(AddressAnnouncement::encode, AddressAnnouncement::decode),
            TextCodec.TEXT);

    private static final String OK = "ok";
    private static final String DUPLICATE = "twin ";
    private static final Logger log = LoggerFactory.getLogger(MovedMembers.class);

    /**
     * The identity of a running node. The process id distinguishes two copies of a directory from two names of one
     * address.
     */
    private record ProcessIdentity(String group, String peer, String process) {
        static ProcessIdentity decode(String text) {
            String[] parts = text.split("\n", -1);
            if (parts.length != 3) {
                throw new IllegalArgumentException("not the identity of a node");
            }
            return new ProcessIdentity(parts[0], parts[1], parts[2]);
        }

        String encode() {
            return group + "\n" + peer + "\n" + process;
        }

        boolean isSameMember(ProcessIdentity other) {
            return group.equals(other.group) && peer.equals(other.peer);
        }
    }

    private record AddressAnnouncement(ServerAddress address, ProcessIdentity node) {
        static AddressAnnouncement decode(String text) {
            String[] parts = text.split(" ", 2);
            return new AddressAnnouncement(ServerAddress.parse(parts[0]), ProcessIdentity.decode(parts[1]));
        }

        String encode() {
            return address + " " + node.encode();
        }
    }

    private final ClusterConfig config;
    private final ProcessIdentity self;
    private final MemberNetwork network;
    private final Consumer<Throwable> halt;
    private final LogRateLimiter announceWarning = new LogRateLimiter();

    // Confined to the thread that announces.
    private final Set<String> informed = new HashSet<>();
    private int rounds;

    /**
     * Creates the tracker for a member of a group.
     *
     * @param halt ends the process. Called when another process runs with a copy of this node's directory
     */
    MovedMembers(ClusterConfig config, UUID group, String peer, MemberNetwork network, Consumer<Throwable> halt) {
        this.config = config;
        this.self =
                new ProcessIdentity(group.toString(), peer, UUID.randomUUID().toString());
        this.network = network;
        this.halt = halt;
        network.queries().register(IDENTITY_QUERY, none -> self);
        network.queries()
                .register(ANNOUNCE_QUERY, announcement -> handleAnnouncement(announcement.node, announcement.address));
    }

    /** Returns the address with which this node joined, if it has another one now. */
    private Optional<ServerAddress> formerAddress() {
        return addressOf(self.peer, network.joinedMembers()).filter(joined -> !joined.equals(config.address()));
    }

    private static Optional<ServerAddress> addressOf(String peer, List<Member> members) {
        return members.stream()
                .filter(member -> member.peer().equals(peer))
                .map(Member::address)
                .findFirst();
    }

    private Optional<ProcessIdentity> identityAt(ServerAddress address) {
        try {
            return Optional.of(network.queries().query(address, IDENTITY_QUERY));
        } catch (IOException silent) {
            return Optional.empty();
        }
    }

    private boolean hasDuplicateAt(ServerAddress address) {
        return identityAt(address)
                .filter(other -> other.isSameMember(self) && !other.equals(self))
                .isPresent();
    }

    /**
     * Checks that this node does not still run at its former address. <b>Blocks</b> for 2 seconds at most.
     *
     * @throws IOException if it does
     */
    void requireNoDuplicate() throws IOException {
        Optional<ServerAddress> duplicate = formerAddress().filter(this::hasDuplicateAt);
        if (duplicate.isPresent()) {
            throw duplicateAt(duplicate.get().toString());
        }
        formerAddress()
                .ifPresent(former -> log.warn(
                        "This node has moved from {} to {}. If that is a mistake, correct its entry in --cluster",
                        former,
                        config.address()));
    }

    private UserFacingIOException duplicateAt(String address) {
        return new UserFacingIOException("node " + config.node() + " also runs at " + address
                + ", with a copy of this data directory. Keep the directory that was used last, and delete the other");
    }

    // ------------------------------------------------------------------------------------------ announcing

    /** Announces this node's address to the nodes that may not know it. <b>Blocks.</b> */
    void announce(boolean hasLeader) {
        Optional<ServerAddress> former = formerAddress();
        if (former.isPresent() && (!hasLeader || ++rounds % ROUNDS_PER_REPEAT == 0)) {
            informed.clear();
        }
        Set<String> nodes = new TreeSet<>(config.members().keySet());
        network.members().forEach(member -> nodes.add(member.node()));
        nodes.remove(config.node());
        for (String node : nodes) {
            if (!informed.contains(node) && find(node).filter(this::announceTo).isPresent()) {
                informed.add(node);
            }
        }
        // A copy that still runs at the former address halts when it receives this.
        former.filter(this::hasDuplicateAt).ifPresent(this::announceTo);
    }

    /** Returns the address at which a node of this group responds, and sends its messages there. */
    private Optional<ServerAddress> find(String node) {
        List<ServerAddress> candidates = Stream.of(
                        addressesOf(node, network.members()),
                        Stream.ofNullable(config.members().get(node)),
                        addressesOf(node, network.joinedMembers()))
                .flatMap(addresses -> addresses)
                .distinct()
                .toList();
        for (ServerAddress address : candidates) {
            Optional<Member> found = identityAt(address)
                    .filter(other -> other.group.equals(self.group))
                    .map(other -> new Member(other.peer, address))
                    .filter(member -> member.node().equals(node));
            if (found.isPresent()) {
                redirect(found.get());
                return Optional.of(address);
            }
        }
        return Optional.empty();
    }

    private static Stream<ServerAddress> addressesOf(String node, List<Member> members) {
        return members.stream().filter(member -> member.node().equals(node)).map(Member::address);
    }

    /** Also for a node that is no member as far as this one knows: it may lead, and have a snapshot for this node. */
    private void redirect(Member member) {
        boolean hasMoved = addressOf(member.peer(), network.members())
                .filter(known -> !known.equals(member.address()))
                .isPresent();
        network.redirect(member);
        if (hasMoved) {
            log.info("Node {} has moved to {}", member.node(), member.address());
        }
    }

    /** Returns whether the node at an address reaches this one now. <b>Blocks.</b> */
    boolean announceTo(ServerAddress node) {
        String response;
        try {
            response = network.queries().query(node, ANNOUNCE_QUERY, new AddressAnnouncement(config.address(), self));
        } catch (IOException silent) {
            return false;
        }
        if (response.startsWith(DUPLICATE)) {
            halt.accept(duplicateAt(response.substring(DUPLICATE.length())));
        } else if (!response.equals(OK) && announceWarning.isDue()) {
            log.warn("The node at {} {}", node, response);
        }
        return response.equals(OK);
    }

    // ------------------------------------------------------------------------------------------ handling queries

    private String handleAnnouncement(ProcessIdentity other, ServerAddress address) {
        if (!other.group.equals(self.group)) {
            return PeerQueryDispatcher.UNKNOWN;
        }
        if (other.isSameMember(self)) {
            if (!other.equals(self)) {
                halt.accept(duplicateAt(address.toString()));
            }
            return OK;
        }
        Optional<ServerAddress> known = addressOf(other.peer, network.members());
        if (known.equals(Optional.of(address))) {
            return OK;
        }
        Optional<ProcessIdentity> running = known.flatMap(this::identityAt).filter(other::isSameMember);
        if (running.isPresent()) {
            return running.get().equals(other) ? OK : DUPLICATE + known.orElseThrow();
        }
        if (!identityAt(address).equals(Optional.of(other))) {
            return "cannot reach this node at " + address + ". Check --cluster, the firewall, and the certificate";
        }
        redirect(new Member(other.peer, address));
        return OK;
    }
}
