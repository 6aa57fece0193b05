package io.claviger.lab.bench.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.fixtures.server.TestServer;
import io.claviger.lab.bench.client.LockServiceAdapter.ThreadLock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs LDLM's adapters on a Claviger server. They check every response, so a load succeeds only if all responses are correct. */
class LdlmLockAdaptersE2eTest {
    @ParameterizedTest
    @CsvSource({"ldlm-grpc, grpc", "ldlm-rest, http"})
    @Tag("full")
    void locksAndUnlocksFollowEachOther(String service, String front) throws Exception {
        try (TestServer server = start();
                ClientsByLatency connections = new ClientsByLatency(service, port(server, front))) {
            // The first call of a cold server can outlast the whole measurement.
            try (ThreadLock first = connections.at(0).open("first")) {
                first.acquire();
                first.release();
            }
            CycleSettings turn = CycleSettings.parse("names=own threads=4 settle=100 measure=2000");
            assertThat(new CycleLoad(service, connections, List.of(0L))
                            .measure(turn)
                            .toString())
                    .contains("\"threads\": 4")
                    .containsPattern("\"cycles_per_s\": [1-9]")
                    .containsPattern("\"acquire_p50_us\": [1-9]")
                    .containsPattern("\"release_p50_us\": [1-9]");
        }
    }

    @ParameterizedTest
    @CsvSource({"ldlm-grpc, grpc", "ldlm-rest, http"})
    @Tag("full")
    void aRefusalIsAFailure(String service, String front) throws Exception {
        try (TestServer server = start();
                LockServiceAdapter client = LockServiceAdapter.open(service, port(server, front));
                ThreadLock unnamed = client.open("");
                ThreadLock lock = client.open("job")) {
            assertThatThrownBy(unnamed::acquire).hasMessageStartingWith("the server has refused to lock");
            lock.acquire();
            lock.release();
            assertThatThrownBy(lock::release).hasMessageStartingWith("the server has refused to unlock");
        }
    }

    @Test
    void aServerThatClosesIsAFailure() throws Exception {
        try (ServerSocket closing = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                LockServiceAdapter client = new LdlmRestLockAdapter(closing.getLocalPort())) {
            Thread acceptor = new Thread(() -> closeAll(closing));
            acceptor.setDaemon(true);
            acceptor.start();
            assertThatThrownBy(() -> client.open("job")).hasCauseInstanceOf(IOException.class);
        }
    }

    @Test
    void anUnknownProtocolIsNamed() {
        assertThatThrownBy(() -> LockServiceAdapter.open("ldlm-text", "1"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("ldlm-grpc, ldlm-rest", "not 'ldlm-text'");
    }

    private static void closeAll(ServerSocket closing) {
        try {
            while (true) {
                closing.accept().close();
            }
        } catch (IOException ended) {
            // The test has closed the socket at its end.
        }
    }

    private static TestServer start() {
        return TestServer.builder().withoutText().grpc().http().start();
    }

    private static String port(TestServer server, String front) {
        return String.valueOf((front.equals("grpc") ? server.grpc() : server.http()).getPort());
    }
}
