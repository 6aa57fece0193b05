package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.MultiLease;
import io.claviger.MultiLock;
import io.claviger.election.LeaderElection;
import io.claviger.election.Leadership;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests which leases the fences see without a registration. */
class AcquiredLeaseTest {
    private final LockClient client = LockClient.connect("local:acquired-lease-test");

    @AfterEach
    void close() {
        client.close();
    }

    private static List<String> fences() {
        return Fence.current().stream().map(Fence::name).toList();
    }

    @Test
    void eachBlockingRequestIsFencedUntilItsLeaseEnds() throws InterruptedException {
        Lease tried = client.lock("a").tryAcquire().orElseThrow();
        Lease limited = client.lock("b", LockOptions.atMost(Duration.ofHours(1)))
                .acquire(Duration.ofHours(1))
                .orElseThrow();
        Lease item = client.pool("c", List.of("x")).acquire();
        MultiLease both = MultiLock.of(client.lock("d"), client.lock("e")).acquire();
        Lock view = client.lock("f").asJavaLock();
        view.lock();
        try {
            assertThat(fences()).containsExactly("a", "b", item.name(), "d", "e", "f");
        } finally {
            view.unlock();
        }

        CompletableFuture.runAsync(tried::close).join();
        Lease adopted = client.adopt(limited.handOff());
        item.release();
        both.close();
        assertThat(fences()).containsExactly("b");
        adopted.close();
        assertThat(fences()).isEmpty();
    }

    @Test
    void aLeaseThatIsRegisteredInAnotherThreadLeavesItsOwn() throws InterruptedException {
        try (Lease lease = client.lock("a").acquire()) {
            CompletableFuture.runAsync(() -> CurrentLeases.run(
                            lease, held -> assertThat(fences()).containsExactly("a")))
                    .join();
            assertThat(fences()).isEmpty();
        }
    }

    @Test
    void asynchronousRequestsAndPermitsAreNotFenced() throws InterruptedException {
        List<AutoCloseable> held = List.of(
                client.lock("a").acquireAsync().join(), client.semaphore("b", 2).acquire());
        assertThat(fences()).as("under %s", held).isEmpty();
    }

    @Test
    void aLeaderIsFencedWithItsOldToken_untilItClosesItsLeadership() throws InterruptedException {
        LockClient first = LockClient.connect("local:acquired-lease-test");
        try (Leadership old = LeaderElection.of(first, "scheduler", "me").campaign()) {
            first.close();
            assertThat(Fence.current()).containsExactly(new Fence("scheduler", old.token()));
            CompletableFuture.runAsync(() -> CurrentLeases.run(
                            old.lease(), _ -> assertThat(fences()).containsExactly("scheduler")))
                    .join();
        }
        assertThat(fences()).isEmpty();
    }

    @Test
    void aManualLeaseMayBeLeftToExpire() throws InterruptedException {
        LockOptions manual = LockOptions.manualLease(Duration.ofHours(1));
        List<Lease> held = List.of(
                client.lock("a", manual).acquire(),
                client.adopt(client.lock("c", manual).acquire().handOff()),
                client.pool("b", List.of("x"), manual).acquire());
        assertThat(fences()).as("under %s", held).isEmpty();
    }

    @Test
    void aNewGrantReplacesALostOneThatWasNotClosed() throws InterruptedException {
        LockClient first = LockClient.connect("local:acquired-lease-test");
        Lease lost = first.lock("a").acquire();
        first.close();
        assertThat(fences()).containsExactly("a");
        try (Lease next = client.lock("a").acquire()) {
            assertThat(lost.isValid()).isFalse();
            assertThat(Fence.current()).containsExactly(new Fence("a", next.token()));
        }
    }
}
