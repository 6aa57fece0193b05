package io.claviger.server.cluster.port;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.ServerAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerQueryDispatcherTest {
    private static final ServerAddress NODE = new ServerAddress("b", 1);
    private static final PeerQuery.TextCodec<Integer> NUMBER =
            new PeerQuery.TextCodec<>(Object::toString, Integer::valueOf);
    private final List<String> sent = new ArrayList<>();
    private final PeerQueryDispatcher queries = new PeerQueryDispatcher(this::send, Duration.ofSeconds(4));

    private String send(ServerAddress node, String text, int seconds) {
        sent.add(node + " " + text + " in " + seconds);
        return queries.handle(text);
    }

    @Test
    void aQueryIsItsPrefixAndItsArgument_andGetsTheTimeOfASlowLink() throws IOException {
        PeerQuery<Integer, Integer> twice = new PeerQuery<>("twice ", 2, NUMBER, NUMBER);
        queries.register(twice, number -> 2 * number);
        assertThat(queries.query(NODE, twice, 21)).isEqualTo(42);
        assertThat(sent).containsExactly("b:1 twice 21 in 4");
    }

    @Test
    void anUnknownQueryOrAnswerMeansAnotherVersion() {
        queries.register(PeerQuery.of("report", PeerQuery.TextCodec.TEXT), none -> "fine");
        assertThat(queries.handle("report with fields")).isEqualTo("a node of another version asks");
        assertThatThrownBy(() -> queries.query(NODE, PeerQuery.of("later", PeerQuery.TextCodec.TEXT)))
                .isInstanceOf(PeerQueryDispatcher.VersionMismatchException.class);
        assertThatThrownBy(() -> queries.query(NODE, PeerQuery.of("report", NUMBER)))
                .isInstanceOf(PeerQueryDispatcher.VersionMismatchException.class);
    }
}
