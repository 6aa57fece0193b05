package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Command;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.local.LocalLockSpace;
import io.claviger.test.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** Tests the notices of a space with many threads. Each must arrive once, in the machine's order, and at one observer at a time. */
class LocalSpaceDeliveryTest {
    private static final int THREADS = 4;
    private static final int ROUNDS = 5_000;

    /** In these rounds, the holder waits until the other threads are queued. */
    private static final int CONTENDED_EVERY = 50;

    private static final Origin ORIGIN = Origin.unnumbered(1);

    private final LocalLockSpace space = new LocalLockSpace(new VirtualTime(), 0, 42);
    private final CyclicBarrier allHaveAsked = new CyclicBarrier(THREADS);
    private final AtomicInteger inside = new AtomicInteger();
    private final AtomicInteger together = new AtomicInteger();
    private final AtomicInteger queued = new AtomicInteger();

    /** Not thread-safe on purpose: the test checks that only one observer at a time writes to it. */
    private final List<Long> tokens = new ArrayList<>();

    @Test
    void everyNoticeArrivesOnceAndInOrder() throws Exception {
        space.addObserver(1, this::observe);
        space.submit(new Command.OpenSession(1, SessionKind.CONNECTION, 0, new OwnerKey(9, 9), "delivery"));
        CyclicBarrier roundEnd = new CyclicBarrier(THREADS, this::checkRound);
        List<FutureTask<Boolean>> workers = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            int thread = i;
            FutureTask<Boolean> worker = new FutureTask<>(() -> work(thread, roundEnd));
            workers.add(worker);
            new Thread(worker, "delivery-" + i).start();
        }
        for (FutureTask<Boolean> worker : workers) {
            worker.get();
        }
        assertThat(together).hasValue(0);
        assertThat(queued).hasValueGreaterThanOrEqualTo((THREADS - 1) * ROUNDS / CONTENDED_EVERY);
        assertThat(tokens).isSorted().doesNotHaveDuplicates().hasSize(queued.get());
        assertThat(space.query(machine -> machine.lock("name", 1)).stream()).isEmpty();
    }

    private boolean work(int thread, CyclicBarrier roundEnd) throws Exception {
        for (int i = 0; i < ROUNDS; i++) {
            OwnerKey key = new OwnerKey(thread, i);
            Event.Reply reply = space.submit(new Command.Acquire(ORIGIN, "name", key, 1, 1, 0, Waiting.QUEUE));
            if (reply instanceof Event.Queued) {
                queued.incrementAndGet();
            }
            if (i % CONTENDED_EVERY == 0) {
                allHaveAsked.await(60, TimeUnit.SECONDS);
            }
            while (space.submit(new Command.Release(ORIGIN, key)) instanceof Event.NotHeld) {
                LockSupport.parkNanos(1);
            }
            roundEnd.await(60, TimeUnit.SECONDS);
        }
        return true;
    }

    /** Checks the number of notices between two rounds. No thread delivers then, so a forgotten notice is detected. */
    private void checkRound() {
        if (tokens.size() != queued.get()) {
            throw new IllegalStateException(tokens.size() + " notices of " + queued + " have arrived");
        }
    }

    private void observe(Event.Notice notice, long appliedNanos) {
        if (inside.getAndIncrement() != 0) {
            together.incrementAndGet();
        }
        tokens.add(((Event.Granted) notice).token());
        inside.decrementAndGet();
    }
}
