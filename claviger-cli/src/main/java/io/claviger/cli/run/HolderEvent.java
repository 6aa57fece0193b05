package io.claviger.cli.run;

import io.claviger.Lease;
import io.claviger.LossReason;
import io.claviger.MultiLease;
import io.claviger.cli.process.Signals;
import io.claviger.once.JobRun;
import java.util.Optional;

/**
 * An event for {@code run} or {@code hold}. All events arrive in one queue, and one thread handles them. So they have
 * one order, and the threads share no state.
 */
sealed interface HolderEvent {
    /** This process got a signal. */
    record Signalled(Signals.Kind signal) implements HolderEvent {}

    /**
     * The request for the locks was answered. {@code leases} is empty if the locks were not granted within the limit.
     */
    record Answered(Optional<MultiLease> leases) implements HolderEvent {}

    /** The lock was not granted, but its run-once job has succeeded. */
    record Done(JobRun success) implements HolderEvent {}

    /** The request for the locks failed. */
    record Failed(RuntimeException failure) implements HolderEvent {}

    /**
     * A lock was lost: it is no longer held, although this process did not release it.
     *
     * @param renewalFailure why its renewals failed, if the backend tells
     */
    record Lost(String name, LossReason reason, Optional<String> renewalFailure) implements HolderEvent {
        static Lost of(Lease lease, LossReason reason) {
            return new Lost(lease.name(), reason, lease.renewalFailure());
        }
    }

    /** The command ended. If signal n ended it, the status is 128 + n. */
    record CommandEnded(int status) implements HolderEvent {}

    /** Standard input ended. */
    record InputEnded() implements HolderEvent {}
}
