package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code claviger run} of the distribution with a server that restarts under the same name at a new address. */
@Tag("full")
@EnabledOnOs(value = OS.LINUX, disabledReason = "skipped: the test needs several loopback addresses")
class RunServerMovesE2eTest {
    @TempDir
    private Path folder;

    private TestServer serve(String address, int port) throws Exception {
        TestServer server = TestServer.builder()
                .dataDirectory(folder.resolve("data"))
                .config(config -> config.listenHost(address).textPort(port))
                .start();
        Files.writeString(folder.resolve("hosts"), address + " lock1\n");
        return server;
    }

    /** The session is shorter than the 30 s for which Java keeps an address by default. */
    private Program job(int port) throws Exception {
        return CliPrograms.start(
                Map.of("CLAVIGER_JAVA_OPTS", "-Djdk.net.hosts.file=" + folder.resolve("hosts")),
                List.of(
                        System.getProperty("claviger.distribution") + "/bin/claviger",
                        "run",
                        "--url=lock1:" + port,
                        "--session-ttl=27s",
                        "--grace=1s",
                        "backup",
                        "--",
                        "sh",
                        "-c",
                        "echo started; until [ -e \"$0\" ]; do sleep 0.1; done",
                        folder.resolve("go").toString()));
    }

    private static boolean hasReconnected(RemoteAdmin admin) {
        List<RemoteAdmin.Session> sessions = new ArrayList<>();
        admin.forEachSession(sessions::add);
        return sessions.stream().anyMatch(session -> session.attachment() > 1);
    }

    @Test
    @SuppressWarnings("try") // The servers must only run.
    void theJobKeepsItsLock() throws Exception {
        try (TestServer first = serve("127.0.0.2", 0)) {
            int port = first.text().getPort();
            try (Program job = job(port)) {
                job.awaitOut("started");
                // A container that is gone has no name either.
                Files.writeString(folder.resolve("hosts"), "");
                first.close();
                Thread.sleep(2_000);
                try (TestServer second = serve("127.0.0.3", port);
                        RemoteAdmin admin = RemoteConfig.parse("claviger://127.0.0.3:" + port)
                                .connectAdmin()) {
                    await("the job has found the new address").until(() -> hasReconnected(admin));
                    Files.createFile(folder.resolve("go"));
                    assertThat(job.await()).isEqualTo(new Program.Result(0, "started\n", ""));
                }
            }
        }
    }
}
