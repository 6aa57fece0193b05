package io.claviger.ldlm;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LossReason;
import io.claviger.fixtures.server.TestServer;
import io.claviger.test.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the lock timeouts of LDLM's client with the server's gRPC front, over sockets. Both share a virtual clock, so a
 * pause of the machine ends no lock. The test is in the client's package to pass that clock.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LockTimeoutsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration THIRD = TIMEOUT.dividedBy(3);
    private static final LdlmOptions TIMED = LdlmOptions.DEFAULT.withLockTimeout(TIMEOUT);

    private final VirtualTime time = new VirtualTime();
    private final TestServer server =
            TestServer.builder().withoutText().grpc().clock(time::nanoTime).start();
    private final List<LdlmClient> clients = new ArrayList<>();
    private final List<ServerLivenessProber> probes = new ArrayList<>();
    private final LdlmClient other = connect(builder());

    private LdlmClientBuilder builder() {
        return LdlmClient.builder("localhost:" + server.grpc().getPort());
    }

    private LdlmClient connect(LdlmClientBuilder builder) {
        LdlmClientSettings settings = builder.settings();
        LdlmLockOperations locks = new LdlmLockOperations(settings, new GrpcLdlmWire(settings), time);
        probes.add(locks.prober());
        LdlmClient client = new LdlmClient(settings, locks);
        clients.add(client);
        return client;
    }

    /** Lets time pass. The engine counts at most a second for each reading of its clock, and a query reads it. */
    private void pass(Duration length) {
        for (long second = 0; second < length.toSeconds(); second++) {
            time.advance(Duration.ofSeconds(1));
            server.locks();
            // The network takes real time, which must not look like silence of the server.
            await().until(() -> probes.stream().noneMatch(ServerLivenessProber::isPending));
        }
    }

    private boolean areRenewed(LdlmLock... locks) {
        // Runs a timer that another thread has set after the clock had reached its time.
        time.advance(Duration.ZERO);
        return Stream.of(locks).allMatch(lock -> lock.validity().compareTo(THIRD.multipliedBy(2)) > 0);
    }

    @AfterEach
    void everythingIsGivenBack() {
        clients.forEach(LdlmClient::close);
        await().until(() -> server.locks().isEmpty());
        server.close();
    }

    @Test
    void aLockWithATimeoutIsRenewed() throws Exception {
        LdlmClient own = connect(builder().lockTimeout(TIMEOUT));
        LdlmLock lock = own.lock("x");
        LdlmLock released = own.lock("y", TIMED.withSize(2));
        LdlmLock kept = own.lock("y", TIMED.withSize(2));
        released.unlock();
        for (int third = 0; third < 9; third++) {
            pass(THIRD);
            await().until(() -> areRenewed(lock, kept));
        }
        assertThat(other.tryLock("x").isLocked()).isFalse();
        assertThat(lock.isLocked()).isTrue();
        assertThat(kept.isLocked()).isTrue();
        kept.unlock();
        own.close();
        assertThat(other.lock("x").isLocked()).isTrue();
    }

    @Test
    void aLockThatIsNotRenewedEnds_andItsHolderIsToldBefore() throws Exception {
        CompletableFuture<LossReason> told = new CompletableFuture<>();
        LdlmClient own = connect(builder().autoRenewLocks(false));
        LdlmLock lock = own.lock("x", TIMED);
        lock.onLost(told::complete);
        CompletableFuture<LdlmLock> next = other.lockAsync("x");
        await().until(() -> server.locks().get(0).waiting() == 1);
        pass(TIMEOUT.minusSeconds(1));
        assertThat(lock.isLocked()).isTrue();
        time.advance(Duration.ofMillis(900));
        assertThat(told.get()).isEqualTo(LossReason.EXPIRED);
        assertThat(lock.isLocked()).isFalse();
        pass(THIRD);
        assertThat(next.get().isLocked()).isTrue();
        assertThatThrownBy(() -> own.renew("x", lock.key(), TIMEOUT))
                .isInstanceOf(LockDoesNotExistOrInvalidKeyException.class);
    }

    @Test
    void renewalsByHand() throws Exception {
        LdlmLock lock = connect(builder().autoRenewLocks(false)).lock("x", TIMED);
        other.refreshLock("x", lock.key(), TIMEOUT.multipliedBy(30));
        lock.renew(TIMEOUT.multipliedBy(30));
        pass(TIMEOUT.multipliedBy(2));
        assertThat(lock.isLocked()).isTrue();
        assertThat(other.tryLock("x").isLocked()).isFalse();
        lock.unlock();
    }

    @Test
    void S6_eachCallThatRenewsRestartsTheTimeoutAtTheServer() throws Exception {
        LdlmClient own = connect(builder().autoRenewLocks(false));
        LdlmLock lock = own.lock("x", LdlmOptions.DEFAULT.withLockTimeout(Duration.ofSeconds(4)));
        Duration shorter = Duration.ofSeconds(3);
        List<Runnable> calls = List.of(
                () -> lock.renew(shorter),
                () -> lock.renewAsync(shorter).join(),
                () -> lock.refresh(shorter),
                () -> lock.refreshAsync(shorter).join(),
                () -> own.renew("x", lock.key(), shorter),
                () -> own.renewAsync("x", lock.key(), shorter).join(),
                () -> own.refreshLock("x", lock.key(), shorter),
                () -> own.refreshLockAsync("x", lock.key(), shorter).join(),
                () -> other.renew("x", lock.key(), shorter));
        pass(Duration.ofSeconds(2));
        for (Runnable call : calls) {
            call.run();
            pass(Duration.ofSeconds(2));
            assertThat(server.locks()).as("after call %d", calls.indexOf(call)).hasSize(1);
        }
    }

    @Test
    void aLockThatWasWaitedForIsKnownToBeHeld() throws Exception {
        LdlmLock held = other.lock("x");
        CompletableFuture<LdlmLock> waiting = connect(builder()).lockAsync("x", TIMED);
        await().until(() -> server.locks().get(0).waiting() == 1);
        pass(TIMEOUT.multipliedBy(2));
        held.unlock();
        LdlmLock lock = waiting.get();
        assertThat(lock.validity()).isPositive();
        lock.unlock();
    }

    @Test
    void anAdministratorTakesALockBack() throws Exception {
        CompletableFuture<LossReason> told = new CompletableFuture<>();
        LdlmLock lock = other.lock("x", TIMED);
        lock.onLost(told::complete);
        server.revoke("x");
        pass(THIRD);
        assertThat(told.get()).isNotNull();
        assertThat(lock.isLocked()).isFalse();
    }
}
