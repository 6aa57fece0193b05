package io.claviger.cli;

import static io.claviger.cli.HandleCommands.LOCK;
import static io.claviger.cli.HandleCommands.SILENT;
import static io.claviger.cli.HandleCommands.assertFails;
import static io.claviger.cli.HandleCommands.token;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.process.Signals;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.fixtures.Program.Result;
import io.claviger.fixtures.server.TestServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the lock of {@code acquire}, {@code renew} and {@code release}, on a server whose clock the test moves. */
class AcquireCommandsTest {
    private final TestServer server = TestServer.builder().manualClock().start();
    private HandleCommands first;
    private HandleCommands second;

    @BeforeEach
    void nameFiles(@TempDir Path folder) {
        first = new HandleCommands(server.url(), folder.resolve("first.lock"));
        second = first.other("second.lock");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private List<ClaimView> holders() {
        return server.lock(LOCK).orElseThrow().holders();
    }

    private Duration leaseLeft() {
        return Duration.ofNanos(holders().get(0).leaseLeftNanos());
    }

    private InProcessCli queued(HandleCommands commands, String... options) {
        int before = server.waiters(LOCK);
        InProcessCli waiter = commands.startAcquire(options);
        await("it is queued").until(() -> server.waiters(LOCK) > before);
        return waiter;
    }

    @Test
    void D1_theLockOutlivesTheCommand_andKeepsItsTokenUntilItsLeaseEnds() throws Exception {
        long token = token(first.start("acquire", "--lease=2m", "--handle=" + first.file(), LOCK)
                .result());
        server.advance(Duration.ofSeconds(119));
        assertThat(holders()).extracting(ClaimView::token).containsExactly(token);
        assertThat(token(first.renew("10s"))).isEqualTo(token);

        server.advance(Duration.ofSeconds(10));

        assertFails(first.renew("10s"), 122, "'deploy' is not held: its lease has ended");
        assertThat(server.lock(LOCK)).isEmpty();
        assertFails(first.release(), 0, "'deploy' was not held");
    }

    @Test
    void D1_aRenewalNeverShortensTheLease() throws Exception {
        first.held();
        server.advance(Duration.ofMinutes(1));

        token(first.renew("1s"));
        assertThat(leaseLeft()).hasMinutes(29);
        token(first.renew("2h"));
        assertThat(leaseLeft()).hasHours(2);
    }

    @ParameterizedTest
    @CsvSource({"1", "30", "60"})
    void D1_aConfirmedRenewalKeepsOthersOutForItsWholeLease(int minutes) throws Exception {
        long token = first.held();
        server.advance(Duration.ofMinutes(30).minusSeconds(1));
        assertThat(token(first.renew(minutes + "m"))).isEqualTo(token);

        server.advance(Duration.ofMinutes(minutes).minusSeconds(1));

        assertThat(second.startAcquire("--no-wait").result().status()).isEqualTo(123);
    }

    @Test
    void waitersGetTheLockInTheirOrder_eachWithItsWholeLease() throws Exception {
        long token = first.held();
        InProcessCli next = queued(second);
        InProcessCli last = queued(first.other("third.lock"));
        server.advance(Duration.ofSeconds(20));

        assertThat(first.release()).isEqualTo(SILENT);
        assertThat(token(next.result())).isGreaterThan(token);
        assertThat(leaseLeft()).hasMinutes(30);
        assertThat(last.running()).isTrue();

        assertThat(second.release()).isEqualTo(SILENT);
        assertThat(token(last.result())).isGreaterThan(token(next.result()));
    }

    @Test
    void D2_anOldHandleNeverTouchesALaterHolder() throws Exception {
        first.held();
        assertThat(first.release()).isEqualTo(SILENT);
        long later = second.held();

        assertThat(first.release().status()).isZero();
        assertFails(first.renew("2h"), 122, "'deploy' is not held");

        assertThat(holders()).extracting(ClaimView::token).containsExactly(later);
        assertThat(leaseLeft()).hasMinutes(30);
    }

    @ParameterizedTest
    @CsvSource({"--no-wait, deploy is taken: run 7", "--wait=20ms, deploy is still taken after 20ms: run 7"})
    void aRequestThatGivesUpLeavesNothing_andItsReleaseIsHarmless(String limit, String message) throws Exception {
        first.held("--label=run 7");

        assertFails(second.acquire(limit), 123, message + ", for 0s (30m 00s left)");
        assertThat(server.waiters(LOCK)).isZero();
        assertThat(second.release().status()).isZero();
        assertThat(holders()).hasSize(1);
    }

    @Test
    void D3_aSignalWithdrawsTheRequest() throws Exception {
        first.held();
        InProcessCli waiter = queued(second);

        waiter.signal(Signals.Kind.TERM);

        assertThat(waiter.status()).as(waiter.err()).isEqualTo(143);
        assertThat(server.waiters(LOCK)).isZero();
    }

    @Test
    void aReleaseEndsTheWaitOfItsHandle_andARenewalDoesNotAcquire() throws Exception {
        first.held();
        InProcessCli waiter = queued(second);

        assertFails(second.renew("1h"), 122, "its request still waits");
        assertThat(second.release()).isEqualTo(SILENT);

        assertFails(waiter.result(), 123, "was released or lost");
        assertThat(server.waiters(LOCK)).isZero();
    }

    @Test
    @Tag("full")
    void theLogOfAPipelineNamesTheHolder() throws Exception {
        first.held("--label=run 7");
        InProcessCli waiter = queued(second.with("CI", true));

        await("it names the holder")
                .until(() -> waiter.err().contains("deploy is taken: run 7, for 0s (30m 00s left). Waiting"));
        first.release();
        token(waiter.result());
    }

    @Test
    void aRevokedLockStaysTakenUntilItsRelease() throws Exception {
        first.held();
        server.revoke(LOCK);

        assertFails(first.renew("1h"), 122, "an administrator revoked it");
        assertFails(first.acquire(), 2, "still held");
        assertFails(second.acquire("--no-wait"), 123, "is taken");
        assertThat(first.release()).isEqualTo(SILENT);
        second.held("--no-wait");
    }

    @Test
    void theAdviceOfWhyFreesTheLockOfADeadPipeline_andNoLaterOne() throws Exception {
        first.held("--label=run 7");

        String why = first.start("why", LOCK).result().out();
        assertThat(why).contains("run 7 has no process to notify or stop");
        String[] advice = why.substring(why.indexOf("unlock ")).strip().split(" ", -1);
        assertThat(first.start(advice).result().out()).endsWith("It is free now\n");

        second.held("--no-wait");
        assertFails(first.start(advice).result(), 1, "no holder has the token");
    }

    @Test
    void unlockWaitsForTheLease_andOffersTheImmediateRelease() throws Exception {
        String advice = "unlock --now --token " + first.held() + " deploy";

        Result revoked = first.start("unlock", "--all", LOCK).result();

        assertThat(revoked.status()).isZero();
        assertThat(revoked.out()).endsWith("It is free after claviger release, or when its lease ends\n");
        assertThat(revoked.err()).contains("has no process to notify or stop", advice);
        assertThat(first.start("why", LOCK).result().out())
                .contains("has revoked it", advice)
                .doesNotContain("confirms");
        assertThat(first.start(advice.split(" ", -1)).result().status()).isZero();
        second.held("--no-wait");
    }

    @Test
    void aLabelAfterTheAcquireGetsAWarning_butItsVariableDoesNot() throws Exception {
        first.held();

        assertThat(first.start("renew", "--lease=1m", "--label=new", "--handle=" + first.file())
                        .result()
                        .err())
                .contains("WARNING: --label has no effect");
        assertThat(first.with("CLAVIGER_LABEL", "new").renew("1m").err()).isEmpty();
    }

    @Test
    void theHelpHasOnlyOptionsThatWork() throws Exception {
        assertThat(first.start("acquire", "--help").result().out()).containsPattern("\n  --lease ");
        assertThat(first.start("acquire", "--help-all").result().out()).doesNotContain("--one-of", "--session-ttl");
    }

    @Test
    void listingsShowTheLabelAndTheTimeLeft() throws Exception {
        first.held("--label=shop run 7");
        server.advance(Duration.ofSeconds(90));

        assertThat(first.start("ls").result().out()).containsPattern("deploy +shop run 7 \\(28m 30s left\\) +1m 30s");
        assertThat(first.start("why", LOCK).result().out())
                .startsWith("shop run 7 has held deploy for 1m 30s. Its lease ends in 28m 30s. No client waits.");
    }

    @Test
    void semaphoresCountTheirPermits() throws Exception {
        first.held("--capacity=3", "--permits=2");

        assertFails(second.acquire("--capacity=3", "--permits=2", "--no-wait"), 123, "is taken");
        assertFails(second.acquire(), 123, "another capacity", "--capacity for a semaphore");
        second.held("--capacity=3");
        assertThat(first.start("why", LOCK).result().out()).contains("with 2 permits, for 0s (30m 00s left)");
    }

    @Test
    void readersShareTheLock_andAWriterIsAlone() throws Exception {
        first.held("--shared");
        second.held("--shared");
        first.release();

        assertFails(first.acquire("--exclusive", "--no-wait"), 123, "is taken");
        second.release();
        first.held("--exclusive");
        assertFails(second.acquire("--shared", "--no-wait"), 123, "is taken");
    }

    @Test
    void S15_theMinimumHoldTimeOutlastsTheRelease() throws Exception {
        first.held("--at-least=1m");
        assertThat(first.release()).isEqualTo(SILENT);

        assertFails(second.acquire("--no-wait"), 123, "has ended, but keeps it for another 1m 00s");
        server.advance(Duration.ofMinutes(1));
        second.held("--no-wait");
    }

    @Test
    void anActorThatWouldWaitForItselfIsRefused() throws Exception {
        first.held("--actor=run 7");

        assertFails(second.acquire("--actor=run 7"), 123, "would never end");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            acquire deploy                                                   | --lease is missing
            acquire deploy --lease=0                                         | --lease 0
            acquire deploy --lease=1m --one-of=a,b                           | claviger run
            acquire deploy --lease=1m --session-ttl=1m                       | only --lease ends the lock
            acquire deploy --lease=1m --url=postgresql://app@127.0.0.1:1/app | claviger run
            acquire deploy --lease=1m --url=dynamodb:locks                   | claviger run
            acquire deploy --lease=1m --ttl=1m                               | Did you mean --lease?
            acquire deploy b c --lease=1m                                    | Each name needs its own claviger acquire
            renew                                                            | --lease is missing
            renew --lease=0                                                  | claviger release
            release --url=dynamodb:locks                                     | claviger run
            """)
    void wrongOptionsTakeNoLock_andWriteNoFile(String line, String message) throws Exception {
        Result result = first.with("CLAVIGER_HANDLE", first.file())
                .start(line.split(" ", -1))
                .result();

        assertFails(result, 2, message);
        assertThat(first.file()).doesNotExist();
        assertThat(server.lock(LOCK)).isEmpty();
    }
}
