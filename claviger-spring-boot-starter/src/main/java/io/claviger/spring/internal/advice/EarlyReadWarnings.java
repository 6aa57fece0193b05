package io.claviger.spring.internal.advice;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Warns of the parts of an application that can read state before a method has its lock. Each warning comes once, at the start. A bean
 * that is created later can add one.
 */
final class EarlyReadWarnings {
    /** Applications filter the logger by this name. */
    private static final Log LOG = LogFactory.getLog("io.claviger.spring.EarlyReadWarnings");

    private static final String INTERCEPTOR = "org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor";
    private static final String FILTER = "org.springframework.orm.jpa.support.OpenEntityManagerInViewFilter";
    private static final String REGISTRATION = "org.springframework.boot.web.servlet.FilterRegistrationBean";

    private final ConfigurableListableBeanFactory beans;
    private final Set<Class<?>> lockedTypes = ConcurrentHashMap.newKeySet();

    /** Guarded by this, like the fields below. */
    private final Set<String> known = new HashSet<>();

    private final Set<String> unreported = new TreeSet<>();
    private boolean hasStarted;
    private boolean isOpenInViewUnreported;
    private boolean hasUnscheduledMethod;

    EarlyReadWarnings(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Adds a class with locked methods, and the names of the aspects and validators that precede its locks. */
    void add(Class<?> type, Supplier<Collection<String>> earlyAdvice) {
        if (!lockedTypes.add(type)) {
            return;
        }
        Collection<String> names = List.of();
        try {
            names = earlyAdvice.get();
        } catch (RuntimeException | LinkageError unreadable) {
            // A parameter can refer to a missing class. That must not keep the application from starting.
            LOG.info("The aspects and validators of " + type.getName() + " cannot be listed: " + unreadable);
        }
        synchronized (this) {
            names.stream().filter(known::add).forEach(unreported::add);
            report();
        }
    }

    /** Notes a locked method that a web request may call. A scheduled one runs outside of any request. */
    synchronized void addUnscheduledMethod() {
        hasUnscheduledMethod = true;
        report();
    }

    void started() {
        boolean isOpenInView = Stream.of(INTERCEPTOR, FILTER)
                        .flatMap(this::beanNames)
                        .findAny()
                        .isPresent()
                || beanNames(REGISTRATION).map(beans::getSingleton).anyMatch(this::registersFilter);
        synchronized (this) {
            hasStarted = true;
            isOpenInViewUnreported = isOpenInView;
            report();
        }
    }

    private Stream<String> beanNames(String type) {
        return load(type).stream().flatMap(found -> Stream.of(beans.getBeanNamesForType(found, true, false)));
    }

    /** Uses reflection, because the Servlet API is optional. The singleton may be missing, or only a factory. */
    private boolean registersFilter(@Nullable Object singleton) {
        return load(REGISTRATION)
                .filter(type -> type.isInstance(singleton))
                .map(type -> ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, "getFilter"), singleton))
                .flatMap(filter -> load(FILTER).filter(type -> type.isInstance(filter)))
                .isPresent();
    }

    private Optional<Class<?>> load(String type) {
        ClassLoader loader = beans.getBeanClassLoader();
        return ClassUtils.isPresent(type, loader)
                ? Optional.of(ClassUtils.resolveClassName(type, loader))
                : Optional.empty();
    }

    private void report() {
        if (hasStarted && !unreported.isEmpty()) {
            LOG.warn("These aspects and validators run before a @Locked method has its lock: "
                    + String.join(", ", unreported)
                    + ". If one of them reads or writes data that the lock protects, set claviger.lock-first=true,"
                    + " unless one sets a value for the lock's name or passes the call to another thread."
                    + " To keep this order without a warning, set claviger.lock-first=false");
            unreported.clear();
        }
        if (isOpenInViewUnreported && hasUnscheduledMethod) {
            LOG.warn(
                    "A @Locked method can lose JPA updates, because open-in-view is on: an entity that the web request has"
                            + " read before the lock stays stale under it. Set spring.jpa.open-in-view=false, and declare no"
                            + " OpenEntityManagerInViewFilter");
            isOpenInViewUnreported = false;
        }
    }
}
