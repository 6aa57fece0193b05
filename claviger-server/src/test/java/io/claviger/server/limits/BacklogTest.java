package io.claviger.server.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which connections are closed when too much data is waiting. */
class BacklogTest {
    private final Backlog backlog = new Backlog(1_000);
    private final List<String> closed = new ArrayList<>();

    private Backlog.ConnectionUsage part(String name) {
        return backlog.of(null, () -> closed.add(name));
    }

    @Test
    void theLargestIsClosed() {
        Backlog.ConnectionUsage large = part("large");
        Backlog.ConnectionUsage small = part("small");
        large.set(900);
        small.set(100);
        assertThat(closed).isEmpty();
        small.set(101);
        assertThat(closed).containsExactly("large");
        large.set(0);
        small.set(1_000);
        assertThat(closed).containsExactly("large");
        small.set(1_001);
        assertThat(closed).containsExactly("large", "small");
    }

    /** Netty counts a few bytes more than an answer has. */
    @Test
    void answersThatTheClientDoesNotReadCount() {
        EmbeddedChannel client = new EmbeddedChannel();
        Backlog.ConnectionUsage part = part("client");
        client.write(Unpooled.wrappedBuffer(new byte[700]));
        part.set(100, client);
        assertThat(closed).isEmpty();
        client.flush();
        part.set(1_000, client);
        assertThat(closed).isEmpty();
        client.write(Unpooled.wrappedBuffer(new byte[700]));
        part.set(301, client);
        assertThat(closed).containsExactly("client");
        client.finishAndReleaseAll();
    }
}
