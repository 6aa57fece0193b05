package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LeaseLostException;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.fence.Receipts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Tests the Java API, the lock registry and reactive methods inside of a caller's transaction. */
class CallerTransactionTest extends WithReceipts {
    private interface Work {
        void run() throws Exception;
    }

    private void inTransaction(boolean isReadOnly, Work work) {
        TransactionTemplate template = new TransactionTemplate(transactions);
        template.setReadOnly(isReadOnly);
        template.executeWithoutResult(status -> assertThatCode(work::run).doesNotThrowAnyException());
    }

    private boolean isHeld() {
        return !client.holders(NAME).isEmpty();
    }

    @Test
    void S16_anExclusiveLockLastsUntilTheCommit_andLaterTasksShareIt() {
        ClavigerLockRegistry registry = new ClavigerLockRegistry(client);
        for (Work locked : List.<Work>of(
                () -> client.runLocked(NAME, lease -> {}),
                () -> client.callLocked(NAME, lease -> 1),
                () -> assertThat(client.tryRunLocked(client.lock(NAME), lease -> {}))
                        .isTrue(),
                () -> assertThat(client.tryRunLocked(client.lock(NAME), Duration.ZERO, lease -> {}))
                        .isTrue(),
                () -> registry.executeLocked(NAME, () -> {}),
                () -> registry.executeLocked(NAME, () -> 1),
                () -> registry.executeLocked(NAME, Duration.ZERO, () -> {}),
                () -> registry.executeLocked(NAME, Duration.ZERO, () -> 1))) {
            inTransaction(false, () -> {
                locked.run();
                assertThat(isHeld()).isTrue();
                locked.run();
            });
            assertThat(isHeld()).isFalse();
        }
    }

    @Test
    void aListenerOfTheCommitFindsTheLockFree() {
        ClavigerLockRegistry registry = new ClavigerLockRegistry(client);
        for (Work locked : List.<Work>of(
                () -> client.runLocked(NAME, lease -> {}), () -> registry.executeLocked(NAME, () -> {}))) {
            CompletableFuture<Boolean> wasHeld = new CompletableFuture<>();
            inTransaction(false, () -> {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        wasHeld.complete(isHeld());
                    }
                });
                locked.run();
            });
            assertThat(wasHeld).isCompletedWithValue(false);
        }
    }

    @Test
    void aLimitEndsWithItsTask() {
        inTransaction(false, () -> {
            client.runLocked(client.limit(NAME, 2), lease -> {});
            assertThat(isHeld()).isFalse();
        });
    }

    @Test
    void aTaskIsNotReentrant_andAMinimumTimeLetsItRunOnce() {
        inTransaction(false, () -> {
            client.runLocked(
                    NAME,
                    lease -> assertThat(client.tryRunLocked(client.lock(NAME), inner -> {}))
                            .isFalse());
            var poll = client.lock("poll", LockOptions.DEFAULT.withAtLeast(Duration.ofMinutes(1)));
            assertThat(client.tryRunLocked(poll, lease -> {})).isTrue();
            assertThat(client.tryRunLocked(poll, lease -> {})).isFalse();
        });
    }

    @Test
    void aLossAfterTheTaskRefusesTheCommit() {
        bare.run(context -> assertThatThrownBy(() -> inTransaction(false, () -> {
                    client.runLocked(NAME, lease -> new JdbcTemplate(faulty).update("INSERT INTO charge VALUES (1)"));
                    locks.lose(NAME, LossReason.EXPIRED);
                }))
                .isInstanceOf(LeaseLostException.class));
        assertThat(charges()).isZero();
    }

    @Test
    void aJobIsRefused_unlessNoRollbackCanUndoItsWork() {
        AtomicInteger runs = new AtomicInteger();
        inTransaction(false, () -> {
            assertThatThrownBy(() -> client.once("job", "v1").run(attempt -> runs.incrementAndGet()))
                    .hasMessageContainingAll("rolled back", "committingItself()");
            assertThat(runs).hasValue(0);
            client.once("job", "v1").committingItself().run(attempt -> runs.incrementAndGet());
        });
        inTransaction(true, () -> client.once("job", "v2").run(attempt -> runs.incrementAndGet()));
        assertThat(runs).hasValue(2);
    }

    @Test
    void aJobMayRunAfterTheCommit() {
        AtomicInteger runs = new AtomicInteger();
        bare.run(context -> inTransaction(
                false,
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        assertThatCode(() -> client.once("mail", "v1").run(attempt -> runs.incrementAndGet()))
                                .doesNotThrowAnyException();
                    }
                })));
        assertThat(runs).hasValue(1);
    }

    @Test
    void theFuturesOfOneTransactionTakeTurns() {
        CompletableFuture<String> work = new CompletableFuture<>();
        inTransaction(false, () -> {
            CompletableFuture<String> first = client.callLocked(NAME, lease -> work);
            assertThat(client.tryRunLocked(client.lock(NAME), lease -> {})).isFalse();
            work.completeOnTimeout("done", 50, TimeUnit.MILLISECONDS);
            client.runLocked(NAME, lease -> assertThat(work).isDone());
            assertThat(first.join()).isEqualTo("done");
        });
    }

    @Test
    void aFutureOfATaskKeepsItsException() throws InterruptedException {
        RuntimeException failure = new IllegalStateException("no paper");
        CompletableFuture<Object> result = client.callLocked(NAME, lease -> CompletableFuture.failedFuture(failure));
        assertThat(result.exceptionally(seen -> seen).join()).isSameAs(failure);
    }

    @Test
    void aJobWithAReceiptHasItsOwnConnection() {
        pool.setMaximumPoolSize(2);
        inTransaction(
                false,
                () -> assertThat(Receipts.in(pool).call(client.once("job", "v1"), (attempt, connection) -> "paid"))
                        .contains("paid"));
    }

    static class Reactive {
        @Locked(NAME)
        public Mono<String> exclusive() {
            return Mono.just("ran");
        }

        @Locked(value = "api", limit = 2)
        public Mono<String> limited() {
            return Mono.just("ran");
        }
    }

    @Test
    void aReactiveMethodIsRefused_ifItWouldReleaseBeforeTheCommit() {
        bare.withBean(Reactive.class).run(context -> {
            Reactive bean = context.getBean(Reactive.class);
            inTransaction(false, () -> {
                assertThatThrownBy(bean.exclusive()::block)
                        .hasMessageContaining("Subscribe outside of that transaction");
                assertThat(bean.limited().block()).isEqualTo("ran");
            });
            inTransaction(true, () -> assertThat(bean.exclusive().block()).isEqualTo("ran"));
        });
    }

    @Test
    void aFutureOfATaskKeepsTheLock_evenIfTheCallerCancelsIt() throws InterruptedException {
        CompletableFuture<String> work = new CompletableFuture<>();
        client.callLocked(NAME, lease -> work).cancel(true);
        assertThat(isHeld()).isTrue();
        work.complete("done");
        assertThat(isHeld()).isFalse();

        CompletableFuture<String> overtaken = new CompletableFuture<>();
        CompletableFuture<String> result = client.callLocked(NAME, lease -> overtaken);
        locks.lose(NAME, LossReason.EXPIRED);
        overtaken.complete("done");
        assertThatThrownBy(result::join).hasCauseInstanceOf(LeaseLostException.class);
    }
}
