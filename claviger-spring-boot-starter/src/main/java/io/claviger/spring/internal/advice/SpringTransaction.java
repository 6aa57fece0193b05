package io.claviger.spring.internal.advice;

import io.claviger.internal.holds.CallerTransaction;
import io.claviger.spring.internal.method.OptionalLibraries;
import java.util.concurrent.CompletableFuture;

/** Shows Spring's transaction to {@code runLocked} and to the jobs of the Java API. */
public final class SpringTransaction implements CallerTransaction {
    @Override
    public boolean isOpen() {
        return OptionalLibraries.HAS_TRANSACTIONS && LockTransactionBridge.isOpen();
    }

    @Override
    public boolean mayCommitWrites() {
        return isOpen()
                && !LockTransactionBridge.isReadOnly()
                && !LockTransactionBridge.isOfTest()
                && !OpenTransactionTracker.areCommitting();
    }

    @Override
    public CompletableFuture<Void> whenEnded() {
        // A listener of the commit may start work that tries the same lock.
        return LockTransactionBridge.whenEnded(/* isBeforeCallbacks= */ true);
    }

    @Override
    public void checkEarlierReads(String lockName) {
        if (OptionalLibraries.HAS_TRANSACTIONS) {
            new EarlierReads().check("the task under the lock '" + lockName + "'");
        }
    }
}
