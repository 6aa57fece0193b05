package io.claviger.spring.internal.advice;

import io.claviger.AttemptsExhaustedException;
import io.claviger.ClavigerException;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.SharedLease;
import io.claviger.spring.LockBusyException;
import io.claviger.spring.Locked;
import io.claviger.spring.internal.method.LeaseUsageTracker;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.spring.internal.method.MethodLockRequest;
import io.claviger.spring.internal.method.OptionalLibraries;
import io.claviger.spring.internal.method.RunOnceJobCall;
import io.claviger.spring.internal.reactive.CoroutineLockAdapter;
import io.claviger.spring.internal.reactive.ReactiveLockOperator;
import io.claviger.spring.internal.scheduling.ScheduledTaskRun;
import io.claviger.spring.internal.scheduling.StandByJob;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;

/** Runs a method with {@link Locked} under its lock. */
final class LockedInterceptor {
    private final Supplier<LockClient> client;
    private final BooleanSupplier isShuttingDown;
    private final FuturePermits futures;

    LockedInterceptor(Supplier<LockClient> client, BooleanSupplier isShuttingDown, FuturePermits futures) {
        this.client = client;
        this.isShuttingDown = isShuttingDown;
        this.futures = futures;
    }

    /** @param receipts the database of a job with a receipt */
    @Nullable
    Object invoke(LockedMethod method, Optional<ReceiptDatabase> receipts, ProxyMethodInvocation repeatable)
            throws Exception {
        MethodLockRequest requested = method.call(client.get(), repeatable.getArguments(), isShuttingDown);
        Optional<StandByJob> scheduled = ScheduledTaskRun.attachedTo(repeatable).map(start -> start.standBy(requested));
        MethodLockRequest request = scheduled.map(StandByJob::request).orElse(requested);
        // A call can proceed only once, so each subscription needs a copy.
        return switch (request.method().kind()) {
            case DIRECT -> direct(request, scheduled, receipts, repeatable);
            case MONO ->
                ReactiveLockOperator.mono(
                        request, repeatable, work -> repeatable.invocableClone().proceed());
            case FLUX ->
                ReactiveLockOperator.flux(
                        request, repeatable, work -> repeatable.invocableClone().proceed());
            case SUSPENDING -> CoroutineLockAdapter.suspending(request, repeatable);
            case FLOW -> CoroutineLockAdapter.flow(request, repeatable);
        };
    }

    private @Nullable Object direct(
            MethodLockRequest request,
            Optional<StandByJob> scheduled,
            Optional<ReceiptDatabase> receipts,
            ProxyMethodInvocation call)
            throws Exception {
        Optional<RunOnceJobCall> job = request.newJob();
        job.ifPresent(started -> started.start().begin());
        Optional<SharedLease> threadLease = LockedMethodHold.share(request.target());
        boolean hasOwnPermit = futures.needsOwnPermit(request.method(), call);
        Optional<SharedLease> held = hasOwnPermit && threadLease.isPresent()
                ? futures.unused(threadLease.get(), request)
                : threadLease.or(() -> scheduled
                        .map(StandByJob::acquire)
                        .orElseGet(
                                () -> acquire(request.lock(), request.method().maxWait(job), request.newRetries()))
                        .map(lease -> new SharedLease(lease, request.target())));
        if (held.isEmpty()) {
            boolean standsBy = scheduled.filter(wait -> !wait.hasTimedOut()).isPresent();
            return standsBy ? skipped(job.orElseThrow(), call) : notGranted(request, job, call);
        }
        SharedLease shared = held.get();
        Optional<JobReceipt> receipt = request.method().hasReceipt()
                ? Optional.of(new JobReceipt(receipts.orElseThrow(), job.orElseThrow(), shared.lease()))
                : Optional.empty();
        try {
            if (job.isPresent() && !begin(job.get(), receipt, shared, threadLease.isPresent())) {
                return job.get().earlierResult();
            }
        } catch (ClavigerException failure) {
            if (scheduled.filter(wait -> wait.retriesAfter(failure)).isEmpty()) {
                throw scheduled.map(wait -> wait.withAdvice(failure)).orElse(failure);
            }
            return skipped(job.orElseThrow(), call);
        }
        if (scheduled.filter(StandByJob::isWithdrawn).isPresent()) {
            UserCallbacks.join(job.orElseThrow().notStarted());
            shared.closeUnused();
            return skipped(job.orElseThrow(), call);
        }
        CompletableFuture<Void> transaction = OptionalLibraries.HAS_TRANSACTIONS && !hasOwnPermit
                ? LeaseUsageTracker.of(shared).keepFor(LockTransactionBridge::whenEnded)
                : CompletableFuture.completedFuture(null);
        LockedMethodHold hold = new LockedMethodHold(shared, held.equals(threadLease));
        hold.add();
        Runnable release = shared::close;
        try {
            Callable<@Nullable Object> work = () -> hold.run(() -> run(call, shared, job, hasOwnPermit));
            if (receipt.isPresent()) {
                return receipt.get().run(call, work);
            }
            Object result = job.isPresent() ? attempt(job.get(), call, work) : work.call();
            if (result instanceof CompletionStage
                    && !hasOwnPermit
                    && LeaseUsageTracker.of(shared).isKeptByTransaction()
                    && !hold.isInRunningMethod()) {
                futures.countInTransaction(request.method(), shared, result);
            }
            // A generic method can return a publisher, whose work begins only with a subscription.
            Optional<Object> publisher = OptionalLibraries.HAS_REACTOR && transaction.isDone() && shared.isAlone()
                    ? ReactiveLockOperator.ofResult(request, call, result)
                    : Optional.empty();
            if (publisher.isPresent()) {
                release = shared::closeUnused;
                return publisher.get();
            }
            return result;
        } finally {
            Runnable end = release;
            transaction.thenRun(() -> {
                hold.remove();
                UserCallbacks.runHere(end);
            });
        }
    }

    private static @Nullable Object notGranted(
            MethodLockRequest request, Optional<RunOnceJobCall> job, ProxyMethodInvocation call) {
        if (UserCallbacks.join(request.method().isDoneWithoutLock(job))) {
            return job.orElseThrow().earlierResult();
        }
        Object placeholder = request.method().notGranted(request.lock().name());
        return job.isPresent() ? skipped(job.get(), call) : PreLockCheckInterceptor.skip(call, placeholder);
    }

    private static @Nullable Object skipped(RunOnceJobCall job, ProxyMethodInvocation call) {
        return PreLockCheckInterceptor.skip(call, job.earlierResult());
    }

    /** Returns whether the method must run. If not, or if this throws, the caller's share is released. */
    private static boolean begin(
            RunOnceJobCall job, Optional<JobReceipt> receipt, SharedLease shared, boolean isNested) {
        try {
            UserCallbacks.join(job.begin(shared));
            return job.isAttempt();
        } catch (AttemptsExhaustedException exhausted) {
            receipt.orElseThrow(() -> exhausted).recover(exhausted);
            return false;
        } finally {
            if (!job.isAttempt()) {
                Runnable release = isNested ? shared::close : shared::closeUnused;
                release.run();
            }
        }
    }

    /** Runs the work of an attempt, and reports its end. A future reports its own. */
    private static @Nullable Object attempt(
            RunOnceJobCall job, ProxyMethodInvocation call, Callable<@Nullable Object> work) throws Exception {
        FallbackDetector.watch(job, call);
        Object result;
        try {
            if (OptionalLibraries.HAS_TRANSACTIONS) {
                JobTransactionInterceptor.prepare(job, call);
            }
            result = work.call();
        } catch (Exception | Error failure) {
            UserCallbacks.join(job.failed(failure));
            throw failure;
        }
        if (!(result instanceof CompletionStage)) {
            UserCallbacks.join(job.succeeded(result));
        }
        return result;
    }

    static Optional<Lease> acquire(DistributedLock lock, Optional<Duration> maxWait, Predicate<Throwable> retries) {
        while (true) {
            try {
                return maxWait.isPresent() ? lock.acquire(maxWait.get()) : Optional.of(lock.acquire());
            } catch (InterruptedException interrupted) {
                throw interrupted(lock);
            } catch (UnavailableException failed) {
                if (!retries.test(failed)) {
                    throw failed;
                }
            }
        }
    }

    /** Restores the interrupt of a waiting thread, and returns the exception for its caller. */
    static LockBusyException interrupted(DistributedLock lock) {
        Thread.currentThread().interrupt();
        return new LockBusyException("interrupted while waiting for the lock '" + lock.name() + "'");
    }

    /** Runs the method. If it returns a future, that gets a share of the lease. */
    private @Nullable Object run(
            MethodInvocation call, SharedLease shared, Optional<RunOnceJobCall> job, boolean hasOwnPermit)
            throws Exception {
        Object result = proceed(call);
        if (!(result instanceof CompletionStage<?> work) || !shared.share()) {
            return result;
        }
        Object followed =
                LockedFutureWrapper.follow(work, shared, job, call.getMethod().getReturnType());
        if (hasOwnPermit) {
            futures.occupy(shared, work);
        }
        return followed;
    }

    static @Nullable Object proceed(MethodInvocation call) throws Exception {
        try {
            return call.proceed();
        } catch (Exception | Error known) {
            throw known;
        } catch (Throwable other) {
            throw new UndeclaredThrowableException(other);
        }
    }
}
