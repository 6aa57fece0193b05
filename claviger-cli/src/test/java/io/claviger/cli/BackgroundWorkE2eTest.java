package io.claviger.cli;

import static io.claviger.cli.JobLauncher.wrapper;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.cli.process.JobFiles;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the processes that a command leaves behind, with the launcher of the distribution and a server. */
@Tag("full") // starts programs in each test
class BackgroundWorkE2eTest {
    private static final String PERL = "/usr/bin/perl";

    /** Outlives the command with the id $1 for a moment, says so, and then waits for the test. */
    private static final String WORK = """
            while kill -0 "$1" 2>/dev/null; do sleep 0.05; done
            sleep 0.7
            echo $$ >alone
            until [ -e go ] || [ ! -e work ]; do sleep 0.05; done
            touch finished
            """;

    private final Path folder;
    private final TestServer server;
    private final LockClient others;

    BackgroundWorkE2eTest(@TempDir Path folder) throws IOException {
        JobLauncher.assumeLinuxWith("perl", "setsid", "nohup", "bash");
        this.folder = folder;
        Files.writeString(folder.resolve("work"), WORK);
        server = TestServer.start();
        others = LockClient.connect(server.url());
    }

    @AfterEach
    void close() {
        others.close();
        server.close();
    }

    /** Starts a script of bash in a session of its own, after the words that prepare the caller. */
    private Program start(String caller, List<String> wrapper, String script) {
        List<String> words = new ArrayList<>(List.of("setsid", "env", "--default-signal"));
        words.addAll(List.of(caller.split(" ", -1)));
        words.addAll(wrapper);
        words.addAll(List.of("bash", "-c", "cd \"$0\"; " + script, folder.toString()));
        return CliPrograms.startInteractive(folder, words);
    }

    private Program run(String perl, String script, String... options) {
        return start("CLAVIGER_PERL=" + perl, wrapper(server, "run", "n", options), script);
    }

    private void awaitWorkAlone() {
        await("the work has outlived the command")
                .until(() -> JobFiles.survivors(folder.resolve("alone")).size() == 1);
    }

    private Program.Result claviger(String line) {
        List<String> words =
                new ArrayList<>(List.of(JobLauncher.HOME.resolve("bin/claviger").toString()));
        words.addAll(List.of(line.split(" ", -1)));
        return CliPrograms.start(Map.of("CLAVIGER_URL", server.url()), words).await();
    }

    @ParameterizedTest
    @CsvSource({
        "CLAVIGER_PERL=/usr/bin/perl, sh work $$ &",
        "CLAVIGER_PERL=none, sh work $$ &",
        "CLAVIGER_PERL=/usr/bin/perl, env -i sh work $$ & sleep 0.1;",
        "CLAVIGER_PERL=/usr/bin/perl, timeout 600 sh work $$ & disown;",
        "CLAVIGER_PERL=/usr/bin/perl, (sleep 0.3; sh work $$ &) & setsid sleep 600 &",
        "CLAVIGER_PERL=/usr/bin/perl nohup, sh work $$ &",
        "CLAVIGER_PERL=none nohup, sh work $$ &"
    })
    void O42_workInTheBackgroundKeepsTheLock_andTheStatusOfTheCommand(String caller, String script) throws Exception {
        try (Program run = start(caller, wrapper(server, "run", "n"), script + " exit 3")) {
            awaitWorkAlone();
            assertThat(others.lock("n").tryAcquire()).isEmpty();
            Files.createFile(folder.resolve("go"));
            assertThat(run.status()).isEqualTo(3);
            assertThat(folder.resolve("finished")).exists();
        }
    }

    @Test
    void aLongWaitIsExplained_andTheJobSucceedsWhenTheWorkHasEnded() throws Exception {
        try (Program run = run(PERL, "sh work $$ &", "--once=v1")) {
            await("the explanation").until(() -> run.err().endsWith("\n"));
            await("the check has it too")
                    .until(() -> claviger("once check n").out().matches("(?s).*running .*\\(sh\\) .*--background 0.*"));
            Files.createFile(folder.resolve("go"));
            assertThat(run.status()).isZero();
            assertThat(run.err())
                    .matches(
                            "claviger run: the command has ended, but its work in the background keeps 'n':"
                                    + " process \\d+ \\(sh\\)\\. If that is a daemon, start it with setsid, or add --background 0\n");
            assertThat(claviger("once check n").out()).contains("ok").doesNotContain("background");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "1s"})
    void O42_afterItsLimitTheWorkGoesOnWithoutTheLock(String limit) throws Exception {
        try (Program run = run(PERL, "sh work $$ >log 2>&1 &", "--once=v1", "--background=" + limit)) {
            assertThat(run.status()).as(run.err()).isZero();
            assertThat(others.lock("n").tryAcquire()).isPresent();
            Files.createFile(folder.resolve("go"));
            await("the work finishes").until(() -> Files.exists(folder.resolve("finished")));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {PERL, "none"})
    void daemonsNeitherKeepTheLockNorAreStopped(String perl) throws Exception {
        String script = "setsid sleep 600 & echo $! >>pids; nohup sleep 600 & echo $! >>pids;"
                + " (sleep 0.3; exec setsid sleep 600) & echo $! >>pids;"
                // Like Node, the child of this daemon does not go on ignoring HUP.
                + " nohup sh -c 'env --default-signal sleep 600; true' & echo $! >>pids";
        try (Program run = run(perl, script)) {
            assertThat(run.status()).isZero();
            Thread.sleep(200); // for a guard that wrongly kills
            assertThat(JobFiles.survivors(folder.resolve("pids"))).hasSize(4);
        }
    }

    @Test
    void theAgentOfGpgIsADaemon() throws Exception {
        JobLauncher.assumeLinuxWith("gpg-agent", "gpg-connect-agent");
        String script = "gpg-connect-agent --homedir . 'getinfo pid' /bye | sed -n 's/^D //p' >pids";
        try (Program run = run(PERL, script)) {
            assertThat(run.status()).isZero();
            assertThat(JobFiles.survivors(folder.resolve("pids"))).hasSize(1);
        }
    }

    @Test
    void theGarbageCollectionOfGitIsADaemon() throws Exception {
        JobLauncher.assumeLinuxWith("git");
        // Two packs start a collection. Its first step is replaced by one that lasts.
        String script = "git init -q; git config gc.autoPackLimit 1; git config gc.pruneExpire now;"
                + " for i in 1 2; do echo $i | git hash-object -w --stdin | git pack-objects -q .git/objects/pack/pack;"
                + " done; mkdir bin; printf '#!/bin/sh\\necho $$ >pids; exec sleep 600\\n' >bin/git; chmod +x bin/git;"
                + " GIT_EXEC_PATH=$PWD/bin git -c gc.packRefs=false -c gc.reflogExpire=never"
                + " -c gc.reflogExpireUnreachable=never gc --auto";
        try (Program run = run(PERL, script)) {
            assertThat(run.status()).as(run.err()).isZero();
            await("the collection runs")
                    .until(() -> JobFiles.survivors(folder.resolve("pids")).size() == 1);
        }
    }

    @Test
    void aProcessSubstitutionFinishesUnderTheLock() throws Exception {
        try (Program run = run(PERL, "echo rows > >(sleep 0.5; tee log)")) {
            assertThat(run.status()).isZero();
            assertThat(folder.resolve("log")).hasContent("rows");
        }
    }

    @Test
    void aChildOfTheCallerIsNoWorkOfTheJob() throws Exception {
        List<String> wrapper = new ArrayList<>(List.of("bash", "-c", "sleep 600 & exec \"$@\" > >(cat)", "bash"));
        wrapper.addAll(wrapper(server, "run", "n"));
        try (Program run = start("CLAVIGER_PERL=" + PERL, wrapper, "sleep 0.3 &")) {
            assertThat(run.status()).isZero();
        }
    }

    @Test
    void tcpnetlockDoWaitsForNoWork_likeItsOriginal() throws Exception {
        try (Program tool = start("CLAVIGER_PERL=" + PERL, wrapper(server, "tcpnetlock_do", "n"), "sh work $$ &")) {
            assertThat(tool.status()).isZero();
            awaitWorkAlone();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "/usr/bin/perl, PID, 143, the signal TERM",
        "/usr/bin/perl, -PID, 143, the signal TERM",
        "none, PID, 143, the signal TERM",
        "none, -PID, 143, the signal TERM",
        "/usr/bin/perl, '', 124, --at-most"
    })
    void O40_stoppedWorkCausesAnAlert_butNoFurtherAttempt(String perl, String target, int status, String cause)
            throws Exception {
        String script = "setsid sleep 600 & echo $! >daemon; sh work $$ & echo $! >worker";
        try (Program run = run(perl, script, "--once=v1", target.isEmpty() ? "--at-most=3s" : "--at-most=1h")) {
            if (!target.isEmpty()) {
                awaitWorkAlone();
                String kill = "kill -- " + target.replace("PID", Long.toString(run.pid()));
                assertThat(Program.of("bash", "-c", kill).run().status()).isZero();
            }
            assertThat(run.status()).isEqualTo(status);
            assertThat(run.err()).contains("No further attempt follows");
        }
        assertThat(JobFiles.survivors(folder.resolve("worker"))).isEmpty();
        assertThat(JobFiles.survivors(folder.resolve("daemon"))).hasSize(1);
        assertThat(claviger("run --once v1 n -- false").status()).isZero();
        Program.Result check = claviger("once check --with-hosts n");
        assertThat(check.status()).isEqualTo(1);
        assertThat(check.out()).contains("is incomplete: its work in the background was stopped by " + cause);
    }

    @Test
    void aKilledSupervisorStopsTheWork() throws Exception {
        try (Program run = run(PERL, "sh work $$ &")) {
            awaitWorkAlone();
            run.handle().destroyForcibly();
            others.lock("n").acquire().close();
            assertThat(JobFiles.survivors(folder.resolve("alone"))).isEmpty();
        }
    }
}
