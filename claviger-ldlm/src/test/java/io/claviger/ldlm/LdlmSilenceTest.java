package io.claviger.ldlm;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LossReason;
import io.claviger.protocol.ldlm.LockResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests locks of a server that falls silent. A fencing token shows that the server is Claviger. */
class LdlmSilenceTest extends ScriptedFixture {
    private LockResponse grantWithToken() {
        return server.grant("x").toBuilder().setFencingToken(57).build();
    }

    private LdlmLock lockOfClaviger(LdlmClient by, long timeoutSeconds) throws InterruptedException {
        server.thenAnswer(grantWithToken());
        return by.lock("x", lockTimeout(timeoutSeconds));
    }

    private void fallSilent() {
        for (int i = 0; i < 100; i++) {
            server.thenSayNothing();
        }
    }

    @Test
    void S18_aLockWithoutATimeoutIsHeldWhileTheServerAnswers_andGivenUpAfterItsSilence() throws Exception {
        LdlmLock lock = lockOfClaviger(client, 0);
        List<LossReason> losses = losses(lock);
        pass(100);
        assertThat(lock.validity()).hasSeconds(13);
        fallSilent();
        pass(12);
        assertThat(lock.isLocked()).isTrue();
        pass(1);
        assertThat(lock.validity()).isZero();
        assertThat(losses).containsExactly(LossReason.SERVER_UNREACHABLE);
        // A server that was only paused would otherwise keep the lock.
        assertThat(server.count("Unlock")).isOne();
    }

    @Test
    void L10_aPauseOfTenSecondsCostsNoLock() throws Exception {
        LdlmLock lock = lockOfClaviger(client, 0);
        server.thenSayNothing();
        pass(12);
        server.last().answer(ScriptedServer.refusal(5, "lock does not exist or invalid key"), server.connection());
        pass(60);
        assertThat(lock.isLocked()).isTrue();
    }

    @Test
    void S7_aLongTimeoutIsGivenUpBeforeTheServerClosesASilentConnection() throws Exception {
        LdlmLock lock = lockOfClaviger(client, 600);
        pass(100);
        fallSilent();
        pass(29);
        assertThat(lock.isLocked()).isTrue();
        pass(1);
        assertThat(lost).containsExactly("x SERVER_UNREACHABLE");
    }

    @Test
    void S7_aLockIsLostIfItsConnectionEnds_andNoServerConfirmsIt() throws Exception {
        LdlmLock lock = lockOfClaviger(client, 600);
        server.down(true);
        server.endConnection();
        time.advance(Duration.ofMillis(1));
        assertThat(lock.isLocked()).isFalse();
        assertThat(lost).containsExactly("x SESSION_LOST");
    }

    @Test
    void S17_aLockThatTheNextLeaderRenewsStaysHeld() throws Exception {
        LdlmLock lock = lockOfClaviger(client, 600);
        server.endConnection();
        pass(1_000);
        assertThat(lock.isLocked()).isTrue();
    }

    @Test
    void aGrantAfterALongWaitIsValid() {
        server.thenSayNothing();
        CompletableFuture<LdlmLock> waiting = client.lockAsync("x");
        pass(100);
        server.last().answer(grantWithToken(), server.connection());
        assertThat(waiting.join().validity()).hasSeconds(13);
    }

    @Test
    void noProbesAreSentIfNoLockDependsOnThem() throws Exception {
        LdlmLock original = client.lock("y");
        lockOfClaviger(client, 0).unlock();
        try (LdlmClient kept = client(LdlmClient.builder("localhost").locksOutliveConnection(true))) {
            LdlmLock outliving = lockOfClaviger(kept, 0);
            pass(100);
            assertThat(server.count("Renew")).isZero();
            assertThat(List.of(original.isLocked(), outliving.isLocked())).containsOnly(true);
        }
    }
}
