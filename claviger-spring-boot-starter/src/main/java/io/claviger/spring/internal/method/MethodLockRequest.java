package io.claviger.spring.internal.method;

import io.claviger.DistributedLock;
import io.claviger.LockClient;
import io.claviger.internal.failure.PauseWait;
import io.claviger.internal.holds.LockTarget;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** The lock and the run-once job that the arguments of a call select. */
public record MethodLockRequest(
        LockedMethod method,
        LockClient client,
        DistributedLock lock,
        LockTarget target,
        Optional<RunOnceJobCall.Source> jobs,
        BooleanSupplier outlastsPause) {
    /** Begins a call of the job, if the method is one. This fixes the key of a period, so it precedes the wait. */
    public Optional<RunOnceJobCall> newJob() {
        return jobs.map(source -> source.newCall(false));
    }

    /** Returns the test for the failures after which one call or subscription requests its lock again. */
    public Predicate<Throwable> newRetries() {
        PauseWait pause = new PauseWait();
        return failure -> outlastsPause.getAsBoolean() && pause.retriesAfter(failure);
    }

    /** Returns this request for a call of the job that has begun already. */
    public MethodLockRequest with(RunOnceJobCall job) {
        return new MethodLockRequest(method, client, lock, target, Optional.of(byScheduler -> job), outlastsPause);
    }
}
