package io.claviger.spring.internal.advice;

import io.claviger.spring.Locked;
import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.method.OptionalLibraries;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Refuses the beans whose annotations cannot work, with an {@link InvalidSettingException}. Thread-safe.
 *
 * <p>The first mistake stops the start, before Spring calls any method of that bean. The exception also names the
 * mistakes in the classes of all other beans, so that one start shows every method that needs a change.
 */
final class BeanChecks {
    private final ConfigurableListableBeanFactory beans;
    private final AdvisedMethods methods;
    private final UnlockedCalls unlockedCalls;
    private final SharedKeys sharedKeys = new SharedKeys();
    private final Map<Class<?>, List<InvalidSettingException>> selfCalls = new ConcurrentHashMap<>();

    /** The declared beans that have got a proxy. A later post-processor may hide it. */
    private final Set<String> proxiedBeans = ConcurrentHashMap.newKeySet();

    BeanChecks(ConfigurableListableBeanFactory beans, AdvisedMethods methods) {
        this.beans = beans;
        this.methods = methods;
        this.unlockedCalls = new UnlockedCalls(beans);
    }

    /** Checks a bean that Spring is about to set up. */
    void checkNew(String name, Object bean) {
        if (!hasLocks(bean)) {
            refuse(bean, mistakesOf(name, bean.getClass()));
        }
    }

    /** Checks a bean that has got its proxy. The product of a factory appears only now. */
    void checkProxied(String name, Advised proxy, Class<?> type) {
        if (beans.containsBeanDefinition(name)) {
            proxiedBeans.add(name);
        }
        List<InvalidSettingException> found = new ArrayList<>(mistakesOf(name, type));
        found.addAll(unlockedCalls.ofProxy(name, proxy, type, methods.of(type).keySet()));
        refuse(AopProxyUtils.getSingletonTarget(proxy), found);
    }

    /** Refuses the singletons with locked methods that the post-processor has not seen, or could not proxy. */
    void checkUnproxied(ConfigurableListableBeanFactory factory) {
        List<InvalidSettingException> found = new ArrayList<>();
        for (String name : factory.getSingletonNames()) {
            Object bean = factory.getSingleton(name);
            if (bean != null && !(factory.equals(beans) && proxiedBeans.contains(name)) && !hasLocks(bean)) {
                found.addAll(ifReadable(name, () -> {
                    Set<Method> annotated =
                            AdvisedMethods.annotatedIn(ClassUtils.getUserClass(AopUtils.getTargetClass(bean)));
                    return annotated.isEmpty() || UnlockedCalls.isMock(bean)
                            ? List.of()
                            : UnlockedCalls.withoutProxy(name, annotated);
                }));
            }
        }
        refuse(null, found);
    }

    /** Returns a mistake together with those of all other beans. */
    InvalidSettingException withOthers(InvalidSettingException first) {
        List<InvalidSettingException> all = new ArrayList<>(List.of(first));
        for (String name : beans.getBeanDefinitionNames()) {
            all.addAll(ifReadable(name, () -> {
                Class<?> type = beans.getType(name, false);
                return type == null || beans.getBeanDefinition(name).isAbstract() ? List.of() : mistakesOf(name, type);
            }));
        }
        return InvalidSettingException.of(all);
    }

    private void refuse(@Nullable Object bean, List<InvalidSettingException> found) {
        if (!found.isEmpty() && (bean == null || !UnlockedCalls.isMock(bean))) {
            throw withOthers(InvalidSettingException.of(found));
        }
    }

    private List<InvalidSettingException> mistakesOf(String name, Class<?> beanClass) {
        Class<?> type = ClassUtils.getUserClass(beanClass);
        List<InvalidSettingException> found = new ArrayList<>();
        Set<Method> annotated;
        try {
            Map<Method, AdvisedMethod> advised = methods.of(type);
            advised.forEach((method, settings) -> found.addAll(mistakesOf(name, type, method, settings)));
            annotated = advised.keySet();
        } catch (InvalidSettingException invalid) {
            found.add(invalid);
            annotated = AdvisedMethods.annotatedIn(type);
        }
        if (!annotated.isEmpty()) {
            Set<Method> callees = annotated;
            found.addAll(selfCalls.computeIfAbsent(type, absent -> SelfCalls.find(type, callees)));
            found.addAll(unlockedCalls.ofClass(name, type, annotated));
        }
        return found;
    }

    private List<InvalidSettingException> mistakesOf(
            String name, Class<?> type, Method method, AdvisedMethod settings) {
        List<InvalidSettingException> found = new ArrayList<>();
        // An application can make any number of undeclared beans of one class, each with a name of its own.
        boolean isDeclared = beans.containsBeanDefinition(name);
        String bean = ScopedProxyUtils.isScopedTarget(name) ? ScopedProxyUtils.getOriginalBeanName(name) : name;
        SharedKeys.BeanMethod own = new SharedKeys.BeanMethod(
                isDeclared ? bean : type.getName(),
                isDeclared && beans.getBeanDefinition(name).isPrimary(),
                type,
                method);
        settings.locked()
                .flatMap(lock -> lock.jobIdentity().flatMap(job -> sharedKeys.addJob(job, lock.nameTemplate(), own)))
                .ifPresent(found::add);
        settings.idempotent()
                .flatMap(request -> sharedKeys.addIdempotent(request.outline(), own))
                .ifPresent(found::add);
        if (settings.hasReceipt() && OptionalLibraries.HAS_TRANSACTIONS) {
            JobTransactionChecks.findCommitRule(method, type).ifPresent(found::add);
        }
        return found;
    }

    /** A method can refer to a missing class. That is no reason to refuse its bean. */
    private static List<InvalidSettingException> ifReadable(
            String name, Supplier<List<InvalidSettingException>> search) {
        try {
            return search.get();
        } catch (RuntimeException | LinkageError unreadable) {
            LogFactory.getLog(Locked.class).debug("cannot read the methods of the bean '" + name + "'", unreadable);
            return List.of();
        }
    }

    private static boolean hasLocks(@Nullable Object bean) {
        return AopUtils.isAopProxy(bean)
                && bean instanceof Advised proxy
                && (Stream.of(proxy.getAdvisors()).anyMatch(each -> each.getAdvice() instanceof MethodDispatcher)
                        || hasLocks(AopProxyUtils.getSingletonTarget(proxy)));
    }
}
