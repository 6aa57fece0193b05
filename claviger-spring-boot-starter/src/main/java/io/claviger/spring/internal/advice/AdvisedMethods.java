package io.claviger.spring.internal.advice;

import io.claviger.spring.Idempotent;
import io.claviger.spring.Locked;
import io.claviger.spring.internal.idempotent.IdempotentMethod;
import io.claviger.spring.internal.idempotent.IdempotentMethods;
import io.claviger.spring.internal.method.ExplicitMembers;
import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.spring.internal.method.ReturnTypeKind;
import io.claviger.spring.internal.reactive.ReactorTrackingHooks;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads and remembers the methods with {@link Locked} or {@link Idempotent} of each class. Thread-safe. */
final class AdvisedMethods {
    private final Map<Class<?>, Map<Method, AdvisedMethod>> known = new ConcurrentHashMap<>();
    private final ConfigurableListableBeanFactory beans;
    private final IdempotentMethods idempotentMethods;

    AdvisedMethods(ConfigurableListableBeanFactory beans, IdempotentMethods idempotentMethods) {
        this.beans = beans;
        this.idempotentMethods = idempotentMethods;
    }

    /** Unlike {@link #of(Class)}, this refuses no setting, and declares no job. */
    static Set<Method> annotatedIn(Class<?> type) {
        return MethodIntrospector.selectMethods(
                type, (ReflectionUtils.MethodFilter) method -> AnnotatedElementUtils.hasAnnotation(method, Locked.class)
                        || AnnotatedElementUtils.hasAnnotation(method, Idempotent.class));
    }

    /** Returns the methods of all classes that were read so far. */
    Stream<AdvisedMethod> all() {
        return known.values().stream().flatMap(ofType -> ofType.values().stream());
    }

    /** @throws InvalidSettingException with the mistakes of all methods of the class */
    Map<Method, AdvisedMethod> of(Class<?> type) {
        return known.computeIfAbsent(ClassUtils.getUserClass(type), this::read);
    }

    AdvisedMethod of(MethodInvocation call) {
        Object target = call.getThis();
        // An interface whose methods Spring implements, such as an HTTP client, has no target.
        Class<?> type = target == null ? call.getMethod().getDeclaringClass() : AopUtils.getTargetClass(target);
        AdvisedMethod found = find(call.getMethod(), type);
        // A repository of Spring Data is a proxy whose own target does not implement the annotated interface.
        return Objects.requireNonNull(
                found == null && target != null ? find(call.getMethod(), target.getClass()) : found);
    }

    @Nullable
    AdvisedMethod find(Method method, Class<?> type) {
        Map<Method, AdvisedMethod> locked = of(type);
        AdvisedMethod specific = locked.get(AopUtils.getMostSpecificMethod(method, ClassUtils.getUserClass(type)));
        // The locked methods of a JDK proxy are those of its interfaces.
        return specific == null ? locked.get(method) : specific;
    }

    private Map<Method, AdvisedMethod> read(Class<?> type) {
        List<InvalidSettingException> mistakes = new ArrayList<>();
        for (Class<? extends Annotation> annotation : List.of(Locked.class, Idempotent.class)) {
            if (AnnotatedElementUtils.hasAnnotation(type, annotation)) {
                mistakes.add(new InvalidSettingException(
                        "The class " + ClassUtils.getShortName(type) + " has an annotation that contains @"
                                + annotation.getSimpleName() + ", which locks nothing there.",
                        "Put that annotation on the methods."));
            }
        }
        Map<Method, AdvisedMethod> methods = new LinkedHashMap<>();
        for (Method method : annotatedIn(type)) {
            try {
                methods.put(method, read(method, type));
            } catch (InvalidSettingException mistake) {
                mistakes.add(mistake);
            }
        }
        if (!mistakes.isEmpty()) {
            throw InvalidSettingException.of(mistakes);
        }
        return methods;
    }

    private AdvisedMethod read(Method method, Class<?> type) {
        Optional<LockedMethod> locked = ExplicitMembers.find(method, Locked.class)
                .map(settings -> new LockedMethod(method, settings, this::resolvePlaceholders, beans));
        Optional<IdempotentMethod> idempotent = ExplicitMembers.find(method, Idempotent.class)
                .map(settings -> idempotentMethods.add(method, type, settings));
        AdvisedMethod advised = new AdvisedMethod(locked, idempotent);
        if (advised.isJob() && idempotent.isPresent()) {
            throw new InvalidSettingException(
                    LockedMethod.location(method) + " has two keys that decide whether it runs.",
                    "Remove 'once' and 'oncePer', or remove @Idempotent.");
        }
        if (advised.kind() != ReturnTypeKind.DIRECT) {
            ReactorTrackingHooks.install();
        }
        return advised;
    }

    private String resolvePlaceholders(String text) {
        return String.valueOf(beans.resolveEmbeddedValue(text));
    }
}
