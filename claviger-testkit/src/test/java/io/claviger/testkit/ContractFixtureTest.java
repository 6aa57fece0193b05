package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Capability;
import io.claviger.Lease;
import io.claviger.fixtures.Await;
import io.claviger.testkit.internal.ThreadProgress;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** Delays threads in the middle of their calls. Virtual time must wait for them. */
class ContractFixtureTest extends ContractFixture {
    private static final long DELAY_NANOS = 50_000_000;

    /** Without pushed grants, the fixture lets time pass while it awaits a result. */
    private final LocalContract locks = new LocalContract() {
        @Override
        public Set<Capability> capabilities() {
            return Set.of();
        }
    };

    @Override
    protected ContractBackend openBackend() {
        return locks;
    }

    private Duration now() {
        return Duration.ofNanos(locks.time.nanoTime());
    }

    private static void compute() {
        long start = System.nanoTime();
        while (System.nanoTime() - start < DELAY_NANOS) {
            Thread.onSpinWait();
        }
    }

    @Test
    void timeWaitsForAThreadThatTheAwaitedCallWaitsFor() {
        Lease lease = take(a.lock(name(), manual()));
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        BlockingCall<Boolean> waiting = blocked(released::join);
        BlockingCall<Boolean> releasing = new BlockingCall<>(() -> {
            compute();
            lease.close();
            return released.complete(true);
        });
        assertThat(await(waiting.result)).isTrue();
        assertThat(await(releasing.result)).isTrue();
        assertThat(now()).isZero();
    }

    @Test
    void timeWaitsForAThreadThatHasBeenWokenButDoesNotRunYet() {
        AtomicBoolean woken = new AtomicBoolean();
        BlockingCall<Duration> call = blocked(() -> {
            while (!woken.get()) {
                LockSupport.park();
            }
            return now();
        });
        // Without an unpark, the thread looks like one that has not got a CPU yet.
        woken.set(true);
        advance(100);
        LockSupport.unpark(call.thread);
        assertThat(await(call.result)).isZero();
    }

    @Test
    void aLongTimeWaitsForAThreadThatATimerHasWoken() {
        CompletableFuture<Boolean> due = new CompletableFuture<>();
        Duration half = lease().dividedBy(2);
        var unused = locks.time.schedule(() -> due.complete(true), half.toNanos());
        BlockingCall<Duration> call = blocked(() -> {
            due.join();
            compute();
            return now();
        });
        advance(300);
        assertThat(await(call.result)).isEqualTo(half);
        assertThat(now()).isEqualTo(lease().multipliedBy(3));
    }

    @Test
    void timeWaitsForAThreadThatSleeps() {
        Duration end = call(() -> {
            Await.await().pollDelay(Duration.ofNanos(DELAY_NANOS)).until(() -> true);
            return now();
        });
        assertThat(end).isZero();
    }

    @Test
    void timePassesForAThreadThatPolls() {
        assertThat(call(() -> Await.await().until(this::now, time -> !time.isZero())))
                .isPositive();
    }

    @Test
    void aThreadThatWaitsInSlicesMakesNoProgress() {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        AtomicInteger slices = new AtomicInteger();
        BlockingCall<Boolean> call = blocked(() -> {
            while (true) {
                try {
                    return end.get(5, TimeUnit.MILLISECONDS);
                } catch (TimeoutException again) {
                    slices.incrementAndGet();
                }
            }
        });
        ThreadProgress progress = new ThreadProgress(call.thread);
        assertThat(progress.awaitStandstill(backend.patience())).isTrue();
        int before = slices.get();
        eventually("a new slice", () -> slices.get() > before);
        assertThat(progress.awaitStandstill(backend.patience())).isFalse();
        end.complete(true);
        assertThat(await(call.result)).isTrue();
    }
}
