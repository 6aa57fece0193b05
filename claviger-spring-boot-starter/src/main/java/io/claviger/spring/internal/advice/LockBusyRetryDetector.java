package io.claviger.spring.internal.advice;

import io.claviger.spring.LockBusyException;
import io.github.resilience4j.retry.Retry;
import io.github.resilience4j.retry.RetryConfig;
import io.github.resilience4j.retry.RetryRegistry;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;

/** Finds out whether the retry of a method names {@link LockBusyException}. One of its superclasses does not count. */
final class LockBusyRetryDetector {
    private final ConfigurableBeanFactory beans;

    LockBusyRetryDetector(ConfigurableBeanFactory beans) {
        this.beans = beans;
    }

    boolean namesBusyLock(AdviceKind retry, Method method, Class<?> type) {
        return switch (retry) {
            case RETRY -> lists(find("org.springframework.resilience.annotation.Retryable", method, type), "includes");
            case SPRING_RETRY ->
                lists(
                        find("org.springframework.retry.annotation.Retryable", method, type),
                        "retryFor",
                        "include",
                        "value");
            case RESILIENCE4J_RETRY ->
                find("io.github.resilience4j.retry.annotation.Retry", method, type)
                        .filter(annotation -> Resilience4jRetryDetector.namesBusyLock(annotation, beans))
                        .isPresent();
            default -> false;
        };
    }

    /** The annotation of the method replaces that of its class. */
    private static Optional<MergedAnnotation<?>> find(String annotation, Method method, Class<?> type) {
        return Stream.<AnnotatedElement>of(method, type)
                .<MergedAnnotation<?>>map(
                        element -> MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
                                .get(annotation))
                .filter(MergedAnnotation::isPresent)
                .findFirst();
    }

    private static boolean lists(Optional<MergedAnnotation<?>> annotation, String... attributes) {
        return annotation.stream()
                .flatMap(found -> Stream.of(attributes).flatMap(name -> found.getValue(name, Class[].class).stream()))
                .anyMatch(types -> List.of(types).contains(LockBusyException.class));
    }

    /** Loaded only if the application has Resilience4j, which keeps the exceptions in a configuration. */
    private static final class Resilience4jRetryDetector {
        static boolean namesBusyLock(MergedAnnotation<?> annotation, ConfigurableBeanFactory beans) {
            String name = String.valueOf(beans.resolveEmbeddedValue(annotation.getString("name")));
            String configuration = annotation
                    .getValue("configuration", String.class)
                    .filter(text -> !text.isEmpty())
                    .orElse(name);
            RetryRegistry registry = beans.getBean(RetryRegistry.class);
            RetryConfig config = registry.find(name)
                    .map(Retry::getRetryConfig)
                    .or(() -> registry.getConfiguration(configuration))
                    .orElseGet(registry::getDefaultConfig);
            // The configuration shows its list only as a predicate.
            Predicate<Throwable> retries = config.getExceptionPredicate();
            return retries.test(new LockBusyException("a probe")) && !retries.test(new RuntimeException("a probe"));
        }
    }
}
