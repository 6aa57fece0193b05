package io.claviger.spring.internal.method;

import io.claviger.DistributedLock;
import io.claviger.LockClient;
import io.claviger.internal.holds.LockTarget;
import java.util.Optional;

/** The lock and the run-once job that the arguments of a call select. */
public record MethodLockRequest(
        LockedMethod method,
        LockClient client,
        DistributedLock lock,
        LockTarget target,
        Optional<RunOnceJobCall.Source> jobs) {
    /** Begins a call of the job, if the method is one. This fixes the key of a period, so it precedes the wait. */
    public Optional<RunOnceJobCall> newJob() {
        return jobs.map(source -> source.newCall(false));
    }

    /** Returns this request for a call of the job that has begun already. */
    public MethodLockRequest with(RunOnceJobCall job) {
        return new MethodLockRequest(method, client, lock, target, Optional.of(byScheduler -> job));
    }
}
