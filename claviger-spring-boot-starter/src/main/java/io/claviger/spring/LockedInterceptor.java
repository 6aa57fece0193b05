package io.claviger.spring;

import io.claviger.ClavigerException;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.SharedLease;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.util.ClassUtils;

/** Runs a method with {@link Locked} under its lock. */
final class LockedInterceptor implements MethodInterceptor {
    static final boolean HAS_TRANSACTIONS = isPresent("org.springframework.transaction.ConfigurableTransactionManager");
    static final boolean HAS_REACTOR = isPresent("reactor.core.publisher.Flux");

    private final Function<MethodInvocation, LockedMethod> methods;
    private final Supplier<LockClient> client;

    LockedInterceptor(Function<MethodInvocation, LockedMethod> methods, Supplier<LockClient> client) {
        this.methods = methods;
        this.client = client;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        ProxyMethodInvocation repeatable = (ProxyMethodInvocation) call;
        LockRequest requested = methods.apply(call).call(client.get(), call.getArguments());
        Optional<StandBy> scheduled = ScheduledStart.attachedTo(repeatable).map(start -> start.standBy(requested));
        LockRequest request = scheduled.map(StandBy::request).orElse(requested);
        // A call can proceed only once, so each subscription needs a copy.
        return switch (request.method().kind()) {
            case DIRECT -> direct(request, scheduled, repeatable);
            case MONO ->
                ReactiveLock.mono(
                        request, repeatable, work -> repeatable.invocableClone().proceed());
            case FLUX ->
                ReactiveLock.flux(
                        request, repeatable, work -> repeatable.invocableClone().proceed());
            case SUSPENDING -> KotlinLock.suspending(request, repeatable);
            case FLOW -> KotlinLock.flow(request, repeatable);
        };
    }

    static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, LockedInterceptor.class.getClassLoader());
    }

    private static @Nullable Object direct(LockRequest request, Optional<StandBy> scheduled, ProxyMethodInvocation call)
            throws Exception {
        Optional<JobCall> job = request.newJob();
        job.ifPresent(started -> started.announce(scheduled.isPresent()));
        Optional<SharedLease> ofThread = MethodHold.share(request.part());
        Optional<SharedLease> held = ofThread.or(() -> scheduled
                .map(StandBy::acquire)
                .orElseGet(() -> acquire(request.lock(), request.method().maxWait(job)))
                .map(lease -> new SharedLease(lease, request.part())));
        if (held.isEmpty()) {
            boolean standsBy = scheduled.filter(wait -> !wait.hasTimedOut()).isPresent();
            return standsBy ? skipped(job.orElseThrow(), call) : notGranted(request, job, call);
        }
        SharedLease shared = held.get();
        try {
            if (job.isPresent() && !begin(job.get(), shared, ofThread.isPresent())) {
                return job.get().earlierResult();
            }
        } catch (ClavigerException failure) {
            if (scheduled.filter(wait -> wait.outlasts(failure)).isEmpty()) {
                throw failure;
            }
            return skipped(job.orElseThrow(), call);
        }
        if (scheduled.filter(StandBy::isWithdrawn).isPresent()) {
            UserCallbacks.join(job.orElseThrow().notStarted());
            shared.closeUnused();
            return skipped(job.orElseThrow(), call);
        }
        CompletableFuture<Void> transaction = HAS_TRANSACTIONS
                ? LeaseWork.of(shared).keepFor(LockedTransaction::whenEnded)
                : CompletableFuture.completedFuture(null);
        MethodHold hold = new MethodHold(shared, ofThread.isPresent());
        hold.add();
        Runnable leave = shared::close;
        try {
            Callable<@Nullable Object> work = () -> hold.run(() -> run(call, shared, job));
            Object result = job.isPresent() ? attempt(job.get(), call, work) : work.call();
            // A generic method can return a publisher, whose work begins only with a subscription.
            Optional<Object> publisher = HAS_REACTOR && transaction.isDone() && shared.isAlone()
                    ? ReactiveLock.ofResult(request, call, result)
                    : Optional.empty();
            if (publisher.isPresent()) {
                leave = shared::closeUnused;
                return publisher.get();
            }
            return result;
        } finally {
            Runnable end = leave;
            transaction.thenRun(() -> {
                hold.remove();
                end.run();
            });
        }
    }

    private static @Nullable Object notGranted(LockRequest request, Optional<JobCall> job, ProxyMethodInvocation call) {
        if (UserCallbacks.join(request.method().isDoneWithoutLock(job))) {
            return job.orElseThrow().earlierResult();
        }
        Object placeholder = request.method().notGranted(request.lock().name());
        return job.isPresent() ? skipped(job.get(), call) : CheckBeforeLock.skip(call, placeholder);
    }

    private static @Nullable Object skipped(JobCall job, ProxyMethodInvocation call) {
        return CheckBeforeLock.skip(call, job.earlierResult());
    }

    /** Returns whether the method must run. If not, or if this throws, the caller's share is given up. */
    private static boolean begin(JobCall job, SharedLease shared, boolean isNested) {
        try {
            UserCallbacks.join(job.begin(shared));
            return job.isAttempt();
        } finally {
            if (!job.isAttempt()) {
                Runnable leave = isNested ? shared::close : shared::closeUnused;
                leave.run();
            }
        }
    }

    /** Runs the work of an attempt, and reports its end. A future reports its own. */
    private static @Nullable Object attempt(JobCall job, ProxyMethodInvocation call, Callable<@Nullable Object> work)
            throws Exception {
        Object result;
        try {
            if (HAS_TRANSACTIONS) {
                JobTransactions.prepare(job, call);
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

    private static Optional<Lease> acquire(DistributedLock lock, Optional<Duration> maxWait) {
        try {
            return maxWait.isPresent() ? lock.acquire(maxWait.get()) : Optional.of(lock.acquire());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new LockBusyException("interrupted while waiting for the lock '" + lock.name() + "'");
        }
    }

    /** Runs the method. If it returns a future, that gets a share of the lease. */
    private static @Nullable Object run(MethodInvocation call, SharedLease shared, Optional<JobCall> job)
            throws Exception {
        Object result = proceed(call);
        return result instanceof CompletionStage<?> work && shared.share()
                ? LockedFuture.follow(work, shared, job, call.getMethod().getReturnType())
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
