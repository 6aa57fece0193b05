package io.claviger.spring.autoconfigure;

import io.claviger.shedlock.ClavigerLockProvider;
import net.javacrumbs.shedlock.core.LockProvider;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;

/** Warns of providers of ShedLock that keep their locks elsewhere. A bean of the application replaces the starter's one. */
final class ShedLockProviderChecker implements SmartInitializingSingleton {
    private static final Log LOG = LogFactory.getLog("io.claviger.spring.ShedLockProviderChecker");

    private final ListableBeanFactory beans;

    ShedLockProviderChecker(ListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void afterSingletonsInstantiated() {
        beans.getBeansOfType(LockProvider.class, false, true).forEach((name, provider) -> {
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
}
