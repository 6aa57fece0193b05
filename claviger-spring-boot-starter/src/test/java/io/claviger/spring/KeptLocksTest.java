package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.MultiLock;
import io.claviger.UnavailableException;
import io.claviger.election.LeaderElection;
import io.claviger.spi.LockBackend;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import io.claviger.spring.internal.advice.LockTransactionBridge;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the locks that a transaction keeps after their code has ended. */
@SuppressWarnings("LockNotBeforeTry") // No code runs under these locks.
class KeptLocksTest extends WithReceipts {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final ClavigerLockRegistry registry = new ClavigerLockRegistry(client);

    @BeforeEach
    void guardCommits() {
        pool.setMaximumPoolSize(2);
        ((JdbcTransactionManager) transactions).addListener(new LockTransactionBridge.LostLockCommitGuard());
    }

    private void inTransaction(ThrowingCallable work) {
        TransactionTemplate template = new TransactionTemplate(transactions);
        template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        template.executeWithoutResult(_ -> assertThatCode(work).doesNotThrowAnyException());
    }

    private boolean isHeld() {
        return !client.holders(NAME).isEmpty();
    }

    private static void use(Lock lock) {
        lock.lock();
        lock.unlock();
    }

    private List<ThrowingCallable> forms(LockClient through, String name) {
        DistributedLock lock = through.lock(name);
        return List.of(
                () -> lock.acquire().close(),
                () -> lock.tryAcquire().orElseThrow().release(),
                () -> lock.acquire(MINUTE).orElseThrow().releaseAsync().join(),
                () -> MultiLock.of(lock, through.lock("z")).acquire().close(),
                () -> use(lock.asJavaLock()),
                () -> use(lock.asReentrantLock()),
                () -> use(new ClavigerLockRegistry(through).obtain(name)),
                () -> through.runLocked(lock, _ -> {}));
    }

    @Test
    void S16_eachFormLastsUntilTheCommit_andSharesTheLockWithEachOther() {
        for (ThrowingCallable first : forms(client, NAME)) {
            inTransaction(() -> {
                first.call();
                assertThat(isHeld()).isTrue();
                for (ThrowingCallable second : forms(client, NAME)) {
                    second.call();
                }
                assertThat(isHeld()).isTrue();
            });
            assertThat(isHeld()).isFalse();
        }
    }

    @Test
    void S16_theTransactionInWhichTheCodeHasRunKeepsTheLock() throws InterruptedException {
        Lease older = client.lock(NAME).acquire();
        inTransaction(() -> {
            older.close();
            assertThat(List.of(isHeld(), older.isValid())).containsExactly(true, false);
        });
        inTransaction(() -> {
            Lease lease = client.lock(NAME).acquire();
            inTransaction(lease::close);
            assertThat(isHeld()).isTrue();
        });
        assertThat(isHeld()).isFalse();
    }

    @Test
    void aLeaseThatOutlivesItsTransactionOrItsThreadEndsWithItsRelease() {
        CompletableFuture<Lease> outliving = new CompletableFuture<>();
        inTransaction(() -> outliving.complete(client.lock(NAME).acquire()));
        assertThat(outliving.join().isValid()).isTrue();
        outliving.join().close();
        inTransaction(() -> {
            Lease lease = client.lock(NAME).tryAcquire().orElseThrow();
            CompletableFuture.runAsync(() -> inTransaction(() -> {
                        lease.close();
                        assertThat(isHeld()).isFalse();
                    }))
                    .join();
        });
    }

    @Test
    void unusedLeases_handOffs_leaders_andJobsAreNotKept() {
        for (ThrowingCallable form : List.<ThrowingCallable>of(
                () -> client.lock(NAME).acquire().closeUnused(),
                () -> client.adopt(client.lock(NAME).acquire().handOff()).close(),
                () -> client.readWriteLock(NAME).readLock().acquire().close(),
                () -> LeaderElection.of(client, NAME, "me").campaign().close(),
                () -> client.once(NAME, "v1").committingItself().run(_ -> {}))) {
            inTransaction(() -> {
                form.call();
                assertThat(isHeld()).isFalse();
            });
        }
    }

    @Test
    void aReaderSharesTheLockOfAWriter_butAMinimumTimeLetsAViewRunOnce() {
        inTransaction(() -> {
            client.readWriteLock(NAME).writeLock().acquire().close();
            client.readWriteLock(NAME).readLock().acquire().close();
            Lock poll = client.lock("poll", LockOptions.atLeast(MINUTE)).asReentrantLock();
            use(poll);
            assertThat(poll.tryLock()).isFalse();
        });
    }

    @Test
    void R5_aTimeToLiveDoesNotEndAKeptLock() {
        for (ThrowingCallable form : List.<ThrowingCallable>of(
                () -> client.lock(NAME, LockOptions.manualLease(MINUTE))
                        .acquire()
                        .close(),
                () -> use(client.lock(NAME, LockOptions.manualLease(MINUTE)).asReentrantLock()),
                () -> {
                    registry.obtain(NAME).lock(MINUTE);
                    registry.obtain(NAME).unlock();
                })) {
            inTransaction(() -> {
                form.call();
                locks.advance(MINUTE.multipliedBy(3));
                assertThat(isHeld()).isTrue();
            });
            assertThat(isHeld()).isFalse();
        }
    }

    @Test
    void aLossAfterTheUnlockRefusesTheCommit() {
        assertThatThrownBy(() -> inTransaction(() -> {
                    use(client.lock(NAME).asReentrantLock());
                    locks.lose(NAME, LossReason.EXPIRED);
                }))
                .isInstanceOf(LeaseLostException.class);
    }

    @Test
    void S24_aWaitWithoutATimeoutEnds_andAWarningNamesTheKeptLock() {
        CompletableFuture<String> warning = new CompletableFuture<>();
        Logger log = Logger.getLogger("io.claviger.transaction");
        log.setFilter(entry -> warning.complete(entry.getMessage()));
        Lease taken = client.lock("other").acquireAsync().join();
        List<ThrowingCallable> forms = forms(client, "other");
        for (ThrowingCallable form :
                List.of(forms.get(0), forms.get(3), forms.get(4), forms.get(5), forms.get(6), forms.get(7))) {
            CompletableFuture<Throwable> failure = new CompletableFuture<>();
            Thread.ofPlatform()
                    .start(() -> inTransaction(() -> {
                        use(client.lock(NAME).asJavaLock());
                        failure.complete(catchThrowable(form));
                    }));
            await().until(() -> {
                locks.advance(MINUTE);
                return failure.isDone();
            });
            assertThat(failure.join())
                    .isInstanceOf(LockBusyException.class)
                    .hasMessageContainingAll(NAME, "30 s for 'other'");
        }
        assertThat(warning.join()).contains("has kept the lock '" + NAME + "' for 30 s");
        log.setFilter(null);
        taken.close();
    }

    @Test
    void S23_aClientThatIsClosedInATransactionKeepsItsLockUntilTheCommit() {
        inTransaction(() -> {
            use(client.lock(NAME).asReentrantLock());
            client.close();
            assertThat(isHeld()).isTrue();
        });
    }

    /** Returns the client with a backend that limits its grants, as MySQL does. */
    private LockClient limited() {
        return LockClient.over((LockBackend) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LockBackend.class},
                (_, method, arguments) -> switch (method.getName()) {
                    case "limitsGrants" -> true;
                    case String name
                    when name.equals("adopt") && fault == Fault.IS_DOWN ->
                        CompletableFuture.failedFuture(new UnavailableException("down"));
                    default -> method.invoke(client.backend(), arguments);
                }));
    }

    @Test
    void S16_aLongImportKeepsItsFurtherLocksWithoutHeartbeats() {
        LockClient limited = limited();
        inTransaction(() -> {
            IntStream.range(0, 100)
                    .forEach(row -> use(limited.lock("row/" + row).asJavaLock()));
            for (ThrowingCallable form : forms(limited, NAME)) {
                form.call();
                assertThat(locks.toString()).contains("row/99").doesNotContain(NAME);
                locks.advance(MINUTE.multipliedBy(11));
                assertThat(isHeld()).isTrue();
            }
        });
        assertThat(isHeld()).isFalse();
        assertThatThrownBy(() -> inTransaction(() -> {
                    IntStream.range(0, 100)
                            .forEach(row -> use(limited.lock("row/" + row).asJavaLock()));
                    use(limited.lock(NAME).asJavaLock());
                    fault = Fault.IS_DOWN;
                    locks.advance(MINUTE.multipliedBy(6));
                }))
                .isInstanceOf(LeaseLostException.class)
                .hasMessageContaining(NAME);
    }

    static class Stock {
        @Locked(NAME)
        @Transactional(transactionManager = "first", propagation = Propagation.REQUIRES_NEW)
        public void apart() {}

        @Locked(NAME)
        @Transactional("second")
        public void inAnotherDatabase() {}
    }

    @Test
    void S16_theCallerKeepsTheLockOfAMethodOnlyIfThatCanWriteToItsDatabase() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
                .withUserConfiguration(Transactions.class, Stock.class)
                .withBean(LockClient.class, () -> client)
                .withBean("first", PlatformTransactionManager.class, () -> transactions)
                .withBean(
                        "second",
                        PlatformTransactionManager.class,
                        () -> new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")))
                .run(context -> inTransaction(() -> {
                    context.getBean(Stock.class).apart();
                    assertThat(isHeld()).isFalse();
                    context.getBean(Stock.class).inAnotherDatabase();
                    assertThat(isHeld()).isTrue();
                }));
    }
}
