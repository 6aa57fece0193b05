package io.claviger.spring.internal.reactive;

import io.claviger.Lease;
import io.claviger.backend.LeaseLossCheck;
import io.claviger.internal.holds.SharedLease;
import io.claviger.spring.internal.method.RunOnceJobCall;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.util.context.ContextView;

/** Connects locks with reactive transactions. Used only if Reactor and Spring's transactions are on the class path. */
public final class ReactiveTransactionBridge {
    private ReactiveTransactionBridge() {}

    /** Returns the lease queue that the calls in the transactions of a subscriber share under a key. */
    static NestedCallLeaseQueue leaseQueue(ContextView caller, Object key) {
        Optional<TransactionContext> context = caller.getOrEmpty(TransactionContext.class);
        if (context.isEmpty()) {
            return new NestedCallLeaseQueue();
        }
        // The context is not thread-safe, and calls can run in parallel.
        synchronized (context.get()) {
            return (NestedCallLeaseQueue)
                    context.get().getResources().computeIfAbsent(key, absent -> new NestedCallLeaseQueue());
        }
    }

    /** Returns a function that keeps a lease until the transaction of a subscriber has ended, if there is one. */
    static Consumer<SharedLease> keeper(ContextView caller) {
        OuterTransactionListener transaction = new OuterTransactionListener();
        return register(caller, transaction) ? transaction::keep : shared -> {};
    }

    /** Returns an action that joins a transaction, once it has begun, to the work that this thread runs. */
    public static Optional<Runnable> joinCurrentWork(TransactionExecution transaction) {
        return ReactorTrackingHooks.mark()
                .flatMap(context -> InFlightReactiveWork.of(context)
                        .filter(work -> !work.isCancelled())
                        .map(work -> () -> register(
                                context, new InnerTransactionListener(work, context.get(Lease.class), transaction))));
    }

    /** Returns a {@code Mono} or a {@code Flux} whose subscriptions begin with {@link #joinJob}. */
    public static Object joiningJob(Object publisher) {
        return publisher instanceof Mono<?> mono
                ? Mono.deferContextual(context -> {
                    joinJob(context);
                    return mono;
                })
                : Flux.deferContextual(context -> {
                    joinJob(context);
                    return (Flux<?>) publisher;
                });
    }

    /** Makes the success of a subscriber's run-once job depend on its transaction, if it has one. */
    public static void joinJob(ContextView subscriber) {
        subscriber.<RunOnceJobCall>getOrEmpty(RunOnceJobCall.class).ifPresent(job -> report(subscriber, job.join()));
    }

    /** Returns a {@code Mono} or a {@code Flux} that keeps its transaction from committing after certain failures of its job. */
    public static Object rollingBackAfter(Predicate<Throwable> failures, Object publisher) {
        Consumer<Signal<?>> check = signal -> signal.getContextView()
                .<RunOnceJobCall>getOrEmpty(RunOnceJobCall.class)
                .filter(job -> !signal.isOnNext())
                .flatMap(job -> Optional.ofNullable(signal.getThrowable()).or(job::methodFailure))
                .filter(failures)
                .ifPresent(failure -> preventCommit(signal.getContextView(), failure));
        return publisher instanceof Mono<?> mono ? mono.doOnEach(check) : ((Flux<?>) publisher).doOnEach(check);
    }

    private static void preventCommit(ContextView subscriber, Throwable failure) {
        TransactionSynchronization veto = new TransactionSynchronization() {
            @Override
            public Mono<Void> beforeCommit(boolean readOnly) {
                return Mono.error(new IllegalStateException(
                        "the transaction has rolled back, because a job in it has failed", failure));
            }
        };
        // Only a caller's transaction gets as far as the veto. The job's own one ends with the job's exception.
        if (register(subscriber, veto)) {
            TransactionContext context = subscriber.get(TransactionContext.class);
            synchronized (context) {
                for (TransactionSynchronization each :
                        new TransactionSynchronizationManager(context).getSynchronizations()) {
                    if (each instanceof InnerTransactionListener own
                            && InFlightReactiveWork.of(subscriber).equals(Optional.of(own.work))) {
                        own.transaction.setRollbackOnly();
                    }
                }
            }
        }
    }

    private static void report(ContextView subscriber, RunOnceJobCall.TransactionEndListener transaction) {
        boolean isOpen = register(subscriber, new TransactionSynchronization() {
            @Override
            public Mono<Void> afterCompletion(int status) {
                return Mono.create(
                        sink -> transaction.ended(status == STATUS_COMMITTED).thenRun(sink::success));
            }
        });
        if (!isOpen) {
            transaction.ended(true);
        }
    }

    private static boolean register(ContextView subscriber, TransactionSynchronization callbacks) {
        Optional<TransactionContext> context = subscriber.getOrEmpty(TransactionContext.class);
        if (context.isEmpty()) {
            return false;
        }
        TransactionSynchronizationManager manager = new TransactionSynchronizationManager(context.get());
        synchronized (context.get()) {
            boolean isOpen = manager.isActualTransactionActive() && manager.isSynchronizationActive();
            if (isOpen) {
                manager.registerSynchronization(callbacks);
            }
            return isOpen;
        }
    }

    /** A transaction around a locked method. It has a share of the lease. */
    private static final class OuterTransactionListener implements TransactionSynchronization {
        private @Nullable SharedLease kept;
        private boolean ended;

        synchronized void keep(SharedLease shared) {
            if (!ended && shared.share()) {
                kept = shared;
            }
        }

        private synchronized Optional<SharedLease> kept(boolean isEnd) {
            ended |= isEnd;
            return Optional.ofNullable(kept);
        }

        @Override
        public Mono<Void> beforeCommit(boolean readOnly) {
            return Mono.fromRunnable(() -> kept(false).ifPresent(shared -> LeaseLossCheck.throwIfLost(shared.lease())));
        }

        @Override
        public Mono<Void> afterCompletion(int status) {
            return Mono.create(sink ->
                    kept(true).ifPresentOrElse(shared -> shared.closeAsync().thenRun(sink::success), sink::success));
        }
    }

    /** A transaction inside a locked method. Its commit or rollback is a part of the work, and outlasts a cancellation. */
    private static final class InnerTransactionListener implements TransactionSynchronization {
        private final InFlightReactiveWork work;
        private final Lease lease;
        private final TransactionExecution transaction;
        private volatile boolean entered;

        InnerTransactionListener(InFlightReactiveWork work, Lease lease, TransactionExecution transaction) {
            this.transaction = transaction;
            this.work = work;
            this.lease = lease;
        }

        private boolean enter() {
            entered = entered || work.enter();
            return entered;
        }

        @Override
        public Mono<Void> beforeCommit(boolean readOnly) {
            return Mono.fromRunnable(() -> {
                if (enter()) {
                    LeaseLossCheck.throwIfLost(lease);
                } else if (work.isCancelled()) {
                    throw new CancellationException("the call under the lock '" + lease.name() + "' was cancelled");
                }
            });
        }

        @Override
        public Mono<Void> beforeCompletion() {
            return Mono.fromRunnable(this::enter);
        }

        @Override
        public Mono<Void> afterCompletion(int status) {
            return Mono.fromRunnable(() -> {
                if (entered) {
                    work.leave();
                }
            });
        }
    }
}
