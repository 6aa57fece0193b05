package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.DeadlockException;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockListener;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.MultiLock;
import io.claviger.election.LeaderElection;
import io.claviger.spring.internal.advice.OpenTransactionTracker;
import io.claviger.test.TestLocks;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/** Nests the forms of locking in each other, in one thread. */
@SuppressWarnings("LockNotBeforeTry") // The tests look at a lock between its calls.
class NestedLocksTest {
    private static final Duration LIFE = Duration.ofHours(1);

    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final LockClient client = locks.client();
    private final AnnotationConfigApplicationContext context = LockedBeans.start(client, Methods.class);
    private final Methods methods = context.getBean(Methods.class);
    private final ClavigerLockRegistry registry = new ClavigerLockRegistry(client);
    private final DistributedLock lock = client.lock("a");
    private final Form view = form(lock.asReentrantLock());
    private final List<Form> reentrant = List.of(
            methods::mutex,
            form(registry.obtain("a")),
            form(new ClavigerLockRegistry(client).obtain("a")),
            view,
            form(client.withListener(request -> new LockListener.Use() {})
                    .lock("a")
                    .asReentrantLock()));

    interface Work {
        void run() throws Exception;
    }

    interface Form {
        void around(Work work) throws Exception;
    }

    static class Methods {
        @Locked("a")
        public void mutex(Work work) throws Exception {
            work.run();
        }

        @Locked(value = "a", mode = Locked.Mode.READ)
        public void read(Work work) throws Exception {
            work.run();
        }

        @Locked(value = "a", mode = Locked.Mode.WRITE)
        public void write(Work work) throws Exception {
            work.run();
        }

        @Locked(value = "a", mode = Locked.Mode.WRITE, skip = true)
        public Optional<String> tryWrite() {
            return Optional.of("written");
        }

        @Locked(value = "a", capacity = 3)
        public void oneOfThree(Work work) throws Exception {
            work.run();
        }

        @Locked(value = "a", capacity = 3, permits = 2)
        public void twoOfThree(Work work) throws Exception {
            work.run();
        }

        @Locked(value = "a", once = "v1")
        public void once(Work work) throws Exception {
            work.run();
        }
    }

    @AfterEach
    void close() {
        assertThat(client.holders("a")).isEmpty();
        context.close();
    }

    private static Form form(Lock lock) {
        return work -> {
            lock.lock();
            try {
                work.run();
            } finally {
                lock.unlock();
            }
        };
    }

    private void assertGrants(int count) {
        assertThat(client.holders("a")).hasSize(count);
        assertThat(CurrentLeases.get()).hasSize(count);
    }

    private static void assertRefused(Work call) {
        assertThatThrownBy(call::run)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("'a'", "for itself");
    }

    /** Asserts that a request reaches the backend and waits there. */
    private static void assertWaits(DistributedLock lock) {
        Thread.currentThread().interrupt();
        assertThatThrownBy(lock::acquire).isInstanceOf(InterruptedException.class);
    }

    @Test
    void R3_theReentrantFormsNestInEveryOrder() throws Exception {
        for (Form outer : reentrant) {
            for (Form middle : reentrant) {
                for (Form inner : reentrant) {
                    outer.around(() -> {
                        middle.around(() -> inner.around(() -> assertGrants(1)));
                        assertGrants(1);
                    });
                    assertGrants(0);
                }
            }
        }
    }

    @Test
    void R3_theLastFormReleases_andEachUnlocksOnlyItsOwnCalls() throws Exception {
        Lock ofView = lock.asReentrantLock();
        methods.mutex(() -> {
            assertThatThrownBy(ofView::unlock).isInstanceOf(IllegalMonitorStateException.class);
            ofView.lock();
        });
        assertThatThrownBy(registry.obtain("a")::unlock).isInstanceOf(IllegalMonitorStateException.class);
        registry.obtain("a").lock(LIFE);
        ofView.unlock();
        assertGrants(1);
        registry.obtain("a").unlock();
        assertGrants(0);
    }

    @Test
    void R3_aTransactionKeepsTheLockOfAViewInWhichAMethodHasRun() throws Exception {
        TransactionSynchronizationManager.initSynchronization();
        TransactionSynchronizationManager.setActualTransactionActive(true);
        try {
            view.around(() -> methods.mutex(() -> {}));
            assertGrants(1);
            view.around(() -> assertGrants(1));
            view.around(() -> assertRefused(lock::acquire));
            lock.acquire().close();
            assertGrants(1);
            TransactionSynchronizationUtils.triggerAfterCompletion(TransactionSynchronization.STATUS_COMMITTED);
        } finally {
            TransactionSynchronizationManager.clear();
        }
        assertGrants(0);
    }

    @Test
    void R3_aJobInsideOfAViewRunsOnce() throws Exception {
        List<String> runs = new ArrayList<>();
        view.around(() -> {
            methods.once(() -> {
                runs.add("first");
                view.around(() -> assertRefused(() -> methods.once(() -> runs.add("nested"))));
            });
            methods.once(() -> runs.add("second"));
            assertGrants(1);
        });
        assertThat(runs).containsExactly("first");
    }

    @Test
    void R3_theSameNameInAnotherClientIsAnotherLock() throws Exception {
        try (LockClient other = LockClient.connect("local:" + UUID.randomUUID())) {
            methods.mutex(() -> {
                form(new ClavigerLockRegistry(other).obtain("a"))
                        .around(() -> assertThat(other.holders("a")).hasSize(1));
                other.runLocked("a", lease -> assertThat(other.holders("a")).hasSize(1));
            });
        }
    }

    /** Returns a client that prefixes the names of its locks, and wraps them. */
    private LockClient wrapper(Supplier<String> prefix, boolean hasViews) {
        ClassLoader loader = getClass().getClassLoader();
        return (LockClient) Proxy.newProxyInstance(loader, new Class<?>[] {LockClient.class}, (self, method, args) -> {
            if (method.getName().equals("equals")) {
                return self == args[0];
            }
            if (!method.getName().equals("lock")) {
                return AopUtils.invokeJoinpointUsingReflection(client, method, args);
            }
            DistributedLock inner = client.lock(prefix.get() + args[0]);
            return Proxy.newProxyInstance(
                    loader,
                    new Class<?>[] {DistributedLock.class},
                    (wrapped, call, values) -> call.isDefault() && !hasViews
                            ? InvocationHandler.invokeDefault(wrapped, call, values)
                            : AopUtils.invokeJoinpointUsingReflection(inner, call, values));
        });
    }

    @Test
    void R3_aWrapperCountsAsTheLockBehindIt() throws Exception {
        StringBuilder tenant = new StringBuilder();
        Form wrapped = form(new ClavigerLockRegistry(wrapper(tenant::toString, true)).obtain("a"));
        methods.mutex(() -> wrapped.around(() -> {
            assertGrants(1);
            tenant.append("t/");
            wrapped.around(() -> assertThat(client.holders("t/a")).hasSize(1));
            assertThat(client.holders("t/a")).isEmpty();
        }));

        LockClient opaque = wrapper(() -> "", false);
        Form inner = form(new ClavigerLockRegistry(opaque).obtain("a"));
        form(new ClavigerLockRegistry(opaque).obtain("a")).around(() -> inner.around(() -> assertGrants(1)));
    }

    @Test
    void R3_aWriterCanReadButAReaderCannotWrite() throws Exception {
        DistributedLock read = client.readWriteLock("a").readLock();
        DistributedLock write = client.readWriteLock("a").writeLock();
        for (Form reader : List.<Form>of(methods::read, form(read.asReentrantLock()))) {
            for (Form writer : List.<Form>of(methods::write, form(write.asReentrantLock()))) {
                writer.around(() -> reader.around(() -> writer.around(() -> assertGrants(1))));
                writer.around(() -> assertRefused(read::acquire));
                reader.around(() -> assertRefused(() -> writer.around(() -> {})));
            }
            reader.around(() -> assertRefused(write::acquire));
            reader.around(() -> client.runLocked(read, lease -> assertGrants(2)));
        }
        methods.read(() -> assertThat(write.asReentrantLock().tryLock()).isFalse());
        form(read.asReentrantLock()).around(() -> assertThat(methods.tryWrite()).isEmpty());
        methods.read(() -> assertRefused(methods::tryWrite));
    }

    @Test
    void R3_noCallRunsWithFewerPermitsThanItAsksFor() throws Exception {
        DistributedLock one = client.semaphore("a", 3);
        Form all = form(client.semaphore("a", 3).permits(3).asReentrantLock());
        methods.twoOfThree(() -> form(one.asReentrantLock()).around(() -> {
            assertGrants(1);
            client.runLocked(one, lease -> assertRefused(one::acquire));
        }));
        methods.oneOfThree(() -> methods.twoOfThree(() -> assertGrants(2)));
        methods.oneOfThree(() -> assertRefused(() -> all.around(() -> {})));
    }

    @Test
    void R2_aLossInterruptsAMethodInsideOfEveryForm_andNoFormEntersAgain() {
        for (Form outer : reentrant) {
            List<Exception> interrupts = new ArrayList<>();
            Work losing = () -> {
                locks.lose("a", LossReason.REVOKED);
                for (Form inner : reentrant) {
                    assertThatThrownBy(() -> inner.around(() -> {})).isInstanceOf(LeaseLostException.class);
                }
                try {
                    new CountDownLatch(1).await();
                } catch (InterruptedException stopped) {
                    interrupts.add(stopped);
                }
            };
            assertThatThrownBy(() -> outer.around(() -> methods.mutex(losing)))
                    .hasStackTraceContaining("LeaseLostException");
            assertThat(interrupts).hasSize(1);
            assertGrants(0);
        }
    }

    @Test
    void R4_aWaitWithoutALimitForTheOwnLockFailsAtOnce() throws Exception {
        List<Form> notReentrant = List.of(
                work -> client.runLocked("a", lease -> work.run()),
                work -> client.callLocked("a", lease -> {
                    work.run();
                    return "done";
                }),
                work -> client.once("a", UUID.randomUUID().toString()).run(attempt -> work.run()));
        List<Form> all = new ArrayList<>(reentrant);
        all.addAll(notReentrant);
        try (Lease earlierName = client.lock("0").acquire()) {
            for (Form outer : all) {
                outer.around(() -> {
                    for (Form inner : reentrant.contains(outer) ? notReentrant : all) {
                        assertRefused(() -> inner.around(() -> {}));
                    }
                    assertRefused(lock::acquire);
                    assertRefused(lock.asJavaLock()::lock);
                    assertRefused(lock.asJavaLock()::lockInterruptibly);
                    assertRefused(MultiLock.of(client.lock(earlierName.name()), lock)::acquire);
                    assertRefused(LeaderElection.of(client, "a", "me")::campaign);
                    assertRefused(client.pool("a", List.of("x"))::acquire);
                    assertGrants(1);
                });
            }
        }
    }

    @Test
    void R4_aPoolRefusesOnlyAThreadThatHasAllItems() throws Exception {
        Supplier<DistributedLock> pool =
                () -> client.pool("a", List.of("x", "y")).asLock();
        Form first = form(pool.get().asReentrantLock());
        first.around(() -> first.around(() -> {
            assertGrants(1);
            form(pool.get().asReentrantLock()).around(() -> assertRefused(pool.get()::acquire));
        }));
    }

    @Test
    void R4_triesTimedWaitsAndAsynchronousCallsAreOrdinaryRequests() throws Exception {
        for (Form outer : reentrant) {
            List<CompletableFuture<Lease>> waiting = new ArrayList<>();
            outer.around(() -> {
                assertThat(lock.tryAcquire()).isEmpty();
                assertThat(lock.acquire(Duration.ZERO)).isEmpty();
                Thread.currentThread().interrupt();
                assertThatThrownBy(() -> lock.acquire(LIFE)).isInstanceOf(InterruptedException.class);
                waiting.add(lock.acquireAsync());
                assertThat(waiting.get(0)).isNotDone();
            });
            waiting.get(0).join().close();
        }
    }

    @Test
    void R4_aWaitThatCanEndIsNotRefused() throws Exception {
        registry.obtain("a").lock(LIFE);
        assertWaits(lock);
        methods.mutex(() -> assertRefused(lock::acquire));
        registry.obtain("a").unlock();
        try (Lease ofNoThread = lock.acquire()) {
            CurrentLeases.run(ofNoThread, lease -> assertWaits(lock));
        }
        client.runLocked(lock, lease -> {
            lease.release();
            lock.acquire().close();
        });
        DistributedLock ofActor = client.lock("a", LockOptions.DEFAULT.withActor("job"));
        form(ofActor.asReentrantLock())
                .around(() -> assertThatThrownBy(ofActor::acquire).isInstanceOf(DeadlockException.class));
    }

    private void workLongerThanTheLease() {
        locks.advance(LIFE.multipliedBy(3));
        assertGrants(1);
    }

    @Test
    void R5_aTimeToLiveDoesNotEndANestedCall() throws Exception {
        for (Form inner : reentrant) {
            registry.obtain("a").lock(LIFE);
            inner.around(this::workLongerThanTheLease);
            lock.acquire().close();
            assertThatThrownBy(registry.obtain("a")::unlock).hasCauseInstanceOf(LeaseLostException.class);
        }
    }

    @Test
    void R5_aNestedCallDoesNotProlongATimeToLive_whoseEndStillFailsTransactions() throws Exception {
        registry.obtain("a").lock(LIFE);
        OpenTransactionTracker.begin(this);
        locks.advance(LIFE.minusMinutes(20));
        view.around(() -> {});
        locks.advance(Duration.ofMinutes(19));
        OpenTransactionTracker.throwIfLost(this);
        locks.advance(Duration.ofMinutes(1));
        lock.acquire().close();
        assertThatThrownBy(() -> OpenTransactionTracker.throwIfLost(this)).isInstanceOf(LeaseLostException.class);
        OpenTransactionTracker.end(this);
    }

    @Test
    void R5_theManualLeaseOfAViewExpiresAfterTheNestedCall_andThenHindersNoOtherForm() throws Exception {
        Lock manual = client.lock("a", LockOptions.manualLease(LIFE)).asReentrantLock();
        for (Form inner : List.<Form>of(methods::mutex, form(registry.obtain("a")))) {
            manual.lock();
            inner.around(this::workLongerThanTheLease);
            locks.advance(LIFE);
            assertThat(client.holders("a")).isEmpty();
            inner.around(() -> assertThat(client.holders("a")).hasSize(1));
            assertThatThrownBy(manual::unlock).isInstanceOf(LeaseLostException.class);
        }
    }

    @Test
    void R4_aLockStaysTakenAfterItsTimeLimit_butNotAfterALoss() throws Exception {
        Lock limited = client.lock("a", LockOptions.DEFAULT.withAtMost(LIFE)).asReentrantLock();
        limited.lock();
        locks.advance(LIFE);
        assertRefused(lock::acquire);
        assertThatThrownBy(limited::unlock).isInstanceOf(LeaseLostException.class);

        limited.lock();
        locks.lose("a", LossReason.REVOKED);
        lock.acquire().close();
        assertThatThrownBy(limited::unlock).isInstanceOf(LeaseLostException.class);
    }
}
