package io.claviger.server.cluster.survey;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.admin.ClusterControl.NodeVitals;
import io.claviger.server.cluster.raft.RaftLogGauges;
import io.claviger.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterHealthTest {
    private static final List<String> MEMBERS = List.of("a-1", "b-1", "c-1");
    private static final ClusterHealth.HealthCriteria STANDARD = new ClusterHealth.HealthCriteria(100, 90, 2_000);
    private static final NodeReport.StatusDetails WELL = knowing(MEMBERS, 100);

    private static NodeReport.StatusDetails knowing(List<String> members, long stored) {
        return new NodeReport.StatusDetails(members, stored, false, false, "");
    }

    private static ObservedNode seen(String name, ObservedNode.StatusResponse reply) {
        return new ObservedNode(name, new ServerAddress(name, 1), name + "-1", reply, Optional.empty());
    }

    private static ObservedNode seen(String name, NodeReport report) {
        return seen(name, ObservedNode.StatusResponse.of(report, report.stateAsSeenBy("a-1")));
    }

    private static ObservedNode silent(String name) {
        return seen(name, ObservedNode.StatusResponse.none(name + ":1 does not answer", false));
    }

    private static ObservedNode node(
            String name, String group, String leader, boolean diskFull, NodeReport.StatusDetails details) {
        NodeHello card = new NodeHello(name, name + "-1", "a,b,c", group, false, "");
        NodeReport report = new NodeReport(card, leader, new NodeVitals(1, 2, diskFull, "0.2.0", "abc"), details);
        return seen(name, NodeReport.decode(report.encode()));
    }

    private static ObservedNode node(String name, String group, String leader, boolean diskFull) {
        return node(name, group, leader, diskFull, group.isEmpty() ? knowing(List.of(), 0) : WELL);
    }

    private static ObservedNode member(String name, String leader) {
        return member(name, leader, WELL);
    }

    private static ObservedNode member(String name, String leader, NodeReport.StatusDetails details) {
        return node(name, "group", leader, false, details);
    }

    private static ObservedNode linked(ObservedNode node, long silentMillis, long stored, boolean hangs) {
        return new ObservedNode(
                node.name(),
                node.address(),
                node.peer(),
                node.response(),
                Optional.of(new RaftLogGauges.ReplicationStatus(silentMillis, stored, hangs)));
    }

    /** Returns the view of the first node. */
    private static ClusterHealth of(ObservedNode... nodes) {
        return new ClusterHealth(nodes[0], List.of(nodes), List.of(), STANDARD, Set.of());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            100  | 90  | false | false | ''             | follows
            100  | 89  | false | false | ''             | follows, lags by 11 entries
            100  | 100 | true  | false | ''             | follows, disk hangs
            100  | 100 | true  | true  | ''             | follows, snapshot damaged
            2000 | 100 | false | false | ''             | follows, does not answer the leader
            100  | 100 | false | false | cannot connect | follows, cannot connect
            """)
    void L11_onlyANodeThatConfirmsAndServesIsHealthy(
            long silentMillis, long stored, boolean hangs, boolean damaged, String obstacle, String state) {
        ObservedNode b = linked(
                member("b", "a-1", new NodeReport.StatusDetails(MEMBERS, 1, false, damaged, obstacle)),
                silentMillis,
                stored,
                hangs);
        ClusterHealth census = of(member("a", "a-1"), b, member("c", "a-1"));
        boolean healthy = state.equals("follows");
        assertThat(census.rows().get(1))
                .isEqualTo(new Response.Node("b", "b:1", state, "0.2.0", "abc", false, 100 - stored, healthy, true));
        assertThat(census.rows()).extracting(Response.Node::mayStop).containsExactly(healthy, true, healthy);
        assertThat(census.spare()).isEqualTo(healthy ? 1 : 0);
        assertThat(census.successor().isPresent()).isEqualTo(healthy);
    }

    @Test
    void L20_aWriteThatWaitsForSpaceIsCalledDiskFull() {
        NodeReport.StatusDetails waiting = new NodeReport.StatusDetails(MEMBERS, 100, true, false, "");
        ObservedNode full = node("a", "group", "b-1", true, waiting);
        assertThat(of(full, member("b", "b-1"), silent("c")).unready()).contains("node a is not ready: disk full");
        assertThat(of(node("a", "group", "", true, waiting), member("b", ""), silent("c"))
                        .outage())
                .contains("disk full on a");

        ObservedNode linked = linked(node("b", "group", "a-1", true, waiting), 1, 100, true);
        ClusterHealth census = of(member("a", "a-1"), linked, linked(silent("c"), 9_000, 100, false));
        assertThat(census.rows().get(1).state()).isEqualTo("follows, disk full");
        assertThat(census.unready().orElseThrow()).contains("disk full");
    }

    @Test
    void L12_aNodeIsReadyIfItKeepsPace_evenWithAFullDisk() {
        ObservedNode leader = member("b", "b-1");
        assertThat(of(node("a", "group", "b-1", true), leader, silent("c")).unready())
                .isEmpty();
        assertThat(of(member("a", "b-1", knowing(MEMBERS, 7)), leader, silent("c"))
                        .unready())
                .contains("node a is not ready: lags by 93 entries");
        assertThat(of(member("a", ""), silent("b"), silent("c")).unready().orElseThrow())
                .startsWith("no majority");
        assertThat(of(
                                member("a", "a-1"),
                                linked(member("b", "a-1"), 0, 100, true),
                                linked(silent("c"), 9_000, 100, false))
                        .unready()
                        .orElseThrow())
                .contains("no majority confirms");
    }

    @Test
    void duringAChangeNoNodeMayStopThatTheFormerMembersNeed() {
        ObservedNode a = member("a", "a-1");
        ObservedNode b = member("b", "a-1");
        assertThat(new ClusterHealth(
                                a, List.of(a, b, member("c", "a-1")), List.of(a, b, silent("d")), STANDARD, Set.of())
                        .spare())
                .isZero();
    }

    @Test
    void aSlowFirstStartAdvisesNoReplace() {
        ClusterHealth census = of(
                node("c", "", "", false),
                member("a", "a-1", knowing(List.of("a-1"), 2)),
                member("b", "", knowing(List.of(), 0)));
        assertThat(census.rows()).extracting(Response.Node::state).containsOnly("waits for the first start");
        assertThat(List.of(census.outage(), NoLeaderAdvice.of(census, List.of())))
                .allSatisfy(text -> assertThat(text).contains("first start").doesNotContain("replace"));
    }

    @Test
    void aNewNodeAtTheAddressOfADeadMemberIsToBeAdded() {
        ObservedNode d = node("d", "", "", false);
        assertThat(of(member("a", "a-1"), member("b", "a-1"), seen("c", d.response()))
                        .rows()
                        .get(2)
                        .state())
                .isEqualTo("does not answer, node d has its address");
        ClusterHealth census = of(d, member("a", "a-1"), member("b", "a-1"));
        assertThat(List.of(
                        census.outage(),
                        NoLeaderAdvice.of(census, List.of()),
                        census.rows().get(0).state()))
                .allSatisfy(text -> assertThat(text).contains("cluster add").doesNotContain("replace"));
    }

    @Test
    void aLeaderThatIsOutOfReachIsNamed() {
        assertThat(of(member("a", "b-1"), silent("b"), silent("c")).outage())
                .startsWith("no leader: node a cannot reach the port for nodes of the leader b");
        assertThat(of(member("a", ""), silent("b"), member("c", "b-1")).outage())
                .startsWith("no leader: node a does not hear from the leader b");
    }

    @Test
    void aMissedChangeShowsInALongerLogWithOtherMembers() {
        ClusterHealth census = of(member("c", ""), silent("a"), silent("b"));
        List<String> later = List.of("a-1", "c-1", "d-1");
        assertThat(NoLeaderAdvice.of(
                        census,
                        member("d", "", knowing(later, 104)).report().stream().toList()))
                .contains("now a, c, d.", "log of node d");
        assertThat(NoLeaderAdvice.of(
                        census,
                        member("d", "", knowing(later, 99)).report().stream().toList()))
                .contains("Start the missing nodes");
    }

    @Test
    void theFullDiskOfAFollowerIsShown() {
        assertThat(of(member("a", "a-1"), node("b", "group", "a-1", true), silent("c"))
                        .rows())
                .extracting(Response.Node::state)
                .containsExactly("leads", "follows, disk full", "does not answer");
    }

    @Test
    void eachNodeHasItsVersionAndItsAlarm() {
        ObservedNode a = member("a", "a-1");
        assertThat(new ClusterHealth(
                                a,
                                List.of(a, linked(member("b", "a-1"), 0, 98, false), silent("c")),
                                List.of(),
                                STANDARD,
                                Set.of("a"))
                        .rows())
                .containsExactly(
                        new Response.Node("a", "a:1", "leads, state differs", "0.2.0", "abc", true, 0, true, false),
                        new Response.Node("b", "b:1", "follows", "0.2.0", "abc", false, 2, true, false),
                        new Response.Node("c", "c:1", "does not answer", "", "", false, -1, false, true));
    }

    @Test
    void nodesWithoutTheDataAreNoPartOfAMajority() {
        assertThat(of(member("a", ""), node("b", "", "", false), node("c", "other", "", false))
                        .outage())
                .isEqualTo("no majority: node a has no leader because b has no data and c belongs to another cluster."
                        + " 2 of 3 nodes are needed");
        assertThat(of(node("b", "", "", false), member("a", ""), node("c", "", "", false))
                        .outage())
                .as("without a leader, cluster replace cannot work")
                .startsWith("no majority: node b has no leader because b and c have no data");
    }

    @Test
    void replaceIsAdvisedOnlyIfThatCanWork() {
        ObservedNode empty = node("c", "", "", false);
        assertThat(of(member("a", "a-1"), member("b", "a-1"), empty)
                        .rows()
                        .get(2)
                        .state())
                .endsWith("cluster replace c");
        assertThat(of(member("a", ""), silent("b"), empty).rows().get(2).state())
                .contains("recovery.md")
                .doesNotContain("replace");

        NodeReport report = new NodeReport(
                new NodeHello("c", "c-2", "a,b,c", "", true, ""),
                "",
                new NodeVitals(1, 2, false, "0.2.0", ""),
                knowing(List.of(), 0));
        ObservedNode restored = seen("c", report);
        ClusterHealth states = of(restored, member("a", "a-1"), member("b", "a-1"));
        assertThat(states.rows().get(0).state()).startsWith("has data for a new cluster");
        assertThat(states.outage()).contains("has data for a new cluster").doesNotContain("replace");
    }

    @Test
    void aMajorityIsNotReportedAsMissing() {
        assertThat(of(member("a", ""), member("b", ""), silent("c")).outage())
                .startsWith("no leader yet: node a waits for an election while c does not answer");
        assertThat(of(member("a", ""), member("b", "b-1"), member("c", "b-1")).outage())
                .startsWith("no leader: node a does not hear from the leader b");
        assertThat(of(member("a", "b-1"), member("b", "b-1"), member("c", "b-1"))
                        .outage())
                .startsWith("no leader: node a cannot reach this port of the leader b");
    }

    @Test
    void L11_aFollowerThatAcceptsNoNewConnectionIsShownWithTheCause() {
        ObservedNode.StatusResponse refused = ObservedNode.StatusResponse.none("bad certificate", true);
        ClusterHealth census = of(
                member("a", "a-1"),
                linked(seen("b", refused), 100, 100, false),
                linked(seen("c", refused), 9_000, 100, false));
        assertThat(census.rows())
                .extracting(Response.Node::state)
                .containsExactly("leads", "follows, new connections fail: bad certificate", "does not answer");
        assertThat(census.spare()).isEqualTo(-1);
    }
}
