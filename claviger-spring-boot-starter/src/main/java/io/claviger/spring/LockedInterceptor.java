package io.claviger.spring;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.spi.LockedRun;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.Optional;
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
        LockedMethod method = methods.apply(call);
        DistributedLock lock = method.lock(client.get(), call.getArguments());
        ProxyMethodInvocation repeatable = (ProxyMethodInvocation) call;
        // A call can proceed only once, so each subscription needs a copy.
        return switch (method.kind()) {
            case DIRECT -> direct(method, lock, call);
            case MONO ->
                ReactiveLock.mono(
                        method, lock, work -> repeatable.invocableClone().proceed());
            case FLUX ->
                ReactiveLock.flux(
                        method, lock, work -> repeatable.invocableClone().proceed());
            case SUSPENDING -> KotlinLock.suspending(method, lock, repeatable);
            case FLOW -> KotlinLock.flow(method, lock, repeatable);
        };
    }

    static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, LockedInterceptor.class.getClassLoader());
    }

    private static @Nullable Object direct(LockedMethod method, DistributedLock lock, MethodInvocation call)
            throws Exception {
        Optional<SharedLease> ofThread = ThreadLocks.share(lock.name(), method.mode(), method::isCoveredBy);
        Optional<SharedLease> held =
                ofThread.or(() -> acquire(lock, method.maxWait()).map(lease -> new SharedLease(lease, method.mode())));
        if (held.isEmpty()) {
            return method.notGranted(lock.name());
        }
        SharedLease shared = held.get();
        CompletableFuture<Void> transaction = HAS_TRANSACTIONS
                ? shared.keepFor(LockedTransaction::whenEnded)
                : CompletableFuture.completedFuture(null);
        Runnable forget = ThreadLocks.add(shared, false);
        Runnable leave = shared::close;
        try {
            Object result = ofThread.isPresent() ? run(call, shared) : runInterruptibly(call, shared);
            // A generic method can return a publisher, whose work begins only with a subscription.
            Optional<Object> publisher = HAS_REACTOR && transaction.isDone() && shared.isAlone()
                    ? ReactiveLock.ofResult(method, lock, result)
                    : Optional.empty();
            if (publisher.isPresent()) {
                leave = shared::closeUnused;
                return publisher.get();
            }
            return result;
        } finally {
            Runnable end = leave;
            transaction.thenRun(() -> {
                forget.run();
                end.run();
            });
        }
    }

    private static Optional<Lease> acquire(DistributedLock lock, Optional<Duration> maxWait) {
        try {
            return maxWait.isPresent() ? lock.acquire(maxWait.get()) : Optional.of(lock.acquire());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new LockBusyException("interrupted while waiting for the lock '" + lock.name() + "'");
        }
    }

    @SuppressWarnings("NullAway") // The result is null if the method returns nothing.
    private static @Nullable Object runInterruptibly(MethodInvocation call, SharedLease shared) throws Exception {
        return LockedRun.call(shared.lease(), held -> run(call, shared));
    }

    /** Runs the method. If it returns a future, that gets a share of the lease. */
    private static @Nullable Object run(MethodInvocation call, SharedLease shared) throws Exception {
        Object result = proceed(call);
        return result instanceof CompletionStage<?> work && shared.share()
                ? LockedFuture.follow(work, shared, call.getMethod().getReturnType())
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
