package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.cli.process.JobFiles;
import io.claviger.cli.process.Signals;
import io.claviger.fixtures.DefaultSignals;
import io.claviger.fixtures.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the loss of a lock while a real command runs. The test controls the lock. */
class RunLossE2eTest {
    /** Longer than a test waits, so a command that has ended did not need its grace. */
    private static final Duration GRACE = Program.TIMEOUT.multipliedBy(2);

    private static final String LONG_GRACE = "--grace=" + GRACE.toSeconds() + "s";

    /** The validity beyond the grace. It is short, so that the tool looks at its lock often. */
    private static final Duration SPARE = Duration.ofMillis(200);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private InProcessCli run(FakeLocks locks, String script, String... options) {
        List<String> words = new ArrayList<>(List.of("run"));
        words.addAll(List.of(options));
        words.addAll(List.of("n", "--"));
        // The shell would print messages about killed children.
        words.addAll(DefaultSignals.wrap(List.of("sh", "-c", "exec 2>/dev/null; " + script)));
        return InProcessCli.start(connection -> LockClient.over(locks), words.toArray(String[]::new));
    }

    private Path pids() {
        return directory.resolve("pids");
    }

    /**
     * Returns a script that starts a child, a grandchild and an orphan. The script writes the ids of all four processes
     * to a file.
     */
    private String family() {
        return "echo $$ >" + pids() + "; sleep 300 & echo $! >>" + pids() + "; sh -c 'sleep 300 & echo $! >>" + pids()
                + "; wait' & (setsid sleep 300 & echo $! >>" + pids() + "); wait";
    }

    /** Returns a script that continues after TERM. It writes to files that it got TERM, and that it still runs. */
    private String stubborn() {
        return "trap 'echo term >" + directory.resolve("log") + "' TERM; echo $$ >" + pids()
                + "; while :; do echo alive >" + lifeSign() + "; sleep 0.05; done";
    }

    private Path lifeSign() {
        return directory.resolve("alive");
    }

    private void assertStopped(InProcessCli run, FakeLocks locks) throws Exception {
        assertThat(run.status()).as(run.err()).isEqualTo(122);
        assertThat(JobFiles.survivors(pids())).isEmpty();
        assertThat(locks.allReleased()).isTrue();
    }

    private static Duration since(long startNanos) {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    @ParameterizedTest
    @CsvSource({
        "REVOKED, an administrator revoked it",
        "RELEASED, someone else who knew its key released it",
        "SESSION_LOST, the server does not know the session any more"
    })
    void lossStopsTheCommandAndAllItStarted(LossReason reason, String words) throws Exception {
        FakeLocks locks = new FakeLocks(Duration.ofHours(1));
        InProcessCli run = run(locks, family(), LONG_GRACE);
        await().until(() -> JobFiles.survivors(pids()).size() == 4);
        locks.lose(reason);

        assertStopped(run, locks);
        assertThat(run.err()).isEqualTo("claviger run: lost 'n' (" + words + "). Stopping the command\n");
    }

    @Test
    void whatIgnoresTermIsKilledAfterTheGrace() throws Exception {
        FakeLocks locks = new FakeLocks();
        InProcessCli run = run(locks, stubborn(), "--grace=1s");
        await().until(() -> JobFiles.survivors(pids()).size() == 1);
        long start = System.nanoTime();
        locks.lose(LossReason.REVOKED);

        assertStopped(run, locks);
        assertThat(since(start)).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
        assertThat(run.err()).hasLineCount(2).contains("still running 1 s after TERM, sending KILL: [");
    }

    @Test
    void afterARevocationTheCommandGetsTermFirst_andRunsOnInItsGrace() throws Exception {
        FakeLocks locks = new FakeLocks();
        InProcessCli run = run(locks, stubborn(), LONG_GRACE);
        await().until(() -> JobFiles.survivors(pids()).size() == 1);
        locks.lose(LossReason.REVOKED);
        assertRunsOnAfterTerm();
        assertThat(locks.allReleased()).isFalse();
        ProcessHandle.of(JobFiles.survivors(pids()).get(0)).orElseThrow().destroyForcibly();
        assertStopped(run, locks);
    }

    private void assertRunsOnAfterTerm() throws Exception {
        await("it got TERM").until(() -> JobFiles.read(directory.resolve("log")).equals("term\n"));
        Files.deleteIfExists(lifeSign());
        await("it runs on").until(() -> Files.exists(lifeSign()));
    }

    /** Waits until the tool has acted on the current validity. It asks up to three times in each of its turns. */
    private static void letToolCheckLock(FakeLocks locks) throws InterruptedException {
        int enough = locks.looks.get() + 10;
        await("the tool has looked at its lock").until(() -> locks.looks.get() > enough);
    }

    @Test
    void lossWhileTheCommandStarts_stopsIt_evenIfNoListenerIsCalled() throws Exception {
        FakeLocks locks = new FakeLocks();
        locks.beforeListening(() -> locks.loseSilently(LossReason.REVOKED));
        InProcessCli run = run(locks, "sleep 20; touch " + lifeSign());

        assertStopped(run, locks);
        assertThat(lifeSign()).doesNotExist();
    }

    @ParameterizedTest
    @EnumSource(names = {"EXPIRED", "SUSPENDED"})
    void validityThatIsOverLeavesNoGrace(LossReason reason) throws Exception {
        FakeLocks locks = new FakeLocks(Duration.ofHours(1));
        InProcessCli run = run(locks, stubborn(), LONG_GRACE);
        await().until(() -> JobFiles.survivors(pids()).size() == 1);
        locks.lose(reason);

        assertStopped(run, locks);
        assertThat(directory.resolve("log")).doesNotExist();
    }

    @Test
    void S7_lockThatCannotBeRenewed_termAGraceBeforeItsEnd_andGoneAtItsEnd() throws Exception {
        FakeLocks locks = new FakeLocks(GRACE.plus(SPARE));
        InProcessCli run = run(locks, stubborn(), LONG_GRACE);
        await().until(() -> JobFiles.survivors(pids()).size() == 1);
        locks.becomeUnreachable();
        locks.pass(SPARE.minusMillis(1));
        letToolCheckLock(locks);
        assertThat(run.err()).isEmpty();

        locks.pass(Duration.ofMillis(1));
        assertRunsOnAfterTerm();
        locks.pass(GRACE.minusSeconds(1));
        letToolCheckLock(locks);
        assertThat(JobFiles.survivors(pids())).hasSize(1);

        locks.pass(Duration.ofMillis(950));
        assertStopped(run, locks);
        assertThat(run.err())
                .startsWith("claviger run: 'n' could not be renewed in time. Stopping the command\n")
                .contains("sending KILL: [")
                .hasLineCount(2);
    }

    @Test
    void leaseIsRenewedEarly_ifTheGraceIsLong() throws Exception {
        FakeLocks locks = new FakeLocks(GRACE.plus(SPARE));
        Path go = directory.resolve("go");
        InProcessCli run =
                run(locks, "echo $$ >" + pids() + "; until [ -e " + go + " ]; do sleep 0.05; done", LONG_GRACE);
        await().until(() -> JobFiles.survivors(pids()).size() == 1);
        for (int i = 0; i < 2; i++) {
            int before = locks.renewals.get();
            locks.pass(SPARE.minusMillis(1));
            await("it is renewed").until(() -> locks.renewals.get() > before);
            letToolCheckLock(locks);
        }
        Files.createFile(go);
        assertThat(run.status()).as(run.err()).isZero();
        assertThat(run.err()).isEmpty();
    }

    @Test
    void lockThatIsRenewedTooLateForAnyGrace_is122_sinceNoOptionIsWrong() throws Exception {
        FakeLocks locks = new FakeLocks(Duration.ofSeconds(4));
        InProcessCli run = run(locks, "touch " + directory.resolve("ran"), "--grace=5s");
        assertThat(run.status()).isEqualTo(122);
        assertThat(run.err()).isEqualTo("""
                        claviger run: the server did not respond in time. Asking for 'n' again
                        claviger run: the server did not respond in time. Asking for 'n' again
                        claviger run: the server did not respond in time, 3 times in a row. Giving up
                        """);
        assertThat(directory.resolve("ran")).doesNotExist();
    }

    @Test
    void commandThatEndsInTheGrace_isStill122() throws Exception {
        FakeLocks locks = new FakeLocks(GRACE.plus(SPARE));
        InProcessCli run = run(locks, family(), LONG_GRACE);
        await().until(() -> JobFiles.survivors(pids()).size() == 4);
        locks.becomeUnreachable();
        locks.pass(SPARE);
        assertStopped(run, locks);
        assertThat(run.err()).isEqualTo("claviger run: 'n' could not be renewed in time. Stopping the command\n");
    }

    @Test
    void lossThatTheReleaseFinds_is122() throws Exception {
        FakeLocks locks = new FakeLocks();
        locks.beforeRelease(() -> locks.loseSilently(LossReason.RELEASED));
        InProcessCli run = run(locks, "exit 3");
        assertThat(run.status()).isEqualTo(122);
        assertThat(run.err())
                .isEqualTo(
                        "claviger run: lost 'n' (someone else who knew its key released it) before the command ended\n");
    }

    @ParameterizedTest
    @CsvSource({"TERM, 3", "INT, 3", "HUP, 3"})
    void signalIsPassedOn_andTheLockHeldUntilAllHasEnded(Signals.Kind signal, int status) throws Exception {
        DefaultSignals.assumeNotIgnored(signal.name());
        FakeLocks locks = new FakeLocks();
        Path go = directory.resolve("go");
        String script = "trap 'echo got >" + directory.resolve("log") + "; until [ -e " + go
                + " ]; do sleep 0.05; done; exit 3' " + signal
                + "; setsid sleep 300 & echo $! >" + pids() + "; echo $$ >>" + pids()
                + "; while :; do sleep 0.05; done";
        InProcessCli run = run(locks, script);
        await().until(() -> JobFiles.survivors(pids()).size() == 2);
        run.signal(signal);
        await("it got it").until(() -> !JobFiles.read(directory.resolve("log")).isEmpty());
        assertThat(locks.allReleased()).isFalse();
        Files.createFile(go);

        assertThat(run.status()).as(run.err()).isEqualTo(status);
        assertThat(JobFiles.survivors(pids())).isEmpty();
        assertThat(locks.allReleased()).isTrue();
        assertThat(run.err()).isEmpty();
    }

    @Test
    void commandThatEndsByItselfMayLeaveADaemonBehind() throws Exception {
        FakeLocks locks = new FakeLocks();
        InProcessCli run = run(locks, "setsid sleep 300 >/dev/null 2>&1 </dev/null & echo $! >" + pids() + "; exit 4");
        assertThat(run.status()).isEqualTo(4);
        assertThat(locks.allReleased()).isTrue();
        assertThat(JobFiles.survivors(pids())).hasSize(1);
        ProcessHandle.of(JobFiles.survivors(pids()).get(0)).ifPresent(ProcessHandle::destroyForcibly);
    }

    @Test
    void aLossStopsTheWorkInTheBackground() throws Exception {
        assumeTrue(Files.exists(Path.of("/proc/self/stat")), "needs Linux");
        FakeLocks locks = new FakeLocks();
        InProcessCli run = run(
                locks,
                "(while kill -0 $$ 2>/dev/null; do sleep 0.05; done; sleep 300 & echo $! >" + pids() + "; wait) &");
        await().until(() -> JobFiles.survivors(pids()).size() == 1);
        locks.lose(LossReason.REVOKED);
        assertThat(run.status()).isEqualTo(122);
        assertThat(JobFiles.survivors(pids())).isEmpty();
    }

    @Test
    void holdTellsOfALoss() throws Exception {
        FakeLocks locks = new FakeLocks();
        InProcessCli hold = InProcessCli.start(connection -> LockClient.over(locks), "hold", "n");
        await("it holds").until(() -> hold.out().equals("held n token 1\n"));
        locks.lose(LossReason.REVOKED);
        assertThat(hold.status()).isEqualTo(122);
        assertThat(hold.err()).isEqualTo("claviger hold: lost 'n' (an administrator revoked it)\n");
        assertThat(locks.allReleased()).isTrue();
    }
}
