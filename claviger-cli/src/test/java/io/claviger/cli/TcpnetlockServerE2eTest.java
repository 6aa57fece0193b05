package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.RawSocket;
import io.claviger.testkit.UnknownHost;
import io.claviger.testkit.internal.FreePorts;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code tcpnetlock_server} as a process. The expected behaviour is that of the original program. */
@Tag("full")
class TcpnetlockServerE2eTest {
    private static final String STARTED =
            "INFO:tcpnetlock\\.cli\\.tnl_server:Started server v\\S+ listening on localhost:(\\d+)\\n";

    private static Program server(String... args) throws Exception {
        return CliPrograms.start("tcpnetlock_server", Map.of(), args);
    }

    @Test
    void serves_untilServerShutdown() throws Exception {
        try (Program server = server("--port", "0", "--info").awaitErr("tnl_server:Started server")) {
            int port = server.awaitErr("\n").port(STARTED);
            assertThat(RawSocket.askOnce(port, "lock,name:a")).startsWith("ok");
            RawSocket.askOnce(port, ".server-shutdown");
            Program.Result result = server.await();
            assertThat(result.status()).as(result.err()).isZero();
            assertThat(result.out()).isEmpty();
        }
    }

    @Test
    void term_stopsItInOrder_withTheSignalsStatus() throws Exception {
        try (Program server = server("--port=0", "--info").awaitErr("tnl_server:Started server")) {
            assertThat(server.signal("TERM").status()).isEqualTo(143);
        }
    }

    @Test
    void quietWithoutInfo() throws Exception {
        int port = FreePorts.next();
        try (Program server = server("--port", String.valueOf(port))) {
            assertThat(await().ignoreExceptionsMatching(failure -> failure.getCause() instanceof ConnectException)
                            .until(() -> RawSocket.askOnce(port, "lock,name:a"), Objects::nonNull))
                    .startsWith("ok");
            Program.Result result = server.signal("TERM").await();
            assertThat(result.out()).isEmpty();
            assertThat(result.err()).isEmpty();
        }
    }

    @Test
    void beyondLoopback_startsAndWarns() throws Exception {
        try (Program server =
                server("--info", "--listen", "0.0.0.0", "--port", "0").awaitErr("tnl_server:Started server")) {
            assertThat(server.signal("TERM").await().err())
                    .startsWith("WARNING:tcpnetlock.cli.tnl_server:0.0.0.0 is beyond loopback");
        }
        try (Program server = server("--info", "--listen", "", "--port", "0").awaitErr("tnl_server:Started server")) {
            assertThat(server.signal("TERM").await().err()).contains("beyond loopback");
        }
    }

    @Test
    void cannotStart_inTheOriginalsWords() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Program.Result inUse =
                    server("--port", String.valueOf(taken.getLocalPort())).await();
            assertThat(inUse).isEqualTo(new Program.Result(2, "", "[Errno 98] Address already in use\n"));
        }
        Program.Result unknown = server("--listen", UnknownHost.NAME).await();
        assertThat(unknown).isEqualTo(new Program.Result(2, "", "[Errno -2] Name or service not known\n"));
    }

    @Test
    void wrongUsageAndHelp() throws Exception {
        Program.Result wrong = server("--prot", "1").await();
        assertThat(wrong.status()).isEqualTo(2);
        assertThat(wrong.err()).contains("usage: tcpnetlock_server").doesNotContain("\tat ");
        assertThat(server("--help").await().status()).isZero();
    }

    @Test
    void backgroundPeriod_anyInteger() throws Exception {
        String variable = "TCPNETLOCK_BACKGROUND_THREAD_PERIOD";
        Program.Result bad = CliPrograms.start("tcpnetlock_server", Map.of(variable, "often"), "--port=0")
                .await();
        assertThat(bad).isEqualTo(new Program.Result(2, "", variable + ": 'often' is not an integer\n"));
        try (Program server = CliPrograms.start("tcpnetlock_server", Map.of(variable, "-3"), "--port=0", "--info")) {
            server.awaitErr("tnl_server:Started server");
        }
    }
}
