package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.CurrentLeases;
import io.claviger.LockClient;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import jakarta.validation.Constraint;
import jakarta.validation.ConstraintValidator;
import jakarta.validation.ConstraintValidatorContext;
import jakarta.validation.Payload;
import jakarta.validation.constraints.NotBlank;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;

/** Tests {@code claviger.lock-first}, and the checks that read data before a lock. */
class LockFirstTest {
    private static final List<String> BEFORE = List.of("aspect before", "check before", "validator before");
    private static final List<String> INSIDE = List.of("aspect inside", "check inside", "validator inside");
    private static final List<String> BOTH =
            List.of("aspect before", "check before", "validator before", "check inside", "validator inside");

    private final ApplicationContextRunner bare = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
            .withPropertyValues("claviger.url=local:lock-first");
    private final ApplicationContextRunner advised = bare.withUserConfiguration(Beans.class, Early.class, Late.class);

    @EnableMethodSecurity
    @EnableAspectJAutoProxy(proxyTargetClass = true)
    static class Beans {
        @Bean
        static MethodValidationPostProcessor validation() {
            return new MethodValidationPostProcessor();
        }
    }

    /** An argument that notes whether each piece of advice has the lock. */
    public static class Trace {
        final List<String> steps = new ArrayList<>();
        final CompletableFuture<Void> done = new CompletableFuture<>();

        public boolean note(String advice) {
            return steps.add(advice + (CurrentLeases.get().isEmpty() ? " before" : " inside"));
        }
    }

    @Target({ElementType.PARAMETER, ElementType.FIELD, ElementType.METHOD, ElementType.TYPE_USE})
    @Retention(RetentionPolicy.RUNTIME)
    @Constraint(validatedBy = IsUnused.class)
    @interface Unused {
        String message() default "is taken";

        Class<?>[] groups() default {};

        Class<? extends Payload>[] payload() default {};
    }

    public static class IsUnused implements ConstraintValidator<Unused, Trace> {
        @Override
        public boolean isValid(Trace trace, ConstraintValidatorContext context) {
            return trace.note("validator");
        }
    }

    @Aspect
    @Order(1)
    static class Early {
        @Before("within(io.claviger.spring.LockFirstTest.*) && execution(void register*(..)) && args(trace)")
        void note(Trace trace) {
            trace.note("aspect");
        }
    }

    @Aspect
    static class Late {
        @Before("within(io.claviger.spring.LockFirstTest.*) && execution(void rename(..))")
        void nothing() {}
    }

    @Validated
    static class Harmless {
        @Locked(value = "user", once = "v1")
        @PreAuthorize("#trace.note('check')")
        public void registerOnce(@Unused Trace trace) {}

        public void registerUnlocked(@Unused Trace trace) {}

        @Locked("user")
        @PreAuthorize("hasRole('ADMIN')")
        public void rename(@NotBlank String name) {}
    }

    static class Users extends Harmless {
        @Locked("user")
        @PreAuthorize("#trace.note('check')")
        public void register(@Unused Trace trace) {}
    }

    private void assertOrder(String lockFirst, List<String> ofPlain, List<String> ofJob) {
        advised.withBean(Users.class)
                .withPropertyValues("claviger.lock-first=" + lockFirst)
                .run(context -> {
                    Trace plain = new Trace();
                    Trace job = new Trace();
                    SecurityContextHolder.getContext()
                            .setAuthentication(new TestingAuthenticationToken("user", "", "USER"));
                    try {
                        context.getBean(Users.class).register(plain);
                        context.getBean(Users.class).registerOnce(job);
                    } finally {
                        SecurityContextHolder.clearContext();
                    }
                    assertThat(plain.steps).isEqualTo(ofPlain);
                    assertThat(job.steps).isEqualTo(ofJob);
                });
    }

    @Test
    void S20_thePropertyPutsOnlyPlainLocksFirst() {
        assertOrder("y", INSIDE, BOTH);
    }

    @Test
    void S20_checksRunBeforeTheLockAndUnderIt_unlessThePropertyIsFalse() {
        assertOrder("", BOTH, BOTH);
        assertOrder("false", BEFORE, BEFORE);
    }

    @EnableAsync(order = 0)
    static class EarlyAsync {}

    @EnableAsync
    static class LastAsync {}

    static class Mails {
        @Async
        @Locked("mails")
        @PreAuthorize("true")
        public void register(Trace trace) {
            trace.note("method");
            trace.done.complete(null);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, aspect inside", "false, aspect before", "'', aspect before"})
    void S20_asyncPrecedesTheLockWithAnySetting(String lockFirst, String aspect) {
        for (Class<?> async : List.of(EarlyAsync.class, LastAsync.class)) {
            advised.withUserConfiguration(async, Mails.class)
                    .withPropertyValues("claviger.lock-first=" + lockFirst)
                    .run(context -> {
                        Trace trace = new Trace();
                        context.getBean(Mails.class).register(trace);
                        assertThat(trace.done).succeedsWithin(Duration.ofMinutes(1));
                        assertThat(trace.steps).containsExactly(aspect, "method inside");
                    });
        }
    }

    static class Reports {
        static final ThreadLocal<String> TENANT = new ThreadLocal<>();

        public String tenant() {
            return TENANT.get();
        }

        @Async
        @Locked("{@reports.tenant()}/report")
        public CompletableFuture<String> write(LockClient client) {
            return CompletableFuture.completedFuture(
                    client.lock("shop/report").tryAcquire().isPresent() ? "free" : "held");
        }
    }

    @Test
    void withLockFirst_aMethodThatReturnsAStageIsLockedInItsCallersThread() {
        bare.withUserConfiguration(EarlyAsync.class, Beans.class)
                .withBean("reports", Reports.class)
                .withPropertyValues("claviger.lock-first=true")
                .run(context -> {
                    Reports.TENANT.set("shop");
                    try {
                        assertThat(context.getBean(Reports.class).write(context.getBean(LockClient.class)))
                                .succeedsWithin(Duration.ofMinutes(1))
                                .isEqualTo("held");
                    } finally {
                        Reports.TENANT.remove();
                    }
                });
    }

    @EnableAsync(order = Ordered.HIGHEST_PRECEDENCE)
    static class FirstAsync {}

    @Test
    void asyncInAProxyBehindTheLockIsRefused() {
        bare.withUserConfiguration(FirstAsync.class, Beans.class, Mails.class)
                .run(context -> assertThat(LockedBeans.mistakes(context.getStartupFailure()))
                        .singleElement()
                        .asString()
                        .contains("Mails.register takes no lock", "Remove the order from @EnableAsync"));
    }

    @Test
    void soIsAsyncThatAspectJWeavesIn() {
        bare.withBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME, Object.class)
                .withBean(Mails.class)
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("Remove the mode from @EnableAsync"));
    }
}
