package io.claviger.spring.internal.advice;

import io.claviger.spring.internal.method.OptionalLibraries;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Optional;
import java.util.Set;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * A call that would begin a transaction in production, but joins that of a test with {@code @Transactional}. The checks of
 * earlier reads treat it as that transaction: they use its settings, and ignore what the test has done before it.
 */
final class TestCall {
    private static final ScopedValue<TestCall> CURRENT = ScopedValue.newInstance();

    private final TransactionDefinition settings;
    private final Set<Object> fixtures = Collections.newSetFromMap(new IdentityHashMap<>());

    private TestCall(TransactionDefinition settings) {
        this.settings = settings;
    }

    static Optional<TestCall> current() {
        return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
    }

    static boolean isFixture(Object entity) {
        return CURRENT.isBound() && CURRENT.get().fixtures.contains(entity);
    }

    boolean isReadOnly() {
        return settings.isReadOnly();
    }

    boolean hasSnapshot() {
        return settings.getIsolationLevel() == TransactionDefinition.ISOLATION_DEFAULT
                || settings.getIsolationLevel() == TransactionDefinition.ISOLATION_REPEATABLE_READ;
    }

    /** Observes the transactional methods of a bean. Spring's listeners do not see a method that joins a transaction. */
    static void observe(Advised proxy) {
        for (Advisor advisor : proxy.isFrozen() ? new Advisor[0] : proxy.getAdvisors()) {
            if (advisor instanceof PointcutAdvisor transactional
                    && advisor.getAdvice() instanceof TransactionInterceptor interceptor) {
                MethodInterceptor advice = call -> run(call, interceptor.getTransactionAttributeSource());
                proxy.addAdvisor(new DefaultPointcutAdvisor(transactional.getPointcut(), advice));
            }
        }
    }

    private static @Nullable Object run(MethodInvocation call, @Nullable TransactionAttributeSource source)
            throws Throwable {
        Object bean = call.getThis();
        TransactionDefinition settings =
                LockTransactionBridge.isOfTest() && LockTransactionBridge.isOpen() && source != null && bean != null
                        ? source.getTransactionAttribute(call.getMethod(), AopUtils.getTargetClass(bean))
                        : null;
        if (settings == null
                || settings.getPropagationBehavior() == TransactionDefinition.PROPAGATION_SUPPORTS
                || (CURRENT.isBound()
                        && settings.getPropagationBehavior() != TransactionDefinition.PROPAGATION_REQUIRES_NEW)) {
            return call.proceed();
        }
        TestCall test = new TestCall(settings);
        if (OptionalLibraries.HAS_JDBC) {
            BoundConnections.openIn(WatchedTransaction.resources()).forEach(BoundConnections::noteStartWithoutSnapshot);
        }
        for (Object resource : OptionalLibraries.HAS_HIBERNATE ? WatchedTransaction.resources() : Set.of()) {
            HibernateSessions.sessionOf(resource)
                    .ifPresent(session -> HibernateSessions.entitiesOf(session).forEach(test.fixtures::add));
        }
        WatchedTransaction transaction = WatchedTransaction.current().orElseThrow();
        try {
            Object result = ScopedValue.where(CURRENT, test).call(call::proceed);
            transaction.check();
            return result;
        } finally {
            transaction.forgetReads();
        }
    }
}
