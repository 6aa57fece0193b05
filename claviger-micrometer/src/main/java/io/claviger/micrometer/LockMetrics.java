package io.claviger.micrometer;

import io.claviger.Lease;
import io.claviger.LockListener;
import io.claviger.LossReason;
import io.claviger.spi.AcquireRequest;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long a client waits for locks, how long it holds them, and which it loses.
 *
 * <pre>{@code
 * LockClient client = LockClient.connect("claviger://localhost").withListener(new LockMetrics(registry));
 * }</pre>
 *
 * <p>{@code docs/reference/metrics.md} lists the meters. Their number does not depend on the number of locks.
 */
public final class LockMetrics implements LockListener {
    private static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

    private final MeterRegistry registry;
    private final Predicate<String> named;
    private final boolean withNames;
    private final Map<String, AtomicInteger> waiting;
    private final Map<String, AtomicInteger> active;
    private final Set<Lease> held = ConcurrentHashMap.newKeySet();

    /** Creates the meters, without the names of locks. */
    public LockMetrics(MeterRegistry registry) {
        this(registry, name -> false, false);
    }

    /**
     * Creates the meters, with the names of some locks in the tag {@code lock.name}.
     *
     * @param named selects these names. Each of them adds meters, so there should be few. All other locks have the tag
     *     {@code other}
     */
    public LockMetrics(MeterRegistry registry, Predicate<String> named) {
        this(registry, named, true);
    }

    private LockMetrics(MeterRegistry registry, Predicate<String> named, boolean withNames) {
        this.registry = registry;
        this.named = named;
        this.withNames = withNames;
        this.waiting = gauges("claviger.lock.waiting");
        this.active = gauges("claviger.lock.active");
        Gauge.builder("claviger.lock.validity", this::shortestValiditySeconds)
                .description("how long all held locks are certainly still valid; NaN if none of them expires")
                .baseUnit("seconds")
                .register(registry);
    }

    /** Registers one gauge for each kind of lock. */
    private Map<String, AtomicInteger> gauges(String name) {
        Map<String, AtomicInteger> numbers = new HashMap<>();
        for (String kind : LockMetricTags.KINDS) {
            AtomicInteger number = new AtomicInteger();
            Gauge.builder(name, number, AtomicInteger::get)
                    .tag(LockMetricTags.KIND, kind)
                    .register(registry);
            numbers.put(kind, number);
        }
        return Map.copyOf(numbers);
    }

    private double shortestValiditySeconds() {
        Duration shortest =
                held.stream().map(Lease::validity).min(Duration::compareTo).orElse(FOREVER);
        return shortest.equals(FOREVER) ? Double.NaN : shortest.toNanos() / 1e9;
    }

    @Override
    public Use requested(AcquireRequest request) {
        return new MeteredLockUse(request);
    }

    private final class MeteredLockUse implements Use {
        private final AcquireRequest request;
        private final String kind;
        private final Tags tags;
        private Timer.Sample sample = Timer.start(registry);
        private @Nullable Lease lease;

        MeteredLockUse(AcquireRequest request) {
            this.request = request;
            this.kind = LockMetricTags.kind(request);
            Tags ofKind = Tags.of(LockMetricTags.KIND, kind);
            this.tags =
                    withNames ? ofKind.and("lock.name", named.test(request.name()) ? request.name() : "other") : ofKind;
            number(waiting).incrementAndGet();
        }

        /** Not {@code Tags}: the registry of Micrometer 1.15, which Spring Boot 3.5 has, lacks the overloads for that type. */
        private Iterable<Tag> tagsWith(String key, String value) {
            return tags.and(key, value);
        }

        private AtomicInteger number(Map<String, AtomicInteger> gauge) {
            return Objects.requireNonNull(gauge.get(kind));
        }

        @Override
        public void granted(Lease granted) {
            waitEnded(LockMetricTags.GRANTED);
            sample = Timer.start(registry);
            lease = granted;
            held.add(granted);
            number(active).incrementAndGet();
        }

        @Override
        public void notGranted() {
            waitEnded(LockMetricTags.notGranted(request));
        }

        @Override
        public void failed(Throwable failure) {
            waitEnded(LockMetricTags.failed(failure));
        }

        private void waitEnded(String outcome) {
            number(waiting).decrementAndGet();
            sample.stop(registry.timer("claviger.lock.acquire", tagsWith(LockMetricTags.OUTCOME, outcome)));
        }

        @Override
        public void released() {
            ended(LockMetricTags.RELEASED);
        }

        @Override
        public void lost(LossReason reason) {
            ended(LockMetricTags.LOST);
            registry.counter(
                            "claviger.lock.lost",
                            tagsWith("reason", reason.name().toLowerCase(Locale.ROOT)))
                    .increment();
        }

        private void ended(String outcome) {
            held.remove(Objects.requireNonNull(lease));
            number(active).decrementAndGet();
            sample.stop(registry.timer("claviger.lock.held", tagsWith(LockMetricTags.OUTCOME, outcome)));
        }
    }
}
