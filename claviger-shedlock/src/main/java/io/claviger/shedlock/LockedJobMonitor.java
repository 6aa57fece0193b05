package io.claviger.shedlock;

import io.claviger.ClavigerException;
import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.internal.holds.CallerTransaction;
import io.claviger.internal.holds.ThreadHold;
import io.claviger.spi.RunningTasks;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the job under one lock, from the grant to the unlock. If the lock is lost, it interrupts the job and warns
 * once. It also keeps the job from committing.
 */
final class LockedJobMonitor {
    private static final System.Logger LOG = System.getLogger("io.claviger.shedlock");
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);
    private static final ThreadLocal<JobThread> WORKERS = ThreadLocal.withInitial(JobThread::new);

    /** A thread that runs jobs, perhaps one inside another. */
    private static final class JobThread {
        private final Thread thread = Thread.currentThread();

        /** The number of jobs that were interrupted and have not ended. Guarded by this. */
        private int interrupted;
    }

    private final String name;
    private final JobThread worker = WORKERS.get();
    private final boolean hasExecutor = STACK.walk(
            calls -> calls.anyMatch(call -> LockingTaskExecutor.class.isAssignableFrom(call.getDeclaringClass())));
    private final AtomicBoolean warned = new AtomicBoolean();
    private final int interruptedBefore;

    /** Null if the job's transactions are not checked. */
    private volatile @Nullable JobCommitGuard guard;

    /** Shows a client that this thread runs the job. Null if no executor of ShedLock runs it. */
    private volatile @Nullable ThreadHold task;

    /** Guarded by the worker, like the field below. */
    private boolean running = true;

    private boolean interrupted;

    /** Begins a job in this thread. */
    LockedJobMonitor(String name) {
        this.name = name;
        synchronized (worker) {
            this.interruptedBefore = worker.interrupted;
        }
    }

    /** Runs a check before each commit of this thread, until the job ends. */
    void guardCommits(Lease lease, Runnable check) {
        if (CallerTransaction.PROVIDED.isPresent() && JobCommitGuard.isOfExecutor()) {
            JobCommitGuard added = new JobCommitGuard(lease, check);
            added.add();
            guard = added;
        }
    }

    /** Lets a closing client wait for the job. Without an executor of ShedLock, a lock may never be unlocked. */
    void delayClosing(Lease lease) {
        if (JobCommitGuard.isOfExecutor() || task != null) {
            Optional.ofNullable(task).ifPresent(ThreadHold::remove);
            ThreadHold own = new ThreadHold(lease, Optional.empty()) {
                @Override
                public boolean isCurrent() {
                    return false;
                }
            };
            own.add();
            task = own;
            RunningTasks.add(lease);
        }
    }

    boolean guardsCommits() {
        return guard != null;
    }

    /** Returns the exception for a commit after {@code lockAtMostFor}. */
    LeaseLostException expired() {
        return new LeaseLostException(
                name,
                LossReason.EXPIRED,
                "the job has outlasted lockAtMostFor, and another node may have run it since. Increase lockAtMostFor");
    }

    /** Interrupts the job if it still runs, and warns. */
    void lost(LossReason reason) {
        // Without an executor of ShedLock, a thread may leave a lock to lockAtMostFor, and then close the client
        // itself.
        boolean stopped = (hasExecutor || reason != LossReason.CLIENT_CLOSED) && interrupt();
        warn("the lock '" + name + "' is lost: " + reason + ". " + (stopped ? "Its job was interrupted. " : "")
                + "If it goes on, another node may run it at the same time");
    }

    /** Warns that the job has run longer than its lock lasts. */
    void overran(Duration atMost) {
        warn("the lock '" + name + "' has expired before its job ended: lockAtMostFor is " + atMost
                + ". Another node may run the job at the same time. Increase lockAtMostFor");
    }

    /** Warns that an action, such as {@code release}, has failed. */
    void failed(String action, ClavigerException failure) {
        warn("cannot " + action + " the lock '" + name + "': " + failure.getMessage()
                + ". The lock is lost, or it ends by itself");
    }

    /** Reports that a job does not start, because its guard is taken. */
    static void skipped(String name, String guard) {
        log(
                System.Logger.Level.INFO,
                "the job '" + name + "' is skipped until lockAtMostFor, because a node has lost its lock and"
                        + " may still run it. If that node has stopped, free the lock '" + guard
                        + "' with: claviger unlock");
    }

    private void warn(String message) {
        if (!warned.getAndSet(true)) {
            log(System.Logger.Level.WARNING, message);
        }
    }

    /** A name can come from the arguments of a job, and must not be able to start a new line in the log. */
    private static void log(System.Logger.Level level, String message) {
        LOG.log(level, message.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", "?"));
    }

    private boolean interrupt() {
        synchronized (worker) {
            if (running && !interrupted) {
                interrupted = true;
                worker.interrupted++;
                worker.thread.interrupt();
            }
            return interrupted;
        }
    }

    /** Ends the job, and clears its interrupt. The interrupt stays if work around the job has lost its lock too. */
    void end() {
        Optional.ofNullable(guard).ifPresent(JobCommitGuard::end);
        Optional.ofNullable(task).ifPresent(ThreadHold::remove);
        boolean othersHold = CurrentLeases.get().stream().allMatch(Lease::isValid);
        synchronized (worker) {
            running = false;
            if (interrupted) {
                worker.interrupted--;
                if (othersHold && worker.interrupted <= interruptedBefore && worker.thread == Thread.currentThread()) {
                    Thread.interrupted();
                }
            }
        }
    }
}
