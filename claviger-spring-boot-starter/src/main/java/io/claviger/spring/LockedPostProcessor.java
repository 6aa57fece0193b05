package io.claviger.spring;

import io.claviger.LockClient;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;

/** Finds the methods with {@link Locked}, and puts their locks around everything else that Spring does with a call. */
final class LockedPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor {
    private final Map<Class<?>, Map<Method, LockedMethod>> methods = new ConcurrentHashMap<>();

    /** The field of the superclass is private in Spring 6. */
    private final ConfigurableBeanFactory beans;

    /** Finds the transaction in which a run-once job runs. It comes after all other advisors. */
    private final Optional<Advisor> innermost;

    LockedPostProcessor(ObjectProvider<LockClient> client, ConfigurableBeanFactory beans) {
        this.beans = beans;
        this.advisor = new DefaultPointcutAdvisor(
                new LockedMethods(method -> true), new LockedInterceptor(this::methodOf, client::getObject));
        this.innermost = LockedInterceptor.HAS_TRANSACTIONS
                ? Optional.of(new DefaultPointcutAdvisor(
                        new LockedMethods(LockedMethod::isJob), new JobTransactions(this::methodOf)))
                : Optional.empty();
        // The lock comes before the transaction, so it is released after the commit.
        setBeforeExistingAdvisors(true);
        // @Async must come before the lock. Its post-processor is the last one, and also adds itself at the front.
        setOrder(Ordered.LOWEST_PRECEDENCE - 1);
        setProxyTargetClass(true);
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        Object processed = super.postProcessAfterInitialization(bean, name);
        if (processed instanceof Advised proxy && proxy.indexOf(Objects.requireNonNull(advisor)) >= 0) {
            innermost.ifPresent(proxy::addAdvisor);
        }
        return processed;
    }

    @Override
    protected boolean isEligible(Class<?> type) {
        return !methodsOf(type).isEmpty();
    }

    private Map<Method, LockedMethod> methodsOf(Class<?> type) {
        return methods.computeIfAbsent(ClassUtils.getUserClass(type), this::find);
    }

    private Map<Method, LockedMethod> find(Class<?> type) {
        return MethodIntrospector.selectMethods(type, (Method method) -> {
            Locked settings = AnnotatedElementUtils.findMergedAnnotation(method, Locked.class);
            return settings == null ? null : new LockedMethod(method, settings, this::withoutPlaceholders, beans);
        });
    }

    private String withoutPlaceholders(String text) {
        return String.valueOf(beans.resolveEmbeddedValue(text));
    }

    private LockedMethod methodOf(MethodInvocation call) {
        Object target = call.getThis();
        // An interface whose methods Spring implements, such as an HTTP client, has no target.
        Class<?> type = target == null ? call.getMethod().getDeclaringClass() : AopUtils.getTargetClass(target);
        return Objects.requireNonNull(find(call.getMethod(), type));
    }

    private @Nullable LockedMethod find(Method method, Class<?> type) {
        Map<Method, LockedMethod> locked = methodsOf(type);
        LockedMethod specific = locked.get(AopUtils.getMostSpecificMethod(method, ClassUtils.getUserClass(type)));
        // The locked methods of a JDK proxy are those of its interfaces.
        return specific == null ? locked.get(method) : specific;
    }

    private final class LockedMethods extends StaticMethodMatcherPointcut {
        private final Predicate<LockedMethod> wanted;

        LockedMethods(Predicate<LockedMethod> wanted) {
            this.wanted = wanted;
        }

        @Override
        public boolean matches(Method method, Class<?> type) {
            LockedMethod locked = find(method, type);
            return locked != null && wanted.test(locked);
        }
    }
}
