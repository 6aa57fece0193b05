package io.claviger.cli.tcpnetlock;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.CliPrograms;
import io.claviger.cli.process.JobFiles;
import io.claviger.fixtures.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TcpnetlockDoLostServerE2eTest {
    private static final String LOST = "ERROR: Unexpected disconnection while holding the lock 'n'. Server was killed?";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private Program start(ScriptedServer server, String script, String... options) throws Exception {
        String[] args = new String[options.length + 8];
        System.arraycopy(options, 0, args, 0, options.length);
        String[] rest = {"--port", server.port(), "--lock-name=n", "--", "sh", "-c", script, "sh"};
        System.arraycopy(rest, 0, args, options.length, rest.length);
        return CliPrograms.startInteractive(directory, TcpnetlockDo.class, args);
    }

    private Path pids() {
        return directory.resolve("pids");
    }

    /**
     * Returns a script that starts a child, a grandchild and an orphan, and then does its work. The script writes the
     * ids of all four processes to a file.
     */
    private String familyOf(String work) {
        return "echo $$ >" + pids() + "; sleep 300 & echo $! >>" + pids() + "; sh -c 'sleep 300 & echo $! >>" + pids()
                + "; wait' & (setsid sleep 300 & echo $! >>" + pids() + "); " + work;
    }

    @ParameterizedTest
    @ValueSource(strings = {"close", "reset"})
    void lostServerStopsTheCommandAndAllItStarted_withoutKeepAlive(String how) throws Exception {
        try (ScriptedServer server = new ScriptedServer(ScriptedServer::granting);
                Program tool = start(server, familyOf("sleep 300; exit 0"))) {
            await().until(() -> JobFiles.survivors(pids()).size() == 4);

            if (how.equals("close")) {
                server.closeConnections();
            } else {
                server.resetConnections();
            }

            assertThat(tool.status()).isEqualTo(122);
            assertThat(JobFiles.survivors(pids())).isEmpty();
            // If a process had lasted until the end of the grace, a second line would report the KILL.
            assertThat(tool.err()).hasLineCount(1).startsWith(LOST).endsWith("Stopping the command.\n");
        }
    }

    @Test
    void lostServerIsNoticedWithKeepAliveToo() throws Exception {
        try (ScriptedServer server = new ScriptedServer(ScriptedServer::granting);
                Program tool = start(server, familyOf("wait"), "--keep-alive", "--keep-alive-secs=100")) {
            await().until(() -> JobFiles.survivors(pids()).size() == 4);
            server.closeConnections();
            assertThat(tool.status()).isEqualTo(122);
            assertThat(JobFiles.survivors(pids())).isEmpty();
        }
    }

    @Test
    @Tag("full")
    void whatIgnoresTermIsKilledAfterTheGrace_alsoIfItsParentIsGone() throws Exception {
        String stubborn = "trap '' TERM; sh -c 'echo $$ >>" + pids() + "; while :; do sleep 0.1; done' & ";
        String script = "echo $$ >" + pids() + "; (" + stubborn + "sleep 0.1) & sleep 300";
        try (ScriptedServer server = new ScriptedServer(ScriptedServer::granting);
                Program tool = start(server, script)) {
            await().until(() -> JobFiles.survivors(pids()).size() == 2);

            long start = System.nanoTime();
            server.closeConnections();

            assertThat(tool.status()).isEqualTo(122);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(LockedCommandRunner.GRACE);
            assertThat(JobFiles.survivors(pids())).isEmpty();
        }
    }

    @Test
    void whatTheCommandStartsInItsLastMomentIsStoppedToo() throws Exception {
        String script = "trap 'setsid sleep 300 & echo $! >>" + pids() + "; exit 0' TERM; echo $$ >" + pids()
                + "; while :; do sleep 0.1; done";
        try (ScriptedServer server = new ScriptedServer(ScriptedServer::granting);
                Program tool = start(server, script)) {
            await().until(() -> JobFiles.survivors(pids()).size() == 1);
            server.closeConnections();
            assertThat(tool.status()).isEqualTo(122);
            assertThat(JobFiles.read(pids())).hasLineCount(2);
            assertThat(JobFiles.survivors(pids())).isEmpty();
        }
    }

    @Test
    void toolWithinAToolIsFoundByTheOuterOne() throws Exception {
        try (ScriptedServer server = new ScriptedServer(ScriptedServer::granting);
                ScriptedServer inner = new ScriptedServer(ScriptedServer::granting)) {
            String words = String.join(
                    "' '",
                    CliPrograms.command(
                            TcpnetlockDo.class,
                            "--port",
                            inner.port(),
                            "--",
                            "sh",
                            "-c",
                            familyOf("wait").replace("'", "'\\''")));
            try (Program tool = start(server, "'" + words + "'; exit 0")) {
                await().until(() -> JobFiles.survivors(pids()).size() == 4);
                server.closeConnections();
                assertThat(tool.status()).isEqualTo(122);
                assertThat(JobFiles.survivors(pids())).isEmpty();
                assertThat(inner.record()).contains("1:release");
            }
        }
    }

    @Test
    @Tag("full")
    void keepAliveWithoutAnswerIsALostServer() throws Exception {
        ScriptedServer.Script script =
                (c, line) -> line.equals(".keepalive") ? ScriptedServer.SILENCE : ScriptedServer.granting(c, line);
        try (ScriptedServer server = new ScriptedServer(script);
                Program tool = start(server, familyOf("wait"), "--keep-alive", "--keep-alive-secs=1")) {
            assertThat(tool.status()).isEqualTo(122);
            assertThat(JobFiles.survivors(pids())).isEmpty();
            assertThat(tool.err()).hasLineCount(1).contains("no response to a keep-alive within 10 s");
        }
    }

    private static String asClaviger(int connection, String line) {
        return line.startsWith("lock,") ? "ok,token:7,key:k" : ScriptedServer.granting(connection, line);
    }

    @Test
    @Tag("full")
    void S18_silentClavigerIsALostServer_withAndWithoutKeepAlive_butASilentOriginalIsNot() throws Exception {
        ScriptedServer.Script frozen =
                (c, line) -> line.startsWith("lock,") ? asClaviger(c, line) : ScriptedServer.SILENCE;
        try (ScriptedServer original =
                        new ScriptedServer((c, line) -> line.startsWith("lock,") ? "ok" : ScriptedServer.SILENCE);
                ScriptedServer claviger = new ScriptedServer(frozen);
                Program staying = start(original, "sleep 300");
                Program plain = start(claviger, "sleep 300");
                Program rare = start(claviger, "sleep 300", "--keep-alive", "--keep-alive-secs=100")) {
            for (Program tool : List.of(plain, rare)) {
                assertThat(tool.status()).isEqualTo(122);
                assertThat(tool.err()).hasLineCount(1).contains("no response for 13 s");
            }
            assertThat(original.record()).containsExactly("1:lock,name:n,info:1");
            assertThat(staying.err()).isEmpty();
        }
    }

    @Test
    void lossThatClavigerAnnouncesIsALostServer() throws Exception {
        try (ScriptedServer server = new ScriptedServer(TcpnetlockDoLostServerE2eTest::asClaviger);
                Program tool = start(server, familyOf("wait"))) {
            await().until(() -> JobFiles.survivors(pids()).size() == 4);
            server.say("lost,name:n,token:7,reason:revoked");
            assertThat(tool.status()).isEqualTo(122);
            assertThat(tool.err()).startsWith(LOST);
        }
    }

    @Test
    void serverThatKnowsNothingOfTheLockHasLostIt() throws Exception {
        ScriptedServer.Script script =
                (c, line) -> line.equals(".keepalive") ? "bad-action" : ScriptedServer.granting(c, line);
        try (ScriptedServer server = new ScriptedServer(script);
                Program tool = start(server, familyOf("wait"), "--keep-alive", "--keep-alive-secs=1")) {
            assertThat(tool.status()).isEqualTo(122);
            assertThat(JobFiles.survivors(pids())).isEmpty();
            assertThat(tool.err())
                    .isEqualTo("ERROR: lost the lock 'n': unexpected response 'bad-action'. Stopping the command.\n");
        }
    }

    @Test
    void unaskedLineOfTheServerEndsTheLock() throws Exception {
        try (ScriptedServer server = new ScriptedServer(ScriptedServer::granting);
                Program tool = start(server, familyOf("wait"))) {
            await().until(() -> JobFiles.survivors(pids()).size() == 4);
            server.say("lost,name:n,reason:expired");
            assertThat(tool.status()).isEqualTo(122);
            assertThat(JobFiles.survivors(pids())).isEmpty();
        }
    }

    @Test
    void commandThatEndsByItselfMayLeaveADaemonBehind() throws Exception {
        try (ScriptedServer server = new ScriptedServer(ScriptedServer::granting);
                Program tool = start(
                        server, "setsid sleep 300 >/dev/null 2>&1 </dev/null & echo $! >" + pids() + "; exit 3")) {
            assertThat(tool.status()).isEqualTo(3);
            // If the daemon had inherited the connection, the lock would stay held.
            await("the connection ends").until(() -> server.record().contains("1:EOF"));
            assertThat(JobFiles.survivors(pids())).hasSize(1);
            ProcessHandle.of(JobFiles.survivors(pids()).get(0)).ifPresent(ProcessHandle::destroyForcibly);
        }
    }
}
