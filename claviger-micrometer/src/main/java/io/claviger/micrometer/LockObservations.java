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
                .lowCardinalityKeyValue(Tagging.KIND, Tagging.kind(request))
                .highCardinalityKeyValue("lock.name", request.name())
                .start();
        return new ObservedUse(request, observation);
    }

    private record ObservedUse(AcquireRequest request, Observation observation) implements Use {
        @Override
        public void granted(Lease lease) {
            observation
                    .highCardinalityKeyValue("lock.token", lease.token().toString())
                    .event(Observation.Event.of(Tagging.GRANTED));
        }

        @Override
        public void notGranted() {
            end(Tagging.notGranted(request));
        }

        @Override
        public void failed(Throwable failure) {
            observation.error(failure);
            end(Tagging.failed(failure));
        }

        @Override
        public void released() {
            end(Tagging.RELEASED);
        }

        @Override
        public void lost(LossReason reason) {
            observation.error(new LeaseLostException(request.name(), reason));
            end(Tagging.LOST);
        }

        private void end(String outcome) {
            observation.lowCardinalityKeyValue(Tagging.OUTCOME, outcome).stop();
        }
    }
}
