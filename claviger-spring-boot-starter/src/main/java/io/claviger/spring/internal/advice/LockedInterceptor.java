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
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;

/** Runs a method with {@link Locked} under its lock. */
final class LockedInterceptor implements MethodInterceptor {
    private final Function<MethodInvocation, LockedMethod> methods;
    private final Supplier<LockClient> client;
    private final BooleanSupplier isShuttingDown;
    private final Optional<JobTransactionChecks> transactions;

    LockedInterceptor(
            Function<MethodInvocation, LockedMethod> methods,
            Supplier<LockClient> client,
            BooleanSupplier isShuttingDown,
            Optional<JobTransactionChecks> transactions) {
        this.methods = methods;
        this.client = client;
        this.isShuttingDown = isShuttingDown;
        this.transactions = transactions;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        ProxyMethodInvocation repeatable = (ProxyMethodInvocation) call;
        MethodLockRequest requested = methods.apply(call).call(client.get(), call.getArguments(), isShuttingDown);
        Optional<StandByJob> scheduled = ScheduledTaskRun.attachedTo(repeatable).map(start -> start.standBy(requested));
        MethodLockRequest request = scheduled.map(StandByJob::request).orElse(requested);
        // A call can proceed only once, so each subscription needs a copy.
        return switch (request.method().kind()) {
            case DIRECT -> direct(request, scheduled, repeatable);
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
            MethodLockRequest request, Optional<StandByJob> scheduled, ProxyMethodInvocation call) throws Exception {
        Optional<RunOnceJobCall> job = request.newJob();
        job.ifPresent(started -> started.start().begin());
        Optional<SharedLease> threadLease = LockedMethodHold.share(request.target());
        Optional<SharedLease> held = threadLease.or(() -> scheduled
                .map(StandByJob::acquire)
                .orElseGet(() -> acquire(request, request.method().maxWait(job)))
                .map(lease -> new SharedLease(lease, request.target())));
        if (held.isEmpty()) {
            boolean standsBy = scheduled.filter(wait -> !wait.hasTimedOut()).isPresent();
            return standsBy ? skipped(job.orElseThrow(), call) : notGranted(request, job, call);
        }
        SharedLease shared = held.get();
        Optional<ReceiptAttempt> receipt = request.method().hasReceipt()
                ? Optional.of(new ReceiptAttempt(
                        transactions.orElseThrow().receiptsOf(request.method()), job.orElseThrow(), shared.lease()))
                : Optional.empty();
        try {
            if (job.isPresent() && !begin(job.get(), receipt, shared, threadLease.isPresent())) {
                return job.get().earlierResult();
            }
        } catch (ClavigerException failure) {
            if (scheduled.filter(wait -> wait.retriesAfter(failure)).isEmpty()) {
                throw failure;
            }
            return skipped(job.orElseThrow(), call);
        }
        if (scheduled.filter(StandByJob::isWithdrawn).isPresent()) {
            UserCallbacks.join(job.orElseThrow().notStarted());
            shared.closeUnused();
            return skipped(job.orElseThrow(), call);
        }
        CompletableFuture<Void> transaction = OptionalLibraries.HAS_TRANSACTIONS
                ? LeaseUsageTracker.of(shared).keepFor(LockTransactionBridge::whenEnded)
                : CompletableFuture.completedFuture(null);
        LockedMethodHold hold = new LockedMethodHold(shared, threadLease.isPresent());
        hold.add();
        Runnable release = shared::close;
        try {
            Callable<@Nullable Object> work = () -> hold.run(() -> run(call, shared, job));
            if (receipt.isPresent()) {
                return receipt.get().run(call, work);
            }
            Object result = job.isPresent() ? attempt(job.get(), call, work) : work.call();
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
            RunOnceJobCall job, Optional<ReceiptAttempt> receipt, SharedLease shared, boolean isNested) {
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
        Object result;
        try {
            if (OptionalLibraries.HAS_TRANSACTIONS) {
                JobTransactionInterceptor.prepare(job, call);
            }
            result = work.call();
        } catch (Exception | Error failure) {
            UserCallbacks.join(job.failed());
            throw failure;
        }
        if (!(result instanceof CompletionStage)) {
            UserCallbacks.join(job.succeeded(result));
        }
        return result;
    }

    private static Optional<Lease> acquire(MethodLockRequest request, Optional<Duration> maxWait) {
        DistributedLock lock = request.lock();
        Predicate<Throwable> retries = request.newRetries();
        while (true) {
            try {
                return maxWait.isPresent() ? lock.acquire(maxWait.get()) : Optional.of(lock.acquire());
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new LockBusyException("interrupted while waiting for the lock '" + lock.name() + "'");
            } catch (UnavailableException failed) {
                if (!retries.test(failed)) {
                    throw failed;
                }
            }
        }
    }

    /** Runs the method. If it returns a future, that gets a share of the lease. */
    private static @Nullable Object run(MethodInvocation call, SharedLease shared, Optional<RunOnceJobCall> job)
            throws Exception {
        Object result = proceed(call);
        return result instanceof CompletionStage<?> work && shared.share()
                ? LockedFutureWrapper.follow(work, shared, job, call.getMethod().getReturnType())
                : result;
    }

    private static @Nullable Object proceed(MethodInvocation call) throws Exception {
        try {
            return call.proceed();
        } catch (Exception | Error known) {
            throw known;
        } catch (Throwable other) {
            throw new UndeclaredThrowableException(other);
        }
    }
}
