package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.CurrentLeases;
import io.claviger.LockClient;
import io.claviger.spring.internal.advice.CustomValidatorFinder;
import jakarta.servlet.Filter;
import jakarta.validation.Constraint;
import jakarta.validation.ConstraintValidator;
import jakarta.validation.ConstraintValidatorContext;
import jakarta.validation.Payload;
import jakarta.validation.Valid;
import jakarta.validation.constraints.NotBlank;
import java.lang.annotation.ElementType;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewFilter;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.util.ReflectionUtils;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;
import org.springframework.web.filter.CharacterEncodingFilter;

/** Tests {@code claviger.lock-first}, and the warnings about reads that precede a lock. */
@ExtendWith(OutputCaptureExtension.class)
class LockFirstTest {
    private static final List<String> BEFORE = List.of("aspect before", "check before", "validator before");
    private static final List<String> INSIDE = List.of("aspect inside", "check inside", "validator inside");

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
    @Repeatable(Several.class)
    @Constraint(validatedBy = IsUnused.class)
    @interface Unused {
        String message() default "is taken";

        Class<?>[] groups() default {};

        Class<? extends Payload>[] payload() default {};
    }

    @Target(ElementType.PARAMETER)
    @Retention(RetentionPolicy.RUNTIME)
    @interface Several {
        Unused[] value();
    }

    @Unused
    @Retention(RetentionPolicy.RUNTIME)
    @Constraint(validatedBy = {})
    @interface Composed {}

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

    private void assertOrder(String lockFirst, List<String> expected) {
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
                    assertThat(plain.steps).isEqualTo(expected);
                    assertThat(job.steps).isEqualTo(BEFORE);
                });
    }

    @Test
    void S20_thePropertyPutsOnlyPlainLocksFirst_andEitherValueEndsTheWarning(CapturedOutput log) {
        assertOrder("y", INSIDE);
        assertOrder("false", BEFORE);
        assertThat(log.getAll()).doesNotContain("claviger.lock-first");
    }

    @Test
    void S20_withoutThePropertyOneWarningNamesTheEarlyAdvice(CapturedOutput log) {
        assertOrder("", BEFORE);
        assertThat(log.getAll())
                .containsOnlyOnce("claviger.lock-first=true")
                .contains("its lock: " + Early.class.getName() + ", " + IsUnused.class.getName() + ". ");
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
    void S20_asyncPrecedesTheLockWithAnySetting(String lockFirst, String aspect, CapturedOutput log) {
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
        assertThat(log.getAll().lines().filter(line -> line.contains("claviger.lock-first")))
                .noneMatch(line -> line.contains("AsyncExecutionInterceptor"));
        assertThat(log.getAll()).doesNotContain("takes no lock");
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
    void asyncInAProxyBehindTheLockCausesAWarning(CapturedOutput log) {
        bare.withUserConfiguration(FirstAsync.class, Beans.class, Mails.class).run(context -> {
            Trace trace = new Trace();
            context.getBean(Mails.class).register(trace);
            assertThat(trace.done).succeedsWithin(Duration.ofMinutes(1));
            assertThat(trace.steps).containsExactly("method before");
        });
        assertThat(log.getAll()).contains("Mails.register takes no lock", "Remove the order from @EnableAsync");
    }

    @Test
    void otherAdviceCausesNoWarning_andALateBeanCausesOne(CapturedOutput log) {
        advised.withBean("harmless", Harmless.class, Harmless::new)
                .withBean(Users.class, Users::new, definition -> definition.setScope("prototype"))
                .run(context -> {
                    assertThat(log.getAll()).doesNotContain("claviger.lock-first", "open-in-view");
                    context.getBean(Users.class);
                    context.getBean(Users.class);
                    assertThat(log.getAll()).containsOnlyOnce("claviger.lock-first=true");
                });
    }

    static class Nightly {
        @Scheduled(cron = "0 0 3 * * *")
        @Locked(value = "export", oncePer = "day")
        public void export() {}

        @Scheduled(fixedDelay = 60_000)
        @Locked(value = "poll", skip = true)
        public void poll() {}
    }

    static class NightlyAndOnRequest extends Nightly {
        @Locked("export")
        public void exportNow() {}
    }

    @Test
    void openInViewCausesOneWarning_ifALockedMethodIsNotScheduled(CapturedOutput log) {
        ApplicationContextRunner web = bare.withPropertyValues("claviger.lock-first=true")
                .withBean(
                        OpenEntityManagerInViewInterceptor.class,
                        OpenEntityManagerInViewInterceptor::new,
                        definition -> definition.setLazyInit(true));
        web.run(context -> assertThat(context).hasNotFailed());
        web.withBean(Nightly.class).run(context -> assertThat(context).hasNotFailed());
        assertThat(log.getAll()).doesNotContain("open-in-view");
        web.withBean(Users.class)
                .withBean(Harmless.class)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(log.getAll())
                .containsOnlyOnce("spring.jpa.open-in-view=false")
                .contains("@Locked");
        web.withBean(NightlyAndOnRequest.class)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(log.getAll().lines().filter(line -> line.contains("open-in-view=false")))
                .hasSize(2);
    }

    @Test
    void aRegisteredFilterCausesTheWarning_onlyIfItIsThatOfOpenInView(CapturedOutput log) {
        for (Filter filter : List.of(new CharacterEncodingFilter(), new OpenEntityManagerInViewFilter())) {
            assertThat(log.getAll()).doesNotContain("open-in-view");
            bare.withBean(Users.class)
                    .withBean("registration", FilterRegistrationBean.class, () -> new FilterRegistrationBean<>(filter))
                    .run(context -> assertThat(context).hasNotFailed());
        }
        assertThat(log.getAll()).containsOnlyOnce("spring.jpa.open-in-view=false");
    }

    sealed interface Command {}

    record Form(@Unused Trace name) implements Command {}

    record Tree(@Valid Tree parent, Form unchecked) {}

    record Wrapper(@Valid Form form) {}

    @Unused
    record Whole() {}

    interface Api<T> {
        void inherited(@Unused T name);
    }

    abstract static class Signatures implements Api<Trace> {
        @Override
        public void inherited(Trace name) {}

        abstract void composed(@Composed Trace name);

        abstract void repeated(@Several({@Unused, @Unused}) Trace name);

        abstract void element(Map<String, List<@Unused Trace>> names);

        abstract void nested(@Valid Wrapper wrapper);

        abstract void subtype(@Valid Command command);

        abstract void whole(@Valid Whole whole);

        abstract void list(@Valid List<Form> forms);

        abstract void array(@Valid Form[] forms);

        abstract void none(@NotBlank String name, Form unchecked, @Valid Tree cyclic);
    }

    @Test
    void aValidatorIsFoundWhereverAnArgumentCanHaveIt() {
        for (Method method :
                ReflectionUtils.getUniqueDeclaredMethods(Signatures.class, ReflectionUtils.USER_DECLARED_METHODS)) {
            assertThat(List.copyOf(CustomValidatorFinder.find(method, Signatures.class)))
                    .as(method.toString())
                    .isEqualTo(method.getName().equals("none") ? List.of() : List.of(IsUnused.class.getName()));
        }
    }
}
