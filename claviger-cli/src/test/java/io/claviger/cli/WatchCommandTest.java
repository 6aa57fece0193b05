package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.command.ClientOpener;
import io.claviger.cli.process.Signals;
import io.claviger.cli.process.ToolProcess;
import io.claviger.kv.Value;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class WatchCommandTest {
    private ClavigerServer server;
    private String url;
    private LockClient client;

    @BeforeEach
    void start() throws Exception {
        server = ClavigerServer.start(
                ServerConfig.builder().textPort(0).grpcPort(ServerConfig.OFF).build());
        url = "claviger://127.0.0.1:" + server.fronts().get(0).address().getPort();
        client = LockClient.connect(url);
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    private InJvm watch(String arguments) {
        return InJvm.start(
                new ClientOpener(),
                Map.of("CLAVIGER_URL", url, "CLAVIGER_WAIT", "1ms"),
                ("watch " + arguments).split(" ", -1));
    }

    private static void awaitOutput(InJvm watch, String text) throws InterruptedException {
        ToolProcess.until("it prints " + text, () -> watch.out().contains(text) || !watch.running());
        assertThat(watch.out()).as(watch.err()).contains(text);
    }

    @Test
    void untilFreeOutlastsAHandOverToAWaiter() throws Exception {
        assertThat(watch("--until free --wait 0s deploy").status()).isZero();
        Lease first = client.lock("deploy").acquire();
        CompletableFuture<Lease> second = client.lock("deploy").acquireAsync();
        assertThat(watch("--until free --wait 10ms --prefix dep").status()).isEqualTo(1);
        InJvm stopped = watch("--until free deploy");
        stopped.signal(Signals.Kind.TERM);
        assertThat(stopped.status()).isEqualTo(143);

        InJvm watch = watch("--until free deploy");
        awaitOutput(watch, "token " + first.token().value());
        first.release();
        second.join().release();
        assertThat(watch.status()).isZero();
        assertThat(watch.out().lines())
                .map(line -> line.split(" +", -1)[1])
                .containsExactly("snapshot", "held", "released", "granted", "released");
    }

    @Test
    void eachChangeOfARecordIsOneLine() throws Exception {
        InJvm json = watch("--records --prefix config/ --json");
        InJvm text = watch("--records config/mode");
        awaitOutput(json, "snapshot");
        awaitOutput(text, "snapshot");
        client.keyValues().put("config/mode", Value.text("quiet\n\u001b[2J"));
        client.keyValues().delete("config/mode");
        for (InJvm watch : List.of(json, text)) {
            awaitOutput(watch, "deleted");
            watch.signal(Signals.Kind.INT);
            assertThat(watch.status()).isZero();
            assertThat(watch.out()).hasLineCount(3).contains("quiet").doesNotContain("\u001b");
        }
        assertThat(json.out().lines())
                .map(line -> JsonParser.parseString(line)
                        .getAsJsonObject()
                        .get("type")
                        .getAsString())
                .containsExactly("snapshot", "put", "removed");
    }

    @Test
    void mistakesAreRefused() throws Exception {
        for (String arguments : List.of(
                "--json",
                "",
                "a --prefix b",
                "--until 10m a",
                "--until free --records a",
                "--until free deploy\r",
                "--until free jobs/*",
                "--prefix jobs/*")) {
            InJvm watch = watch(arguments);
            assertThat(watch.status()).as("%s: %s", arguments, watch.err()).isEqualTo(2);
            assertThat(watch.out()).isEmpty();
        }
    }
}
