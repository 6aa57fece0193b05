package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.LockClient;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
import io.claviger.once.FailedAttempt;
import io.claviger.once.FailedAttemptStore;
import io.claviger.once.JobRuns;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the streams of a job with {@code --keep-output}, with the launcher of the distribution and a server. */
@Tag("full")
class KeepOutputE2eTest {
    private final TestServer server;
    private final LockClient others;
    private final Path folder;
    private final List<Program> programs = new ArrayList<>();

    KeepOutputE2eTest(@TempDir Path folder) {
        JobLauncher.assumeLinuxWith("perl");
        this.folder = folder;
        server = TestServer.start();
        others = LockClient.connect(server.url());
    }

    @AfterEach
    void close() {
        programs.forEach(Program::close);
        others.close();
        server.close();
    }

    /** Starts a line of a shell, in which {@code "$@"} runs the script as a job. */
    private Program start(String line, String script, String... options) {
        List<String> all = new ArrayList<>(List.of("--once", "v1", "--keep-output"));
        all.addAll(List.of(options));
        List<String> words = new ArrayList<>(List.of("sh", "-c", line, "sh"));
        words.addAll(JobLauncher.wrapper(server, "run", "job", all.toArray(String[]::new)));
        words.addAll(List.of("sh", "-c", script));
        Program program = CliPrograms.isolated(words)
                .environment(Map.of("LC_ALL", "C"))
                .directory(folder)
                .start();
        programs.add(program);
        return program;
    }

    private List<FailedAttempt> attempts() {
        return new FailedAttemptStore(others.keyValues()).read("job");
    }

    private void awaitFile(String name) {
        await(name + " exists").until(() -> Files.exists(folder.resolve(name)));
    }

    @Test
    void O38_errorsArePassedOnAndKept_butDataIsUntouched() {
        String script = "[ -f /dev/stdout ] && ls /proc/$$/fd; echo cp: Permission denied $CLAVIGER_KEY >&2; exit 3";
        Program.Result result = start("exec \"$@\" >data", script).await();
        assertThat(result.status()).isEqualTo(3);
        assertThat(result.err()).matches("cp: Permission denied \\S{9,}\n");
        assertThat(folder.resolve("data")).hasContent("0\n1\n2");
        assertThat(attempts().get(0).output().text()).isEqualTo("cp: Permission denied ***");
        assertThat(JobRuns.of(others).check("job", Instant.now()).orElseThrow().reason())
                .contains("cp: Permission denied ***");
    }

    @Test
    void O38_bothStreamsKeepTheirOrder_andTheReasonOfAnErrorLogWins() throws Exception {
        String script =
                "echo error: early; for i in $(seq 9000); do echo o$i; echo e$i >&2; done; echo fatal: x; echo bye; exit 3";
        assertThat(start("exec \"$@\" >>log 2>&1", script, "--error-log", "log").status())
                .isEqualTo(3);
        assertThat(Files.readString(folder.resolve("log")))
                .isEqualTo(Program.of("sh", "-c", script).mergeErr().run().out());
        assertThat(attempts().get(0).reason()).endsWith("e9000 | fatal: x | bye");
        assertThat(attempts().get(0).output().text())
                .matches("(?s)\\(earlier output was cut\\)\n[oe]8\\d{3}\n.*o9000\ne9000\nfatal: x\nbye");
    }

    @Test
    void O38_aFullDiskUnderTheLogLeavesItsReason_evenAfterASuccess() {
        assertThat(start("exec \"$@\" >/dev/full 2>&1", "seq 9 >/dev/full").status())
                .isEqualTo(1);
        assertThat(attempts().get(0).reason()).isEqualTo("seq: write error: No space left on device");

        assertThat(start("exec \"$@\" >/dev/full 2>&1", "echo report >&2").status())
                .isZero();
        assertThat(attempts().get(0).ended()).isEqualTo("succeeded, but its output was lost");
        assertThat(attempts().get(0).output().text()).isEmpty();
        String check = JobLauncher.HOME.resolve("bin/claviger") + " once check --with-hosts job --url " + server.url();
        Program.Result checked = start(check, "").await();
        assertThat(checked.status()).isEqualTo(1);
        assertThat(checked.out()).containsPattern("job +ok .* was lost: No space left on device");
    }

    @Test
    void O38_aJobThatHasFilledTheDiskOfItsLogHasThatAsItsReason() {
        String mount =
                "mkdir -p disk; unshare -rm sh -c 'mount -t tmpfs -o size=1m none disk && exec \"$@\" 2>>disk/log' - ";
        assumeTrue(start(mount + "true", "").status() == 0, "needs the right to mount a file system");

        assertThat(start(mount + "\"$@\"", "head -c 5000000 /dev/zero >disk/rows")
                        .status())
                .isEqualTo(1);

        assertThat(attempts().get(0).reason()).contains("No space left on device");
    }

    @Test
    void O38_aReaderThatStopsReadingKeepsNoLock_andLaterGetsAll() throws Exception {
        Program job = start(
                "\"$@\" 2>&1 | { until [ -e read ]; do sleep 0.1; done; wc -c; }",
                "yes 123456789 | head -c 100000; echo denied; exit 4");
        await("the attempt is kept").until(() -> !attempts().isEmpty());
        others.lock("job").acquire().close();
        assertThat(attempts().get(0).reason()).isEqualTo("denied");
        Files.createFile(folder.resolve("read"));
        assertThat(job.await().out().strip()).isEqualTo("100007");
    }

    @Test
    void L32_aMessageFollowsTheOutputThatASlowReaderHasNotTakenYet() {
        String reader = "perl -e 'select undef, undef, undef, 0.1 while sysread(STDIN, $_, 4096) && print'";
        String script = "seq 22000; trap 'exit 0' TERM; kill $PPID; sleep 600 & wait";
        assertThat(start("\"$@\" 2>&1 | " + reader + " | tail -2", script)
                        .await()
                        .out())
                .startsWith("22000\nclaviger run: the command ended with status 0 after");
    }

    @Test
    void O38_allOutputPrecedesTheEnd_alsoWithTheStatusOfATimeLimit() {
        String line = "{ \"$@\" 2>&1; echo status $?; } | { until [ -e up ]; do sleep 0.1; done; sleep 3; tail -2; }";
        assertThat(start(line, "seq 22000; touch up; exit 124").await().out()).isEqualTo("22000\nstatus 124\n");
    }

    @Test
    void O38_aFileGetsALargeWriteOfAProgramThatDoesNotWaitForPipes() throws Exception {
        String likeNode = "exec perl -MFcntl -e 'fcntl STDOUT, F_SETFL, O_NONBLOCK; syswrite STDOUT, 7 x 1e7'";
        assertThat(start("exec \"$@\" >report 2>&1", likeNode).status()).isZero();
        assertThat(Files.size(folder.resolve("report"))).isEqualTo(10_000_000);
    }

    @Test
    void O38_aJobSeesThatItsOutputCannotBeWritten() {
        assertThat(start("exec \"$@\" >report 2>&1", "ulimit -f 1; exec seq 9999")
                        .status())
                .isEqualTo(153);
        assertThat(start("exec \"$@\" >/dev/full 2>&1", "seq 9").status()).isEqualTo(1);
        String closed =
                "{ until [ -e closed ]; do sleep 0.1; done; \"$@\" 2>&1; echo $? >&2; } | { exec <&-; touch closed; }";
        assertThat(start(closed, "echo report").await().err()).isEqualTo("141\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/usr/bin/perl", "none"})
    void O38_theDeletedFileOfCronIsWrittenDirectly_andKeepsItsOffset(String perl) {
        String line =
                "exec 3<>mail 4<mail; rm mail; CLAVIGER_PERL=" + perl + " \"$@\" >&3 2>&3; echo after >&3; cat <&4";
        assertThat(start(line, "[ -f /dev/stdout ] && [ -f /dev/stderr ] && echo denied; exit 3")
                        .await()
                        .out())
                .isEqualTo("denied\nafter\n");
        assertThat(attempts().get(0).output().text()).isEqualTo("denied");
    }

    @Test
    void O38_theEarlierAndLaterLinesOfASharedLogAreNotKept() {
        String line = "echo earlier >log; exec \"$@\" >>log 2>&1";
        assertThat(start(line, "echo own; echo later >>log; exit 3").status()).isEqualTo(3);
        assertThat(attempts().get(0).output().text()).isEqualTo("own");
    }

    @Test
    void O38_withoutTheOptionAJobGetsNoPipe() {
        List<String> words = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" 2>/dev/null", "sh"));
        words.addAll(JobLauncher.wrapper(server, "run", "job", "--once", "v1"));
        words.addAll(List.of("sh", "-c", "[ -c /dev/stderr ] && exit 3"));
        assertThat(CliPrograms.start(Map.of(), words).await().status()).isEqualTo(3);
        assertThat(attempts().get(0).output().gap()).contains(FailedAttempt.Gap.NOT_REQUESTED);
    }

    @Test
    void O38_aJobEndsWithItsReader() {
        assertThat(start("{ \"$@\" 2>&1; echo $? >&2; } | head -1", "exec yes").await())
                .isEqualTo(new Program.Result(0, "y\n", "141\n"));
        assertThat(attempts().get(0).ended()).isEqualTo("killed by signal 13 (status 141)");
    }

    @Test
    void O38_aDaemonCanGoOnWriting() throws Exception {
        String script = "setsid sh -c 'until [ -e go ]; do sleep 0.1; done; echo late' & echo early; exit 3";
        assertThat(start("mkfifo pipe; cat pipe >log 2>&1 & exec \"$@\" >pipe 2>&1", script)
                        .status())
                .isEqualTo(3);
        assertThat(attempts().get(0).output().text()).isEqualTo("early");
        Files.createFile(folder.resolve("go"));
        await("the daemon writes")
                .until(() -> Files.readString(folder.resolve("log")).equals("early\nlate\n"));
    }

    @Test
    @Tag("release")
    void O38_theLastWordsAfterASignalPrecedeTheMessageAboutIt() throws Exception {
        Program job =
                start("exec \"$@\"", "trap 'echo cleaned >&2; exit 0' TERM; touch up; while :; do sleep 0.1; done");
        awaitFile("up");
        assertThat(job.terminate().err()).startsWith("cleaned\nclaviger run: the command ended with status 0 after");
        assertThat(attempts().get(0).output().text()).isEqualTo("cleaned");
    }

    @Test
    @Tag("release")
    void O38_aKilledSupervisorStillEndsTheJobAndItsStreams() throws Exception {
        Program job = start("exec \"$@\"", "touch up; exec sleep 600");
        awaitFile("up");
        List<ProcessHandle> children = job.handle().children().toList();
        job.handle().destroyForcibly();
        await("all its children end").until(() -> children.stream().noneMatch(KeepOutputE2eTest::runs));
        others.lock("job").acquire().close();
    }

    /** A process that nothing has collected yet has no command. */
    private static boolean runs(ProcessHandle process) {
        return process.info().command().isPresent();
    }

    @Test
    @Tag("release")
    void O38_aClosedStreamStaysClosed() {
        assertThat(start("exec \"$@\" 2>&-", "echo a >&2 || exit 7").status()).isEqualTo(7);
        assertThat(attempts().get(0).output().gap()).contains(FailedAttempt.Gap.NOT_CAPTURED);
    }

    @Test
    @Tag("release")
    void O38_aTerminalStaysATerminal() {
        JobLauncher.assumeLinuxWith("script");
        assertThat(start("echo '[ -t 2 ] && exit 9' >job; SHELL=/bin/sh script -qec \"$*\" /dev/null", "'. ./job'")
                        .status())
                .isEqualTo(9);
        assertThat(attempts().get(0).output().gap()).contains(FailedAttempt.Gap.NOT_CAPTURED);
    }
}
