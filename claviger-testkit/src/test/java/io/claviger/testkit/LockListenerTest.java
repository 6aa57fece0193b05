package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockListener;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.kv.Value;
import io.claviger.local.LocalBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests what a listener learns of a client, and which leases are current in a thread. */
class LockListenerTest {
    private final LocalContract locks = new LocalContract();
    private final List<String> told = new ArrayList<>();
    private final LockClient client = locks.open().withListener(request -> {
        told.add("requested " + request.name());
        return new Recorder();
    });

    private final class Recorder implements LockListener.Use {
        @Override
        public void granted(Lease lease) {
            told.add("granted " + lease.token());
        }

        @Override
        public void notGranted() {
            told.add("not granted");
        }

        @Override
        public void failed(Throwable failure) {
            told.add(failure.getClass().getSimpleName());
        }

        @Override
        public void released() {
            told.add("released");
        }

        @Override
        public void lost(LossReason reason) {
            told.add("lost " + reason);
        }
    }

    @Test
    void aUseBeginsWithARequestAndEndsOnce() {
        Lease lease = client.lock("a").tryAcquire().orElseThrow();
        assertThat(client.lock("a").tryAcquire()).isEmpty();
        lease.release();
        lease.close();
        assertThat(told)
                .containsExactly("requested a", "granted " + lease.token(), "requested a", "not granted", "released");
    }

    @Test
    void aLossIsReportedWithItsReason() {
        Lease lease = client.lock("a").tryAcquire().orElseThrow();
        locks.revoke("a");
        lease.close();
        assertThat(told).endsWith("lost " + LossReason.REVOKED).doesNotContain("released");
    }

    @Test
    void anExpiredLeaseCountsAsLost() {
        Lease lease = client.lock("a", LockOptions.manualLease(Duration.ofSeconds(1)))
                .tryAcquire()
                .orElseThrow();
        locks.advance(Duration.ofSeconds(2));
        lease.close();
        assertThat(told).endsWith("lost " + LossReason.EXPIRED);
    }

    @Test
    void aCancelledRequestIsReported_andWithdrawn() {
        Lease lease = client.lock("a").tryAcquire().orElseThrow();
        CompletableFuture<Lease> waiting = client.lock("a").acquireAsync();
        waiting.cancel(true);
        lease.release();
        assertThat(told).contains("CancellationException").endsWith("released");
        assertThat(client.lock("a").tryAcquire()).isPresent();
    }

    @Test
    void aRequestThatTheBackendRefusesAtOnceIsReported() {
        LockClient refusing = locks.open()
                .withListener(request -> {
                    throw new IllegalArgumentException("the lease is too short for this backend");
                })
                .withListener(request -> new Recorder());
        assertThatThrownBy(() -> refusing.lock("a").tryAcquire()).isInstanceOf(IllegalArgumentException.class);
        assertThat(told).containsExactly("IllegalArgumentException");
    }

    @Test
    void aHandOffEndsTheUse() {
        Lease lease = client.lock("a").tryAcquire().orElseThrow();
        assertThatThrownBy(() -> lease.handOff(Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
        assertThat(told).doesNotContain("released");
        lease.handOff();
        lease.close();
        assertThat(told).endsWith("released").containsOnlyOnce("released");
    }

    @Test
    void aHandOffEndsTheUseEvenIfItsFutureIsCancelled() {
        DelayedLockSpace far =
                new DelayedLockSpace(locks, 1, wire -> new LocalBackend(locks.space, wire.listeners(), () -> {}));
        try (LockClient distant = far.open().withListener(request -> new Recorder())) {
            Lease lease = distant.lock("a").tryAcquire().orElseThrow();
            lease.handOffAsync(Duration.ofMinutes(1)).cancel(true);
            assertThat(told).endsWith("released");
        } finally {
            far.close();
        }
    }

    @Test
    void aReportingLeaseGuardsRecords() {
        Lease lease = client.lock("a").tryAcquire().orElseThrow();
        client.keyValues().ifHolding(lease).put("k", Value.text("v"));
        assertThat(client.keyValues().get("k")).isPresent();
    }

    @Test
    void aFailingListenerDisturbsNoLock() {
        Thread.UncaughtExceptionHandler before = Thread.currentThread().getUncaughtExceptionHandler();
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> told.add(failure.getMessage()));
        try (LockClient failing = locks.open().withListener(request -> new LockListener.Use() {
            @Override
            public void granted(Lease lease) {
                throw new IllegalStateException("no disk");
            }
        })) {
            assertThat(failing.lock("a").tryAcquire()).isPresent();
        } finally {
            Thread.currentThread().setUncaughtExceptionHandler(before);
        }
        assertThat(told).containsExactly("no disk");
    }

    @Test
    void theLeasesOfATaskAreCurrentInItsThread() throws Exception {
        client.runLocked("a", outer -> {
            client.runLocked("b", inner -> assertThat(CurrentLeases.get()).containsExactly(outer, inner));
            assertThat(CurrentLeases.get()).containsExactly(outer);
            assertThat(CompletableFuture.supplyAsync(CurrentLeases::get).join()).isEmpty();
        });
        assertThat(CurrentLeases.get()).isEmpty();
    }
}
