package io.claviger.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.server.limits.Backlog;
import io.claviger.server.sequencer.InMemorySequencer;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests that the answers of the HTTP front count in the {@link Backlog}. */
class UnreadResponseTrackerTest {
    @Test
    void aLongAnswerCounts_andAShortOneDoesNot() throws Exception {
        try (StandaloneHttpFront front = new StandaloneHttpFront(InMemorySequencer::new, false).open();
                RawSocket client = new RawSocket(front.address())) {
            Backlog backlog = front.backlog();
            AtomicBoolean isOverLimit = new AtomicBoolean();
            backlog.of(null, () -> isOverLimit.set(true)).set(backlog.limitBytes());

            assertThat(client.post("/session", "", "").response().status()).isEqualTo(201);
            assertThat(isOverLimit).isFalse();

            client.send("GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n");
            assertThat(client.response().status()).isEqualTo(200);
            assertThat(isOverLimit).isTrue();
        }
    }
}
