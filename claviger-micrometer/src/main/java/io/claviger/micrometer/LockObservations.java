package io.claviger.micrometer;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockListener;
import io.claviger.LossReason;
import io.claviger.spi.AcquireRequest;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;

/**
 * Shows each use of a lock in traces: a span from the request to the end of the lease, with an event for the grant. The
 * span is a child of the one in which the lock was requested.
 *
 * <pre>{@code
 * LockClient client = LockClient.connect("claviger://localhost").withListener(new LockObservations(registry));
 * }</pre>
 *
 * <p>The observation {@code claviger.lock.use} has the tags {@code kind} and {@code outcome}. The name and the fencing
 * token, {@code lock.name} and {@code lock.token}, appear in traces only.
 */
public final class LockObservations implements LockListener {
    private final ObservationRegistry registry;

    /** Creates a listener that reports to a registry. */
    public LockObservations(ObservationRegistry registry) {
        this.registry = registry;
    }

    @Override
    public Use requested(AcquireRequest request) {
        Observation observation = Observation.createNotStarted("claviger.lock.use", registry)
                // Micrometer 1.10.0 sets the parent only when a scope is opened.
                .parentObservation(registry.getCurrentObservation())
                .lowCardinalityKeyValue(LockMetricTags.KIND, LockMetricTags.kind(request))
                .highCardinalityKeyValue("lock.name", request.name())
                .start();
        return new TracedLockUse(request, observation);
    }

    private record TracedLockUse(AcquireRequest request, Observation observation) implements Use {
        @Override
        public void granted(Lease lease) {
            observation
                    .highCardinalityKeyValue("lock.token", lease.token().toString())
                    .event(Observation.Event.of(LockMetricTags.GRANTED));
        }

        @Override
        public void notGranted() {
            end(LockMetricTags.notGranted(request));
        }

        @Override
        public void failed(Throwable failure) {
            observation.error(failure);
            end(LockMetricTags.failed(failure));
        }

        @Override
        public void released() {
            end(LockMetricTags.RELEASED);
        }

        @Override
        public void lost(LossReason reason) {
            observation.error(new LeaseLostException(request.name(), reason));
            end(LockMetricTags.LOST);
        }

        private void end(String outcome) {
            observation.lowCardinalityKeyValue(LockMetricTags.OUTCOME, outcome).stop();
        }
    }
}
