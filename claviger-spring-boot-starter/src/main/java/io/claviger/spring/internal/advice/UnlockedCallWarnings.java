package io.claviger.spring.internal.advice;

import io.claviger.spring.Locked;
import io.claviger.spring.internal.method.LockedMethod;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.Aware;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Warns of the methods with {@link Locked} that Spring calls without their lock, once for each. Thread-safe. */
final class UnlockedCallWarnings {
    private static final Log LOG = LogFactory.getLog(Locked.class);
    private static final String CALLBACK_REMEDY =
            ". Put the locked method into another bean and call it from this one, or call LockClient.runLocked";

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
    private final Set<List<Object>> reported = ConcurrentHashMap.newKeySet();

    UnlockedCallWarnings(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Checks a bean that has its proxy. Spring creates and destroys the object behind that. */
    void checkProxied(String bean, Class<?> type, Collection<Method> locked) {
        AbstractBeanDefinition definition = beans.containsBeanDefinition(bean)
                        && beans.getMergedBeanDefinition(bean) instanceof AbstractBeanDefinition merged
                ? merged
                : new RootBeanDefinition();
        for (Method method : locked) {
            if (isCalledAtCreation(method, type, definition)) {
                warn(method, type, "when Spring calls it to set up the bean '" + bean + "'" + CALLBACK_REMEDY);
            } else if (!definition.isPrototype() && isCalledAtDestruction(method, type, definition)) {
                warn(method, type, "when Spring calls it to destroy the bean '" + bean + "'" + CALLBACK_REMEDY);
            } else if (!isVisibleTo(type, method)) {
                warn(
                        method,
                        type,
                        "in the bean '" + bean + "', which inherits this package-private method from another package."
                                + " Make the method public");
            }
        }
    }

    /** Reports the methods of a bean that has no proxy. */
    void checkUnproxied(String name, Object bean, Class<?> type, Collection<Method> locked) {
        if (locked.isEmpty() || isMock(bean)) {
            return;
        }
        for (Method method : locked) {
            warn(
                    method,
                    type,
                    "in the bean '" + name + "', which has no proxy: a post-processor has needed it too early, or it"
                            + " was registered as a finished object. Declare it as an ordinary bean and inject it into"
                            + " post-processors with @Lazy, or call LockClient.runLocked");
        }
    }

    private static boolean isCalledAtCreation(Method method, Class<?> type, AbstractBeanDefinition definition) {
        Class<?> declaring = declaringInterface(method, type);
        return hasAny(method, AT_CREATION)
                || declaring == InitializingBean.class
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
                || declaringInterface(method, type) == DisposableBean.class
                || isNamed(method, definition.getDestroyMethodNames())
                || (isInferred
                        && Modifier.isPublic(method.getModifiers())
                        && isNamed(method, new String[] {ClassUtils.hasMethod(type, "close") ? "close" : "shutdown"}));
    }

    private static Class<?> declaringInterface(Method method, Class<?> type) {
        return ClassUtils.getInterfaceMethodIfPossible(method, type).getDeclaringClass();
    }

    /** An overriding method is called in the place of the annotated one. */
    private static boolean hasAny(Method method, List<String> annotations) {
        MergedAnnotations present = MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.SUPERCLASS);
        return annotations.stream().anyMatch(present::isPresent);
    }

    private static boolean isNamed(Method method, String @Nullable [] names) {
        return names != null
                && method.getParameterCount() == 0
                && Stream.of(names).anyMatch(method.getName()::equals);
    }

    /** Returns whether a proxy, which is a subclass in the package of the type, can override a method. */
    private static boolean isVisibleTo(Class<?> type, Method method) {
        return (method.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
                || method.getDeclaringClass().getPackageName().equals(type.getPackageName());
    }

    /** Tests register their mocks as finished objects. A mock needs no lock. */
    private static boolean isMock(Object bean) {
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

    private void warn(Method method, Class<?> type, String circumstance) {
        if (reported.add(List.of(type, method))) {
            LOG.warn(LockedMethod.location(method) + " takes no lock " + circumstance);
        }
    }
}
