package io.claviger.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.admin.ClusterControl.Vitals;
import io.claviger.server.cluster.NodeStates.Seen;
import io.claviger.wire.Response;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NodeStatesTest {
    private static Seen silent(String name) {
        return new Seen(name, new ServerAddress(name, 1), name + "-1", Optional.empty());
    }

    private static Seen node(String name, String group, String leader, boolean diskFull) {
        Card card = new Card(name, name + "-1", "a,b,c", group, false, "");
        NodeReport report = new NodeReport(card, leader, new Vitals(1, 2, diskFull, "0.2.0", "abc"));
        return new Seen(name, new ServerAddress(name, 1), name + "-1", Optional.of(NodeReport.decode(report.encode())));
    }

    private static Seen member(String name, String leader) {
        return node(name, "group", leader, false);
    }

    /** Returns the view of the first node. */
    private static NodeStates of(Seen... nodes) {
        return new NodeStates(nodes[0].report().orElseThrow(), List.of(nodes));
    }

    @Test
    void theFullDiskOfAFollowerIsShown() {
        assertThat(of(member("a", "a-1"), node("b", "group", "a-1", true), silent("c"))
                        .states(Set.of()))
                .extracting(Response.Node::state)
                .containsExactly("leads", "follows, disk full", "does not answer");
    }

    @Test
    void eachNodeHasItsVersionAndItsAlarm() {
        String released = "1\n2\nfalse\na-1\nb\nb-1\na,b,c\ngroup\nfalse\n";
        NodeReport old = NodeReport.decodeFirstForm(released);
        assertThat(old.encodeFirstForm()).isEqualTo(released);
        Seen b = new Seen("b", new ServerAddress("b", 1), "b-1", Optional.of(old));
        assertThat(of(member("a", "a-1"), b, silent("c")).states(Set.of("a")))
                .containsExactly(
                        new Response.Node("a", "a:1", "leads, state differs", "0.2.0", "abc", true),
                        new Response.Node("b", "b:1", "follows", "0.1.0", "", false),
                        new Response.Node("c", "c:1", "does not answer"));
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
        Seen empty = node("c", "", "", false);
        assertThat(of(member("a", "a-1"), member("b", "a-1"), empty)
                        .states(Set.of())
                        .get(2)
                        .state())
                .endsWith("cluster replace c");
        assertThat(of(member("a", ""), silent("b"), empty)
                        .states(Set.of())
                        .get(2)
                        .state())
                .contains("recovery.md")
                .doesNotContain("replace");

        NodeReport report =
                new NodeReport(new Card("c", "c-2", "a,b,c", "", true, ""), "", new Vitals(1, 2, false, "0.2.0", ""));
        Seen restored = new Seen("c", new ServerAddress("c", 1), "c-1", Optional.of(report));
        NodeStates states = of(restored, member("a", "a-1"), member("b", "a-1"));
        assertThat(states.states(Set.of()).get(0).state()).startsWith("has data for a new cluster");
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
}
