package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockListener;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.github.resilience4j.retry.RetryConfig;
import io.github.resilience4j.retry.RetryRegistry;
import io.github.resilience4j.retry.annotation.Retry;
import io.github.resilience4j.spring6.fallback.FallbackExecutor;
import io.github.resilience4j.spring6.retry.configure.RetryAspect;
import io.github.resilience4j.spring6.retry.configure.RetryConfigurationProperties;
import io.github.resilience4j.spring6.spelresolver.SpelResolver;
import jakarta.annotation.security.RolesAllowed;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.Valid;
import jakarta.validation.constraints.AssertTrue;
import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.Positive;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.annotation.Secured;
import org.springframework.security.access.prepost.PostAuthorize;
import org.springframework.security.access.prepost.PostFilter;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.authorization.method.AuthorizationManagerBeforeMethodInterceptor;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.config.annotation.method.configuration.EnableReactiveMethodSecurity;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;
import reactor.core.publisher.Mono;

/**
 * Tests a lock beside the real libraries for security, validation, retries and caches. {@code lab/platforms} compares
 * the order with the table of the reference, also on Spring Boot 3.5.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class AdviceOrderPostProcessorTest {
    private static final String NAME = "invoice";
    private static final AtomicInteger REQUESTS = new AtomicInteger();
    private static final LockClient CLIENT = LockClient.connect("local:advice-order")
            .withListener(request -> {
                REQUESTS.incrementAndGet();
                return new LockListener.Use() {};
            });
    private static final AnnotationConfigApplicationContext CONTEXT =
            LockedBeans.start(CLIENT, Billing.class, Beans.class, Early.class, Late.class);

    private final Billing billing = CONTEXT.getBean(Billing.class);
    private final String key = UUID.randomUUID().toString();

    /** The transaction and the retry have orders that would put them first. */
    @EnableTransactionManagement(order = 10)
    @EnableResilientMethods(order = Ordered.LOWEST_PRECEDENCE)
    @EnableMethodSecurity(securedEnabled = true, jsr250Enabled = true)
    @EnableAspectJAutoProxy(proxyTargetClass = true)
    @EnableRetry
    @EnableCaching
    static class Beans {
        @Bean
        static MethodValidationPostProcessor validation() {
            return new MethodValidationPostProcessor();
        }

        @Bean
        DataSourceTransactionManager transactions() {
            return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }

        @Bean
        CacheManager caches() {
            return new ConcurrentMapCacheManager();
        }

        @Bean
        RetryRegistry retries() {
            RetryConfig any = RetryConfig.custom().waitDuration(Duration.ZERO).build();
            RetryConfig busy = RetryConfig.from(any)
                    .maxAttempts(Integer.MAX_VALUE)
                    .retryExceptions(LockBusyException.class)
                    .build();
            return RetryRegistry.of(Map.of("default", any, "busy", busy));
        }

        @Bean
        RetryAspect retryAspect(RetryRegistry retries) {
            SpelResolver literal = (method, arguments, text) -> text;
            return new RetryAspect(
                    new RetryConfigurationProperties(),
                    retries,
                    List.of(),
                    new FallbackExecutor(literal, null),
                    literal,
                    null);
        }

        @Bean
        Frozen frozen() {
            ProxyFactory factory = new ProxyFactory(new Frozen());
            factory.setProxyTargetClass(true);
            factory.addAdvisor(AuthorizationManagerBeforeMethodInterceptor.preAuthorize());
            factory.setFrozen(true);
            return (Frozen) factory.getProxy();
        }
    }

    static class Frozen {
        @PreAuthorize("hasRole('BILLING')")
        @Locked(value = NAME, once = "send/{#key}")
        public String send(String key) {
            return "receipt";
        }
    }

    @Aspect
    @Order(1)
    static class Early {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @Before("execution(* audited(..)) && args(key)")
        void audit(String key) {
            seen.add(key + (isHeld() ? " inside" : " before"));
        }
    }

    @Aspect
    static class Late {
        @Around("execution(* audited(..)) && args(key)")
        Object audit(ProceedingJoinPoint call, String key) throws Throwable {
            return call.proceed() + (isHeld() ? " inside" : " before");
        }
    }

    /** The previous holder spends it while a call waits. */
    static class Balance {
        @AssertTrue
        public boolean isCovered() {
            return !isHeld();
        }
    }

    @Validated
    static class Billing {
        @PreAuthorize("hasRole('BILLING')")
        @Locked(value = NAME, once = "preAuthorized/{#key}")
        @Transactional
        public String preAuthorized(String key) {
            return "receipt";
        }

        @Secured("ROLE_BILLING")
        @Locked(value = NAME, once = "secured/{#key}")
        public String secured(String key) {
            return "receipt";
        }

        @RolesAllowed("BILLING")
        @Locked(value = NAME, once = "rolesAllowed/{#key}")
        public String rolesAllowed(String key) {
            return "receipt";
        }

        @PostAuthorize("returnObject == authentication.name")
        @Locked(value = NAME, once = "owner/{#key}")
        public String owner(String key) {
            return "BILLING";
        }

        @PostAuthorize("returnObject == authentication.name")
        @Locked(value = NAME, once = "ownerInTransaction/{#key}")
        @Transactional
        public String ownerInTransaction(String key, Runnable work) {
            work.run();
            return "BILLING";
        }

        @PostFilter("filterObject == authentication.name")
        @Locked(value = NAME, skip = true)
        public List<String> skipped() {
            return List.of();
        }

        @NotBlank
        @Locked(value = NAME, skip = true)
        public String skippedText() {
            return "text";
        }

        @Locked(value = NAME, once = "pay/{#key}")
        public String pay(String key, @Positive int cents) {
            return "paid";
        }

        @NotBlank
        @Locked(value = NAME, once = "echo/{#key}")
        public String echo(String key, String result) {
            return result;
        }

        @Locked(value = NAME, once = "audited/{#key}")
        public String audited(String key) {
            return "ran";
        }

        @Retryable(includes = LockBusyException.class, maxRetries = Integer.MAX_VALUE, delay = 1)
        @Locked(value = NAME, maxWait = "0s")
        public void busy() {}

        @org.springframework.retry.annotation.Retryable(
                retryFor = LockBusyException.class,
                maxAttempts = Integer.MAX_VALUE,
                backoff = @Backoff(1))
        @Locked(value = NAME, maxWait = "0s")
        public void busyWithSpringRetry() {}

        @Retry(name = "busy")
        @Locked(value = NAME, maxWait = "0s")
        public void busyWithResilience4j() {}

        @Retryable(includes = RuntimeException.class, delay = 1)
        @Locked(value = NAME, once = "flaky/{#key}", attempts = 1)
        @Transactional
        public void flaky(String key, Runnable work) {
            work.run();
        }

        @org.springframework.retry.annotation.Retryable(backoff = @Backoff(1))
        @Locked(value = NAME, once = "flakyWithSpringRetry/{#key}", attempts = 1)
        public void flakyWithSpringRetry(String key, Runnable work) {
            work.run();
        }

        @Retry(name = "any")
        @Locked(value = NAME, once = "flakyWithResilience4j/{#key}", attempts = 1)
        public void flakyWithResilience4j(String key, Runnable work) {
            work.run();
        }

        @PreAuthorize("hasRole('BILLING')")
        @ConcurrencyLimit(1)
        @Cacheable("rates")
        @Locked(value = NAME, maxWait = "0s")
        public List<String> rates() {
            return callers();
        }

        @PreAuthorize("#isOpen.get()")
        @Locked(NAME)
        public void ifOpen(Supplier<Boolean> isOpen) {}

        @Locked(NAME)
        public void ifCovered(@Valid Balance balance) {}

        @PreAuthorize("hasRole('BILLING')")
        public void unlocked(@Positive int cents) {}
    }

    private static boolean isHeld() {
        return !CLIENT.holders(NAME).isEmpty();
    }

    /** Returns the classes on the stack, the outermost first. */
    private static List<String> callers() {
        List<String> names = new ArrayList<>();
        StackWalker.getInstance()
                .forEach(frame -> names.add(0, frame.getClassName().replaceAll(".*[.$]", "")));
        return names;
    }

    private static void as(String role) {
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken(role, "", "ROLE_" + role));
    }

    private static Optional<JobRun> run(String key) {
        return JobRuns.of(CLIENT).last(NAME, 99).stream()
                .filter(run -> run.key().endsWith(key))
                .findAny();
    }

    private static void whileTaken(Runnable calls) {
        Lease taken = CLIENT.lock(NAME).tryAcquire().orElseThrow();
        try {
            calls.run();
        } finally {
            taken.close();
        }
    }

    @AfterEach
    void logOut() {
        SecurityContextHolder.clearContext();
    }

    @AfterAll
    static void close() {
        CONTEXT.close();
    }

    @Test
    void S20_aDeniedCallWaitsForNothing_usesNoAttempt_andGetsNoStoredResult() {
        List<Consumer<String>> methods = List.of(
                billing::preAuthorized, billing::secured, billing::rolesAllowed, CONTEXT.getBean(Frozen.class)::send);
        for (Consumer<String> method : methods) {
            String own = UUID.randomUUID().toString();
            as("GUEST");
            whileTaken(() -> assertThatThrownBy(() -> method.accept(own)).isInstanceOf(AccessDeniedException.class));
            assertThat(run(own)).isEmpty();
            as("BILLING");
            method.accept(own);
            as("GUEST");
            assertThatThrownBy(() -> method.accept(own)).isInstanceOf(AccessDeniedException.class);
        }
    }

    @Test
    void S20_aStoredResultIsAuthorizedForEachCaller() {
        as("GUEST");
        assertThatThrownBy(() -> billing.owner(key)).isInstanceOf(AccessDeniedException.class);
        assertThat(run(key).map(JobRun::state)).contains(JobRun.State.SUCCEEDED);
        assertThatThrownBy(() -> billing.owner(key)).isInstanceOf(AccessDeniedException.class);
        as("BILLING");
        assertThat(billing.owner(key)).isEqualTo("BILLING");
    }

    @Test
    void S20_aCheckInsideOfTheTransactionStillRollsBack_underTheLock() {
        List<String> ends = new CopyOnWriteArrayList<>();
        Runnable work =
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCompletion(int status) {
                        ends.add((status == STATUS_COMMITTED ? "commit " : "rollback ") + isHeld());
                    }
                });
        as("GUEST");
        assertThatThrownBy(() -> billing.ownerInTransaction(key, work)).isInstanceOf(AccessDeniedException.class);
        as("BILLING");
        billing.ownerInTransaction(key, work);
        as("GUEST");
        assertThatThrownBy(() -> billing.ownerInTransaction(key, work)).isInstanceOf(AccessDeniedException.class);
        assertThat(ends).containsExactly("rollback true", "commit true");
    }

    @Test
    void S20_aSkippedCallHasNoResultToCheck() {
        as("GUEST");
        whileTaken(() -> {
            assertThat(billing.skipped()).isNull();
            assertThat(billing.skippedText()).isNull();
        });
    }

    @Test
    void S20_anInvalidCallWaitsForNothing_usesNoAttempt_andGetsNoStoredResult() {
        whileTaken(
                () -> assertThatThrownBy(() -> billing.pay(key, -1)).isInstanceOf(ConstraintViolationException.class));
        assertThat(run(key)).isEmpty();
        assertThat(billing.pay(key, 1)).isEqualTo("paid");
        assertThatThrownBy(() -> billing.pay(key, -1)).isInstanceOf(ConstraintViolationException.class);
    }

    @Test
    void S20_checksSeeWhatHasChangedDuringTheWait() {
        as("GUEST");
        billing.ifOpen(() -> true);
        assertThatThrownBy(() -> billing.ifOpen(() -> !isHeld())).isInstanceOf(AccessDeniedException.class);
        assertThatThrownBy(() -> billing.ifCovered(new Balance())).isInstanceOf(ConstraintViolationException.class);
    }

    @Test
    void S20_anInvalidResultIsNotStored() {
        assertThatThrownBy(() -> billing.echo(key, " ")).isInstanceOf(ConstraintViolationException.class);
        assertThat(billing.echo(key, "valid")).isEqualTo("valid");
    }

    @Test
    void S20_anAspectWithALowOrderComesBeforeTheLock() {
        assertThat(billing.audited(key)).isEqualTo("ran inside");
        assertThat(billing.audited(key)).isEqualTo("ran inside");
        assertThat(CONTEXT.getBean(Early.class).seen).containsExactly(key + " before", key + " before");
    }

    @Test
    void S20_aRetryThatNamesTheExceptionSeesABusyLock() {
        for (Runnable method :
                List.<Runnable>of(billing::busy, billing::busyWithSpringRetry, billing::busyWithResilience4j)) {
            int before = REQUESTS.get();
            Lease taken = CLIENT.lock(NAME).tryAcquire().orElseThrow();
            CompletableFuture<Void> call = CompletableFuture.runAsync(method);
            await().until(() -> call.isDone() || REQUESTS.get() > before + 2);
            taken.close();
            call.join();
        }
    }

    @Test
    void S20_otherRetriesStayInsideOfOneAttempt() {
        List<BiConsumer<String, Runnable>> methods =
                List.of(billing::flaky, billing::flakyWithSpringRetry, billing::flakyWithResilience4j);
        for (var method : methods) {
            String own = UUID.randomUUID().toString();
            AtomicInteger calls = new AtomicInteger();
            method.accept(own, () -> {
                if (calls.incrementAndGet() < 3) {
                    throw new IllegalStateException("flaky");
                }
            });
            assertThat(calls).hasValue(3);
            assertThat(run(own).map(JobRun::state)).contains(JobRun.State.SUCCEEDED);
        }
    }

    @Test
    void S20_theLockSurroundsTheConcurrencyLimitAndTheCache() {
        as("BILLING");
        assertThat(billing.rates())
                .containsSubsequence("LockedInterceptor", "ConcurrencyLimitInterceptor", "CacheInterceptor");
        whileTaken(() -> assertThatThrownBy(billing::rates).isInstanceOf(LockBusyException.class));
    }

    @Test
    void aMethodWithoutALockKeepsItsChecks() {
        as("GUEST");
        assertThatThrownBy(() -> billing.unlocked(-1)).isInstanceOf(AccessDeniedException.class);
        as("BILLING");
        assertThatThrownBy(() -> billing.unlocked(-1)).isInstanceOf(ConstraintViolationException.class);
    }

    @EnableReactiveMethodSecurity(proxyTargetClass = true)
    static class Reactive {}

    static class Publishers {
        @PreAuthorize("hasRole('BILLING')")
        @Locked(value = "mono", once = "v1")
        public Mono<String> once() {
            return Mono.just("receipt");
        }

        @PreAuthorize("hasRole('BILLING')")
        @Locked("mono")
        public Mono<Boolean> each(Supplier<Boolean> work) {
            return Mono.fromSupplier(work);
        }
    }

    private static <T> T as(String role, Mono<T> call) {
        return call.contextWrite(ReactiveSecurityContextHolder.withAuthentication(
                        new TestingAuthenticationToken(role, "", "ROLE_" + role)))
                .blockOptional()
                .orElseThrow();
    }

    @Test
    void S20_eachSubscriptionIsAuthorizedAndLocked() {
        LockClient client = LockClient.connect("local:" + key);
        try (var application = LockedBeans.start(client, Publishers.class, Reactive.class)) {
            Publishers publishers = application.getBean(Publishers.class);
            assertThat(as("BILLING", publishers.once())).isEqualTo("receipt");
            assertThatThrownBy(() -> as("GUEST", publishers.once())).isInstanceOf(AccessDeniedException.class);
            Mono<Boolean> isHeld = publishers.each(() -> !client.holders("mono").isEmpty());
            assertThat(as("BILLING", isHeld.repeat(1).collectList())).containsExactly(true, true);
        }
    }
}
