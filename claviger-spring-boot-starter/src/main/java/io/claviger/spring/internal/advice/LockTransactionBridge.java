package io.claviger.spring.internal.advice;

import io.claviger.spring.internal.method.OptionalLibraries;
import io.claviger.spring.internal.reactive.ReactiveTransactionBridge;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.ReactiveTransaction;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Connects locks with transactions. Used only if Spring's transactions are on the class path. */
public final class LockTransactionBridge {
    private LockTransactionBridge() {}

    /** Returns whether this thread has a transaction that will report its end. */
    static boolean isOpen() {
        return TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isSynchronizationActive();
    }

    static boolean isReadOnly() {
        return TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    }

    /** Returns whether this thread runs a test with {@code @Transactional}, whose fixtures come before any lock. */
    static boolean isOfTest() {
        return OptionalLibraries.HAS_SPRING_TEST && TestTransaction.isActive();
    }

    /** Lets every transaction manager refuse the commit of a thread that has lost a lock. In tests, it also adds {@link TestCall}. */
    public static final class LostLockCommitGuard implements BeanPostProcessor, TransactionExecutionListener {
        /** The reactive transactions that a locked method is beginning. They may continue in another thread, or never. */
        private final Map<TransactionExecution, Runnable> beginning = Collections.synchronizedMap(new WeakHashMap<>());

        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (bean instanceof ConfigurableTransactionManager manager) {
                manager.addListener(this);
            } else if (OptionalLibraries.HAS_SPRING_TEST && bean instanceof Advised proxy) {
                TestCall.observe(proxy);
            }
            return bean;
        }

        @Override
        public void beforeBegin(TransactionExecution transaction) {
            OpenTransactionTracker.begin(transaction);
            if (OptionalLibraries.HAS_REACTOR && transaction instanceof ReactiveTransaction) {
                ReactiveTransactionBridge.joinCurrentWork(transaction)
                        .ifPresent(join -> beginning.put(transaction, join));
            }
        }

        @Override
        public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
            Runnable join = transaction instanceof ReactiveTransaction ? beginning.remove(transaction) : null;
            if (failure != null) {
                OpenTransactionTracker.end(transaction);
            } else if (join != null) {
                join.run();
            }
        }

        @Override
        public void beforeCommit(TransactionExecution transaction) {
            OpenTransactionTracker.throwIfLost(transaction);
            OpenTransactionTracker.beginCommit(transaction);
        }

        @Override
        public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
            OpenTransactionTracker.end(transaction);
        }

        @Override
        public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
            OpenTransactionTracker.end(transaction);
        }
    }
}
