package io.claviger.client;

import static io.claviger.client.ClientConfigs.localhost;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.RejectedException;
import io.claviger.ServerAddress;
import io.claviger.UnavailableException;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.VirtualNetwork.VirtualClient;
import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.fixtures.RawSocket;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests clients of a durable server that has no room for a while. */
@Timeout(60)
class FullServerTest {
    private final VirtualNetwork network = new VirtualNetwork(new ArrayDeque<>(), DurableVirtualServer::new);

    private enum Full {
        DISK("disk is full"),
        MEMORY("memory"),
        CONNECTIONS("too many connections");

        final String cause;

        Full(String cause) {
            this.cause = cause;
        }
    }

    private void set(Full resource, boolean full) {
        switch (resource) {
            case DISK -> network.fullDisk(full);
            case MEMORY -> network.fullMemory(full);
            case CONNECTIONS -> network.connectionLimit(full);
        }
    }

    private VirtualClient open(RemoteConfig.Builder config) {
        VirtualClient client = network.unopened(config);
        client.backend.open();
        network.settle();
        return client;
    }

    private <T> T result(CompletableFuture<T> future) {
        network.advance(Duration.ofSeconds(2));
        assertThat(future).isCompleted();
        return future.join();
    }

    private Throwable failure(CompletableFuture<?> future) {
        network.advance(Duration.ofSeconds(8));
        assertThat(future).isCompletedExceptionally();
        return UserCallbacks.cause(catchThrowable(future::join));
    }

    private void assertNamesTheCauseAndRecovers(VirtualClient client, Full resource) {
        List<CompletableFuture<?>> calls = List.of(
                client.locks.lock("a").acquireAsync(),
                client.locks.lock("a").acquireAsync(Duration.ofSeconds(1)),
                client.locks.keyValues().putAsync("k", Value.text("v")),
                client.backend.holders("a"));
        for (CompletableFuture<?> call : calls) {
            assertThat(failure(call))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining(resource.cause)
                    .hasMessageNotContaining("no server could be reached");
        }
        set(resource, false);
        assertThat(result(client.locks.lock("a").acquireAsync()).isValid()).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"MEMORY", "CONNECTIONS"})
    void L9_aClientThatNeedsANewSessionNamesTheCause_andRecovers(Full resource) {
        VirtualClient client = open(RemoteConfig.builder());
        client.refuse(true);
        client.cut();
        network.advance(Duration.ofMinutes(1));
        set(resource, true);
        client.refuse(false);
        network.advance(Duration.ofMinutes(1));
        assertNamesTheCauseAndRecovers(client, resource);
    }

    @ParameterizedTest
    @EnumSource(names = {"MEMORY", "CONNECTIONS"})
    void L9_soDoesAClientThatConnectsOnFirstUse(Full resource) {
        set(resource, true);
        assertNamesTheCauseAndRecovers(open(RemoteConfig.builder().lazy(true)), resource);
    }

    @Test
    void connectingToAFullServerFailsWithTheCause() {
        network.fullMemory(true);
        assertThat(failure(network.unopened(RemoteConfig.builder()).backend.open()))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("memory");
    }

    @Test
    void L9_L20_aNewClientOfAFullDiskDeletesRecords_andIsToldWhyItGetsNothingNew() {
        result(open(RemoteConfig.builder()).locks.keyValues().putAsync("old", Value.text("v")));
        set(Full.DISK, true);
        VirtualClient client = open(RemoteConfig.builder());

        assertThat(result(client.locks.keyValues().deleteAsync("old"))).isTrue();
        for (CompletableFuture<?> call : List.of(
                client.locks.lock("a").acquireAsync(), client.locks.keyValues().putAsync("k", Value.text("v")))) {
            assertThat(failure(call)).isInstanceOf(RejectedException.class).hasMessageContaining(Full.DISK.cause);
        }

        set(Full.DISK, false);
        assertThat(result(client.locks.lock("a").acquireAsync()).isValid()).isTrue();
    }

    @Test
    void S8_K4_requestsThatAreRepeatedOnAFullDiskGetTheirFirstOutcome() {
        VirtualClient other = open(RemoteConfig.builder());
        VirtualClient client = open(RemoteConfig.builder());
        Lease held = result(other.locks.lock("a").acquireAsync());
        result(other.locks.lock("b").acquireAsync());
        CompletableFuture<Lease> granted = client.locks.lock("a").acquireAsync();
        CompletableFuture<Lease> waiting = client.locks.lock("b").acquireAsync();
        network.settle();
        client.lose(false, true);
        held.releaseAsync();
        CompletableFuture<?> put = client.locks.keyValues().putAsync("k", Value.text("v"));
        network.settle();

        network.fullDisk(true);
        client.lose(false, false);
        network.restart();
        assertThat(result(granted).isValid()).isTrue();
        assertThat(put).isCompleted();
        assertThat(waiting).isNotDone();
    }

    @Test
    void K4_aWriteWhoseSessionEndsBeforeItsRetryIsNotDenied() {
        VirtualClient client = open(RemoteConfig.builder());
        client.holdUp(true, false);
        CompletableFuture<?> put = client.locks.keyValues().putAsync("k", Value.text("v"));
        long session = network.look(machine -> machine.sessions().get(0).id());
        network.onLoop(() -> network.server.submit(new Command.EndSession(Origin.unnumbered(session))));
        network.settle();
        client.holdUp(false, false);
        assertThat(failure(put)).isInstanceOf(IndeterminateException.class);
    }

    @Test
    void aRefusedHandOffNamesTheCause() {
        Lease held = result(open(RemoteConfig.builder()).locks.lock("a").acquireAsync());
        network.fullDisk(true);
        assertThat(failure(held.handOffAsync(Duration.ofMinutes(1))))
                .isInstanceOf(LeaseLostException.class)
                .hasMessageContaining("disk is full");
    }

    @Test
    void L9_aConnectionThatIsCutInItsFirstFrameIsNoRefusal() {
        ByteBuffer part = ByteBuffer.allocate(8).putInt(20);
        assertThat(ConnectionErrors.closedByServer(new ServerAddress("localhost", 1), false, part)
                        .refused())
                .isFalse();
    }

    @Test
    void theConnectionLimitOfARealServerIsNamed() throws Exception {
        try (TestServer server = TestServer.builder().maxConnections(1).start()) {
            try (RawSocket only = new RawSocket(server.text())) {
                assertThat(only.send(".session\n").read()).isEqualTo('s');
                RemoteConfig client = RemoteConfig.builder()
                        .servers(List.of(localhost(server.text())))
                        .connectTimeout(Duration.ofSeconds(1))
                        .build();
                assertThatThrownBy(client::connectAdmin)
                        .isInstanceOf(UnavailableException.class)
                        .hasMessageContaining("has too many connections");
            }
        }
    }
}
