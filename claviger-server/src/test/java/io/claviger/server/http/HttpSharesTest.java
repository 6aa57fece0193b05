package io.claviger.server.http;

import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.limits.MemoryPlan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what an identity that reaches a limit of a small server over HTTP leaves to itself and to others. */
@Tag("full")
class HttpSharesTest {
    private final TestServer server;

    HttpSharesTest(@TempDir Path folder) {
        server = TestServer.builder()
                .http()
                .memory(new MemoryPlan(1 << 20))
                .maxConnections(40)
                .identities(folder, identity("billing", "billing/*=lock,write"), identity("hr", "hr/*=lock,write"))
                .start();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private ApiClient as(String identity) {
        return new ApiClient(server.httpUri(), "Authorization", "Bearer " + password(identity));
    }

    private String lock(String identity) {
        return as(identity)
                .put(ApiClient.newRequest(), "{'name':'" + identity + "/a'}")
                .summary();
    }

    private ApiClient.Reply write(String identity) {
        return as(identity)
                .put(
                        "record?key=" + identity + "/a",
                        "1",
                        "Idempotency-Key",
                        UUID.randomUUID().toString());
    }

    @Test
    void A6_manyWritesLeaveRoomForLocks() {
        ApiClient.Reply reply;
        do {
            reply = write("billing");
        } while (reply.status() == 204);
        assertThat(reply.http().body()).contains("limit_reached", "writes with an Idempotency-Key");
        assertThat(List.of(lock("billing"), lock("hr"))).containsOnly("200 held");
        assertThat(as("billing")
                        .delete("record?key=billing/a", "Idempotency-Key", "k")
                        .status())
                .isEqualTo(204);
        assertThat(write("hr").status()).isEqualTo(204);
    }

    @Test
    void A6_leakedConnectionsLeaveRoomForAnotherIdentityAtTheAddress() throws IOException {
        List<RawSocket> leaked = new ArrayList<>();
        try {
            int refused = 0;
            for (int i = 0; i < 50 && refused < 2; i++) {
                RawSocket next = new RawSocket(server.http());
                leaked.add(next);
                next.send("GET /api/v1/record?key=billing/a HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
                        + password("billing") + "\r\n\r\n");
                refused += next.response().status() == 503 && next.isEnd() ? 1 : 0;
            }
            assertThat(refused).isEqualTo(2);
            assertThat(lock("hr")).isEqualTo("200 held");
        } finally {
            leaked.forEach(RawSocket::close);
        }
    }
}
