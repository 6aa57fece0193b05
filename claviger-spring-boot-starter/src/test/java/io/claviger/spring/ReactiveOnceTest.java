package io.claviger.spring;

import static io.claviger.once.JobRun.State.FAILED;
import static io.claviger.once.JobRun.State.RUNNING;
import static io.claviger.once.JobRun.State.SUCCEEDED;
import static io.claviger.spring.RecordedTransactions.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.AttemptsExhaustedException;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.test.TestLocks;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.core.scheduler.Schedulers;

/** Tests one-time methods that return a {@code Mono} or a {@code Flux}. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReactiveOnceTest {
    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final AnnotationConfigApplicationContext context = LockedBeans.start(
            locks.client(), Jobs.class, RecordedTransactions.class, ReactiveTransactionTest.Transactions.class);
    private final Jobs jobs = context.getBean(Jobs.class);
    private final RecordedTransactions database = context.getBean(RecordedTransactions.class);
    private final TransactionalOperator caller = TransactionalOperator.create(database);
    private final AtomicInteger runs = new AtomicInteger();
    private final Mono<String> counting = Mono.fromSupplier(() -> "run " + runs.incrementAndGet());

    static class Jobs {
        @Locked(value = NAME, once = "{#key}")
        public Mono<String> run(String key, Mono<String> work) {
            return work;
        }

        @Locked(value = NAME, once = "a")
        @Transactional
        public Mono<String> pay(Mono<String> work) {
            return work;
        }

        @Locked(value = NAME, once = "partly")
        @Transactional(noRollbackFor = IOException.class)
        public Mono<String> keepingProgress() {
            return Mono.error(new IOException("no printer"));
        }

        @Locked(value = NAME, once = "list")
        @Transactional
        public Flux<String> list() {
            return Flux.just("x", "y");
        }
    }

    private Optional<JobRun> record(String key) {
        return JobRuns.of(locks.client()).get(NAME, key);
    }

    private JobRun.State state() {
        return record("a").orElseThrow().state();
    }

    private void awaitRelease() throws InterruptedException {
        locks.client().lock(NAME).acquire().release();
    }

    @AfterEach
    @Timeout(30)
    void theLockBecomesFree() throws InterruptedException {
        awaitRelease();
        context.close();
    }

    @Test
    void O1_parallelSubscribersGetTheTextOfOneRun() {
        Flux<String> calls = Flux.range(0, 50).flatMap(i -> jobs.run("a", counting.subscribeOn(Schedulers.parallel())));
        assertThat(calls.collectList().block()).hasSize(50).containsOnly("run 1");
        assertThat(locks.client().holders(NAME)).isEmpty();
    }

    @Test
    void O1_theCallsOfOneTransactionRunOnce() {
        Flux<String> calls = Flux.range(0, 50).flatMap(i -> jobs.pay(counting.subscribeOn(Schedulers.parallel())));
        assertThat(caller.transactional(
                                calls.doOnNext(text -> assertThat(state()).isEqualTo(RUNNING)))
                        .collectList()
                        .block())
                .hasSize(50)
                .containsOnly("run 1");
        assertThat(state()).isEqualTo(SUCCEEDED);
        assertThat(database.ends).containsExactly("commit with lock");
    }

    @Test
    void O2_aCheckedExceptionRollsBack_unlessTheMethodSaysOtherwise() {
        IOException failure = new IOException("no printer");
        assertThat(jobs.pay(Mono.error(failure)).materialize().blockOptional()).contains(Signal.error(failure));
        Mono<String> swallowing =
                caller.transactional(jobs.pay(Mono.error(failure)).onErrorReturn("ignored"));
        assertThatThrownBy(swallowing::block).hasStackTraceContaining("a job in it has failed");
        assertThatThrownBy(jobs.keepingProgress()::block).hasCauseInstanceOf(IOException.class);
        assertThat(database.ends).containsExactly("rollback with lock", "rollback with lock", "commit with lock");
    }

    @Test
    void O1_aFluxSucceedsWithItsLastValueAndIsEmptyAfterwards() throws InterruptedException {
        assertThat(jobs.list().blockFirst()).isEqualTo("x");
        awaitRelease();
        assertThat(record("list").map(JobRun::state)).contains(FAILED);
        assertThat(jobs.list().collectList().block()).containsExactly("x", "y");
        assertThat(jobs.list().collectList().block()).isEmpty();
    }

    @Test
    void O1_aNestedCallNeedsAnotherKey() {
        assertThat(jobs.run("a", jobs.run("b", counting)).block()).isEqualTo("run 1");
        assertThat(jobs.run("b", counting).block()).isEqualTo("run 1");
        assertThatThrownBy(jobs.run("c", jobs.run("c", counting))::block).hasMessageContaining("still running");
    }

    @Test
    void O2_eachRetryIsAnAttempt() {
        Mono<String> failing = counting.then(Mono.error(new IllegalStateException("no paper")));
        assertThatThrownBy(jobs.run("a", failing).retry(5)::block).isInstanceOf(AttemptsExhaustedException.class);
        assertThat(runs).hasValue(3);
    }

    @Test
    void O2_aCancellationIsAFailureWhenTheWorkHasEnded() throws InterruptedException {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<Void> started = new CompletableFuture<>();
        Disposable call = jobs.run("a", Mono.fromFuture(work).doOnSubscribe(subscription -> started.complete(null)))
                .subscribe();
        started.join();
        call.dispose();
        assertThat(state()).isEqualTo(RUNNING);
        work.complete("late");
        awaitRelease();
        assertThat(state()).isEqualTo(FAILED);
    }

    @Test
    void O3_aCallThatIsCancelledBeforeItsStartUsesNoAttempt() throws InterruptedException {
        Lease other = locks.client().lock(NAME).acquire();
        jobs.run("a", counting).subscribe().dispose();
        other.release();
        awaitRelease();
        assertThat(record("a")).isEmpty();
    }

    @Test
    void O3_aCancellationAtAnyMomentLeavesNoRunningAttempt() throws InterruptedException {
        for (int i = 0; i < 200; i++) {
            String key = "key " + i;
            jobs.run(key, Mono.never()).subscribe().dispose();
            awaitRelease();
            record(key).ifPresent(run -> assertThat(run.state()).isEqualTo(FAILED));
        }
    }

    @Test
    void O4_theSuccessWaitsForTheCommit() {
        database.response = new CompletableFuture<>();
        CompletableFuture<?> result = jobs.pay(counting).toFuture();
        database.ending.join();
        assertThat(state()).isEqualTo(RUNNING);
        database.response.complete(null);
        result.join();
        assertThat(state()).isEqualTo(SUCCEEDED);
    }

    @Test
    void O4_theRollbackOfTheCallerIsAFailure() {
        caller.execute(status -> jobs.run("a", counting).doOnNext(text -> status.setRollbackOnly()))
                .blockLast();
        assertThat(state()).isEqualTo(FAILED);
        assertThat(locks.client().holders(NAME)).isEmpty();
    }

    @Test
    void O4_aLostLockRecordsNoSuccess() {
        Mono<String> losing = counting.doOnNext(text -> locks.lose(NAME, LossReason.EXPIRED));
        assertThatThrownBy(jobs.run("a", losing)::block).isInstanceOf(LeaseLostException.class);
        assertThat(jobs.run("a", counting).block()).isEqualTo("run 2");
    }
}
