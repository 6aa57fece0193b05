package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.Watch;
import io.claviger.cli.command.BackendClientFactory;
import io.claviger.cli.process.Signals;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import io.claviger.server.access.AccessRules;
import io.claviger.server.security.Security;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class WatchCommandTest {
    private TestServer server;
    private String url;
    private LockClient client;

    @BeforeEach
    void start() throws Exception {
        server = TestServer.start();
        url = server.url();
        client = LockClient.connect(url);
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    private InProcessCli watch(String arguments) {
        return InProcessCli.start(
                new BackendClientFactory(),
                Map.of("CLAVIGER_URL", url, "CLAVIGER_WAIT", "1ms"),
                ("watch " + arguments).split(" ", -1));
    }

    @Test
    void untilFreeOutlastsAHandOverToAWaiter() throws Exception {
        assertThat(watch("--until free --wait 0s deploy").status()).isZero();
        Lease first = client.lock("deploy").acquire();
        CompletableFuture<Lease> second = client.lock("deploy").acquireAsync();
        assertThat(watch("--until free --wait 10ms --prefix dep").status()).isEqualTo(1);
        InProcessCli stopped = watch("--until free deploy");
        stopped.signal(Signals.Kind.TERM);
        assertThat(stopped.status()).isEqualTo(143);

        InProcessCli watch = watch("--until free deploy");
        watch.awaitOut("token " + first.token().value());
        first.release();
        second.join().release();
        assertThat(watch.status()).isZero();
        assertThat(watch.out().lines())
                .map(line -> line.split(" +", -1)[1])
                .containsExactly("snapshot", "held", "released", "granted", "released");
    }

    @Test
    void eachChangeOfARecordIsOneLine() throws Exception {
        InProcessCli json = watch("--records --prefix config/ --json");
        InProcessCli text = watch("--records config/mode");
        json.awaitOut("snapshot");
        text.awaitOut("snapshot");
        client.keyValues().put("config/mode", Value.text("quiet\n\u001b[2J"));
        client.keyValues().delete("config/mode");
        for (InProcessCli watch : List.of(json, text)) {
            watch.awaitOut("deleted");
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

    private static Path access(Path folder, String password) throws Exception {
        return Files.writeString(
                folder.resolve("access.yaml"),
                "deploy:\n  passwords: ['" + AccessRules.hash(password) + "']\n"
                        + "  allow: {'jobs/deploy/*': [lock], 'jobs/': [lock]}\n");
    }

    private void restartWith(Path access) throws Exception {
        stop();
        server = TestServer.builder()
                .security(Security.builder().accessFile(access).build())
                .start();
        url = server.url();
    }

    @Test
    void W3_aWatchFollowsItsPasswordFile_alsoWhenItsSessionHasEnded(@TempDir Path folder) throws Exception {
        restartWith(access(folder, "first"));
        Path password = Files.writeString(folder.resolve("password"), "first");
        client = LockClient.connect(url + "?session-ttl=0s&password-file=" + password);
        Lease lease = client.lock("jobs/deploy/old").acquire();
        Watch watch = client.watchPrefix("jobs/deploy/", change -> {});
        Files.writeString(password, "second");
        access(folder, "second");
        await("the server closes the connection").until(() -> !lease.isValid());
        await("the watch continues or ends")
                .until(() -> watch.isCurrent() || watch.ended().isDone());
        assertThat(watch.ended()).isNotDone();
        assertThat(client.lock("jobs/deploy/new").tryAcquire()).isPresent();
    }

    @Test
    void W6_untilFreeNeedsARoleForTheWholePrefix(@TempDir Path folder) throws Exception {
        restartWith(access(folder, "secret"));
        assertThat(watch("--password secret --until free --prefix jobs/deploy/").status())
                .isZero();
        for (String prefix : List.of("jobs/", "other/")) {
            InProcessCli refused = watch("--password secret --until free --prefix " + prefix);
            assertThat(refused.status()).isEqualTo(125);
            assertThat(refused.out()).isEmpty();
            assertThat(refused.err()).contains("Add the role lock or read for '" + prefix + "*'");
        }
        InProcessCli part = watch("--password secret --wait 0s --prefix jobs/");
        assertThat(part.status()).isZero();
        assertThat(part.err()).contains("only a part of the prefix");
    }

    @Test
    void W8_aWatchThatEndsInAnOutageIsNoSuccess() throws Exception {
        InProcessCli watch = watch("--wait 5s deploy");
        watch.awaitOut("snapshot");
        server.close();
        assertThat(watch.status()).isEqualTo(125);
        assertThat(watch.err()).contains("changes may be missing");
    }

    @Test
    void aWatchEndsWithTheReaderOfItsOutput() throws Exception {
        List<String> pipeline = new ArrayList<>(List.of("bash", "-o", "pipefail", "-c", "\"$@\" | head -n 1", "bash"));
        pipeline.addAll(CliPrograms.command(Main.class, "watch", "--url", url, "deploy"));
        try (Program watch = Program.of(pipeline).inheritErr().start()) {
            assertThat(watch.firstLine()).contains("snapshot");
            assertThat(watch.status()).isZero();
        }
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
            InProcessCli watch = watch(arguments);
            assertThat(watch.status()).as("%s: %s", arguments, watch.err()).isEqualTo(2);
            assertThat(watch.out()).isEmpty();
        }
    }
}
