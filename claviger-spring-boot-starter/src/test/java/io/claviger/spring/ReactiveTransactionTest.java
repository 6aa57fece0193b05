package io.claviger.spring;

import static io.claviger.spring.RecordedTransactions.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.test.TestLocks;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Tests that a reactive transaction ends before the lock is released, whichever of them began first. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReactiveTransactionTest {
    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final AnnotationConfigApplicationContext context =
            LockedBeans.start(locks.client(), Orders.class, RecordedTransactions.class, Transactions.class);
    private final Orders orders = context.getBean(Orders.class);
    private final RecordedTransactions database = context.getBean(RecordedTransactions.class);
    private final TransactionalOperator caller = TransactionalOperator.create(database);

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Orders {
        @Locked(NAME)
        public Mono<String> plain(Mono<String> work) {
            return work;
        }

        @Locked(NAME)
        @Transactional
        public Mono<String> pay(Mono<String> work) {
            return work;
        }

        @Locked(value = NAME, skip = true)
        @Transactional
        public Flux<String> list() {
            return Flux.just("a", "b");
        }

        @Locked(value = NAME, mode = Locked.Mode.READ)
        public Mono<String> read() {
            return Mono.just("read");
        }

        @Locked(value = NAME, mode = Locked.Mode.WRITE)
        public Mono<String> write() {
            return Mono.just("written");
        }
    }

    private boolean isHeld() {
        return !locks.client().holders(NAME).isEmpty();
    }

    @AfterEach
    @Timeout(30)
    void theLockBecomesFree() throws InterruptedException {
        locks.client().lock(NAME).acquire().release();
        context.close();
    }

    @Test
    void S16_theTransactionOfTheMethodEndsBeforeTheRelease() {
        assertThat(orders.pay(Mono.just("paid")).block()).isEqualTo("paid");
        assertThat(orders.list().collectList().block()).containsExactly("a", "b");
        assertThatThrownBy(orders.pay(Mono.error(new IllegalStateException("no money")))::block)
                .hasMessage("no money");
        assertThat(database.ends).containsExactly("commit with lock", "commit with lock", "rollback with lock");
        assertThat(isHeld()).isFalse();
    }

    @Test
    void S16_theTransactionOfTheCallerEndsBeforeTheRelease() {
        assertThat(caller.transactional(orders.plain(Mono.just("paid"))).block())
                .isEqualTo("paid");
        assertThat(isHeld()).isFalse();
        Mono<String> failing = orders.pay(Mono.empty()).then(Mono.error(new IllegalStateException("no money")));
        assertThatThrownBy(caller.transactional(failing)::block).hasMessage("no money");
        assertThat(isHeld()).isFalse();
        assertThat(database.ends).containsExactly("commit with lock", "rollback with lock");
    }

    @Test
    void theCallsOfOneTransactionDoNotWaitForItsEnd() {
        assertThat(caller.transactional(orders.list().concatWith(orders.list()))
                        .collectList()
                        .block())
                .containsExactly("a", "b", "a", "b");
        assertThat(caller.transactional(orders.write().then(orders.read())).block())
                .isEqualTo("read");
        assertThatThrownBy(caller.transactional(orders.read().then(orders.write()))::block)
                .hasMessageContaining("would wait forever");
    }

    @Test
    void S16_parallelCallsOfOneTransactionTakeTurns() {
        AtomicInteger working = new AtomicInteger();
        Mono<String> work = Mono.defer(() -> Mono.just(working.incrementAndGet()))
                .publishOn(Schedulers.parallel())
                .map(count -> count + " " + working.decrementAndGet());
        Flux<String> calls = Flux.range(0, 300).flatMap(i -> orders.pay(work));
        assertThat(caller.transactional(calls).collectList().block())
                .hasSize(300)
                .containsOnly("1 0");
        assertThat(database.ends).containsExactly("commit with lock");
    }

    @Test
    void aLossAfterTheMethodRollsTheCallerBack() {
        Mono<String> call = orders.plain(Mono.just("paid")).doOnNext(paid -> locks.lose(NAME, LossReason.EXPIRED));
        assertThatThrownBy(caller.transactional(call)::block).isInstanceOf(LeaseLostException.class);
        assertThat(database.ends).containsExactly("rollback without lock");
    }

    @Test
    void S16_aCancellationDuringTheCommitKeepsTheLock() {
        assertCancelledWithLock(orders.pay(Mono.just("paid")), database.ending, "commit with lock");
    }

    @Test
    void S16_aCancellationDuringTheCommitOfAnInnerTransactionKeepsTheLock() {
        Mono<String> work =
                Mono.create(sink -> new Thread(sink::success).start()).then(caller.transactional(Mono.just("paid")));
        assertCancelledWithLock(orders.plain(work), database.ending, "commit with lock");
    }

    @Test
    void S16_aCancellationDuringTheWorkRollsBackUnderTheLock() {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        Mono<String> work = Mono.<String>never().doOnRequest(count -> begun.complete(null));
        assertCancelledWithLock(orders.pay(work), begun, "rollback with lock");
    }

    @Test
    void S16_aCancelledCallerRollsBackUnderTheLock() {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        Mono<String> work = Mono.<String>never().doOnRequest(count -> begun.complete(null));
        assertCancelledWithLock(caller.transactional(orders.plain(work)), begun, "rollback with lock");
    }

    private void assertCancelledWithLock(Mono<String> call, CompletableFuture<Void> moment, String end) {
        database.response = new CompletableFuture<>();
        Disposable subscription = call.subscribe();
        moment.join();
        subscription.dispose();
        database.ending.join();
        assertThat(isHeld()).isTrue();
        database.response.complete(null);
        locks.client().lock(NAME).acquireAsync().join().release();
        assertThat(database.ends).containsExactly(end);
    }
}
