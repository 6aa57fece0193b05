package io.claviger.server.grpc;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.limits.RefusedConnectionLimiter;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the gRPC front at the connection limit. */
class GrpcLimitsE2eTest {
    @Test
    void L9_aClientOverTheLimitLearnsTheCause_andItsChannelRecovers() {
        try (TestServer server = TestServer.builder().grpc().maxConnections(1).start()) {
            LdlmClient first = new LdlmClient(server.channel());
            LdlmClient second = new LdlmClient(server.channel());
            assertThat(first.tryLock("a").getLocked()).isTrue();

            assertThatThrownBy(() -> second.tryLock("b"))
                    .isInstanceOfSatisfying(StatusRuntimeException.class, refusal -> {
                        assertThat(refusal.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                        assertThat(refusal.getStatus().getDescription()).isEqualTo(RefusedConnectionLimiter.MESSAGE);
                    });

            first.close();
            await().until(() -> isGranted(second, "b"));
        }
    }

    private static boolean isGranted(LdlmClient client, String name) {
        try {
            return client.tryLock(name).getLocked();
        } catch (StatusRuntimeException refused) {
            return false;
        }
    }

    @Test
    @Tag("full")
    void aSilentClientOverTheLimitIsClosed() throws IOException {
        try (TestServer server = TestServer.builder().grpc().maxConnections(1).start()) {
            assertThat(new LdlmClient(server.channel()).tryLock("a").getLocked())
                    .isTrue();
            try (RawSocket silent = new RawSocket(server.grpc())) {
                silent.socket().setSoTimeout(30_000);
                // The preface and empty settings complete the handshake, which has its own time limit.
                silent.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
                silent.send(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0});
                assertThat(silent.rest()).isNotEmpty();
            }
        }
    }
}
