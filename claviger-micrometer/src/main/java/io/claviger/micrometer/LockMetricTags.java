package io.claviger.micrometer;

import io.claviger.DeadlockException;
import io.claviger.spi.AcquireRequest;
import java.util.List;
import java.util.concurrent.CancellationException;

/** The values of the tags that metrics and traces share. */
final class LockMetricTags {
    static final String KIND = "kind";
    static final String OUTCOME = "outcome";
    static final String GRANTED = "granted";
    static final String RELEASED = "released";
    static final String LOST = "lost";

    static final List<String> KINDS = List.of("lock", "semaphore", "read", "write");

    private LockMetricTags() {}

    static String kind(AcquireRequest request) {
        return switch (request.capacity()) {
            case 1 -> "lock";
            case Integer.MAX_VALUE -> request.isExclusive() ? "write" : "read";
            default -> "semaphore";
        };
    }

    /** Returns the outcome of a request that ended without a grant and without an exception. */
    static String notGranted(AcquireRequest request) {
        return request.isTry() ? "busy" : "timeout";
    }

    static String failed(Throwable failure) {
        if (failure instanceof CancellationException) {
            return "cancelled";
        }
        return failure instanceof DeadlockException ? "deadlock" : "error";
    }
}
