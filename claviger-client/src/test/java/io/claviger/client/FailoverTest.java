package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.ServerAddress;
import io.claviger.client.VirtualNetwork.VirtualClient;
import io.claviger.engine.LockMachine;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests clients of frozen, dead and slow nodes, in virtual time. */
class FailoverTest {
    private static final ServerAddress A = new ServerAddress("a", 1);
    private static final ServerAddress B = new ServerAddress("b", 1);
    private static final ServerAddress C = new ServerAddress("c", 1);
    private static final List<ServerAddress> NODES = List.of(A, B, C);
    private static final int STEP_MILLIS = 10;
    private static final int ELECTION_MILLIS = 1_500;

    private final VirtualNetwork network = new VirtualNetwork(new ArrayDeque<>(), DurableVirtualServer::new);
    private final DurableVirtualServer server = (DurableVirtualServer) network.server;

    private VirtualClient client(List<ServerAddress> servers) {
        return client(RemoteConfig.builder().servers(servers));
    }

    private VirtualClient client(RemoteConfig.Builder config) {
        VirtualClient client = network.unopened(config);
        CompletableFuture<Void> opened = client.backend.open();
        network.settle();
        assertThat(opened).isCompleted();
        return client;
    }

    private CompletableFuture<Lease> ask(VirtualClient client, String name, LockOptions options) {
        CompletableFuture<Lease> asked = client.locks.lock(name, options).acquireAsync();
        network.settle();
        return asked;
    }

    private Lease take(VirtualClient client, String name, LockOptions options) {
        CompletableFuture<Lease> asked = ask(client, name, options);
        assertThat(asked).isCompleted();
        return asked.join();
    }

    private static LockOptions lease(int seconds) {
        return LockOptions.lease(Duration.ofSeconds(seconds));
    }

    private void pass(int millis) {
        millisUntil(() -> false, millis);
    }

    /** Returns the time until a condition holds, or the limit. */
    private int millisUntil(BooleanSupplier condition, int limit) {
        int passed = 0;
        for (; passed < limit && !condition.getAsBoolean(); passed += STEP_MILLIS) {
            network.time.advance(Duration.ofMillis(STEP_MILLIS));
            network.settle();
        }
        return passed;
    }

    /** Freezes the leader A. The followers relay to it until they have elected another one. */
    private void freezeLeaderAndElect() {
        NODES.forEach(node -> network.freezeNode(node, true));
        pass(ELECTION_MILLIS);
        network.failOver(A);
        network.freezeNode(B, false);
        network.freezeNode(C, false);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 400", "0, 900", "1, 0", "1, 700", "2, 0", "2, 400", "2, 900"})
    void L7_anIdleWaiterFollowsTheNewLeader_alsoBehindAFollower(int first, int phaseMillis) {
        Lease held = take(client(List.of(B)), "x", LockOptions.DEFAULT);
        VirtualClient waiter =
                client(List.of(NODES.get(first), NODES.get((first + 1) % 3), NODES.get((first + 2) % 3)));
        CompletableFuture<Lease> waiting = ask(waiter, "x", LockOptions.DEFAULT);
        pass(6_000 + phaseMillis);
        freezeLeaderAndElect();
        held.releaseAsync();
        assertThat(ELECTION_MILLIS + millisUntil(waiting::isDone, 20_000)).isLessThanOrEqualTo(3_500);
        assertThat(waiting).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 400, 800, 1_200, 1_600})
    void L7_aShortLeaseSurvivesAFrozenLeader(int phaseMillis) {
        Lease lease = take(client(NODES), "x", lease(5));
        pass(10_000 + phaseMillis);
        freezeLeaderAndElect();
        pass(20_000);
        assertThat(lease.isValid()).isTrue();
    }

    @Test
    void L7_aRequestToAFrozenNodeIsAnsweredByAnotherOne_eachTime() {
        VirtualClient client = client(NODES);
        for (int round = 0; round < 6; round++) {
            pass(3_000);
            network.freezeNode(NODES.get(round % 3), true);
            CompletableFuture<Lease> asked = ask(client, "x" + round, LockOptions.DEFAULT);
            assertThat(millisUntil(asked::isDone, 20_000)).isBetween(1_000, 1_500);
            network.freezeNode(NODES.get(round % 3), false);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {700, 1_000, 1_300, 2_000})
    void L7_afterAKilledLeader_reconnectingAddsATenthOfASecond(int electionMillis) {
        VirtualClient client = client(NODES);
        NODES.forEach(node -> network.killNode(node, true));
        CompletableFuture<Lease> asked = ask(client, "x", LockOptions.DEFAULT);
        pass(electionMillis);
        network.killNode(C, false);
        assertThat(millisUntil(asked::isDone, 20_000)).isLessThanOrEqualTo(100);
    }

    @Test
    void L7_aNewClientLeavesAFrozenNode() {
        network.freezeNode(A, true);
        CompletableFuture<Void> opened =
                network.unopened(RemoteConfig.builder().servers(NODES)).backend.open();
        assertThat(millisUntil(opened::isDone, 20_000)).isLessThan(1_500);
        assertThat(opened).isCompleted();
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "3, 2", "1, 4", "3, 4"})
    void L10_aSlowDiskCausesNoReconnectionAndNoLoss(int nodes, int writeSeconds) {
        VirtualClient client = client(NODES.subList(0, nodes));
        Lease lease = take(client, "x", LockOptions.DEFAULT);
        network.onLoop(() -> server.slowDisk(Duration.ofSeconds(writeSeconds)));
        for (int i = 0; i < 6; i++) {
            // The question waits for the heartbeat before it, and the pings come after both.
            pass(5_500);
            CompletableFuture<?> question = client.backend.holders("x");
            millisUntil(question::isDone, 20_000);
            assertThat(question).isCompleted();
        }
        assertThat(lease.isValid()).isTrue();
        assertThat(client.connections).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void L10_aDelayedPasswordCheckCostsNoLock(int nodes) {
        VirtualClient client = client(NODES.subList(0, nodes));
        Lease lease = take(client, "x", lease(5));
        network.delayPasswords(Duration.ofSeconds(2));
        client.cut();
        pass(30_000);
        assertThat(lease.isValid()).isTrue();
        assertThat(client.connections).hasValue(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void L10_aSlowDiskDuringAReconnectionCostsNoLock(int nodes) {
        VirtualClient client = client(NODES.subList(0, nodes));
        Lease lease = take(client, "x", LockOptions.DEFAULT);
        network.onLoop(() -> server.slowDisk(Duration.ofSeconds(2)));
        network.delayPasswords(Duration.ofSeconds(2));
        client.cut();
        pass(30_000);
        assertThat(lease.isValid()).isTrue();
        assertThat(client.connections).hasValue(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void L10_aPauseOfAllServersCostsNoLockAndFewConnections(int nodes) {
        VirtualClient client = client(NODES.subList(0, nodes));
        Lease lease = take(client, "x", LockOptions.DEFAULT);
        pass(4_900);
        NODES.forEach(node -> network.freezeNode(node, true));
        pass(9_000);
        NODES.forEach(node -> network.freezeNode(node, false));
        pass(30_000);
        assertThat(lease.isValid()).isTrue();
        assertThat(client.connections).hasValueLessThanOrEqualTo(7);
    }

    @Test
    void L7_aNewClientLeavesTwoFrozenNodes() {
        network.freezeNode(A, true);
        network.freezeNode(B, true);
        CompletableFuture<Void> opened =
                network.unopened(RemoteConfig.builder().servers(NODES)).backend.open();
        assertThat(millisUntil(opened::isDone, 20_000)).isLessThan(3_500);
        assertThat(opened).isCompleted();
    }

    @Test
    void idleClientsWriteOnlyTheirHeartbeats_andAHolderSendsNothingElse() {
        VirtualClient holder = client(NODES);
        take(holder, "x", LockOptions.DEFAULT);
        CompletableFuture<Lease> waiting = ask(client(NODES), "x", LockOptions.DEFAULT);
        pass(1_000);
        int writes = server.writes();
        int frames = holder.framesSent.get();
        pass(60_000);
        assertThat(waiting).isNotDone();
        assertThat(server.writes() - writes).isEqualTo(12);
        assertThat(holder.framesSent.get() - frames).isEqualTo(12);
    }

    @Test
    void aPausedClientDoesNotBlameTheServer() {
        take(client(NODES), "x", LockOptions.DEFAULT);
        VirtualClient waiter = client(NODES);
        CompletableFuture<Lease> waiting = ask(waiter, "x", LockOptions.DEFAULT);
        waiter.holdUp(true);
        pass(1_000);
        waiter.freeze(true);
        pass(5_000);
        waiter.freeze(false);
        waiter.holdUp(false);
        pass(5_000);
        assertThat(waiting).isNotDone();
        assertThat(waiter.connections).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void S18_aHolderThatIsBoundToItsConnectionSurvivesAPause_andGivesUpLongBeforeTheNextGrant(int nodes) {
        VirtualClient bound =
                client(RemoteConfig.builder().servers(NODES.subList(0, nodes)).sessionTtl(Duration.ZERO));
        Lease lease = take(bound, "x", LockOptions.DEFAULT);
        List<LossReason> losses = VirtualFixture.losses(lease);
        pass(5_000);
        network.freezeNode(A, true);
        pass(10_000);
        network.freezeNode(A, false);
        pass(5_000);
        assertThat(lease.isValid()).isTrue();

        network.freezeNode(A, true);
        network.failOver(A);
        assertThat(millisUntil(() -> !lease.isValid(), 60_000)).isLessThanOrEqualTo(13_000);
        assertThat(losses).hasSize(1);
        pass(6_000);
        assertThat(network.look(LockMachine::lockCount)).isOne();
    }
}
