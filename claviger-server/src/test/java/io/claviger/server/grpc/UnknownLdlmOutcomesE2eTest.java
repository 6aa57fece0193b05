package io.claviger.server.grpc;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Seed;
import io.claviger.fixtures.server.TestServer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests clients of LDLM with an engine that often fails to report whether a command was applied. */
@ExtendWith(Seed.class)
class UnknownLdlmOutcomesE2eTest {
    private static final int CLIENTS = 200;
    private static final int FAILURES_PER_MILLE = 200;

    /**
     * LDLM's clients stay connected for long. A lock that was granted without an answer must be released before the
     * client disconnects.
     */
    @Test
    void S9_aLockOfWhichItsClientDoesNotKnowIsFreedWhileTheClientLives() {
        try (TestServer server =
                TestServer.builder().grpc().lateReplies(FAILURES_PER_MILLE).start()) {
            int held = 0;
            int unknown = 0;
            for (int i = 0; i < CLIENTS; i++) {
                LdlmClient client = new LdlmClient(server.channel());
                try {
                    held += client.tryLock("lock" + i).getLocked() ? 1 : 0;
                } catch (StatusRuntimeException failed) {
                    assertThat(failed.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                    unknown++;
                }
            }
            assertThat(unknown).as("requests without an answer").isPositive();
            int known = held;
            await().until(() -> server.admin().status().holders() == known);
        }
    }
}
