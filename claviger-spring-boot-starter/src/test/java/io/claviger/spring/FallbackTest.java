package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.test.TestLocks;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import reactor.core.publisher.Mono;

/** Tests that advice cannot turn a failed job into a success. */
class FallbackTest {
    static class Reports {
        private int tries;

        @Locked(value = "blocking/{#failures}", once = "v1")
        public void blocking(int failures) {
            if (tries++ < failures) {
                throw new ArithmeticException();
            }
        }

        @Locked(value = "future", once = "v1")
        public CompletableFuture<String> future(CompletableFuture<String> work) {
            return work;
        }

        @Locked(value = "mono", once = "v1")
        public Mono<String> mono() {
            return Mono.error(new ArithmeticException());
        }
    }

    private static @Nullable Object retryAndRecover(MethodInvocation call) throws Throwable {
        for (int tries = 0; tries < 2; tries++) {
            try {
                Object result = ((ProxyMethodInvocation) call).invocableClone().proceed();
                if (result instanceof CompletableFuture<?> future) {
                    return future.exceptionally(failure -> null);
                }
                return result instanceof Mono<?> mono ? mono.onErrorComplete() : result;
            } catch (ArithmeticException swallowed) {
                // As a fallback that only logs.
            }
        }
        return null;
    }

    @Test
    void onlyTheLastTryDecides() {
        LockClient client = new TestLocks().client();
        try (var context = LockedBeans.start(client, Reports.class)) {
            Reports reports = context.getBean(Reports.class);
            Advised proxy = (Advised) reports;
            proxy.addAdvice(proxy.getAdvisorCount() - 2, (MethodInterceptor) FallbackTest::retryAndRecover);
            reports.blocking(1);
            reports.blocking(9);
            CompletableFuture<String> work = new CompletableFuture<>();
            CompletableFuture<String> result = reports.future(work);
            work.completeExceptionally(new ArithmeticException());
            result.join();
            reports.mono().block();
            assertThat(Stream.of("blocking/1", "blocking/9", "future", "mono"))
                    .map(job -> JobRuns.of(client).get(job, "v1").orElseThrow().state())
                    .containsExactly(
                            JobRun.State.SUCCEEDED, JobRun.State.FAILED, JobRun.State.FAILED, JobRun.State.FAILED);
        }
    }
}
