package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the futures that one transaction or one locked caller starts. */
class FuturePermitsTest extends WithReceipts {
    private final ApplicationContextRunner api = bare.withBean(Api.class).withPropertyValues("api.limit=2");

    static class Api {
        @Locked(value = "api", limitString = "${api.limit}", maxWait = "${api.wait:0s}")
        public CompletableFuture<Void> start(CompletableFuture<Void> work) {
            return work;
        }

        @Locked(value = "order", maxWait = "0s")
        public CompletableFuture<Void> alone(CompletableFuture<Void> work) {
            return work;
        }

        @Locked(value = "api", limitString = "${api.limit}")
        public void around(Runnable calls) {
            calls.run();
        }
    }

    private void inTransaction(Runnable calls) {
        new TransactionTemplate(transactions).executeWithoutResult(status -> calls.run());
    }

    @Test
    void withoutTheSettingTheyShareAPermit() {
        api.withPropertyValues("claviger.permit-per-future=false")
                .run(context -> inTransaction(() -> {
                    Api bean = context.getBean(Api.class);
                    for (int open = 1; open <= 4; open++) {
                        var unused = CompletableFuture.allOf(
                                bean.start(new CompletableFuture<>()), bean.alone(new CompletableFuture<>()));
                    }
                    assertThat(client.holders("api")).hasSize(1);
                }));
    }

    @Test
    void underAnExclusiveLockTheyTakeTurns_andTheTransactionKeepsTheLock() {
        api.run(context -> inTransaction(() -> {
            Api bean = context.getBean(Api.class);
            CompletableFuture<Void> work = new CompletableFuture<>();
            CompletableFuture<Void> first = bean.alone(work);
            assertThatThrownBy(() -> bean.alone(work)).isInstanceOf(LockBusyException.class);
            work.complete(null);
            first.join();
            bean.alone(work).join();
            assertThat(client.holders("order")).hasSize(1);
        }));
        assertThat(client.holders("order")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLimitIsExact(boolean isCallerLocked) {
        api.run(context -> {
            Api bean = context.getBean(Api.class);
            Runnable calls = () -> {
                for (int round = 0; round < 2; round++) {
                    CompletableFuture<Void> work = new CompletableFuture<>();
                    var first = bean.start(work);
                    CompletableFuture<Void> both = CompletableFuture.allOf(first, bean.start(work));
                    assertThatThrownBy(() -> bean.start(work)).isInstanceOf(LockBusyException.class);
                    work.complete(null);
                    both.join();
                    assertThat(client.holders("api")).hasSize(isCallerLocked ? 1 : 0);
                }
            };
            inTransaction(isCallerLocked ? () -> bean.around(calls) : calls);
            assertThat(client.holders("api")).isEmpty();
        });
    }

    @Test
    void aCallerWithTheOnlyPermitStartsOneFutureAfterTheOther() {
        api.withPropertyValues("api.limit=1", "api.wait=").run(context -> {
            Api bean = context.getBean(Api.class);
            CompletableFuture<Void> first = new CompletableFuture<>();
            AtomicInteger started = new AtomicInteger();
            Thread caller = new Thread(() -> bean.around(() -> {
                for (int i = 0; i < 2; i++) {
                    var unused = bean.start(first);
                    started.incrementAndGet();
                }
            }));
            caller.start();
            await().until(() -> started.get() == 1 && caller.getState() == Thread.State.WAITING);
            first.complete(null);
            caller.join();
            assertThat(started).hasValue(2);
            await().until(() -> client.holders("api").isEmpty());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0", "1,000", "1.5", "ten"})
    void aLimitThatIsNoNumberIsRefused(String value) {
        api.withPropertyValues("api.limit=" + value)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("${api.limit} gives"));
    }
}
