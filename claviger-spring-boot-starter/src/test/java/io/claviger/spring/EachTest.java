package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockListener;
import io.claviger.LossReason;
import io.claviger.spi.AcquireRequest;
import io.claviger.test.TestLocks;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Tests methods that take a lock for each element of a collection. */
class EachTest {
    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final List<AcquireRequest> requests = new CopyOnWriteArrayList<>();
    private final LockClient client = locks.client();

    @AutoClose
    private final AnnotationConfigApplicationContext context = LockedBeans.start(
            client.withListener(request -> {
                requests.add(request);
                return new LockListener.Use() {};
            }),
            Carts.class);

    private final Carts carts = context.getBean(Carts.class);

    static class Carts {
        @Locked(value = "product/{#ids}", each = true, maxWait = "1h")
        public List<String> buy(Collection<?> ids, Runnable work) {
            work.run();
            return held();
        }

        @Locked(value = "{#shop}/account/{ {#from, #to} }", each = true)
        public List<String> transfer(String shop, long from, long to) {
            return held();
        }

        @Locked(value = "product/{#ids}", each = true, skip = true, atLeast = "1h")
        public CompletableFuture<String> later(CompletableFuture<String> work, int... ids) {
            return work;
        }

        private static List<String> held() {
            return CurrentLeases.get().stream().map(Lease::name).toList();
        }
    }

    @Test
    void S25_theLocksAreTakenOnceEach_inTheOrderOfAMultiLock() {
        assertThat(carts.buy(List.of(9, 10, 9), () -> {})).containsExactly("product/10", "product/9");
        assertThat(carts.transfer("eu", 2, 1)).containsExactly("eu/account/1", "eu/account/2");
        assertThat(carts.buy(List.of(), () -> {})).isEmpty();
        assertThat(carts.buy(IntStream.range(0, 5_000).boxed().toList(), () -> {}))
                .hasSize(5_000);
        assertThatThrownBy(() -> carts.buy(Arrays.asList(1, null), () -> {})).hasMessageContaining("{#ids} is null");
    }

    @Test
    void S25_oneMaxWaitCoversAllLocks_andAFailureHoldsNone() throws InterruptedException {
        Lease first = client.lock("product/1").acquire();
        try (Lease _ = client.lock("product/2").acquire()) {
            CompletableFuture<Throwable> failure =
                    CompletableFuture.supplyAsync(() -> catchThrowable(() -> carts.buy(List.of(1, 2), () -> {})));
            await().until(() -> requests.size() == 1);
            locks.advance(Duration.ofMinutes(40));
            first.close();
            await().until(() -> requests.size() == 2);
            assertThat(requests.getLast().waitLimit().orElseThrow()).isLessThanOrEqualTo(Duration.ofMinutes(20));
            await().until(() -> {
                locks.advance(Duration.ofMinutes(20));
                return failure.isDone();
            });
            assertThat(failure.join()).isInstanceOf(LockBusyException.class).hasMessageContaining("product/2");
            assertThat(carts.later(CompletableFuture.completedFuture("ran"), 1, 2)
                            .join())
                    .isNull();
            assertThat(client.holders("product/1")).isEmpty();
        }
    }

    @Test
    void theLossOfAnyLockStopsTheMethod() {
        assertThatThrownBy(() -> carts.buy(List.of(1, 2), () -> {
                    locks.lose("product/2", LossReason.EXPIRED);
                    assertThat(Thread.currentThread().isInterrupted()).isTrue();
                }))
                .isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aFutureKeepsAllLocks() {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> result = carts.later(work, 1, 2);
        assertThat(locks).hasToString("TestLocks, held are [product/1, product/2]");
        work.complete("done");
        assertThat(result.join()).isEqualTo("done");
    }

    static class Wrong {
        @Locked(value = "product/{#id}", each = true)
        public void single(long id) {}

        @Locked(value = "product/{#ids}", each = true, once = "v1")
        public void job(List<Long> ids) {}
    }

    @Test
    void aNameWithoutElementsAndAJobAreRefusedAtTheStart() {
        assertThat(LockedBeans.mistakes(catchThrowable(() -> LockedBeans.start(new TestLocks().client(), Wrong.class))))
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line).contains("Wrong.single", "a collection or an array"),
                        line -> assertThat(line).contains("Wrong.job", "run-once job"));
    }
}
