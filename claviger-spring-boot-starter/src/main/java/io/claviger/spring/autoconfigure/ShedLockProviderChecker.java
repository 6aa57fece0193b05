package io.claviger.spring.autoconfigure;

import io.claviger.shedlock.ClavigerLockProvider;
import io.claviger.spring.internal.advice.SelfCalls;
import io.claviger.spring.internal.method.InvalidSettingException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Warns of providers of ShedLock that keep their locks elsewhere. A bean of the application replaces the starter's one. With
 * Claviger's provider, it refuses the jobs that their own class calls through {@code this}.
 */
final class ShedLockProviderChecker implements SmartInitializingSingleton {
    private static final Log LOG = LogFactory.getLog("io.claviger.spring.ShedLockProviderChecker");

    private final ConfigurableListableBeanFactory beans;

    ShedLockProviderChecker(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void afterSingletonsInstantiated() {
        Map<String, LockProvider> providers = beans.getBeansOfType(LockProvider.class, false, true);
        // ShedLock's wrapper does not show its provider, and the guide puts it around Claviger's.
        if (providers.values().stream()
                .anyMatch(each -> each instanceof ClavigerLockProvider || each instanceof KeepAliveLockProvider)) {
            refuseSelfCalls();
        }
        providers.forEach((name, provider) -> {
            if (!(provider instanceof ClavigerLockProvider)) {
                LOG.warn(
                        "The LockProvider '" + name + "' is a "
                                + provider.getClass().getName()
                                + ", so its jobs do not use Claviger's locks, unless it wraps a ClavigerLockProvider."
                                + " To switch, deploy new ClavigerLockProvider(client).alongWith(previous) first, and new ClavigerLockProvider(client) afterwards."
                                + " Keep a KeepAliveLockProvider around both, or a job that outlasts lockAtMostFor loses its lock");
            }
        });
    }

    private void refuseSelfCalls() {
        List<InvalidSettingException> found = new ArrayList<>();
        for (String name : beans.getBeanDefinitionNames()) {
            // Only a bean with a proxy has locks at all. A mock has none.
            if (beans.getSingleton(name) instanceof Advised proxy && proxy.getTargetClass() != null) {
                found.addAll(SelfCalls.ofShedLock(ClassUtils.getUserClass(proxy.getTargetClass())));
            }
        }
        if (!found.isEmpty()) {
            throw InvalidSettingException.of(found);
        }
    }
}
