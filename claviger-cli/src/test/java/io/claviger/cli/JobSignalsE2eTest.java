package io.claviger.cli;

import static io.claviger.cli.JobLauncher.wrapper;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.cli.process.JobFiles;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends signals to the processes of {@code claviger run} and {@code tcpnetlock_do}, as the launcher starts them. */
@Tag("full") // starts programs in each test
class JobSignalsE2eTest {
    /** Prints the name of each signal that it gets, and ends with its input. */
    private static final String REPORTER = "$| = 1; $SIG{$_} = sub { print qq(got $_[0]\\n) } for @ARGV;"
            + " print qq(runs\\n); 1 until 0 < select $input = qq(\\1), undef, undef, 0.05; print qq(ends\\n); exit 6";

    private static final List<String> SIGNALS = List.of(
            "HUP", "INT", "QUIT", "ILL", "TRAP", "ABRT", "BUS", "FPE", "USR1", "SEGV", "USR2", "PIPE", "ALRM", "TERM",
            "CHLD", "CONT", "URG", "XCPU", "XFSZ", "VTALRM", "PROF", "WINCH", "IO", "PWR", "SYS", "RTMIN", "RTMAX");

    @TempDir
    private Path directory;

    private TestServer server;
    private LockClient others;

    @BeforeEach
    void start() throws Exception {
        server = TestServer.start();
        others = LockClient.connect(server.url());
        JobLauncher.assumeLinuxWith("perl", "setsid", "script", "bash");
    }

    @AfterEach
    void stop() {
        others.close();
        server.close();
    }

    private Program start(List<String> before, List<String> wrapper, String... job) throws Exception {
        // The caller of the tests may ignore or block signals.
        List<String> words = new ArrayList<>(List.of("env", "--default-signal"));
        words.addAll(before);
        words.addAll(wrapper);
        words.addAll(List.of(job));
        return CliPrograms.startInteractive(directory, words);
    }

    private static String[] reporter(List<String> signals) {
        List<String> words = new ArrayList<>(List.of("perl", "-e", REPORTER));
        words.addAll(signals);
        return words.toArray(String[]::new);
    }

    private Path pids() {
        return directory.resolve("pids");
    }

    /** Starts a job of three processes that ignore TERM. One is an orphan, and one has cleared its environment. */
    private Program startStubborn(List<String> before, List<String> wrapper, boolean clears) throws Exception {
        String job = "trap '' TERM; (sleep 300 & echo $! >>\"$0\"); " + (clears ? "env -i " : "")
                + "sleep 300 & echo $! >>\"$0\"; echo $$ >>\"$0\"; wait";
        Program tool = start(before, wrapper, "sh", "-c", job, pids().toString());
        await("the job runs").until(() -> JobFiles.survivors(pids()).size() == 3);
        return tool;
    }

    private static boolean isJava(ProcessHandle process) {
        return process.info().command().orElse("").endsWith("/java");
    }

    private static ProcessHandle java(Program tool) {
        return tool.handle()
                .children()
                .filter(JobSignalsE2eTest::isJava)
                .findFirst()
                .orElseThrow();
    }

    private static void kill(String signal, long target) throws Exception {
        assertThat(CliPrograms.start(Map.of(), List.of("bash", "-c", "kill -s " + signal + " -- " + target))
                        .await())
                .isEqualTo(new Program.Result(0, "", ""));
    }

    private void assertStoppedWhenTheLockPassesOn() throws Exception {
        try (Lease next = others.lock("n").acquire(Program.TIMEOUT).orElseThrow()) {
            assertThat(JobFiles.survivors(pids())).isEmpty();
            assertThat(next.isValid()).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({"run, 6", "tcpnetlock_do, 124"})
    void everySignalReachesTheJobOnce_andTheLockStaysHeld(String name, int status) throws Exception {
        List<String> signals = new ArrayList<>(SIGNALS);
        signals.add(0, signals.remove(signals.indexOf("INT")));
        if (!name.equals("run")) {
            // These two decide the exit status of tcpnetlock_do.
            signals.removeAll(List.of("HUP", "TERM"));
        }
        try (Program tool = start(List.of(), wrapper(server, name, "n"), reporter(signals))) {
            StringBuilder expected = new StringBuilder("runs\n");
            tool.awaitOut("runs\n");
            for (String signal : signals) {
                kill(signal, tool.handle().pid());
                tool.awaitOut(expected.append("got " + signal + "\n").toString());
            }
            assertThat(others.lock("n").tryAcquire()).isEmpty();
            tool.type("\n");
            assertThat(tool.status()).isEqualTo(status);
            assertThat(tool.out() + tool.err()).isEqualTo(expected + "ends\n");
        }
    }

    @Test
    void signalsToTheProcessGroupLeaveTheLockHeld() throws Exception {
        List<String> signals = List.of("QUIT", "USR1", "USR2", "ALRM", "ABRT", "XCPU", "HUP", "INT", "TERM");
        try (Program run = start(List.of("setsid"), wrapper(server, "run", "n"), reporter(signals))) {
            run.awaitOut("runs\n");
            for (String signal : signals) {
                kill(signal, -run.handle().pid());
                run.awaitOut("got " + signal);
            }
            assertThat(others.lock("n").tryAcquire()).isEmpty();
            run.type("\n");
            assertThat(run.status()).isEqualTo(6);
            assertThat(run.err()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"/usr/bin/perl, USR1, 138", "none, USR1, 138", "none, USR2, 140"})
    void jobThatDiesOfASignal_leavesNothingBehind(String perl, String signal, int status) throws Exception {
        try (Program run = startStubborn(
                List.of("env", "CLAVIGER_PERL=" + perl), wrapper(server, "run", "n", "--grace=0"), false)) {
            if (perl.equals("none")) {
                // The JVM takes these signals over only after the start of the job.
                Path state = Path.of("/proc/" + run.handle().pid() + "/status");
                await("the JVM catches USR1")
                        .until(() -> JobFiles.read(state).matches("(?s).*SigCgt:\\s*\\w{13}[2367abef]\\w\\w\n.*"));
            }
            kill(signal, run.handle().pid());
            assertStoppedWhenTheLockPassesOn();
            assertThat(run.status()).isEqualTo(status);
        }
    }

    @ParameterizedTest
    @CsvSource({"USR1, 138", "TERM, 143"})
    void signalWhileWaiting_withdrawsTheRequest(String signal, int status) throws Exception {
        try (Lease held = others.lock("n").acquire();
                Program run = start(List.of(), wrapper(server, "run", "n"), "echo", "runs")) {
            await("it waits").until(() -> server.waiters("n") == 1);
            kill(signal, run.handle().pid());
            assertThat(run.status()).isEqualTo(status);
            assertThat(run.out() + run.err()).isEmpty();
            assertThat(server.waiters("n")).isZero();
            assertThat(held.isValid()).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({"run, 130", "tcpnetlock_do, 124"})
    void signalBetweenTheGrantAndTheStart_endsTheToolSilently(String name, int status) throws Exception {
        try (Program tool = start(List.of(), wrapper(server, name, "n"), "sleep", "300")) {
            await("the JVM runs").until(() -> tool.handle().children().anyMatch(JobSignalsE2eTest::isJava));
            kill("STOP", tool.handle().pid());
            await("the lock is granted")
                    .until(() -> !others.holdersAsync("n").join().isEmpty());
            kill("INT", tool.handle().pid());
            kill("CONT", tool.handle().pid());
            assertThat(tool.status()).isEqualTo(status);
            assertThat(tool.err()).isEmpty();
        }
    }

    @Test
    void killedSupervisor_theJvmStopsTheJob_andThenReleases() throws Exception {
        try (Program run = startStubborn(List.of(), wrapper(server, "run", "n", "--grace=200ms"), true)) {
            // The label shows the process that takes signals.
            assertThat(others.holdersAsync("n").join().get(0).label())
                    .contains(" pid " + run.handle().pid() + " ");
            ProcessHandle java = java(run);
            run.handle().destroyForcibly();
            assertStoppedWhenTheLockPassesOn();
            await("the JVM has ended").until(() -> !JobFiles.runs(java.pid()));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"run", "tcpnetlock_do"})
    void killedJvm_theWatchdogStopsTheJob(String name) throws Exception {
        try (Program tool = startStubborn(List.of(), wrapper(server, name, "n", "--grace=200ms"), true)) {
            java(tool).destroyForcibly();
            assertThat(tool.status()).isEqualTo(122);
            assertThat(JobFiles.survivors(pids())).isEmpty();
            assertThat(tool.err())
                    .endsWith("the Java process that held the lock ended with status 137. Stopped the command\n")
                    .hasLineCount(1);
            // Only the lock of run has a time to live.
            await("the server has noticed")
                    .until(() -> others.holdersAsync("n").join().size() == (name.equals("run") ? 1 : 0));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"KILL", "ALRM"})
    void killedJvmWithoutASupervisor_theGuardKillsTheJob(String signal) throws Exception {
        try (Program run = startStubborn(List.of("env", "CLAVIGER_PERL=none"), wrapper(server, "run", "n"), false)) {
            kill(signal, run.handle().pid());
            await("the job has ended").until(() -> JobFiles.survivors(pids()).isEmpty());
            assertThat(others.lock("n").tryAcquire()).isEmpty();
        }
    }

    @Test
    void killedWatchdog_theJvmStopsTheJob_andThenReleases() throws Exception {
        try (Program run = startStubborn(List.of(), wrapper(server, "run", "n", "--grace=200ms"), true)) {
            run.handle()
                    .children()
                    .filter(child -> JobFiles.read(Path.of("/proc/" + child.pid() + "/comm"))
                            .equals("lock watchdog\n"))
                    .findFirst()
                    .orElseThrow()
                    .destroyForcibly();
            assertStoppedWhenTheLockPassesOn();
            assertThat(run.status()).isEqualTo(137);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/usr/bin/perl", "none"})
    void killedProcessGroup_stopsAJobThatHasLeftTheGroup(String perl) throws Exception {
        List<String> wrapper = wrapper(server, "run", "n", "--grace=200ms");
        wrapper.add("setsid");
        try (Program run = startStubborn(List.of("setsid", "env", "CLAVIGER_PERL=" + perl), wrapper, false)) {
            kill("KILL", -run.handle().pid());
            await("the job has ended").until(() -> JobFiles.survivors(pids()).isEmpty());
            assertThat(others.lock("n").tryAcquire()).isEmpty();
        }
    }

    @Test
    void ctrlC_alsoEndsTheCallingScript() throws Exception {
        Path script = Files.writeString(
                directory.resolve("shell"),
                "'" + String.join("' '", wrapper(server, "run", "n"))
                        + "' sh -c 'echo runs; exec sleep 300'; echo next\n");
        try (Program terminal = start(List.of(), List.of(), "script", "-qec", "exec bash " + script, "/dev/null")) {
            terminal.awaitOut("runs\r\n");
            terminal.type("\u0003");
            assertThat(terminal.status()).isEqualTo(130);
            assertThat(terminal.out()).doesNotContain("next");
        }
    }

    @Test
    void stoppedJvm_theWatchdogKillsTheJobWhenTheLockEnds() throws Exception {
        List<String> wrapper = wrapper(server, "run", "n", "--session-ttl=8s", "--grace=2s");
        try (Program run = startStubborn(List.of(), wrapper, true)) {
            ProcessHandle java = java(run);
            kill("STOP", java.pid());
            await("the job has ended").until(() -> JobFiles.survivors(pids()).isEmpty());
            kill("CONT", java.pid());
            assertThat(run.status()).isEqualTo(122);
            assertThat(run.err()).contains("'n'", "Stopping the command").hasLineCount(1);
        }
    }

    @Test
    void ctrlZ_stopsTheJob_whichKeepsItsLock_andCtrlCArrivesOnce() throws Exception {
        List<String> words = wrapper(server, "run", "n", "--session-ttl=8s", "--grace=0");
        words.addAll(List.of(reporter(List.of("INT", "QUIT"))));
        Path script = Files.writeString(
                directory.resolve("shell"),
                "set -m; '" + String.join("' '", words) + "'; echo \"stopped $?\"; read -r line; fg >/dev/null\n");
        try (Program terminal = start(List.of(), List.of(), "script", "-qec", "exec bash " + script, "/dev/null")) {
            terminal.awaitOut("runs\r\n");
            terminal.type("\u0003");
            terminal.awaitOut("got INT");
            terminal.type("\u001c");
            terminal.awaitOut("got QUIT");
            terminal.type("\u001a");
            terminal.awaitOut("stopped 148");
            Thread.sleep(9_000); // longer than the session lasts without a heartbeat
            assertThat(others.lock("n").tryAcquire()).isEmpty();
            terminal.type("\n\n");
            assertThat(terminal.status()).as(terminal.out()).isEqualTo(6);
            assertThat(terminal.out()).containsOnlyOnce("got INT").containsOnlyOnce("got QUIT");
        }
    }

    @Test
    void asProcess1_runCollectsOrphans() throws Exception {
        List<String> container = List.of("unshare", "--map-root-user", "--pid", "--fork", "--mount-proc");
        JobLauncher.assumeLinuxWith("unshare");
        try (Program probe = start(container, List.of(), "true")) {
            assumeTrue(probe.status() == 0, "needs the right to create a PID namespace");
        }
        // A zombie keeps its directory in /proc.
        String job = "orphan=$(true & echo $!); while [ -e /proc/$orphan ]; do sleep 0.05; done; echo $PPID";
        try (Program run = start(container, wrapper(server, "run", "n"), "sh", "-c", job)) {
            assertThat(run.status()).as(run.err()).isZero();
            assertThat(run.out()).isEqualTo("1\n");
        }
    }

    @Test
    void programThatTheSystemRefuses_leavesTheLockFree() throws Exception {
        Path script = Files.writeString(directory.resolve("job"), "#!/no/such/interpreter\n");
        assertThat(script.toFile().setExecutable(true)).isTrue();
        try (Program run = start(List.of(), wrapper(server, "run", "n", "--at-least=1h"), script.toString())) {
            assertThat(run.status()).isEqualTo(127);
            assertThat(run.err())
                    .isEqualTo("claviger run: command not found: '" + script + "' (its interpreter is missing)\n");
            assertThat(others.holdersAsync("n").join()).isEmpty();
        }
    }
}
