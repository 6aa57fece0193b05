package io.claviger.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerQueryDispatcher;
import io.claviger.server.cluster.raft.MemberNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests how nodes find each other, on a network of direct calls. They have joined at the hosts a1, b1 and c1. */
class MovedMembersTest {
    private static final String JOINED = "a=a1,b=b1,c=c1";
    private static final UUID GROUP = new UUID(1, 1);

    private final Map<ServerAddress, Node> running = new HashMap<>();
    private int questions;

    private final class Node implements MemberNetwork {
        final Map<String, Member> moved = new HashMap<>();
        final List<Throwable> halts = new ArrayList<>();
        final ClusterConfig config;
        final MovedMembers moves;
        final PeerQueryDispatcher queries = new PeerQueryDispatcher(this::ask, Duration.ZERO);

        Node(String name, String members, UUID group, String disk) {
            config = new ClusterConfig(name, ClusterConfig.parseMembers(members), Optional.empty());
            moves = new MovedMembers(config, group, name + "-" + disk, this, halts::add);
            running.put(config.address(), this);
        }

        @Override
        public List<Member> joinedMembers() {
            return ClusterConfig.parseMembers(JOINED).entrySet().stream()
                    .map(each -> new Member(each.getKey() + "-1", each.getValue()))
                    .toList();
        }

        @Override
        public List<Member> members() {
            return joinedMembers().stream()
                    .map(each -> moved.getOrDefault(each.peer(), each))
                    .toList();
        }

        @Override
        public void redirect(Member member) {
            moved.put(member.peer(), member);
        }

        @Override
        public PeerQueryDispatcher queries() {
            return queries;
        }

        String ask(ServerAddress node, String question, int seconds) throws IOException {
            questions++;
            Node other = running.get(node);
            if (other == null) {
                throw new IOException(node + " does not answer");
            }
            return other.queries.handle(question);
        }

        List<String> hosts() {
            return members().stream().map(each -> each.address().host()).toList();
        }

        Node announce(int rounds) {
            for (int i = 0; i < rounds; i++) {
                moves.announce(true);
            }
            return this;
        }

        void stop() {
            running.values().removeIf(this::equals);
        }
    }

    private Node start(String name, String members) {
        return new Node(name, members, GROUP, "1");
    }

    @Test
    void nodesThatStayAskEachOtherOnlyAtTheirStart() {
        start("b", JOINED);
        start("c", JOINED);
        Node a = start("a", JOINED).announce(1);
        questions = 0;
        a.announce(20);
        assertThat(questions).isZero();
    }

    @Test
    void oneNodeMoves_andTheOthersKeepTheirOptions_alsoOverARestart() {
        Node a = start("a", JOINED);
        Node b = start("b", "a=a1,b=b2,c=c1").announce(1);
        assertThat(a.hosts()).containsExactly("a1", "b2", "c1");

        a = start("a", JOINED);
        b.announce(5);
        assertThat(a.hosts()).containsExactly("a1", "b2", "c1");

        b.stop();
        start("b", JOINED).announce(1);
        assertThat(a.hosts()).containsExactly("a1", "b1", "c1");
    }

    @Test
    void nodesSwapTheirAddresses() {
        String swapped = "a=b1,b=c1,c=a1";
        Node b = start("b", swapped);
        start("c", swapped);
        Node a = start("a", swapped).announce(1);
        assertThat(a.hosts()).endsWith("c1", "a1");
        assertThat(b.hosts()).startsWith("b1");
    }

    @Test
    void aWrongAddressInTheOptionsOfAnotherNodeChangesNothing() {
        start("b", JOINED);
        start("c", JOINED).stop();
        new Node("c", "a=a1,b=b1,c=c2", new UUID(2, 2), "1");
        Node a = start("a", "a=a1,b=b9,c=c2").announce(1);
        assertThat(a.hosts()).containsExactly("a1", "b1", "c1");
    }

    @Test
    void S12_aNodeWithANewDiskDoesNotTakeTheMembersPlace() {
        Node a = start("a", "a=a1,b=b2,c=c1");
        new Node("b", "a=a1,b=b2,c=c1", GROUP, "2").announce(1);
        assertThat(a.announce(1).hosts()).containsExactly("a1", "b1", "c1");
    }

    @Test
    void anAddressThatTheOthersCannotReachIsNotUsed() {
        Node a = start("a", JOINED);
        Node b = start("b", "a=a1,b=b2,c=c1");
        b.stop();
        b.announce(1);
        assertThat(a.hosts()).containsExactly("a1", "b1", "c1");
    }

    @Test
    void theAddressOfAnUnknownMemberIsKept_becauseItMayLeadAndSendASnapshot() {
        Node a = start("a", JOINED);
        start("d", "a=a1,b=b1,c=c1,d=d2").announce(1);
        assertThat(a.moved).containsEntry("d-1", new Member("d-1", new ServerAddress("d2", 7660)));
        assertThat(a.hosts()).containsExactly("a1", "b1", "c1");
    }

    @Test
    void twoNamesOfOneAddressAreNoTwins() throws IOException {
        Node a = start("a", JOINED);
        Node b = start("b", "a=a1,b=alias,c=c1");
        running.put(new ServerAddress("b1", ClusterConfig.DEFAULT_PORT), b);
        b.moves.requireNoDuplicate();
        assertThat(b.announce(1).halts).isEmpty();
        assertThat(a.hosts()).containsExactly("a1", "b1", "c1");
    }

    @Test
    void S12_aCopyDoesNotStartWhileTheOriginalRuns() {
        Node original = start("b", JOINED);
        Node copy = start("b", "a=a2,b=b2,c=c2");
        assertThatIOException()
                .isThrownBy(copy.moves::requireNoDuplicate)
                .withMessageContaining("also runs at b1:7660");
        assertThat(original.halts).isEmpty();
    }

    @Test
    void S12_aCopyThatWasLeftBehindEndsWhenItMeetsAMember() {
        Node a = start("a", JOINED);
        Node moved = start("b", "a=a1,b=b2,c=c1").announce(1);
        Node left = start("b", JOINED).announce(1);
        assertThat(left.halts).singleElement().asString().contains("also runs at b2:7660");
        assertThat(moved.halts).isEmpty();
        assertThat(a.hosts()).containsExactly("a1", "b2", "c1");
    }

    @Test
    void S12_copiesThatWereAllLeftBehindAreEndedByTheMovedNodes() {
        Node moved = start("b", "a=a2,b=b2,c=c2");
        Node left = start("b", JOINED);
        assertThat(moved.announce(1).halts).isEmpty();
        assertThat(left.halts).hasSize(1);
    }
}
