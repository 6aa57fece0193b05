package io.claviger.spring;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Warns of the parts of an application that can read state before a method has its lock. Each warning comes once, at the start. A bean
 * that is created later can add one.
 */
final class EarlyReadWarnings {
    private static final Log LOG = LogFactory.getLog(EarlyReadWarnings.class);
    private static final List<String> OPEN_IN_VIEW = List.of(
            "org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor",
            "org.springframework.orm.jpa.support.OpenEntityManagerInViewFilter");

    private final ConfigurableListableBeanFactory beans;
    private final Set<Class<?>> lockedTypes = ConcurrentHashMap.newKeySet();

    /** Guarded by this, like the fields below. */
    private final Set<String> known = new HashSet<>();

    private final Set<String> unreported = new TreeSet<>();
    private boolean hasStarted;
    private boolean isOpenInViewUnreported;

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

    void started() {
        boolean isOpenInView = OPEN_IN_VIEW.stream().anyMatch(this::hasBean);
        synchronized (this) {
            hasStarted = true;
            isOpenInViewUnreported = isOpenInView;
            report();
        }
    }

    private boolean hasBean(String type) {
        ClassLoader loader = beans.getBeanClassLoader();
        return ClassUtils.isPresent(type, loader)
                && beans.getBeanNamesForType(ClassUtils.resolveClassName(type, loader), true, false).length > 0;
    }

    private void report() {
        if (hasStarted && !unreported.isEmpty()) {
            LOG.warn("These aspects and validators run before a @Locked method has its lock: "
                    + String.join(", ", unreported)
                    + ". If one of them reads or writes data that the lock protects, set claviger.lock-first=true."
                    + " To keep this order without a warning, set claviger.lock-first=false");
            unreported.clear();
        }
        if (isOpenInViewUnreported && !lockedTypes.isEmpty()) {
            LOG.warn(
                    "A @Locked method can lose JPA updates, because open-in-view is on: an entity that the web request has"
                            + " read before the lock stays stale under it. Set spring.jpa.open-in-view=false, and declare no"
                            + " OpenEntityManagerInViewFilter");
            isOpenInViewUnreported = false;
        }
    }
}
