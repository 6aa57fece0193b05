package io.claviger.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.backend.LeaseLossListeners.FinalListener;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LockMetricsTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final LockClient client = LockClient.connect("local:metrics").withListener(new LockMetrics(registry));

    @AfterEach
    void close() {
        client.close();
    }

    private double gauge(String name, String kind) {
        return registry.get(name).tag("kind", kind).gauge().value();
    }

    private long count(String timer, String outcome) {
        return registry.get(timer).tag("outcome", outcome).timer().count();
    }

    @Test
    void waitingHoldingAndTheEndOfALockAreMeasured() throws Exception {
        Lease lease = client.lock("a").acquire();
        CompletableFuture<Lease> waiting = client.lock("a").acquireAsync();
        assertThat(client.lock("a").tryAcquire()).isEmpty();
        assertThat(client.lock("a").acquire(Duration.ofMillis(1))).isEmpty();
        assertThat(gauge("claviger.lock.active", "lock")).isEqualTo(1);
        assertThat(gauge("claviger.lock.waiting", "lock")).isEqualTo(1);
        waiting.cancel(true);
        lease.release();
        assertThat(gauge("claviger.lock.active", "lock")).isZero();
        assertThat(gauge("claviger.lock.waiting", "lock")).isZero();
        for (String outcome : List.of("granted", "busy", "timeout", "cancelled")) {
            assertThat(count("claviger.lock.acquire", outcome)).as(outcome).isEqualTo(1);
        }
        assertThat(count("claviger.lock.held", "released")).isEqualTo(1);
    }

    @Test
    void twoListenersCountOnceInEachPartOfAComposite() throws Exception {
        SimpleMeterRegistry second = new SimpleMeterRegistry();
        client.withListener(new LockMetrics(
                        new CompositeMeterRegistry().add(registry).add(second)))
                .withListener(new LockMetrics(registry))
                .lock("a")
                .acquire()
                .release();
        assertThat(count("claviger.lock.held", "released")).isOne();
        assertThat(second.get("claviger.lock.held").timer().count()).isOne();
    }

    /** Has the name of the real registry, and no version. */
    private static final class PrometheusMeterRegistry extends SimpleMeterRegistry {}

    @Test
    void aListenerWithNamesReplacesOneWithout_unlessTheRegistryMayDropItsMeters() throws Exception {
        SimpleMeterRegistry prometheus = new PrometheusMeterRegistry();
        CompositeMeterRegistry both = new CompositeMeterRegistry().add(registry).add(prometheus);
        client.withListener(new LockMetrics(both))
                .withListener(new LockMetrics(both, name -> true))
                .lock("a")
                .acquire()
                .release();
        assertThat(registry.get("claviger.lock.held").timers())
                .extracting(timer -> timer.getId().getTag("lock.name"))
                .containsExactly("a");
        assertThat(prometheus.get("claviger.lock.held").timers())
                .extracting(timer -> timer.getId().getTag("lock.name"))
                .containsExactlyInAnyOrder("a", null);
    }

    @Test
    void eachKindOfLockIsCountedApart() throws Exception {
        client.semaphore("s", 2).acquire();
        client.readWriteLock("r").readLock().acquire();
        client.readWriteLock("w").writeLock().acquire();
        for (String kind : List.of("semaphore", "read", "write")) {
            assertThat(gauge("claviger.lock.active", kind)).as(kind).isEqualTo(1);
        }
        assertThat(gauge("claviger.lock.active", "lock")).isZero();
    }

    @Test
    void theValidityIsThatOfTheLockThatEndsFirst() throws Exception {
        client.lock("a").acquire();
        assertThat(registry.get("claviger.lock.validity").gauge().value()).isNaN();
        client.lock("b", LockOptions.lease(Duration.ofMinutes(10))).acquire();
        client.lock("c", LockOptions.lease(Duration.ofMinutes(1))).acquire();
        assertThat(registry.get("claviger.lock.validity").gauge().value()).isBetween(30.0, 60.0);
    }

    @Test
    void aLossIsCountedWithItsReason() throws Exception {
        CountDownLatch lost = new CountDownLatch(1);
        Lease lease =
                client.lock("a", LockOptions.manualLease(Duration.ofHours(1))).acquire();
        // An ordinary listener would run beside that of the metrics.
        lease.onLost((FinalListener) reason -> lost.countDown());
        lease.renewAsync(Duration.ofMillis(10));
        lost.await();
        lease.close();
        assertThat(count("claviger.lock.held", "lost")).isEqualTo(1);
        assertThat(registry.get("claviger.lock.lost")
                        .tag("reason", "expired")
                        .counter()
                        .count())
                .isEqualTo(1);
    }

    @Test
    void manyNamesAddNoMeters() {
        List<Meter> before = null;
        for (int i = 0; i < 100_000; i++) {
            client.lock("name " + i).tryAcquire().orElseThrow().close();
            before = before == null ? registry.getMeters() : before;
        }
        assertThat(registry.getMeters()).hasSameSizeAs(before);
    }

    @Test
    void onlySelectedNamesBecomeTags() throws Exception {
        SimpleMeterRegistry named = new SimpleMeterRegistry();
        try (LockClient selective =
                LockClient.connect("local:names").withListener(new LockMetrics(named, "nightly"::equals))) {
            selective.runLocked("nightly", lease -> {});
            selective.runLocked("orders/1", lease -> {});
            selective.runLocked("orders/2", lease -> {});
        }
        assertThat(named.get("claviger.lock.held").timers())
                .extracting(timer -> timer.getId().getTag("lock.name") + " " + timer.count())
                .containsExactlyInAnyOrder("nightly 1", "other 2");
    }
}
