package io.claviger.spring;

import io.claviger.LockClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/** Spring's reactive transactions without a database. Records whether a lock is held when they end. */
class RecordedTransactions extends AbstractReactiveTransactionManager {
    static final String NAME = "order/7";

    final List<String> ends = new CopyOnWriteArrayList<>();
    final CompletableFuture<Void> ending = new CompletableFuture<>();

    /** A commit or a rollback lasts until this is complete. */
    volatile CompletableFuture<Void> response = CompletableFuture.completedFuture(null);

    private final LockClient client;

    RecordedTransactions(LockClient client) {
        this.client = client;
    }

    @Override
    protected Object doGetTransaction(TransactionSynchronizationManager manager) {
        return manager.isActualTransactionActive();
    }

    @Override
    protected boolean isExistingTransaction(Object transaction) {
        return transaction.equals(true);
    }

    @Override
    protected Mono<Void> doBegin(
            TransactionSynchronizationManager manager, Object transaction, TransactionDefinition definition) {
        return Mono.empty();
    }

    @Override
    protected Mono<Void> doCommit(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
        return end("commit");
    }

    @Override
    protected Mono<Void> doRollback(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
        return end("rollback");
    }

    @Override
    protected Mono<Void> doSetRollbackOnly(
            TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
        return Mono.empty();
    }

    private Mono<Void> end(String how) {
        return Mono.create(sink -> {
            ending.complete(null);
            response.thenRun(() -> {
                ends.add(how + (client.holders(NAME).isEmpty() ? " without lock" : " with lock"));
                sink.success();
            });
        });
    }
}
