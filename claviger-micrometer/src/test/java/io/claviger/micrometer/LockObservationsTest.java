package io.claviger.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.micrometer.common.KeyValue;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LockObservationsTest {
    private final List<Observation.Context> stopped = new ArrayList<>();
    private final ObservationRegistry registry = ObservationRegistry.create();
    private final LockClient client =
            LockClient.connect("local:observations").withListener(new LockObservations(registry));

    private final class Recorder implements ObservationHandler<Observation.Context> {
        @Override
        public void onStop(Observation.Context context) {
            stopped.add(context);
        }

        @Override
        public boolean supportsContext(Observation.Context context) {
            return true;
        }
    }

    @Test
    void aUseIsAChildOfTheSpanThatRequestedTheLock() throws Exception {
        registry.observationConfig().observationHandler(new Recorder());
        Observation job = Observation.start("job", registry);
        Observation.Scope scope = job.openScope();
        Lease lease = client.lock("a").acquire();
        scope.close();
        assertThat(stopped).isEmpty();
        lease.close();
        assertThat(stopped).singleElement().satisfies(use -> {
            assertThat(use.getName()).isEqualTo("claviger.lock.use");
            assertThat(use.getLowCardinalityKeyValues())
                    .containsExactly(KeyValue.of("kind", "lock"), KeyValue.of("outcome", "released"));
            assertThat(use.getHighCardinalityKeyValues())
                    .containsExactly(
                            KeyValue.of("lock.name", "a"),
                            KeyValue.of("lock.token", lease.token().toString()));
            assertThat(use.getParentObservation()).isEqualTo(job);
        });
        job.stop();
    }

    /** An application usually has both listeners, and turns observations into meters as well. */
    @Test
    @SuppressWarnings("deprecation") // Spring Boot still uses this handler, and old versions have only its constructor.
    void metricsAndObservationsWorkTogether() throws Exception {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        registry.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
        LockClient both = client.withListener(new LockMetrics(meters));
        both.runLocked("a", lease -> assertThat(both.lock("a").tryAcquire()).isEmpty());
        assertThat(meters.get("claviger.lock.use")
                        .tag("outcome", "released")
                        .timer()
                        .count())
                .isEqualTo(1);
        assertThat(meters.get("claviger.lock.held").timer().count()).isEqualTo(1);
    }
}
