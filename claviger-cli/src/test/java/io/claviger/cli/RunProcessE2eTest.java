package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.cli.process.JobFiles;
import io.claviger.fixtures.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@code claviger run} and {@code hold} as processes: signals, the terminal, the environment, and a suspended
 * process.
 */
@Tag("full") // starts programs in each test
class RunProcessE2eTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private Path file(String name) {
        return directory.resolve(name);
    }

    private List<String> command(String... args) {
        return CliPrograms.command(FakeLocksMain.class, args);
    }

    private Program run(String script) throws Exception {
        return CliPrograms.startInteractive(directory, command("run", "n", "--", "sh", "-c", script));
    }

    @ParameterizedTest
    @CsvSource({"TERM, 143", "INT, 130", "HUP, 129"})
    void signalThatKillsTheCommand_leavesNothingBehind(String signal, int status) throws Exception {
        Path pids = file("pids");
        try (Program run = run("echo $$ >" + pids + "; sleep 300 & echo $! >>" + pids + "; exec sleep 300")) {
            await("both run").until(() -> JobFiles.survivors(pids).size() == 2);
            run.signal(signal);
            assertThat(run.status()).as(run.err()).isEqualTo(status);
            assertThat(JobFiles.survivors(pids)).isEmpty();
            assertThat(run.out() + run.err()).isEmpty();
        }
    }

    @Test
    void commandHasTheStandardStreams_andNoPassword() throws Exception {
        List<String> words = new ArrayList<>(List.of("env", "CLAVIGER_PASSWORD=secret", "CLAVIGER_URL=claviger://h"));
        words.addAll(command(
                "run", "n", "m", "--", "sh", "-c", "read x; echo got $x; env | grep ^CLAVIGER_ | sort; echo e >&2"));
        try (Program run = CliPrograms.startInteractive(directory, words)) {
            run.type("word\n");
            assertThat(run.status()).isZero();
            assertThat(run.out()).isEqualTo("""
                            got word
                            CLAVIGER_KEY=key-of-n,key-of-m
                            CLAVIGER_LOCK=n,m
                            CLAVIGER_TOKEN=2,1
                            CLAVIGER_URL=claviger://h
                            """);
            assertThat(run.err()).isEqualTo("e\n");
        }
    }

    @Test
    void ignoredSignalStaysIgnored_asUnderNohup() throws Exception {
        Path log = file("log");
        String script = "echo x >" + log + "; while [ -e " + log + " ]; do sleep 0.05; done; sleep 0.5";
        String words = command("run", "n", "--", "sh", "-c", script).stream()
                .map(word -> "'" + word + "'")
                .collect(Collectors.joining(" "));
        try (Program run =
                CliPrograms.startInteractive(directory, List.of("/bin/sh", "-c", "trap '' HUP; exec " + words))) {
            await("the command runs").until(() -> Files.exists(log));
            run.signal("HUP");
            Files.delete(log);
            assertThat(run.status()).isZero();
        }
    }

    @Test
    void ctrlCAtTheTerminalReachesTheCommandOnce_andItsStatusStands() throws Exception {
        assertCtrlCReachesTheCommandOnce("");
    }

    @Test
    void ctrlCReachesTheCommandOnce_alsoIfTheGuardStartsSlowly() throws Exception {
        Program.assumeInstalled("cc");
        Path source = Files.writeString(file("slow.c"), """
                #include <sys/syscall.h>
                #include <unistd.h>
                pid_t setsid(void) { sleep(1); return syscall(SYS_setsid); }
                """);
        String library = file("slow.so").toString();
        try (Program compiler = Program.of("cc", "-shared", "-fPIC", "-o", library, source.toString())
                .start()) {
            assumeTrue(compiler.status() == 0, "needs the C library of Linux");
        }
        assertCtrlCReachesTheCommandOnce("LD_PRELOAD=" + library);
    }

    private void assertCtrlCReachesTheCommandOnce(String variables) throws Exception {
        assumeTrue(
                OS.LINUX.isCurrentOs() && Files.isExecutable(Path.of("/usr/bin/script")),
                "needs script(1) of util-linux");
        Path log = file("log");
        Path script = Files.writeString(
                file("command.sh"),
                "trap 'echo int >>" + log + "' INT; echo begin >" + log
                        + "\nuntil grep -q int " + log + "; do sleep 0.1; done"
                        + "\nn=0; while [ $n -lt 10 ]; do sleep 0.1; n=$((n+1)); done; echo end >>" + log
                        + "; exit 6\n");
        String words = String.join(" ", command("run", "n", "--", "sh", script.toString()));
        try (Program terminal = CliPrograms.startInteractive(
                directory, List.of("/usr/bin/script", "-qec", "exec env " + variables + " " + words, "/dev/null"))) {
            await("the command runs").until(() -> Files.exists(log));
            terminal.type("\u0003");
            assertThat(terminal.status()).isEqualTo(6);
            assertThat(JobFiles.read(log)).isEqualTo("begin\nint\nend\n");
        }
    }

    @Test
    void S7_stoppedAndResumedAfterTheEnd_killsAtOnce() throws Exception {
        Path pids = file("pids");
        List<String> words = command(
                "run",
                "--grace=4m",
                "n",
                "--",
                "sh",
                "-c",
                "trap 'echo term >" + file("log") + "' TERM; echo $$ >" + pids + "; while :; do sleep 0.05; done");
        // The grace is longer than the test waits, and the tool must look at its lock every 100 ms.
        words.addAll(1, List.of("-Dvalidity=240200ms", "-Dexpire=" + file("expire")));
        try (Program run = CliPrograms.startInteractive(directory, words)) {
            await("it runs").until(() -> JobFiles.survivors(pids).size() == 1);
            run.signal("STOP");
            Path stat = Path.of("/proc", String.valueOf(run.handle().pid()), "stat");
            await("it is stopped")
                    .until(() -> !Files.exists(stat) || JobFiles.read(stat).contains(") T "));
            Files.createFile(file("expire"));
            assertThat(JobFiles.survivors(pids)).hasSize(1);
            run.signal("CONT");
            assertThat(run.status()).as(run.err()).isEqualTo(122);
            assertThat(JobFiles.survivors(pids)).isEmpty();
            assertThat(file("log")).doesNotExist();
            assertThat(run.err())
                    .startsWith("claviger run: lost 'n' (its lease was not renewed in time). Stopping the command\n")
                    .contains("sending KILL");
        }
    }

    @Test
    void revokedHoldIs122() throws Exception {
        List<String> words = command("hold", "n");
        words.add(1, "-Drevoke=" + file("revoke"));
        try (Program hold = CliPrograms.startInteractive(directory, words)) {
            hold.awaitOut("held n token 1\n");
            Files.createFile(file("revoke"));
            assertThat(hold.status()).isEqualTo(122);
            assertThat(hold.err()).isEqualTo("claviger hold: lost 'n' (an administrator revoked it)\n");
        }
    }

    @ParameterizedTest
    @CsvSource({"TERM", "INT", "HUP"})
    void holdEndsWith0AtASignal(String signal) throws Exception {
        try (Program hold = CliPrograms.startInteractive(directory, command("hold", "n"))) {
            hold.awaitOut("held n token 1\n");
            hold.signal(signal);
            assertThat(hold.status()).isZero();
            assertThat(hold.err()).isEmpty();
        }
    }

    @Test
    void holdEndsWithItsInput_onlyIfAsked() throws Exception {
        String shell = "exec \"$@\" </dev/null";
        List<String> words = new ArrayList<>(List.of("sh", "-c", shell, "sh"));
        words.addAll(command("hold", "n"));
        try (Program hold = CliPrograms.startInteractive(directory, words)) {
            hold.awaitOut("held n token 1\n");
            Thread.sleep(300);
            assertThat(hold.isAlive()).isTrue();
        }
        words.add(words.size() - 1, "--until-eof");
        try (Program hold = CliPrograms.startInteractive(directory, words)) {
            assertThat(hold.status()).isZero();
            assertThat(hold.out()).isEqualTo("held n token 1\n");
        }
    }
}
