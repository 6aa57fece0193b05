package io.claviger.spring.internal.advice;

import io.claviger.spring.internal.method.OptionalLibraries;
import java.sql.Connection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A transaction in which code runs under a lock. It has one such object, however many locks it takes. Used only if Spring's
 * transactions are on the class path. It loads the classes for JDBC and Hibernate only if it has met those.
 */
final class WatchedTransaction implements TransactionSynchronization {
    private static final ThreadLocal<WatchedTransaction> CURRENT = new ThreadLocal<>();

    /** The end of an explicit lock. A listener of the commit may start work that tries the same lock. */
    final CompletableFuture<Void> beforeListeners = new CompletableFuture<>();

    /** The end of an annotation's lock, which covers the listeners and the cache, as it does with the method's own transaction. */
    final CompletableFuture<Void> afterListeners = new CompletableFuture<>();

    final boolean isReadOnly = LockTransactionBridge.isReadOnly();
    final Map<Connection, OldSnapshot> snapshots = new HashMap<>();
    final Set<EarlierEntities> sessions = new HashSet<>();
    int suspensions;
    private @Nullable RuntimeException refusal;

    private WatchedTransaction() {
        TransactionSynchronizationManager.registerSynchronization(this);
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                afterListeners.complete(null);
            }
        });
    }

    /** Returns the open transaction of this thread. */
    static Optional<WatchedTransaction> current() {
        if (!LockTransactionBridge.isOpen()) {
            return Optional.empty();
        } else if (CURRENT.get() == null) {
            CURRENT.set(new WatchedTransaction());
        }
        return Optional.of(CURRENT.get());
    }

    /** Returns the connections and sessions of this thread's transactions, without those that are suspended. */
    static List<Object> resources() {
        return TransactionSynchronizationManager.getResourceMap().values().stream()
                .filter(each -> each instanceof ResourceHolderSupport holder
                        && (holder.isSynchronizedWithTransaction()
                                || (OptionalLibraries.HAS_JDBC && each instanceof ConnectionHolder)))
                .toList();
    }

    /** Returns whether this transaction is the current one, and has certainly done no work under its running locks. */
    boolean isUnused() {
        return equals(CURRENT.get())
                && (isReadOnly || (OptionalLibraries.HAS_JDBC && BoundConnections.areUnused(resources(), snapshots)));
    }

    /** Throws if locked code has read older data. A caller that swallows the exception gets it again at its commit. */
    void check() {
        if (refusal != null) {
            throw refusal;
        }
        try {
            for (OldSnapshot snapshot : snapshots.values()) {
                snapshot.check();
            }
            for (EarlierEntities session : sessions) {
                session.check();
            }
        } catch (RuntimeException refused) {
            refusal = refused;
            throw refused;
        }
    }

    /** Forgets the reads of the past, because they are over, or because they belong to an earlier call of a test. */
    void forgetReads() {
        for (OldSnapshot snapshot : snapshots.values()) {
            snapshot.end();
        }
        snapshots.clear();
        sessions.clear();
        refusal = null;
    }

    /** A nested transaction must not commit what running code has made of older data. After a refusal, one may log that. */
    @Override
    public void suspend() {
        if (refusal == null
                || (!snapshots.isEmpty() && snapshots.values().stream().anyMatch(OldSnapshot::isWatched))) {
            check();
        }
        suspensions++;
        CURRENT.remove();
    }

    @Override
    public void resume() {
        CURRENT.set(this);
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        check();
    }

    @Override
    public void beforeCompletion() {
        forgetReads();
        CURRENT.remove();
    }

    @Override
    public void afterCommit() {
        beforeListeners.complete(null);
    }

    @Override
    public void afterCompletion(int status) {
        beforeCompletion();
        beforeListeners.complete(null);
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }
}
