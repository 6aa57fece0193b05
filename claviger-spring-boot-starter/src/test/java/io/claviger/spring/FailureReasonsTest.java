package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.once.JobRuns;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import reactor.core.publisher.Mono;

/** Tests the reasons that run-once methods record. */
class FailureReasonsTest {
    static class Jobs {
        private static String write() {
            throw new IllegalStateException("disk full");
        }

        @Locked(value = "discreet", once = "k")
        public String discreet() {
            return write();
        }

        @Locked(value = "direct", once = "k", recordErrorMessages = true)
        public String direct() {
            return write();
        }

        @Locked(value = "future", once = "k", recordErrorMessages = true)
        public CompletableFuture<String> future() {
            return CompletableFuture.supplyAsync(Jobs::write);
        }

        @Locked(value = "mono", once = "k", recordErrorMessages = true)
        public Mono<String> mono() {
            return Mono.fromSupplier(Jobs::write);
        }
    }

    @Test
    void O36_eachKindOfMethodRecordsItsException() {
        try (LockClient client = LockClient.connect("local:" + UUID.randomUUID());
                AnnotationConfigApplicationContext context = LockedBeans.start(client, Jobs.class)) {
            Jobs jobs = context.getBean(Jobs.class);
            for (Callable<?> call : List.<Callable<?>>of(
                    jobs::discreet,
                    jobs::direct,
                    () -> jobs.future().join(),
                    () -> jobs.mono().block())) {
                assertThatThrownBy(call::call).hasMessageContaining("disk full");
            }
            assertThat(JobRuns.of(client).last("", 1, (run, reason) -> run.name() + " " + reason.orElse("")))
                    .containsExactly(
                            "direct java.lang.IllegalStateException: disk full",
                                    "discreet java.lang.IllegalStateException",
                            "future java.lang.IllegalStateException: disk full",
                                    "mono java.lang.IllegalStateException: disk full");
        }
    }
}
