package io.claviger.spring.autoconfigure;

import java.util.Comparator;
import java.util.List;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;

/** The actuator endpoint {@code claviger}: the locks that this process holds and waits for. */
@Endpoint(id = "claviger")
final class ClavigerActuatorEndpoint {
    private final ProcessLockTracker locks;

    ClavigerActuatorEndpoint(ProcessLockTracker locks) {
        this.locks = locks;
    }

    /**
     * The locks of this process, the oldest first.
     *
     * @param held the locks that it holds
     * @param waiting the locks that it waits for
     */
    record LockReport(List<ProcessLockTracker.HeldLock> held, List<ProcessLockTracker.WaitingRequest> waiting) {}

    /** Returns the locks of this process. */
    @ReadOperation
    public LockReport locks() {
        return new LockReport(
                locks.held().stream()
                        .sorted(Comparator.comparing(ProcessLockTracker.HeldLock::since))
                        .toList(),
                locks.waiting().stream()
                        .sorted(Comparator.comparing(ProcessLockTracker.WaitingRequest::since))
                        .toList());
    }
}
