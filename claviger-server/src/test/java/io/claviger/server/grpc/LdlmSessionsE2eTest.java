package io.claviger.server.grpc;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import io.claviger.engine.SessionView;
import io.claviger.fixtures.Seed;
import io.claviger.fixtures.server.TestServer;
import io.claviger.protocol.ldlm.LDLMGrpc;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.protocol.ldlm.TryLockRequest;
import io.claviger.protocol.ldlm.UnlockRequest;
import io.claviger.server.LdlmConfig;
import io.claviger.testkit.Effort;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the end of a connection, which is a session: its locks are released and its requests withdrawn. */
@Tag("random")
class LdlmSessionsE2eTest {
    private static final int DISCONNECTS = Effort.times(100);
    private static final int CLIENTS = 50;
    private static final int CALLS = 60;

    @Test
    void L3_aConnectionThatEndsUnlocksAndPassesOn() throws Exception {
        try (TestServer server = server(false)) {
            LdlmClient first = new LdlmClient(server.channel());
            LdlmClient second = new LdlmClient(server.channel());
            long token = first.tryLock("a").getFencingToken();
            second.tryLock("other");
            ListenableFuture<LockResponse> waiter =
                    second.lockLater(LockRequest.newBuilder().setName("a"));
            await().until(() -> server.waiters("a") == 1);
            first.close();
            LockResponse next = waiter.get(20, TimeUnit.SECONDS);
            assertThat(next.getLocked()).isTrue();
            assertThat(next.getFencingToken()).isGreaterThan(token);
            assertThat(holders(server)).as("and the other's stays").isEqualTo(2);
        }
    }

    @Test
    void S9_aWaiterThatIsGoneIsNeverGranted() {
        try (TestServer server = server(false)) {
            LdlmClient holder = new LdlmClient(server.channel());
            LdlmClient waiter = new LdlmClient(server.channel());
            String key = holder.tryLock("a").getKey();
            waiter.lockLater(LockRequest.newBuilder().setName("a"));
            await().until(() -> server.waiters("a") == 1);
            waiter.close();
            await().until(() -> server.waiters("a") == 0);
            assertThat(holder.unlock("a", key).getUnlocked()).isTrue();
            assertThat(holder.tryLock("a").getLocked()).isTrue();
        }
    }

    @Test
    void S9_anUnlockWithdrawsTheWaiterWithItsKey() throws Exception {
        try (TestServer server = server(true)) {
            LdlmClient holder = new LdlmClient(server.channel());
            String held = holder.tryLock("a").getKey();
            LockRequest.Builder request = LockRequest.newBuilder()
                    .setName("a")
                    .setKey(UUID.randomUUID().toString());
            var waiting = new LdlmClient(server.channel()).lockLater(request);
            await().until(() -> server.waiters("a") == 1);

            new LdlmClient(server.channel()).unlock("a", request.getKey());
            assertThat(waiting.get(20, TimeUnit.SECONDS).getLocked()).isFalse();
            holder.unlock("a", held);
            assertThat(holder.lock(request).getLocked())
                    .as("lock and key are free")
                    .isTrue();
        }
    }

    @Test
    void twoClientsOfOneProcessAreTwoSessions() {
        try (TestServer server = server(false)) {
            LdlmClient one = new LdlmClient(server.channel());
            LdlmClient two = new LdlmClient(server.channel());
            one.tryLock("one");
            two.tryLock("two");
            one.close();
            await().until(() -> holders(server) == 1);
            assertThat(two.tryLock("two").getLocked()).isFalse();
            assertThat(sessions(server)).singleElement().asString().startsWith("LDLM client 127.0.0.1:");
        }
    }

    @Test
    void aConnectionThatAsksForNoLockIsNoSession() {
        try (TestServer server = server(false)) {
            assertThat(sessions(server)).isEmpty();
        }
    }

    @Test
    void locksThatAreKeptStayVisibleRenewableAndReleasable() {
        try (TestServer server = server(true)) {
            LdlmClient first = new LdlmClient(server.channel());
            LdlmClient second = new LdlmClient(server.channel());
            String kept = first.tryLock("kept").getKey();
            String leased = first.tryLock(
                            TryLockRequest.newBuilder().setName("leased").setLockTimeoutSeconds(60))
                    .getKey();
            String waited = second.tryLock("waited").getKey();
            first.lockLater(LockRequest.newBuilder().setName("waited"));
            await().until(() -> server.waiters("waited") == 1);
            first.close();
            await().until(() -> server.waiters("waited") == 0);
            assertThat(second.tryLock("kept").getLocked()).isFalse();
            assertThat(second.renew("leased", leased, 60).getLocked()).isTrue();
            assertThat(second.unlock("leased", leased).getUnlocked()).isTrue();
            assertThat(second.unlock("kept", kept).getUnlocked()).isTrue();
            assertThat(second.unlock("waited", waited).getUnlocked()).isTrue();
            assertThat(holders(server)).isZero();
            await().until(() -> sessions(server).size() == 1);
        }
    }

    @Test
    void aKeptLockEndsWithItsTimeout() {
        try (TestServer server = server(true)) {
            LdlmClient first = new LdlmClient(server.channel());
            first.tryLock(TryLockRequest.newBuilder().setName("leased").setLockTimeoutSeconds(1));
            first.close();
            await().until(() -> holders(server) == 0);
        }
    }

    /** Clients disconnect while their requests are pending. The server must continue, and no lock may stay held. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("full") // opens many connections
    @ExtendWith(Seed.class)
    void S5_noLockIsLeakedByDisconnectsWithRequestsInFlight(int eventLoops) throws Exception {
        SplittableRandom random = new SplittableRandom(Seed.VALUE);
        try (TestServer server = TestServer.builder()
                .grpc()
                .config(config -> config.eventLoops(eventLoops))
                .start()) {
            for (int round = 0; round < DISCONNECTS / CLIENTS; round++) {
                List<ManagedChannel> channels = new ArrayList<>();
                for (int i = 0; i < CLIENTS; i++) {
                    channels.add(server.channel());
                }
                for (ManagedChannel channel : channels) {
                    // Some clients disconnect before the connection is ready, and some during their calls.
                    call(channel, random);
                }
                for (ManagedChannel channel : channels) {
                    channel.shutdownNow();
                }
                for (ManagedChannel channel : channels) {
                    assertThat(channel.awaitTermination(20, TimeUnit.SECONDS)).isTrue();
                }
            }
            await().until(() -> holders(server) == 0 && server.admin().status().waiters() == 0);
            await().until(() -> sessions(server).isEmpty());
            assertThat(new LdlmClient(server.channel()).tryLock("n0").getLocked())
                    .isTrue();
        }
    }

    private static void call(ManagedChannel channel, SplittableRandom random) throws Exception {
        LDLMGrpc.LDLMFutureStub stub = LDLMGrpc.newFutureStub(channel);
        ListenableFuture<LockResponse> last = null;
        for (int i = 0; i < CALLS; i++) {
            String name = "n" + random.nextInt(20);
            switch (random.nextInt(3)) {
                case 0 ->
                    last = stub.tryLock(
                            TryLockRequest.newBuilder().setName(name).build());
                case 1 -> stub.lock(LockRequest.newBuilder().setName(name).build());
                default ->
                    stub.unlock(UnlockRequest.newBuilder()
                            .setName(name)
                            .setKey(name)
                            .build());
            }
        }
        if (last != null && random.nextBoolean()) {
            last.get(20, TimeUnit.SECONDS);
        }
    }

    private static TestServer server(boolean keeping) {
        return TestServer.builder()
                .grpc()
                .ldlm(LdlmConfig.DEFAULT.withKeepOnDisconnect(keeping))
                .start();
    }

    private static int holders(TestServer server) {
        return server.admin().status().holders();
    }

    private static List<String> sessions(TestServer server) {
        return server.admin().sessions().stream().map(SessionView::label).toList();
    }
}
