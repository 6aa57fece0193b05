package io.claviger.spring.internal.advice;

import io.claviger.backend.UserCallbacks;
import io.claviger.internal.holds.SharedLease;
import io.claviger.spring.Locked;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.spring.internal.method.MethodLockRequest;
import io.claviger.spring.internal.reactive.NestedCallLeaseQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.aopalliance.intercept.MethodInvocation;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the futures that one thread starts may share a permit. By default they do, and a warning says when that
 * admits too many. With {@code claviger.permit-per-future}, a permit of a limit or a capacity serves one future at a time.
 */
final class FuturePermits {
    private static final Log LOG = LogFactory.getLog(Locked.class);

    /** The futures under one lease. Only the thread that holds the lease uses it. */
    private static final class OpenFutures {
        CompletableFuture<Void> allEnded = CompletableFuture.completedFuture(null);
        final List<Future<?>> ofTransaction = new ArrayList<>();

        static OpenFutures of(SharedLease shared) {
            return shared.attachment(OpenFutures.class, OpenFutures::new);
        }
    }

    private final boolean isPerFuture;
    private final Set<LockedMethod> reported = ConcurrentHashMap.newKeySet();

    FuturePermits(boolean isPerFuture) {
        this.isPerFuture = isPerFuture;
    }

    boolean needsOwnPermit(LockedMethod method, MethodInvocation call) {
        return isPerFuture
                && method.isCounted()
                && CompletionStage.class.isAssignableFrom(call.getMethod().getReturnType());
    }

    /**
     * Returns the thread's share as soon as no future uses its permit, or a new grant if that comes first. Waiting only for
     * a new one would deadlock when the callers hold all permits. <b>Blocks</b>, and releases a share that it does not return.
     */
    Optional<SharedLease> unused(SharedLease ofThread, MethodLockRequest request) {
        CompletableFuture<Void> ended = OpenFutures.of(ofThread).allEnded;
        if (ended.isDone()) {
            return Optional.of(ofThread);
        }
        NestedCallLeaseQueue queue = new NestedCallLeaseQueue();
        CompletableFuture<Optional<SharedLease>> first = queue.take(
                request.target(), request.lock(), request.method().maxWait(Optional.empty()), request.newRetries());
        ended.thenRun(() -> queue.offer(ofThread));
        try {
            return first.get();
        } catch (ExecutionException failed) {
            return UserCallbacks.join(first);
        } catch (InterruptedException interrupted) {
            first.cancel(true);
            first.thenAccept(late -> late.ifPresent(SharedLease::closeUnused));
            throw LockedInterceptor.interrupted(request.lock());
        } finally {
            ofThread.close();
        }
    }

    /** Records work that occupies its permit. Call it after the work has got its share, so that this end is seen first. */
    void occupy(SharedLease shared, CompletionStage<?> work) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        work.whenComplete((value, failure) -> ended.complete(null));
        OpenFutures open = OpenFutures.of(shared);
        open.allEnded = CompletableFuture.allOf(open.allEnded, ended);
    }

    /** Counts the result of a call whose lease only a transaction keeps. A locked caller knows that its own calls share its lock. */
    void countInTransaction(LockedMethod method, SharedLease shared, @Nullable Object result) {
        boolean isReader = !method.isCounted() && method.maxCalls() > 1;
        if (!(result instanceof CompletableFuture<?> future) || isReader || reported.contains(method)) {
            return;
        }
        List<Future<?>> open = OpenFutures.of(shared).ofTransaction;
        open.add(future);
        if (open.size() > method.maxCalls()) {
            open.removeIf(Future::isDone);
        }
        if (open.size() > method.maxCalls() && reported.add(method)) {
            LOG.warn(method.location() + " has " + open.size() + " open futures, although its lock allows "
                    + method.maxCalls() + ", because all calls in one transaction share a permit. "
                    + (method.isCounted() ? "Set claviger.permit-per-future=true" : "Wait for each future")
                    + ", or start them outside of the transaction");
        }
    }
}
