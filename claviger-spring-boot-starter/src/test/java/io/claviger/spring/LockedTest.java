package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.test.TestLocks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Lock;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Tests {@link Locked} with a real database and its transactions. */
@SpringBootTest(classes = LockedTest.Shop.class)
@Timeout(120)
@SuppressWarnings("LockNotBeforeTry") // The tests look at a lock between its calls.
class LockedTest {
    private static final String NAME = "order/7";
    private static final Duration LIFE = Duration.ofMinutes(10);
    private static final Order ORDER = new Order(7);

    @RegisterExtension
    static final TestLocks LOCKS = new TestLocks();

    @Autowired
    private Orders orders;

    @Autowired
    private Payments payments;

    @Autowired
    private ClavigerLockRegistry registry;

    @Autowired
    private JdbcClient database;

    @Autowired
    private TransactionTemplate transaction;

    record Order(int id) {}

    @EnableAsync
    @EnableAutoConfiguration
    @Configuration(proxyBeanMethods = false)
    static class Shop {
        @Bean
        LockClient locks() {
            return LOCKS.client();
        }

        @Bean
        Payments payments() {
            return ProxyFactory.getProxy(Payments.class, (MethodInterceptor) call -> isHeld());
        }

        @Bean
        Orders orders(JdbcClient database) {
            return new Orders(database);
        }
    }

    /** An interface that Spring implements, such as an HTTP client. */
    interface Payments {
        @Locked(NAME)
        boolean send();
    }

    static class Orders {
        private final JdbcClient database;
        private final List<Boolean> heldAtCommit = new ArrayList<>();

        Orders(JdbcClient database) {
            this.database = database;
        }

        @Transactional
        @Locked("order/{#order.id}")
        public void pay(Order order) {
            database.sql("INSERT INTO payment VALUES (?)").param(order.id()).update();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    heldAtCommit.add(isHeld());
                }
            });
        }

        public List<Boolean> heldAtCommit() {
            return heldAtCommit;
        }

        @Transactional
        @Locked("order/{#order.id}")
        public void payAndLoseLock(Order order, LossReason reason) {
            database.sql("INSERT INTO payment VALUES (?)").param(order.id()).update();
            LOCKS.lose(NAME, reason);
        }

        @Transactional
        @Locked("order/{#p0}")
        public void payAndWait(int order) throws InterruptedException {
            database.sql("INSERT INTO payment VALUES (?)").param(order).update();
            CompletableFuture.runAsync(() -> LOCKS.lose(NAME, LossReason.EXPIRED));
            new CountDownLatch(1).await();
        }

        @Locked(NAME)
        public CompletableFuture<String> later(CompletableFuture<String> result) {
            return result;
        }

        @Locked(NAME)
        public void around(Runnable task) {
            task.run();
        }

        @Async
        @Locked(NAME)
        public void inBackground(CountDownLatch begun, CountDownLatch end) throws InterruptedException {
            begun.countDown();
            end.await();
        }

        @Locked(NAME)
        public Mono<String> mono(Mono<String> result) {
            return result;
        }

        @Locked(value = NAME, skip = true)
        public Flux<String> flux(Flux<String> result) {
            return result;
        }

        @Locked(NAME)
        public void fail() {
            throw new IllegalStateException("out of stock");
        }

        @Locked(NAME)
        public boolean locksAgain(LockRegistry<?> registry) {
            Lock lock = registry.obtain(NAME);
            boolean locked = lock.tryLock();
            lock.unlock();
            return locked && isHeld();
        }

        @Locked(NAME)
        public boolean holds() {
            return isHeld();
        }

        @Locked(value = NAME, skip = true, atLeast = "10m")
        public Optional<String> once() {
            return Optional.of("ran");
        }

        @Locked(value = NAME, maxWait = "0s")
        public String atOnce() {
            return "ran";
        }

        @Locked(value = NAME, mode = Locked.Mode.READ)
        public int read() {
            return LOCKS.client().holders(NAME).get(0).permits();
        }

        @Locked(value = NAME, mode = Locked.Mode.WRITE)
        public int write() {
            return LOCKS.client().holders(NAME).get(0).permits();
        }

        @Locked(value = NAME, capacity = 3, permits = 2, lease = "1m")
        public int twoOfThree() {
            return LOCKS.client().holders(NAME).get(0).permits();
        }
    }

    private static boolean isHeld() {
        return !LOCKS.client().holders(NAME).isEmpty();
    }

    private int payments() {
        return database.sql("SELECT count(*) FROM payment").query(Integer.class).single();
    }

    @BeforeEach
    void emptyTable() {
        database.sql("CREATE TABLE IF NOT EXISTS payment (id INT)").update();
        database.sql("DELETE FROM payment").update();
    }

    @Test
    void theLockIsReleasedAfterTheCommit() {
        orders.pay(ORDER);
        assertThat(orders.heldAtCommit()).contains(true).doesNotContain(false);
        assertThat(isHeld()).isFalse();
        assertThat(payments()).isEqualTo(1);
    }

    @Test
    void theLockIsHeldUntilTheTransactionOfACallerHasEnded() {
        transaction.executeWithoutResult(status -> {
            orders.pay(ORDER);
            assertThat(isHeld()).isTrue();
            // The same thread does not wait for itself.
            orders.pay(ORDER);
            status.setRollbackOnly();
        });
        assertThat(isHeld()).isFalse();
        assertThat(payments()).isZero();
    }

    @Test
    void aTransactionIsRolledBackIfItsLockIsLostAfterTheMethod() {
        assertThatThrownBy(() -> transaction.executeWithoutResult(status -> {
                    orders.pay(ORDER);
                    LOCKS.lose(NAME, LossReason.SESSION_LOST);
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(payments()).isZero();
    }

    @Test
    void aLossInterruptsTheMethodAndRollsBack() {
        assertThatThrownBy(() -> orders.payAndWait(7)).isInstanceOf(LeaseLostException.class);
        assertThat(payments()).isZero();
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }

    @Test
    void aLossRollsBackEvenIfTheMethodDoesNotNotice() {
        assertThatThrownBy(() -> orders.payAndLoseLock(ORDER, LossReason.REVOKED))
                .isInstanceOfSatisfying(
                        LeaseLostException.class,
                        lost -> assertThat(lost.reason()).isEqualTo(LossReason.REVOKED));
        assertThat(payments()).isZero();
    }

    @Test
    void anAsynchronousResultKeepsTheLockUntilItIsComplete() {
        CompletableFuture<String> result = new CompletableFuture<>();
        CompletableFuture<String> later = orders.later(result);
        assertThat(isHeld()).isTrue();
        result.complete("done");
        assertThat(isHeld()).isFalse();
        assertThat(later).isCompletedWithValue("done");
    }

    @Test
    void S16_aFutureAndATransactionBothKeepTheLock() {
        CompletableFuture<String> work = new CompletableFuture<>();
        transaction.executeWithoutResult(status -> {
            assertThat(orders.later(CompletableFuture.completedFuture("a"))).isCompletedWithValue("a");
            assertThat(isHeld()).isTrue();
            orders.later(work);
        });
        assertThat(isHeld()).isTrue();
        work.complete("done");
        assertThat(isHeld()).isFalse();
    }

    @Test
    void S16_theFutureOfANestedCallOutlastsTheOuterCall() throws InterruptedException {
        CompletableFuture<String> first = new CompletableFuture<>();
        orders.around(() -> orders.later(first));
        assertThat(isHeld()).isTrue();
        first.complete("done");
        assertThat(isHeld()).isFalse();

        CompletableFuture<String> second = new CompletableFuture<>();
        registry.executeLocked(NAME, () -> orders.later(second));
        assertThat(isHeld()).isTrue();
        second.complete("done");
        assertThat(isHeld()).isFalse();
    }

    @Test
    void S16_aRegistryLockOutlastsTheMethodThatTookIt() {
        orders.around(() -> registry.obtain(NAME).lock());
        assertThat(isHeld()).isTrue();
        registry.obtain(NAME).unlock();
        assertThat(isHeld()).isFalse();
    }

    @Test
    void aRegistryLockThatOutlastsItsMethodEndsWithItsTimeToLive() {
        orders.around(() -> registry.obtain(NAME).lock(LIFE));
        LOCKS.advance(LIFE.dividedBy(2));
        registry.renewLock(NAME, LIFE.multipliedBy(2));
        LOCKS.advance(LIFE);
        assertThat(isHeld()).isTrue();
        LOCKS.advance(LIFE);
        assertThat(isHeld()).isFalse();
        assertThat(CurrentLeases.get()).isEmpty();
        assertThatThrownBy(registry.obtain(NAME)::unlock).isInstanceOf(ConcurrentModificationException.class);
    }

    @Test
    void anExpiredRegistryLockLeavesNothingInItsThread() throws InterruptedException {
        for (int round = 1; round <= 3; round++) {
            assertThat(registry.obtain(NAME).tryLock(LIFE, LIFE)).isTrue();
            assertThat(isHeld()).isTrue();
            LOCKS.advance(LIFE);
            assertThat(CurrentLeases.get()).isEmpty();
            insert(transaction);
            assertThat(payments()).isEqualTo(round);
            assertThat(orders.holds()).isTrue();
        }
    }

    @Test
    void aRegistryLockThatExpiresFailsTheOpenTransactionButNoLaterOne() {
        TransactionTemplate separate =
                new TransactionTemplate(Objects.requireNonNull(transaction.getTransactionManager()));
        separate.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);
        registry.obtain(NAME).lock(LIFE);
        assertThatThrownBy(() -> transaction.executeWithoutResult(status -> {
                    insert(transaction);
                    LOCKS.advance(LIFE);
                    insert(separate);
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(payments()).isEqualTo(1);
    }

    @Test
    void aSecondGrantDoesNotSaveTheTransactionOfAnExpiredOne() {
        assertThatThrownBy(() -> transaction.executeWithoutResult(status -> {
                    registry.obtain(NAME).lock(LIFE);
                    insert(transaction);
                    LOCKS.advance(LIFE);
                    registry.obtain(NAME).lock(LIFE);
                    registry.obtain(NAME).unlock();
                }))
                .isInstanceOf(LeaseLostException.class);
        assertThat(payments()).isZero();
    }

    @Test
    void aLostLockFailsEveryLaterTransactionOfItsTask() {
        Runnable task = () -> {
            LOCKS.lose(NAME, LossReason.EXPIRED);
            Thread.interrupted();
            assertThatThrownBy(() -> insert(transaction)).isInstanceOf(LeaseLostException.class);
        };
        assertThatThrownBy(() -> orders.around(task)).isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(() -> LOCKS.client().runLocked(NAME, lease -> task.run()))
                .isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(() -> registry.executeLocked(NAME, task::run))
                .isInstanceOf(ConcurrentModificationException.class);
        assertThat(payments()).isZero();
        insert(transaction);
        assertThat(payments()).isEqualTo(1);
    }

    private void insert(TransactionTemplate in) {
        in.executeWithoutResult(
                status -> database.sql("INSERT INTO payment VALUES (1)").update());
    }

    @Test
    void aLossFailsAnAsynchronousResult() {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> result = orders.later(work);
        LOCKS.lose(NAME, LossReason.EXPIRED);
        assertThat(work).isCompletedExceptionally();
        assertThat(result).isCompletedExceptionally();
        assertThatThrownBy(result::join).hasCauseInstanceOf(LeaseLostException.class);
    }

    @Test
    void aLossCancelsAMonoAndAFlux() {
        for (Mono<?> locked :
                List.of(orders.mono(Mono.never()), orders.flux(Flux.never()).collectList())) {
            CompletableFuture<?> running = locked.toFuture();
            LOCKS.lose(NAME, LossReason.REVOKED);
            assertThatThrownBy(running::join).hasCauseInstanceOf(LeaseLostException.class);
        }
    }

    @Test
    void theMethodOfAnInterfaceIsLocked() {
        assertThat(payments.send()).isTrue();
    }

    @Test
    void aFailedMethodReleasesItsLock() {
        assertThatThrownBy(orders::fail)
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("out of stock");
        assertThat(isHeld()).isFalse();
    }

    @Test
    void aLockRegistryKnowsTheLockOfTheMethod() {
        assertThat(orders.locksAgain(registry)).isTrue();
        assertThat(isHeld()).isFalse();
    }

    @Test
    void anAsyncMethodHoldsTheLockInItsOwnThread() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        orders.inBackground(begun, end);
        begun.await();
        assertThat(isHeld()).isTrue();
        end.countDown();
        LOCKS.client().lock(NAME).acquire().release();
    }

    @Test
    void aMonoHoldsTheLockWhileItRuns() {
        Sinks.One<String> result = Sinks.one();
        Mono<String> locked = orders.mono(result.asMono());
        assertThat(isHeld()).isFalse();
        CompletableFuture<String> running = locked.toFuture();
        assertThat(isHeld()).isTrue();
        result.tryEmitValue("done").orThrow();
        assertThat(running.join()).isEqualTo("done");
        assertThat(isHeld()).isFalse();
    }

    @Test
    void aFluxIsEmptyIfItIsSkipped() throws InterruptedException {
        Flux<String> locked = orders.flux(Flux.just("a", "b"));
        assertThat(locked.collectList().block()).containsExactly("a", "b");
        try (Lease taken = LOCKS.client().lock(NAME).acquire()) {
            assertThat(taken.isValid()).isTrue();
            assertThat(locked.collectList().block()).isEmpty();
        }
        assertThat(locked.collectList().block()).containsExactly("a", "b");
    }

    @Test
    void aMethodHoldsItsLock() {
        assertThat(orders.holds()).isTrue();
    }

    @Test
    void aJobRunsOnceInItsMinimumTime() {
        assertThat(orders.once()).contains("ran");
        assertThat(orders.once()).isEmpty();
        LOCKS.advance(Duration.ofMinutes(10));
        assertThat(orders.once()).contains("ran");
        LOCKS.advance(Duration.ofMinutes(10));
    }

    @Test
    void aTakenLockIsToldByAnException() throws InterruptedException {
        assertThat(orders.atOnce()).isEqualTo("ran");
        try (Lease taken = LOCKS.client().lock(NAME).acquire()) {
            assertThat(taken.isValid()).isTrue();
            assertThatThrownBy(orders::atOnce)
                    .isInstanceOf(LockBusyException.class)
                    .hasMessage("the lock 'order/7' is taken");
            Thread.currentThread().interrupt();
            assertThatThrownBy(orders::holds)
                    .isInstanceOf(LockBusyException.class)
                    .hasMessage("interrupted while waiting for the lock 'order/7'");
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void readersWritersAndPermits() {
        assertThat(orders.read()).isEqualTo(1);
        assertThat(orders.write()).isEqualTo(Integer.MAX_VALUE);
        assertThat(orders.twoOfThree()).isEqualTo(2);
    }
}
