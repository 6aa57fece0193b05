package io.claviger.shedlock;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.internal.holds.CallerTransaction;
import io.claviger.internal.holds.ThreadHold;
import java.lang.StackWalker.Option;
import java.util.Optional;
import java.util.Set;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;

/**
 * Lets the transactions of a job's thread fail once the job has lost its lock. The lease is not one of the thread's
 * current leases, because a fence would then refuse the job's statements in auto-commit mode.
 */
final class JobCommitGuard extends ThreadHold {
    private static final StackWalker STACK =
            StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_HIDDEN_FRAMES));

    private Runnable check;

    JobCommitGuard(Lease lease, Runnable check) {
        super(lease, Optional.empty());
        this.check = check;
    }

    /**
     * Returns whether an executor of ShedLock requests the lock. Other callers of a
     * provider may leave their lock to expire, and their thread then goes on to unrelated work.
     */
    static boolean isOfExecutor() {
        return STACK.walk(frames -> {
            Class<?> callee = Object.class;
            for (Class<?> caller : frames.<Class<?>>map(StackWalker.StackFrame::getDeclaringClass)
                    .toList()) {
                if (LockingTaskExecutor.class.isAssignableFrom(caller)) {
                    return LockProvider.class.isAssignableFrom(callee);
                }
                callee = caller;
            }
            return false;
        });
    }

    @Override
    public boolean isCurrent() {
        return false;
    }

    @Override
    public void beforeCommit(boolean isReadOnly) {
        // A job that only polls would otherwise take its lock back for ever.
        if (!isReadOnly) {
            check.run();
        }
    }

    /** Ends the job. A transaction around it has not committed yet, and still fails if the lock was lost. */
    void end() {
        Optional<CallerTransaction> around = CallerTransaction.PROVIDED.filter(CallerTransaction::mayCommitWrites);
        try {
            around.ifPresent(open -> check.run());
            remove();
        } catch (ClavigerException lost) {
            check = () -> {
                throw lost;
            };
            around.orElseThrow().whenEnded().thenRun(this::remove);
        }
    }
}
