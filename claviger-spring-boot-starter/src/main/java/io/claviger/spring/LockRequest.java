package io.claviger.spring;

import io.claviger.DistributedLock;
import io.claviger.LockClient;
import io.claviger.internal.holds.LockTarget;
import java.util.Optional;
import java.util.function.Supplier;

/** The lock and the run-once job that the arguments of a call select. */
record LockRequest(
        LockedMethod method,
        LockClient client,
        DistributedLock lock,
        LockTarget part,
        Optional<Supplier<JobCall>> jobs) {
    /** Begins a call of the job, if the method is one. This fixes the key of a period, so it precedes the wait. */
    Optional<JobCall> newJob() {
        return jobs.map(Supplier::get);
    }

    /** Returns this request for a call of the job that has begun already. */
    LockRequest with(JobCall job) {
        return new LockRequest(method, client, lock, part, Optional.of(() -> job));
    }
}
