package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.UnreliableTableFixture.Party;
import io.claviger.kv.Value;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The holders of a semaphore share one item, so the transactions of each client conflict with the writes of all others. */
@SuppressWarnings("MemberName")
class BusySemaphoreTest {
    private final UnreliableTableFixture world = new UnreliableTableFixture(DynamoLayout.NATIVE);
    private int written;

    @AfterEach
    void close() {
        world.close();
    }

    private Party party(int number) {
        Party party = world.party(DynamoConfig.DEFAULT_LEASE);
        party.table().rough(0, number);
        return party;
    }

    private void keepWriting(LockClient client, Lease lease, String key) {
        client.keyValues().ifHolding(lease).putAsync(key, Value.text("x")).whenComplete((entry, failure) -> {
            written += failure == null ? 1 : 0;
            if (lease.isValid()) {
                keepWriting(client, lease, key);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 64})
    void K3_noHolderLosesItsPermitOrFailsToReleaseIt(int holders) {
        List<LockClient> clients =
                IntStream.range(0, holders).mapToObj(i -> party(i).client()).toList();
        List<Lease> leases = clients.stream()
                .map(client -> world.await(client.semaphore("s", holders).acquireAsync()))
                .toList();
        // Every fourth holder only locks.
        for (int i = 0; i < holders; i++) {
            for (int thread = 0; thread < i % 4; thread++) {
                keepWriting(clients.get(i), leases.get(i), i + "/" + thread);
            }
        }
        world.passSeconds(60);

        assertThat(leases).allMatch(Lease::isValid);
        assertThat(world.items.conflicts()).isGreaterThan(100);
        assertThat(written).isGreaterThan(500);
        for (int i = 0; i < holders; i += 4) {
            world.await(leases.get(i).releaseAsync());
        }
    }

    @Test
    void S22_hostsThatTryAPoolTogetherAllGetAnItem() {
        List<String> items = IntStream.range(0, 24).mapToObj(i -> "gpu" + i).toList();
        List<CompletableFuture<Optional<Lease>>> tries = IntStream.range(0, items.size())
                .mapToObj(i -> party(i).client().pool("gpus", items).asLock().tryAcquireAsync())
                .toList();

        assertThat(tries.stream().map(each -> world.await(each).orElseThrow().name()))
                .doesNotHaveDuplicates();
        assertThat(world.items.conflicts()).isPositive();
    }
}
