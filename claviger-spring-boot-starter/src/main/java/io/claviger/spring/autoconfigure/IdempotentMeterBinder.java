package io.claviger.spring.autoconfigure;

import io.claviger.spring.internal.idempotent.CallCounts;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;

/** Adds the counters of the idempotent methods to the registries that Spring Boot binds. */
final class IdempotentMeterBinder implements MeterBinder {
    private final CallCounts counts;

    IdempotentMeterBinder(CallCounts counts) {
        this.counts = counts;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        counts.subscribe(
                (name, counter) -> FunctionCounter.builder("claviger.idempotent.calls", counter, LongAdder::sum)
                        .description("The calls of an idempotent method that have committed, or have found a receipt")
                        .tag("class", name.bean())
                        .tag("method", name.method())
                        .tag("outcome", name.outcome().name().toLowerCase(Locale.ROOT))
                        .register(registry));
    }
}
