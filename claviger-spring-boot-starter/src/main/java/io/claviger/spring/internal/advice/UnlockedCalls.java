package io.claviger.spring.internal.advice;

import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.method.LockedMethod;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.Aware;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Finds the annotated methods that Spring itself would call without their lock. */
final class UnlockedCalls {
    private static final String CALLBACK_REMEDY =
            "Put the locked method into another bean and call it from this one, or call LockClient.runLocked.";

    /** The annotations are known by name, because most of their libraries are optional. */
    private static final List<String> AT_CREATION = List.of(
            "jakarta.annotation.PostConstruct",
            "javax.annotation.PostConstruct",
            "jakarta.annotation.Resource",
            "jakarta.inject.Inject",
            "org.springframework.beans.factory.annotation.Autowired",
            "org.springframework.beans.factory.annotation.Value");

    private static final List<String> AT_DESTRUCTION =
            List.of("jakarta.annotation.PreDestroy", "javax.annotation.PreDestroy");

    private final ConfigurableListableBeanFactory beans;

    UnlockedCalls(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Returns the mistakes that the class of a bean shows. Spring creates and destroys the object behind the proxy. */
    List<InvalidSettingException> ofClass(String name, Class<?> type, Collection<Method> locked) {
        boolean isDeclared = beans.containsBeanDefinition(name);
        // Spring neither sets up nor destroys the product of a FactoryBean.
        boolean isManaged = !isDeclared || FactoryBean.class.isAssignableFrom(type) || !beans.isFactoryBean(name);
        AbstractBeanDefinition definition =
                isDeclared && beans.getMergedBeanDefinition(name) instanceof AbstractBeanDefinition merged
                        ? merged
                        : new RootBeanDefinition();
        String bean = "the bean '" + name + "'";
        List<InvalidSettingException> found = new ArrayList<>();
        for (Method method : locked) {
            if (isManaged && isCalledAtCreation(method, type, definition)) {
                found.add(mistake(method, "when Spring calls it to set up " + bean, CALLBACK_REMEDY));
            } else if (isManaged && !definition.isPrototype() && isCalledAtDestruction(method, type, definition)) {
                found.add(mistake(
                        method,
                        "when Spring calls it to destroy " + bean,
                        CALLBACK_REMEDY + " If Spring should not call it, write @Bean(destroyMethod = \"\")."));
            } else if (isCalledByDefaultStop(method, type)) {
                found.add(mistake(method, "when Spring calls it to stop " + bean, CALLBACK_REMEDY));
            } else if (!isVisibleTo(type, method)) {
                found.add(mistake(
                        method,
                        "in " + bean + ", which inherits this package-private method from another package",
                        "Make the method public."));
            } else if (isAsyncWoven(method)) {
                found.add(mistake(
                        method,
                        "in " + bean + ", because AspectJ moves its work to another thread behind the lock",
                        "Remove the mode from @EnableAsync."));
            }
        }
        return found;
    }

    /** Returns the mistakes that only the proxy of a bean shows. */
    List<InvalidSettingException> ofProxy(String name, Advised proxy, Class<?> type, Collection<Method> locked) {
        return locked.stream()
                .filter(method -> method.getReturnType() == void.class && isAsyncInTarget(proxy, method, type))
                .map(method -> mistake(
                        method,
                        "in the bean '" + name + "', because @Async has a proxy of its own behind the lock",
                        "Remove the order from @EnableAsync."))
                .toList();
    }

    /** Returns a mistake for each annotated method of a bean that has no proxy. */
    static List<InvalidSettingException> withoutProxy(String name, Collection<Method> locked) {
        return locked.stream()
                .map(
                        method -> mistake(
                                method,
                                "in the bean '" + name
                                        + "', which has no proxy of Claviger: a post-processor has needed it too early,"
                                        + " it was registered as a finished object, or its context has no auto-configuration",
                                "Declare it as an ordinary bean and inject it into post-processors with @Lazy, or call LockClient.runLocked."))
                .toList();
    }

    private boolean isAsyncWoven(Method method) {
        return method.getReturnType() == void.class
                && beans.containsBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME)
                && (AnnotatedElementUtils.hasAnnotation(method, Async.class)
                        || AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), Async.class));
    }

    /** With the highest order, {@code @Async} makes its proxy before Spring's other advice does, and cannot be moved. */
    private boolean isAsyncInTarget(Advised proxy, Method method, Class<?> type) {
        return AopProxyUtils.getSingletonTarget(proxy) instanceof Advised target
                && Stream.of(target.getAdvisors())
                        .anyMatch(advisor -> AdviceKind.of(advisor, beans) == AdviceKind.ASYNC
                                && advisor instanceof PointcutAdvisor async
                                && async.getPointcut().getMethodMatcher().matches(method, type));
    }

    private static boolean isCalledAtCreation(Method method, Class<?> type, AbstractBeanDefinition definition) {
        Class<?> declaring =
                ClassUtils.getInterfaceMethodIfPossible(method, type).getDeclaringClass();
        return hasAny(method, AT_CREATION)
                || (InitializingBean.class.isAssignableFrom(type) && isNamed(method, "afterPropertiesSet"))
                || (declaring.isInterface()
                        && List.of(declaring.getInterfaces()).contains(Aware.class))
                || isNamed(method, definition.getInitMethodNames());
    }

    private static boolean isCalledAtDestruction(Method method, Class<?> type, AbstractBeanDefinition definition) {
        String name = definition.getDestroyMethodName();
        boolean isInferred = !DisposableBean.class.isAssignableFrom(type)
                && (name == null
                        ? AutoCloseable.class.isAssignableFrom(type)
                        : name.equals(AbstractBeanDefinition.INFER_METHOD));
        return hasAny(method, AT_DESTRUCTION)
                || (DisposableBean.class.isAssignableFrom(type) && isNamed(method, "destroy"))
                || isNamed(method, definition.getDestroyMethodNames())
                || (isInferred
                        && Modifier.isPublic(method.getModifiers())
                        && isNamed(method, ClassUtils.hasMethod(type, "close") ? "close" : "shutdown"));
    }

    /** Spring calls {@code stop(Runnable)}, whose default calls {@code stop()} through {@code this}. */
    private static boolean isCalledByDefaultStop(Method method, Class<?> type) {
        return SmartLifecycle.class.isAssignableFrom(type)
                && isNamed(method, "stop")
                && ClassUtils.getMethod(type, "stop", Runnable.class).getDeclaringClass() == SmartLifecycle.class;
    }

    /** An overriding method is called in the place of the annotated one. */
    private static boolean hasAny(Method method, List<String> annotations) {
        MergedAnnotations present = MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY);
        return annotations.stream().anyMatch(present::isPresent);
    }

    private static boolean isNamed(Method method, String @Nullable ... names) {
        return names != null
                && method.getParameterCount() == 0
                && Stream.of(names).anyMatch(method.getName()::equals);
    }

    /** Returns whether a proxy, which is a subclass in the package of the type, can override a method. */
    private static boolean isVisibleTo(Class<?> type, Method method) {
        return (method.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
                || method.getDeclaringClass().getPackageName().equals(type.getPackageName());
    }

    /** A mock of a test needs no lock. */
    static boolean isMock(Object bean) {
        ClassLoader loader = ClassUtils.getDefaultClassLoader();
        if (!ClassUtils.isPresent("org.mockito.Mockito", loader)) {
            return false;
        }
        Class<?> mockito = ClassUtils.resolveClassName("org.mockito.Mockito", loader);
        Method detailsOf = ClassUtils.getMethod(mockito, "mockingDetails", Object.class);
        Object details = ReflectionUtils.invokeMethod(detailsOf, null, bean);
        return Boolean.TRUE.equals(
                ReflectionUtils.invokeMethod(ClassUtils.getMethod(detailsOf.getReturnType(), "isMock"), details));
    }

    private static InvalidSettingException mistake(Method method, String circumstance, String remedy) {
        return new InvalidSettingException(
                LockedMethod.location(method) + " takes no lock " + circumstance + ".", remedy);
    }
}
