package io.claviger.spring.autoconfigure;

import io.claviger.LockListener;
import io.claviger.micrometer.LockMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import org.springframework.util.function.SingletonSupplier;

/**
 * Adds the meters of the client to the registries that Spring Boot binds. The client does not depend on these,
 * because their other binders may depend on the client.
 */
final class LockMeterBinder implements MeterBinder {
    private final CompositeMeterRegistry registries = new CompositeMeterRegistry();

    /** Micrometer warns if a composite has meters before its registries. So they wait for a registry or a request. */
    private final SingletonSupplier<LockMetrics> meters = SingletonSupplier.of(() -> new LockMetrics(registries));

    /** Guarded by this. */
    private boolean isUsed;

    /** Returns the listener that fills the meters. Without this call, there are none. */
    synchronized LockListener listener() {
        isUsed = true;
        registerWhenReady();
        return request -> meters.obtain().requested(request);
    }

    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        registries.add(registry);
        registerWhenReady();
    }

    private void registerWhenReady() {
        if (isUsed && !registries.getRegistries().isEmpty()) {
            meters.obtain();
        }
    }
}
