package io.claviger.spring.internal.reactive;

import io.claviger.DistributedLock;
import io.claviger.JobPausedException;
import io.claviger.Lease;
import io.claviger.LossReason;
import io.claviger.backend.LeaseLossCheck;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.CallerTransaction;
import io.claviger.internal.holds.LockNamespace;
import io.claviger.internal.holds.LockTarget;
import io.claviger.internal.holds.SharedLease;
import io.claviger.internal.holds.ThreadHold;
import io.claviger.spi.RunningTasks;
import io.claviger.spring.LockBusyException;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.spring.internal.method.MethodLockRequest;
import io.claviger.spring.internal.method.OptionalLibraries;
import io.claviger.spring.internal.method.RunOnceJobCall;
import io.claviger.spring.internal.scheduling.ScheduledTaskRun;
import io.claviger.spring.internal.scheduling.StandByJob;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import org.springframework.aop.ProxyMethodInvocation;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Holds a lock for one subscription to a {@code Mono} or a {@code Flux}. Used only if Reactor is on the class path.
 *
 * <p>The end of the {@link InFlightReactiveWork} withdraws the request or releases the lease. It does not depend on a
 * signal, because Reactor drops the signals that cross a cancellation.
 */
public final class ReactiveLockOperator {
    /** Calls the method. */
    public interface MethodBody {
        @Nullable
        Object call(InFlightReactiveWork work) throws Throwable;
    }

    /** The key of the {@link NestedCallLeaseQueue} of a name in a subscriber's context or a transaction. */
    private record LeaseQueueKey(LockNamespace namespace, String name) {}

    /** The call whose caller has cancelled it from the signal that this thread delivers. */
    private static final ThreadLocal<@Nullable ReactiveLockOperator> STOPPING = new ThreadLocal<>();

    private final LockedMethod method;
    private final DistributedLock lock;
    private final LockTarget target;
    private final Predicate<Throwable> retries;
    private final Optional<RunOnceJobCall> job;
    private final Optional<StandByJob> scheduled;
    private final MethodBody body;
    private final InFlightReactiveWork work = new InFlightReactiveWork();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile boolean begun;
    private volatile boolean completed;
    private volatile @Nullable Object lastValue;
    private volatile @Nullable Throwable unrecorded;
    private volatile @Nullable Throwable error;
    private volatile @Nullable Subscription subscription;

    private ReactiveLockOperator(MethodLockRequest request, Optional<StandByJob> scheduled, MethodBody body) {
        this.method = request.method();
        this.lock = request.lock();
        this.target = request.target();
        this.retries = request.newRetries();
        this.job = request.newJob();
        this.scheduled = scheduled;
        this.body = body;
    }

    /** Returns a publisher that acquires the lock for each subscription, and then calls the method. */
    public static Flux<Object> flux(MethodLockRequest request, ProxyMethodInvocation call, MethodBody body) {
        return Flux.deferContextual(caller -> {
            if (request.method().isExclusive()
                    && CallerTransaction.PROVIDED
                            .filter(CallerTransaction::mayCommitWrites)
                            .isPresent()) {
                return Flux.error(new IllegalStateException(request.method().location()
                        + " is reactive, so it would release its lock before the caller's JDBC transaction commits. Subscribe"
                        + " outside of that transaction, or lock the blocking caller instead"));
            }
            // The scheduler calls a reactive method once, and subscribes at each start.
            Optional<StandByJob> scheduled =
                    request.jobs().flatMap(job -> ScheduledTaskRun.claim(call)).map(start -> start.standBy(request));
            return new ReactiveLockOperator(scheduled.map(StandByJob::request).orElse(request), scheduled, body)
                    .subscription(caller);
        });
    }

    private Flux<Object> subscription(ContextView caller) {
        Flux<Object> locked = Flux.usingWhen(
                Mono.fromSupplier(() -> this),
                call -> start(caller),
                call -> finish(null),
                (call, failure) -> finish(failure),
                call -> Mono.fromRunnable(work::cancel));
        // An error of finish would reach the caller inside of another exception.
        return job.isEmpty()
                ? locked
                : locked.concatWith(
                        Mono.defer(() -> Mono.justOrEmpty(unrecorded).flatMap(Mono::error)));
    }

    /** Like {@link #flux}. The value arrives after the release. */
    public static Mono<Object> mono(MethodLockRequest request, ProxyMethodInvocation call, MethodBody body) {
        return flux(request, call, body).singleOrEmpty();
    }

    /** Returns a locked publisher in place of a {@code Mono} or a {@code Flux}, and empty for any other result. */
    public static Optional<Object> ofResult(
            MethodLockRequest request, ProxyMethodInvocation call, @Nullable Object result) {
        if (!(result instanceof Mono || result instanceof Flux)) {
            return Optional.empty();
        }
        ReactorTrackingHooks.install();
        MethodBody body = work -> result;
        return Optional.of(result instanceof Mono ? mono(request, call, body) : flux(request, call, body));
    }

    private Flux<Object> start(ContextView caller) {
        LeaseQueueKey key = new LeaseQueueKey(target.namespace(), target.name());
        Optional<NestedCallLeaseQueue> enclosing = caller.getOrEmpty(key);
        NestedCallLeaseQueue leaseQueue = enclosing.orElseGet(() -> OptionalLibraries.HAS_TRANSACTIONS
                ? ReactiveTransactionBridge.leaseQueue(caller, key)
                : new NestedCallLeaseQueue());
        Consumer<SharedLease> transaction =
                OptionalLibraries.HAS_TRANSACTIONS ? ReactiveTransactionBridge.keeper(caller) : shared -> {};
        InFlightReactiveWork.of(caller)
                .filter(outer -> outer.enterWith(work))
                .ifPresent(outer -> released.thenRun(() -> outer.leaveWith(work)));
        CompletableFuture<Optional<SharedLease>> granted = new CompletableFuture<>();
        predecessor()
                .thenCompose(_ -> refuseIfPaused())
                .thenRun(() -> take(leaseQueue, granted))
                .exceptionally(fault -> {
                    released.complete(null);
                    granted.completeExceptionally(UserCallbacks.cause(fault));
                    return null;
                });
        return Mono.fromFuture(granted, true)
                .onErrorResume(JobPausedException.class, this::paused)
                .flatMapMany(acquired ->
                        acquired.map(shared -> granted(shared, transaction)).orElseGet(this::notGranted));
    }

    /** A scheduled call blocks for its request anyway, which must stay in the scheduler's thread. */
    private CompletableFuture<Void> refuseIfPaused() {
        CompletableFuture<Void> checked =
                job.map(method::refuseIfPaused).orElseGet(() -> CompletableFuture.completedFuture(null));
        if (scheduled.isPresent()) {
            UserCallbacks.join(checked);
        }
        return checked;
    }

    private Mono<Optional<SharedLease>> paused(JobPausedException pause) {
        if (scheduled.isEmpty()) {
            return Mono.error(pause);
        }
        RunOnceJobCall.logPause(pause);
        return Mono.empty();
    }

    private Flux<Object> notGranted() {
        if (scheduled.filter(wait -> !wait.hasTimedOut()).isPresent()) {
            return Flux.empty();
        }
        return Mono.fromFuture(method.isDoneWithoutLock(job))
                .flatMapMany(isDone -> isDone
                        ? Mono.justOrEmpty(job.orElseThrow().earlierResult())
                        : Mono.fromRunnable(() -> method.notGranted(lock.name())));
    }

    private Flux<Object> granted(SharedLease shared, Consumer<SharedLease> transaction) {
        if (job.isEmpty()) {
            return whileHeld(shared, transaction);
        }
        return job.get().isAttempt()
                ? whileHeld(shared, transaction).doOnNext(value -> lastValue = value)
                : Flux.from(Mono.justOrEmpty(job.get().earlierResult()));
    }

    /** After {@code take(1)}, the next call of a chain must not find the lock taken by the previous one. */
    private CompletableFuture<Void> predecessor() {
        ReactiveLockOperator previous = STOPPING.get();
        return previous != null && previous.target.isOfSameLock(target)
                ? previous.released
                : CompletableFuture.completedFuture(null);
    }

    private void take(NestedCallLeaseQueue leaseQueue, CompletableFuture<Optional<SharedLease>> granted) {
        job.ifPresent(started -> started.start().begin());
        CompletableFuture<Optional<SharedLease>> acquired = scheduled
                .map(this::acquireForStandBy)
                .orElseGet(() -> leaseQueue.take(target, lock, method.maxWait(job), retries));
        CompletableFuture<Optional<SharedLease>> ready = acquired.thenCompose(this::beginJob);
        work.whenEnded().thenRun(() -> {
            acquired.cancel(true);
            ready.exceptionally(notReady -> Optional.empty())
                    .thenCompose(held -> endJob())
                    .thenCompose(recorded -> acquired)
                    .exceptionally(notGranted -> Optional.empty())
                    .thenCompose(held -> held.map(shared -> releaseShare(shared, leaseQueue))
                            .orElseGet(() -> CompletableFuture.completedFuture(null)))
                    .whenComplete((done, failure) -> released.complete(null));
        });
        ready.whenComplete((held, failure) -> {
            if (failure == null) {
                granted.complete(held);
            } else if (!work.isCancelled()) {
                granted.completeExceptionally(UserCallbacks.cause(failure));
            }
        });
    }

    /** This blocks for one request at most, and in a thread of the scheduler. */
    private CompletableFuture<Optional<SharedLease>> acquireForStandBy(StandByJob standBy) {
        return CompletableFuture.completedFuture(standBy)
                .thenApply(wait -> wait.acquire().map(lease -> new SharedLease(lease, target)));
    }

    private CompletableFuture<Optional<SharedLease>> beginJob(Optional<SharedLease> held) {
        held.ifPresent(shared -> RunningTasks.add(shared.lease()));
        return job.isPresent() && held.isPresent()
                ? job.get()
                        .begin(held.get())
                        .exceptionallyCompose(this::ignoreIfRetried)
                        .thenApply(recorded -> held)
                : CompletableFuture.completedFuture(held);
    }

    /** A scheduled call then ends without an attempt, and its stand-by retries. */
    private CompletableFuture<Void> ignoreIfRetried(Throwable failure) {
        return scheduled
                        .filter(wait -> wait.retriesAfter(UserCallbacks.cause(failure)))
                        .isPresent()
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(failure);
    }

    /** Reports the end of the work to the job. The future never fails. */
    private CompletableFuture<Void> endJob() {
        if (job.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        if (!begun) {
            return job.get().notStarted();
        }
        if (!completed || work.isCancelled()) {
            return job.get().failed(error);
        }
        return job.get().succeeded(lastValue).exceptionally(failure -> {
            unrecorded = UserCallbacks.cause(failure);
            return null;
        });
    }

    private CompletableFuture<Void> releaseShare(SharedLease shared, NestedCallLeaseQueue leaseQueue) {
        leaseQueue.offer(shared);
        // Closing an unused lease blocks, and this may be the thread of an event loop.
        return begun
                ? shared.closeAsync()
                : CompletableFuture.runAsync(shared::closeUnused, UserCallbacks.defaultExecutor());
    }

    /** Delays the last signal until the release. After a loss, the work may still run, and the error cannot wait. */
    private Mono<Void> finish(@Nullable Throwable failure) {
        error = failure;
        completed = failure == null;
        return work.finish() ? Mono.create(sink -> released.thenRun(sink::success)) : Mono.empty();
    }

    /** Runs the method. A loss of the lock cancels it, and fails the result. */
    private Flux<Object> whileHeld(SharedLease shared, Consumer<SharedLease> transaction) {
        Lease lease = shared.lease();
        Flux<Object> called = new Flux<>() {
            @Override
            public void subscribe(CoreSubscriber<? super Object> caller) {
                NestedCallLeaseQueue inner = new NestedCallLeaseQueue();
                inner.offer(shared);
                Context context = caller.currentContext()
                        .put(InFlightReactiveWork.class, work)
                        .put(Lease.class, lease)
                        .put(new LeaseQueueKey(target.namespace(), target.name()), inner)
                        .putAllMap(job.map(call -> Map.of(RunOnceJobCall.class, call))
                                .orElse(Map.of()));
                ReactorTrackingHooks.run(
                        context,
                        () -> call(context, shared, transaction)
                                .subscribe(new CallerSubscriber(caller, context, shared)));
            }
        };
        // The loss is signalled as a value, because takeUntilOther propagates an error without cancelling its source.
        Mono<LossReason> loss = Mono.create(sink -> {
            Runnable stopListening = shared.onLost(reason -> {
                Optional.ofNullable(subscription).ifPresentOrElse(Subscription::cancel, work::cancel);
                sink.success(reason);
            });
            sink.onDispose(stopListening::run);
        });
        return called.takeUntilOther(loss).doOnComplete(() -> LeaseLossCheck.throwIfLost(lease));
    }

    private Flux<Object> call(ContextView context, SharedLease shared, Consumer<SharedLease> transaction) {
        if (work.isCancelled() || scheduled.filter(StandByJob::isWithdrawn).isPresent()) {
            return Flux.empty();
        }
        try {
            shared.lease().checkpoint();
            begun = true;
            transaction.accept(shared);
            if (job.isPresent() && OptionalLibraries.HAS_TRANSACTIONS) {
                ReactiveTransactionBridge.joinJob(context);
            }
            Object result = Objects.requireNonNull(body.call(work), "the method has returned no publisher");
            return Flux.from((Publisher<?>) result);
        } catch (Throwable failed) {
            return Flux.error(failed);
        }
    }

    /** Separates the work from its caller. */
    private final class CallerSubscriber extends ReactorTrackingHooks.TrackingSubscriber {
        private final Context callerContext;
        private final SharedLease shared;
        private volatile boolean terminated;
        private volatile @Nullable Thread delivering;

        /** Set and run by the delivering thread. */
        private Runnable afterDelivery = () -> {};

        CallerSubscriber(CoreSubscriber<? super Object> caller, Context context, SharedLease shared) {
            super(caller, context);
            this.callerContext = caller.currentContext();
            this.shared = shared;
        }

        @Override
        void signal(Runnable delivery) {
            ReactorTrackingHooks.run(currentContext(), () -> ReactorTrackingHooks.run(callerContext, delivery));
        }

        @Override
        public void onSubscribe(Subscription upstream) {
            super.onSubscribe(upstream);
            subscription = this;
            if (work.isCancelled()) {
                cancel();
            }
        }

        @Override
        public void onNext(Object value) {
            ReactorTrackingHooks.run(currentContext(), () -> {
                delivering = Thread.currentThread();
                try {
                    super.onNext(value);
                } finally {
                    delivering = null;
                    afterDelivery.run();
                    afterDelivery = () -> {};
                }
            });
        }

        @Override
        public void onError(Throwable failure) {
            terminated = true;
            super.onError(failure);
        }

        @Override
        public void onComplete() {
            terminated = true;
            super.onComplete();
        }

        @Override
        public void cancel() {
            if (terminated) {
                return;
            }
            if (Thread.currentThread().equals(delivering) && !work.isCancelled()) {
                letCallerContinue();
            }
            ReactorTrackingHooks.run(currentContext(), () -> {
                work.cancel();
                super.cancel();
            });
        }

        /** The work cannot end before this signal returns, so the caller's next call in it waits only for the rest. */
        private void letCallerContinue() {
            ReactiveLockOperator before = STOPPING.get();
            STOPPING.set(ReactiveLockOperator.this);
            BorrowedLockHold borrowed = new BorrowedLockHold(shared);
            borrowed.add();
            afterDelivery = () -> {
                borrowed.remove();
                STOPPING.set(before);
            };
        }
    }

    /** Lets a thread share the lock when no other thread works under it. The thread's transactions do not run under it. */
    private final class BorrowedLockHold extends ThreadHold {
        BorrowedLockHold(SharedLease shared) {
            super(shared);
        }

        @Override
        public boolean isCurrent() {
            return false;
        }

        @Override
        protected void beforeSharing() {
            try {
                work.awaitOtherRunners();
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new LockBusyException("interrupted while waiting for the lock '" + lock.name() + "'");
            }
        }
    }
}
