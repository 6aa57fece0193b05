package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Capability;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.testkit.internal.ThreadProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.opentest4j.TestAbortedException;

/** The base of all contract tests: the backend, three clients and helper methods. */
abstract class ContractFixture {
    private static final int POLLS = 200;
    private static final long POLL_NANOS = 50_000;

    /** The longest time that passes without a look at the blocking calls, as a percentage of the lease. */
    private static final int STEP_PERCENT = 5;

    private final List<ThreadProgress> calls = new ArrayList<>();
    private final List<LockClient> clients = new ArrayList<>();
    private String run = "";

    ContractBackend backend;
    LockClient a;
    LockClient b;
    LockClient c;

    /**
     * Creates an empty space of locks. Only {@link LockClientContract} declares this abstract. After a new class in the
     * chain of contracts, japicmp would report an abstract method here as newly added.
     */
    protected ContractBackend openBackend() {
        throw new UnsupportedOperationException("extend LockClientContract");
    }

    @BeforeEach
    final void open() {
        // A new prefix for each test, even if one object runs all tests: unlike locks, records stay when their clients
        // are closed.
        run = UUID.randomUUID().toString();
        calls.clear();
        backend = openBackend();
        a = client();
        b = client();
        c = client();
    }

    @AfterEach
    final void close() {
        clients.forEach(LockClient::close);
        backend.close();
    }

    final LockClient client() {
        LockClient client = backend.open();
        clients.add(client);
        return client;
    }

    /** Returns a name that no other test uses, for backends that outlive a test. */
    final String name(String suffix) {
        return "contract/" + run + "/" + suffix;
    }

    final String name() {
        return name("lock");
    }

    final void assumeCapability(Capability capability) {
        if (!backend.capabilities().contains(capability)) {
            throw new TestAbortedException("skipped: this backend has no " + capability);
        }
    }

    /** Skips a test if the backend cannot let time pass, before the test leaves a lock that stays taken. */
    final void assumeTimeControl() {
        advance(0);
    }

    /** Returns options for a lease that is not renewed automatically. */
    final LockOptions manual() {
        return LockOptions.manualLease(backend.lease());
    }

    final Duration lease() {
        return backend.lease();
    }

    /** Lets a percentage of the lease pass. Each step begins when all blocking calls have returned or cannot continue. */
    final void advance(int percent) {
        settleWithCalls();
        int left = percent;
        do {
            int step = calls.isEmpty() ? left : Math.min(left, STEP_PERCENT);
            backend.advance(lease().multipliedBy(step).dividedBy(100));
            settleWithCalls();
            left -= step;
        } while (left > 0);
    }

    /**
     * Waits until nothing happens without time passing, neither in the backend nor in the thread of a blocking call. A call that
     * polls without a pause never stands still, so the wait ends with the backend's patience.
     */
    final void settleWithCalls() {
        long deadline = System.nanoTime() + backend.patience().toNanos();
        boolean progressed;
        do {
            calls.removeIf(ThreadProgress::hasEnded);
            backend.settle();
            progressed = false;
            for (ThreadProgress call : calls) {
                progressed |= call.awaitStandstill(backend.patience());
            }
        } while (progressed && System.nanoTime() - deadline < 0);
    }

    /** Acquires a lock that must be free once all effects of earlier calls have arrived. */
    final Lease take(DistributedLock lock) {
        backend.settle();
        Optional<Lease> lease = lock.tryAcquire();
        assertThat(lease).as("'%s' is free", lock.name()).isPresent();
        return lease.orElseThrow();
    }

    final void assertFree(DistributedLock lock) {
        take(lock).close();
    }

    final void assertTaken(DistributedLock lock) {
        backend.settle();
        Optional<Lease> lease = lock.tryAcquire();
        lease.ifPresent(Lease::close);
        assertThat(lease).as("'%s' is taken", lock.name()).isEmpty();
    }

    /** Requests a lock that is taken, and returns when the request is queued. */
    final CompletableFuture<Lease> queue(DistributedLock lock) {
        CompletableFuture<Lease> waiting = lock.acquireAsync();
        backend.settle();
        assertThat(waiting)
                .as("'%s' is taken, so the request waits", lock.name())
                .isNotDone();
        return waiting;
    }

    final void assertWaiting(Future<?> future) {
        backend.settle();
        assertThat(future.isDone()).as("still waiting").isFalse();
    }

    /**
     * Returns the result of a future that must complete without time passing. If the backend does not push grants, a little time may pass.
     */
    final <T> T await(Future<T> future) {
        advanceUntilDone(future);
        try {
            return future.get(backend.patience().toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException tooLate) {
            throw new AssertionError("nothing came within " + backend.patience(), tooLate);
        } catch (InterruptedException interrupted) {
            throw new AssertionError(interrupted);
        } catch (ExecutionException failed) {
            throw new AssertionError("failed instead of an answer: " + failed.getCause(), failed.getCause());
        }
    }

    /** Lets a little time pass until a future is done, if the backend does not push grants. */
    final void advanceUntilDone(Future<?> future) {
        if (future.isDone() || backend.capabilities().contains(Capability.PUSHED_GRANTS)) {
            return;
        }
        settleWithCalls();
        for (int i = 0; i < POLLS && !future.isDone(); i++) {
            if (!tryAdvance(STEP_PERCENT)) {
                return;
            }
        }
    }

    /** Lets time pass and returns true. Returns false if the backend uses real time, which passes by itself. */
    final boolean tryAdvance(int percent) {
        try {
            advance(percent);
            return true;
        } catch (TestAbortedException realTime) {
            return false;
        }
    }

    /** Returns the exception that a future failed with. */
    final Throwable failure(Future<?> future) {
        try {
            Object value = future.get(backend.patience().toNanos(), TimeUnit.NANOSECONDS);
            throw new AssertionError("succeeded instead of failing: " + value);
        } catch (ExecutionException failed) {
            return Objects.requireNonNull(failed.getCause());
        } catch (InterruptedException | TimeoutException none) {
            throw new AssertionError("neither a value nor a failure", none);
        }
    }

    /** Waits for an event that happens a moment later on another thread. */
    final void eventually(String what, Callable<Boolean> condition) {
        long deadline = System.nanoTime() + backend.patience().toNanos();
        try {
            while (!condition.call()) {
                assertThat(System.nanoTime() - deadline).as(what).isNegative();
                LockSupport.parkNanos(POLL_NANOS);
            }
        } catch (Exception failed) {
            throw new AssertionError(what, failed);
        }
    }

    /** A call that may block, on its own thread. Only the thread of the test starts calls and lets time pass. */
    final class BlockingCall<T> {
        final FutureTask<T> result;
        final Thread thread;

        BlockingCall(Callable<T> call) {
            result = new FutureTask<>(call);
            thread = new Thread(result, "contract-caller");
            thread.setDaemon(true);
            thread.start();
            calls.add(new ThreadProgress(thread));
        }
    }

    /**
     * Interrupts a call, and returns when the call has noticed. With a virtual clock, it would otherwise depend on the scheduler whether
     * the interrupt or the timeout comes first.
     */
    final void interrupt(BlockingCall<?> call) {
        call.thread.interrupt();
        eventually("the interrupt is noticed", () -> !call.thread.isAlive() || !call.thread.isInterrupted());
    }

    /** Starts a call that must block, and returns when it is waiting. */
    final <T> BlockingCall<T> blocked(Callable<T> call) {
        BlockingCall<T> blocking = new BlockingCall<>(call);
        settleWithCalls();
        assertThat(blocking.result.isDone()).as("the call waits").isFalse();
        return blocking;
    }

    /** Returns the result of a call that may block. */
    final <T> T call(Callable<T> call) {
        return await(new BlockingCall<>(call).result);
    }
}
