package io.claviger.server.ldlm;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LossReason;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.fixtures.server.TestServer;
import io.claviger.ldlm.InvalidLockKeyException;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmClientBuilder;
import io.claviger.ldlm.LdlmException;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmLockContext;
import io.claviger.ldlm.LdlmOptions;
import io.claviger.ldlm.LdlmRefusedException;
import io.claviger.ldlm.LdlmTls;
import io.claviger.ldlm.LockDoesNotExistException;
import io.claviger.ldlm.LockSizeMismatchException;
import io.claviger.server.security.Security;
import io.claviger.testkit.FaultProxy;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the client of LDLM with the server's gRPC front, over sockets. {@code LockTimeoutsTest} has the tests of lock timeouts. */
@Timeout(60)
class LdlmClientE2eTest {
    private static final long PATIENCE_SECONDS = 20;
    private static final int THREADS = 8;
    private static final int CYCLES = 50;
    private static final LdlmOptions ONE_MINUTE = LdlmOptions.DEFAULT.withLockTimeout(Duration.ofMinutes(1));
    private static final LdlmOptions WAIT_A_SECOND = LdlmOptions.DEFAULT.withWaitTimeout(Duration.ofSeconds(1));

    @TempDir
    Path folder;

    private final TestServer server =
            TestServer.builder().withoutText().grpc().clock(System::nanoTime).start();
    private final LdlmClient a = builder(server).connect();
    private final LdlmClient b = builder(server).connect();

    private static LdlmClientBuilder builder(TestServer server) {
        return LdlmClient.builder("localhost:" + server.grpc().getPort());
    }

    @AfterEach
    void everythingIsGivenBack() {
        a.close();
        b.close();
        await().until(() -> server.locks().isEmpty());
        server.close();
    }

    @Test
    void aLockIsPassedOn_withAGreaterToken() throws Exception {
        LdlmLock first = a.lock("x");
        assertThat(first.isLocked()).isTrue();
        assertThat(first.key()).isNotEmpty();
        assertThat(b.tryLock("x").isLocked()).isFalse();
        CompletableFuture<LdlmLock> waiting = b.lockAsync("x");
        first.unlock();
        LdlmLock second = waiting.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        assertThat(second.fencingToken().orElseThrow())
                .isGreaterThan(first.fencingToken().orElseThrow());
        assertThatThrownBy(() -> a.unlock("x", first.key())).isInstanceOf(InvalidLockKeyException.class);
        a.unlock("x", second.key());
        assertThatThrownBy(() -> a.unlock("x", second.key())).isInstanceOf(LockDoesNotExistException.class);
    }

    @Test
    void sizesLimitAndMustAgree() throws Exception {
        LdlmOptions two = LdlmOptions.DEFAULT.withSize(2);
        try (LdlmLockContext first = a.lockContext("x", two);
                LdlmLockContext second = a.tryLockContext("x", two)) {
            assertThat(second.isLocked()).isTrue();
            assertThat(second.key()).isNotEqualTo(first.key());
            assertThat(b.tryLock("x", two).isLocked()).isFalse();
            assertThat(b.lock("x", two.withWaitTimeout(Duration.ofSeconds(1))).isLocked())
                    .isFalse();
            assertThatThrownBy(() -> b.lock("x")).isInstanceOf(LockSizeMismatchException.class);
        }
        assertThat(b.tryLock("x", two).isLocked()).isTrue();
    }

    @Test
    void aWaitTimeoutPasses() throws Exception {
        LdlmLock held = a.lock("x");
        assertThat(b.lock("x", WAIT_A_SECOND).isLocked()).isFalse();
        assertThatThrownBy(() -> b.lock(""))
                .isExactlyInstanceOf(LdlmException.class)
                .hasMessage("lock name cannot be empty");
        held.unlock();
    }

    @Test
    void aClosedClientReleases_andNoOther() throws Exception {
        LdlmLock kept = b.lock("kept");
        CompletableFuture<LossReason> told = new CompletableFuture<>();
        LdlmLock lock = a.lock("x");
        lock.onLost(told::complete);
        CompletableFuture<LdlmLock> waiting = b.lockAsync("x");
        a.close();
        assertThat(waiting.get(PATIENCE_SECONDS, TimeUnit.SECONDS).isLocked()).isTrue();
        assertThat(told.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isEqualTo(LossReason.CLIENT_CLOSED);
        assertThat(kept.isLocked()).isTrue();
        assertThat(builder(server).connect().tryLock("kept").isLocked()).isFalse();
    }

    @Test
    void aWaiterThatGivesUpIsNeverGranted() throws Exception {
        LdlmLock held = a.lock("x");
        CompletableFuture<LdlmLock> waiting = b.lockAsync("x");
        await().until(() -> server.locks().get(0).waiting() == 1);
        waiting.cancel(true);
        await().until(() -> server.locks().get(0).waiting() == 0);

        FutureTask<LdlmLock> blocked = new FutureTask<>(() -> b.lock("x"));
        Thread thread = new Thread(blocked);
        thread.start();
        await().until(() -> server.locks().get(0).waiting() == 1);
        thread.interrupt();
        assertThatThrownBy(blocked::get).hasCauseInstanceOf(InterruptedException.class);
        await().until(() -> server.locks().get(0).waiting() == 0);

        held.unlock();
        assertThat(a.tryLock("x").isLocked()).isTrue();
    }

    /** The proxy holds back the withdrawal or the grant, so the two are certain to cross. */
    @ParameterizedTest
    @EnumSource
    void aGrantThatCrossesWithAWithdrawalIsGivenBack(FaultProxy.Direction heldBack) throws Exception {
        try (FaultProxy proxy = FaultProxy.to(server.grpc());
                LdlmClient far =
                        LdlmClient.connect("localhost:" + proxy.address().getPort())) {
            LdlmLock held = a.lock("x");
            CompletableFuture<LdlmLock> waiting = far.lockAsync("x");
            await().until(() -> server.locks().get(0).waiting() == 1);
            proxy.hold(heldBack);
            if (heldBack == FaultProxy.Direction.TO_SERVER) {
                assertThat(waiting.cancel(true)).isTrue();
            }
            held.unlock();
            assertThat(server.locks())
                    .singleElement()
                    .satisfies(
                            lock -> assertThat(lock.holders()).as("the grant").hasSize(1));
            assertThat(waiting.cancel(true))
                    .as("the client has not got the grant")
                    .isTrue();
            proxy.heal();
            await().until(() -> server.locks().isEmpty());
            assertThat(proxy.connections()).as("the connection has not ended").isEqualTo(1);
        }
    }

    @Test
    void aStageOfAFutureMayBlock() throws Exception {
        String key = a.lockAsync("x").thenApply(lock -> tried(b, lock)).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        b.unlock("x", key);
    }

    private static String tried(LdlmClient client, LdlmLock lock) {
        try {
            assertThat(client.tryLock(lock.name()).isLocked()).isFalse();
            return lock.key();
        } catch (InterruptedException interrupted) {
            throw new IllegalStateException(interrupted);
        }
    }

    @Test
    void manyThreadsOfTwoClientsExcludeEachOther() throws Exception {
        List<Long> tokens = new ArrayList<>();
        List<CompletableFuture<Void>> threads = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            LdlmClient client = i % 2 == 0 ? a : b;
            threads.add(CompletableFuture.runAsync(() -> cycle(client, tokens), task -> new Thread(task).start()));
        }
        for (CompletableFuture<Void> thread : threads) {
            thread.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        }
        assertThat(tokens).hasSize(THREADS * CYCLES).isSorted().doesNotHaveDuplicates();
    }

    /** Adds fencing tokens to a list that is not thread-safe. Only the lock protects the list. */
    private static void cycle(LdlmClient client, List<Long> tokens) {
        for (int i = 0; i < CYCLES; i++) {
            try (LdlmLockContext lock = client.lockContext("x", ONE_MINUTE)) {
                tokens.add(lock.fencingToken().orElseThrow());
            } catch (InterruptedException interrupted) {
                throw new IllegalStateException(interrupted);
            }
        }
    }

    // ------------------------------------------------------------------------------------------ security

    @Test
    void aPasswordIsNeededAndAWrongOneFailsFast() throws Exception {
        Security security = Security.builder().password("open sesame").build();
        try (TestServer guarded = TestServer.builder()
                        .withoutText()
                        .grpc()
                        .security(security)
                        .clock(System::nanoTime)
                        .start();
                LdlmClient right = builder(guarded).password("open sesame").connect();
                LdlmClient wrong = builder(guarded).password("sesame").connect();
                LdlmClient none = builder(guarded).connect()) {
            assertThat(right.lock("x").isLocked()).isTrue();
            assertThatThrownBy(() -> wrong.lock("x"))
                    .isInstanceOf(LdlmRefusedException.class)
                    .hasMessageContaining("refuses this client: invalid credentials");
            assertThatThrownBy(() -> none.unlock("x", "k"))
                    .isInstanceOf(LdlmRefusedException.class)
                    .hasMessageContaining("missing credentials");
        }
    }

    private static Security.Builder tls(TestPki pki) {
        pki.serve(pki.issue("server"));
        return Security.builder().tls(pki.certificate(), pki.key());
    }

    @Test
    void tls() throws Exception {
        TestPki pki = new TestPki(folder);
        LdlmTls trusting = LdlmTls.SYSTEM.withCa(pki.authority());
        try (TestServer encrypted = TestServer.builder()
                        .withoutText()
                        .grpc()
                        .security(tls(pki).build())
                        .clock(System::nanoTime)
                        .start();
                LdlmClient client = builder(encrypted).tls(trusting).connect();
                LdlmClient stranger = builder(encrypted).tls(LdlmTls.SYSTEM).connect()) {
            assertThat(client.lock("x").isLocked()).isTrue();
            assertThatThrownBy(() -> stranger.lock("x"))
                    .isInstanceOf(LdlmRefusedException.class)
                    .hasMessageContaining("pass its CA");
        }
    }

    @Test
    void tlsOfBothSides() throws Exception {
        TestPki pki = new TestPki(folder);
        LdlmTls trusting = LdlmTls.SYSTEM.withCa(pki.authority());
        X509Bundle identity = pki.issue("client");
        LdlmTls proven = trusting.withCertificate(
                pki.write("client.pem", identity.getCertificatePathPEM()),
                pki.write("client.key", identity.getPrivateKeyPEM()));
        try (TestServer encrypted = TestServer.builder()
                        .withoutText()
                        .grpc()
                        .security(tls(pki).clientCa(pki.authority()).build())
                        .clock(System::nanoTime)
                        .start();
                LdlmClient client = builder(encrypted).tls(proven).connect();
                LdlmClient nobody = builder(encrypted).tls(trusting).retries(0).connect()) {
            assertThat(client.lock("x").isLocked()).isTrue();
            assertThatThrownBy(() -> nobody.lock("x")).isInstanceOf(LdlmException.class);
        }
    }

    @Test
    void tlsToAServerWithoutFailsFast() {
        try (LdlmClient client = builder(server).tls(LdlmTls.SYSTEM).connect()) {
            assertThatThrownBy(() -> client.lock("x"))
                    .isInstanceOf(LdlmRefusedException.class)
                    .hasMessageContaining("does not speak TLS");
        }
    }
}
