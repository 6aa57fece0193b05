package io.claviger.spring.internal.advice;

import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.method.JobIdentity;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.springframework.util.ClassUtils;

/** Finds methods that count as one job, or that share their idempotency keys, so that one would suppress the other. Thread-safe. */
final class SharedKeys {
    /** @param isPrimary whether the bean has {@code @Primary} */
    record BeanMethod(String bean, boolean isPrimary, Class<?> type, Method method) {
        /** A primary bean replaces the other beans with the same method, as the fake of a test does. */
        boolean standsFor(BeanMethod other) {
            boolean isOneBean = bean.equals(other.bean) || isPrimary || other.isPrimary;
            return isOneBean
                    && (ClassUtils.getMostSpecificMethod(method, other.type).equals(other.method)
                            || ClassUtils.getMostSpecificMethod(other.method, type)
                                    .equals(method))
                    && (method.getDeclaringClass().isAssignableFrom(other.type)
                            || other.method.getDeclaringClass().isAssignableFrom(type));
        }

        @Override
        public String toString() {
            return ClassUtils.getShortName(type) + "." + method.getName() + " of the bean '" + bean + "'";
        }
    }

    /** By their {@link JobIdentity}, or by the outline of their keys. */
    private final Map<Object, BeanMethod> first = new HashMap<>();

    /** Adds a run-once method, and returns its conflict with an earlier one. */
    Optional<InvalidSettingException> addJob(JobIdentity job, String name, BeanMethod added) {
        return rival(job, added)
                .map(earlier -> new InvalidSettingException(
                        earlier + " and " + added + " count as one job, because both have the name '" + name + "'.",
                        "Give each job its own name, and leave this one to the method that has really run. A renamed job runs its finished keys again. "
                                + (job.isPeriodic()
                                        ? "For a later try of one job, give one method a second @Scheduled."
                                        : "If they are one job, let both call one run-once method of another bean.")));
    }

    /** Adds an idempotent method, and returns its conflict with an earlier one. */
    Optional<InvalidSettingException> addIdempotent(String outline, BeanMethod added) {
        return rival(outline, added)
                .map(earlier -> new InvalidSettingException(
                        earlier + " and " + added + " share their idempotency keys, because both have the template '"
                                + outline + "'.",
                        "Give each its own text in the template, and leave this one to the method that has really run. A changed template lets its finished keys run again."
                                + " If they do the same work, let both call one idempotent method of another bean."));
    }

    private synchronized Optional<BeanMethod> rival(Object keys, BeanMethod added) {
        return Optional.ofNullable(first.putIfAbsent(keys, added)).filter(earlier -> !earlier.standsFor(added));
    }
}
