package io.claviger.server.cluster.survey;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.cluster.survey.NoLeaderAdvice.OtherNode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NoLeaderAdviceTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SILENT            | SILENT            | Start the missing nodes. If they have moved
            SILENT            | EMPTY             | Start the missing nodes
            EMPTY             | EMPTY             | node b has lost its data; node c has lost its data. Only a minority
            EMPTY             | HAS_OWN_DATA      | left over from before a restore
            IN_OTHER_CLUSTER  | IN_OTHER_CLUSTER  | and run: claviger cluster replace a
            WITH_LEADER       | WITH_LEADER       | can reach this one at lock1:7660
            WITHOUT_LEADER    | SILENT            | can reach this one at lock1:7660
            WITHOUT_THIS_NODE | SILENT            | This node was removed
            """)
    void aMemberWithoutALeaderNamesTheNextStep(NodeState b, NodeState c, String expected) {
        String message = NoLeaderAdvice.ofMember("a", new ServerAddress("lock1", 7660), others(b, c), List.of());
        assertThat(message).contains(expected);
        assertThat(message.contains("removed")).isEqualTo(b == NodeState.WITHOUT_THIS_NODE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            false | WITHOUT_THIS_NODE | WITHOUT_THIS_NODE | run: claviger cluster replace a
            false | WITHOUT_LEADER    | WITHOUT_LEADER    | run: claviger cluster replace a
            false | WITHOUT_LEADER    | EMPTY             | only a minority has the data of the cluster: node b.
            false | WITHOUT_LEADER    | HAS_OWN_DATA      | the former cluster is still on node b.
            false | WITH_LEADER       | SILENT            | claviger cluster replace a. If it is a further node, run: claviger cluster add a=lock1:7660
            false | WITHOUT_LEADER    | SILENT            | node c does not answer. Start the missing nodes
            true  | EMPTY             | WITHOUT_LEADER    | the former cluster is still on node c.
            true  | WITHOUT_THIS_NODE | WITHOUT_THIS_NODE | stop node b and node c
            """)
    void aNewNodeAdvisesReplaceOnlyIfThatCanWork(boolean hasData, NodeState b, NodeState c, String expected) {
        String message = NoLeaderAdvice.ofNewNode("a", new ServerAddress("lock1", 7660), hasData, false, others(b, c));
        assertThat(message).contains(expected);
        assertThat(message.contains("cluster replace")).isEqualTo(expected.contains("cluster replace"));
    }

    @Test
    void anUnfinishedChangeIsNamedIfItsFormerMembersAreNoMajority() {
        assertThat(NoLeaderAdvice.ofUnfinishedChange(others(NodeState.SILENT, NodeState.SILENT), true)
                        .orElseThrow())
                .contains("is unfinished", "2 of the 3 former members", "node b does not answer");
        assertThat(NoLeaderAdvice.ofUnfinishedChange(others(NodeState.WITHOUT_LEADER, NodeState.SILENT), true))
                .isEmpty();
        assertThat(NoLeaderAdvice.ofUnfinishedChange(List.of(), false)).isEmpty();
    }

    private static List<OtherNode> others(NodeState b, NodeState c) {
        return List.of(new OtherNode("b", b), new OtherNode("c", c));
    }
}
