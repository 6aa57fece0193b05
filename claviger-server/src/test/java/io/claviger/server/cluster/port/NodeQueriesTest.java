package io.claviger.server.cluster.port;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.ServerAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeQueriesTest {
    private static final ServerAddress NODE = new ServerAddress("b", 1);
    private static final NodeQuery.Codec<Integer> NUMBER = new NodeQuery.Codec<>(Object::toString, Integer::valueOf);
    private final List<String> sent = new ArrayList<>();
    private final NodeQueries queries = new NodeQueries(this::send, Duration.ofSeconds(4));

    private String send(ServerAddress node, String text, int seconds) {
        sent.add(node + " " + text + " in " + seconds);
        return queries.answer(text);
    }

    @Test
    void aQueryIsItsPrefixAndItsArgument_andGetsTheTimeOfASlowLink() throws IOException {
        NodeQuery<Integer, Integer> twice = new NodeQuery<>("twice ", 2, NUMBER, NUMBER);
        queries.on(twice, number -> 2 * number);
        assertThat(queries.ask(NODE, twice, 21)).isEqualTo(42);
        assertThat(sent).containsExactly("b:1 twice 21 in 4");
    }

    @Test
    void anUnknownQueryOrAnswerMeansAnotherVersion() {
        queries.on(NodeQuery.of("report", NodeQuery.Codec.TEXT), none -> "fine");
        assertThat(queries.answer("report with fields")).isEqualTo("a node of another version asks");
        assertThatThrownBy(() -> queries.ask(NODE, NodeQuery.of("later", NodeQuery.Codec.TEXT)))
                .isInstanceOf(NodeQueries.OtherVersionException.class);
        assertThatThrownBy(() -> queries.ask(NODE, NodeQuery.of("report", NUMBER)))
                .isInstanceOf(NodeQueries.OtherVersionException.class);
    }
}
