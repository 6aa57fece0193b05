package io.claviger.spring.internal.advice;

import io.claviger.spring.Locked;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.aspectj.AspectJPrecedenceInformation;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.Ordered;

/**
 * The kinds of advice that {@link AdviceOrderPostProcessor} distinguishes. It knows them by name, because their
 * libraries are optional.
 */
enum AdviceKind {
    /** Spring's {@code @Async}. Behind the lock, it would let the method run after the release. */
    ASYNC,
    /** Spring's own helper for aspects. */
    EXPOSED_INVOCATION,
    /** Any of Spring Security's checks, of the caller or of the result. */
    AUTHORIZATION,
    /** Unknown advice with an order below {@link Locked#ORDER}. */
    EARLY_ASPECT,
    VALIDATION,
    /** The retry of Spring Framework 7. */
    RETRY,
    SPRING_RETRY,
    RESILIENCE4J_RETRY,
    CONCURRENCY_LIMIT,
    TRANSACTION_OR_CACHE,
    OTHER;

    /** The kinds by the beginning of the name of a class, or of one of its superclasses. */
    private static final Map<String, AdviceKind> KNOWN = Map.of(
            "org.springframework.aop.interceptor.AsyncExecutionInterceptor", ASYNC,
            "org.springframework.aop.interceptor.ExposeInvocationInterceptor", EXPOSED_INVOCATION,
            "org.springframework.security.", AUTHORIZATION,
            "org.springframework.validation.beanvalidation.MethodValidationInterceptor", VALIDATION,
            "org.springframework.resilience.annotation.RetryAnnotationBeanPostProcessor", RETRY,
            "org.springframework.retry.", SPRING_RETRY,
            "io.github.resilience4j.spring6.retry.", RESILIENCE4J_RETRY,
            "org.springframework.resilience.annotation.ConcurrencyLimitBeanPostProcessor", CONCURRENCY_LIMIT,
            "org.springframework.transaction.interceptor.", TRANSACTION_OR_CACHE,
            "org.springframework.cache.", TRANSACTION_OR_CACHE);

    static AdviceKind of(Advisor advisor, BeanFactory beans) {
        return named(advisor.getClass())
                .or(() -> named(implementation(advisor, beans)))
                .orElseGet(() ->
                        advisor instanceof Ordered ordered && ordered.getOrder() < Locked.ORDER ? EARLY_ASPECT : OTHER);
    }

    private static @Nullable Class<?> implementation(Advisor advisor, BeanFactory beans) {
        return advisor instanceof AspectJPrecedenceInformation aspect && beans.containsBean(aspect.getAspectName())
                ? beans.getType(aspect.getAspectName())
                : advisor.getAdvice().getClass();
    }

    private static Optional<AdviceKind> named(@Nullable Class<?> type) {
        return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
                .flatMap(each ->
                        KNOWN.entrySet().stream().filter(known -> each.getName().startsWith(known.getKey())))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    boolean mayPrecedeLock() {
        return this != CONCURRENCY_LIMIT && this != TRANSACTION_OR_CACHE && this != OTHER;
    }

    /**
     * Returns whether the lock must move in front of such advice, even if the advice's post-processor has put it first.
     */
    boolean staysBehindLock() {
        return this == RETRY || this == CONCURRENCY_LIMIT;
    }

    boolean isCheck() {
        return this == AUTHORIZATION || this == VALIDATION;
    }

    /** Returns the position before the lock. Aspects and authorization keep the order that their numbers give them. */
    int rank() {
        return switch (this) {
            case ASYNC -> 0;
            case EXPOSED_INVOCATION -> 1;
            case AUTHORIZATION, EARLY_ASPECT -> 2;
            case VALIDATION -> 3;
            default -> 4;
        };
    }
}
