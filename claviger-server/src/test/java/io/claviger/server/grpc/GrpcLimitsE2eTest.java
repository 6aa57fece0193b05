package io.claviger.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.server.ServerConfig;
import io.claviger.server.TestWait;
import io.claviger.server.limits.RefusedConnectionLimiter;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the gRPC front at the connection limit. */
class GrpcLimitsE2eTest {
    @Test
    void L9_aClientOverTheLimitLearnsTheCause_andItsChannelRecovers() {
        try (GrpcServer server = new GrpcServer(ServerConfig.builder().maxConnections(1))) {
            LdlmClient first = new LdlmClient(server.channel());
            LdlmClient second = new LdlmClient(server.channel());
            assertThat(first.tryLock("a").getLocked()).isTrue();

            assertThatThrownBy(() -> second.tryLock("b"))
                    .isInstanceOfSatisfying(StatusRuntimeException.class, refusal -> {
                        assertThat(refusal.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                        assertThat(refusal.getStatus().getDescription()).isEqualTo(RefusedConnectionLimiter.MESSAGE);
                    });

            first.close();
            TestWait.until(() -> isGranted(second, "b"));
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
        try (GrpcServer server = new GrpcServer(ServerConfig.builder().maxConnections(1))) {
            assertThat(new LdlmClient(server.channel()).tryLock("a").getLocked())
                    .isTrue();
            try (Socket silent =
                    new Socket(server.address().getAddress(), server.address().getPort())) {
                silent.setSoTimeout(30_000);
                // The preface and empty settings complete the handshake, which has its own time limit.
                silent.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                silent.getOutputStream().write(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0});
                assertThat(silent.getInputStream().readAllBytes()).isNotEmpty();
            }
        }
    }
}
