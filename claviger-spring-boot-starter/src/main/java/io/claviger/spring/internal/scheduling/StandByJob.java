package io.claviger.spring.internal.scheduling;

import io.claviger.ClavigerException;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.backend.UserCallbacks;
import io.claviger.once.JobStart;
import io.claviger.spi.LockBackend;
import io.claviger.spring.Locked;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.spring.internal.method.MethodLockRequest;
import io.claviger.spring.internal.method.RunOnceJobCall;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * The wait of a scheduled run-once job for its lock, without a thread (SPEC O16, O17). Thread-safe.
 *
 * <p>The scheduler's call requests the lock once. If it is taken, the call returns, and the request waits in the
 * background. When that wait ends and the job has not succeeded, the scheduler runs the same task again, and that call
 * continues with the key and the outcome of the wait. So a take-over has the thread, the advice, the observation and
 * the error handler of any other start, and this class never records an attempt.
 *
 * <p>During an outage of the backend, the request is retried in the background in the same way (O21).
 */
public final class StandByJob {
    /** How long a grant waits for a thread of the scheduler. After that, an idle instance should get the lock. */
    public static final Duration HANDOVER_TIME = Duration.ofSeconds(1);

    private static final Log LOG = LogFactory.getLog(Locked.class);

    /** An application has one stand-by for each of these. */
    record StandByKey(LockedMethod method, String name, String key) {}

    private sealed interface Phase {}

    private enum Plain implements Phase {
        /** The job has no request: it has not begun, waits for a retry or a thread, or has got its lock. */
        IDLE,
        /** The scheduler runs the task only for another job. */
        SKIPPED,
        TIMED_OUT,
        /** This phase is final. */
        WITHDRAWN
    }

    private record Requesting(CompletableFuture<?> request) implements Phase {}

    /** A grant waits for a thread of the scheduler. */
    private record Offered(Lease lease) implements Phase {}

    /** The wait in the background has failed, and the next call reports that. */
    private record Failed(Throwable cause) implements Phase {}

    private final MethodLockRequest request;
    private final RunOnceJobCall job;
    private final StandByKey id;
    private final LockBackend backend;
    private final StandByRegistry standBys;
    private final StandByScheduler.ResumableTask task;
    private final Optional<Duration> maxWait;
    private final Optional<Duration> untilNext;
    private final long startNanos;
    private final boolean isInShutdown;

    /** Guarded by this, like the field below. */
    private Phase phase = Plain.IDLE;

    /**
     * The time from the start until the job last began to wait; empty if it never has. {@code maxWait} begins again with each
     * retry, since a dead holder's lease does too.
     */
    private Optional<Duration> waitingSince = Optional.empty();

    /**
     * Fixes the key of a job.
     *
     * @param task the task that the scheduler runs
     * @param isInShutdown whether the scheduler has started the task after the shutdown began
     */
    StandByJob(
            MethodLockRequest request,
            StandByRegistry standBys,
            StandByScheduler.ResumableTask task,
            boolean isInShutdown) {
        this.job = request.jobs().orElseThrow().newCall(true);
        this.request = request.with(job);
        this.id = new StandByKey(request.method(), request.lock().name(), job.key());
        this.backend = request.client().backend();
        this.standBys = standBys;
        this.task = task;
        this.maxWait = request.method().maxWait(Optional.empty());
        this.untilNext = job.waitLimit();
        this.startNanos = backend.time().nanoTime();
        this.isInShutdown = isInShutdown;
    }

    private synchronized Phase phase() {
        return phase;
    }

    /** Returns false, and changes nothing, if the job is withdrawn. */
    private synchronized boolean enter(Phase next) {
        phase = phase == Plain.WITHDRAWN ? phase : next;
        return phase != Plain.WITHDRAWN;
    }

    StandByKey id() {
        return id;
    }

    /** Returns the request, with the key of the first start. */
    public MethodLockRequest request() {
        return request;
    }

    /** Returns whether a later call is for this job. The calendar may have moved on, but any other key is another job. */
    boolean isSameJobAs(StandByJob later) {
        return id.equals(new StandByKey(
                later.id.method(), later.id.name(), id.method().hasPeriod() ? id.key() : later.id.key()));
    }

    /** Makes this call do nothing, because the scheduler runs its task only for another job. */
    void skip(StandByJob resumed) {
        enter(Plain.SKIPPED);
        LOG.info("the job " + job + " is left to its schedule, because this run is for the job " + resumed.job);
    }

    /** Returns whether the method must not begin, even if the call has its lock. A start that has found its lock free is running work, and goes on. */
    public synchronized boolean isWithdrawn() {
        boolean isUnwanted = !standBys.isRunning() || task.isCancelled();
        return phase == Plain.WITHDRAWN || (isUnwanted && (isInShutdown || waitingSince.isPresent()));
    }

    /** Returns whether {@link #acquire} was empty because the wait has reached its limit. Otherwise the call just returns. */
    public boolean hasTimedOut() {
        return phase() == Plain.TIMED_OUT;
    }

    /**
     * Returns the grant for a call by the scheduler. <b>Blocks</b> for one request at most.
     *
     * @return empty if the job stands by, is withdrawn, is skipped or {@linkplain #hasTimedOut has timed out}
     * @throws RuntimeException the failure of this request, or of the wait in the background
     */
    public Optional<Lease> acquire() {
        if (phase() == Plain.SKIPPED) {
            return Optional.empty();
        }
        if (phase() instanceof Failed failed) {
            return UserCallbacks.join(CompletableFuture.failedFuture(failed.cause()));
        }
        Optional<Lease> handed = takeOffer();
        if (handed.filter(lease -> lease.isValid() && !isWithdrawn()).isPresent()) {
            return handed;
        }
        handed.ifPresent(Lease::closeUnused);
        if (isWithdrawn()) {
            withdraw();
            return Optional.empty();
        }
        return standBys.add(this) ? acquireOrWait() : Optional.empty();
    }

    private Optional<Lease> acquireOrWait() {
        boolean waits = false;
        try {
            DistributedLock lock = request.lock();
            Optional<Lease> granted = UserCallbacks.join(cancellable(lock.tryAcquireAsync()));
            if (granted.isEmpty()) {
                Optional<Duration> left = timeLeft();
                if (left.filter(Duration::isZero).isPresent()) {
                    enter(Plain.TIMED_OUT);
                } else {
                    LOG.debug("the job " + job + " stands by, because its lock is taken");
                    await(lock, left);
                    waits = true;
                }
            }
            return granted;
        } catch (CancellationException byShutdown) {
            return Optional.empty();
        } catch (ClavigerException failed) {
            waits = scheduleRetry(failed);
            if (!waits) {
                throw failed;
            }
            return Optional.empty();
        } finally {
            if (!waits) {
                standBys.remove(this);
            }
        }
    }

    private void await(DistributedLock lock, Optional<Duration> limit) {
        beginWaiting();
        CompletableFuture<Optional<Lease>> result = limit.isPresent()
                ? cancellable(lock.acquireAsync(limit.get()))
                : cancellable(lock.acquireAsync()).thenApply(Optional::of);
        result.whenComplete((granted, failed) -> {
            if (failed == null) {
                onWaitEnded(granted);
            } else {
                waitFailed(UserCallbacks.cause(failed));
            }
        });
    }

    private void waitFailed(Throwable cause) {
        if (!scheduleRetry(cause)) {
            enter(new Failed(cause));
            standBys.remove(this);
            resume();
        }
    }

    /** Returns whether the job stands by again, because an outage has kept a call with the lock from recording its attempt. */
    public boolean retriesAfter(Throwable cause) {
        if (!standBys.add(this)) {
            // A later start with the same key stands by already.
            return job.start().outlasts(cause);
        }
        boolean waits = scheduleRetry(cause);
        if (!waits) {
            standBys.remove(this);
        }
        return waits;
    }

    private boolean scheduleRetry(Throwable cause) {
        Optional<JobStart.Retry> next =
                isWithdrawn() ? Optional.empty() : job.start().onFailure(cause);
        if (next.isEmpty()) {
            return false;
        }
        if (next.get().isFirst()) {
            LOG.warn("the job " + job + " waits for the end of an outage: " + cause.getMessage());
        }
        beginWaiting();
        backend.time()
                .schedule(
                        () -> UserCallbacks.run(backend.executor(), this::retry),
                        next.get().backoff().toNanos());
        return true;
    }

    private void retry() {
        if (isWithdrawn()) {
            withdraw();
            return;
        }
        synchronized (this) {
            waitingSince = Optional.of(elapsed());
        }
        try {
            await(request.lock(), timeLeft());
        } catch (RuntimeException refused) {
            waitFailed(refused);
        }
    }

    private synchronized void beginWaiting() {
        waitingSince = waitingSince.or(() -> Optional.of(Duration.ZERO));
    }

    private Duration elapsed() {
        return Duration.ofNanos(backend.time().nanoTime() - startNanos);
    }

    private synchronized Optional<Duration> timeLeft() {
        return Stream.concat(maxWait.map(waitingSince.orElse(Duration.ZERO)::plus).stream(), untilNext.stream())
                .min(Comparator.naturalOrder())
                .map(limit -> limit.minus(elapsed()))
                .map(left -> left.isNegative() ? Duration.ZERO : left);
    }

    private <T> CompletableFuture<T> cancellable(CompletableFuture<T> future) {
        if (!enter(new Requesting(future)) || isWithdrawn()) {
            withdraw();
            future.cancel(true);
        }
        return future;
    }

    /** Usually the job has succeeded elsewhere, and needs no thread. If the record cannot be read, the call reports that. */
    private void onWaitEnded(Optional<Lease> granted) {
        CompletableFuture<Boolean> succeeded =
                CompletableFuture.completedFuture(job).thenCompose(RunOnceJobCall::hasSucceeded);
        UserCallbacks.whenDone(backend.executor(), succeeded.exceptionally(unread -> false), (isDone, never) -> {
            if (granted.isPresent() && !isDone) {
                offer(granted.get());
            } else {
                standBys.remove(this);
                granted.ifPresent(Lease::closeUnused);
            }
            if (!isDone) {
                resume();
            }
        });
    }

    private void offer(Lease lease) {
        if (!enter(new Offered(lease))) {
            lease.closeUnused();
            return;
        }
        backend.time()
                .schedule(
                        () -> UserCallbacks.run(backend.executor(), () -> releaseIfUnclaimed(lease)),
                        HANDOVER_TIME.toNanos());
    }

    /** The task stays in the scheduler's queue, and requests the lock when it runs. */
    private void releaseIfUnclaimed(Lease lease) {
        Optional<Lease> unused;
        synchronized (this) {
            unused = phase.equals(new Offered(lease)) ? takeOffer() : Optional.empty();
        }
        unused.ifPresent(Lease::closeUnused);
    }

    private synchronized Optional<Lease> takeOffer() {
        Optional<Lease> taken = phase instanceof Offered offered ? Optional.of(offered.lease()) : Optional.empty();
        enter(Plain.IDLE);
        standBys.remove(this);
        return taken;
    }

    private void resume() {
        if (isWithdrawn()) {
            withdraw();
            return;
        }
        try {
            task.resume(this);
        } catch (RuntimeException refused) {
            takeOffer().ifPresent(Lease::closeUnused);
            LOG.warn("the job " + job + " no longer stands by, because its scheduler has refused it", refused);
        }
    }

    /** Cancels the request, and releases a grant that no call has taken. */
    void withdraw() {
        Phase last;
        synchronized (this) {
            last = phase;
            phase = Plain.WITHDRAWN;
        }
        standBys.remove(this);
        if (last != Plain.WITHDRAWN) {
            LOG.info("this instance leaves the job " + job + " to others, because "
                    + (standBys.isRunning() ? "its task is cancelled" : "it shuts down"));
        }
        if (last instanceof Requesting requesting) {
            requesting.request().cancel(true);
        } else if (last instanceof Offered offered) {
            offered.lease().closeUnused();
        }
    }
}
