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
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long a client waits for locks, how long it holds them, and which it loses.
 *
 * <pre>{@code
 * LockClient client = LockClient.connect("claviger://localhost").withListener(new LockMetrics(registry));
 * }</pre>
 *
 * <p>{@code docs/monitoring.md} lists the meters. Their number does not depend on the number of locks. If a client
 * has several of these listeners for one registry, as with Spring Boot's starter, only the one that was added last
 * counts a request.
 */
public final class LockMetrics implements LockListener {
    private static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

    /** The listeners of a client get the same request in the same thread, one after the other. */
    private static final ThreadLocal<WeakReference<MeteredLockUse>> LATEST = new ThreadLocal<>();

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
        WeakReference<MeteredLockUse> reference = LATEST.get();
        MeteredLockUse latest = reference == null ? null : reference.get();
        List<LockMetrics> outer = latest == null ? List.of() : latest.listenersOf(request);
        if (outer.contains(this)) {
            return new Use() {};
        }
        MeteredLockUse use = new MeteredLockUse(request, outer);
        LATEST.set(new WeakReference<>(use));
        return use;
    }

    /** Returns whether the meters of two registries reach a common one. */
    private static boolean overlap(MeterRegistry one, MeterRegistry other) {
        if (one instanceof CompositeMeterRegistry composite) {
            return composite.getRegistries().stream().anyMatch(part -> overlap(part, other));
        }
        return other instanceof CompositeMeterRegistry ? overlap(other, one) : one.equals(other);
    }

    /** Before Micrometer 1.17, the registry for Prometheus drops a meter whose tags have other keys than the first one of its name. */
    private boolean mayDropMeters(MeterRegistry part, LockMetrics other) {
        Class<?> type = part.getClass();
        if (other.withNames == withNames || !type.getSimpleName().equals("PrometheusMeterRegistry")) {
            return false;
        }
        String version = type.getPackage().getImplementationVersion();
        return version == null || version.matches("1\\.1[0-6]\\..*");
    }

    private final class MeteredLockUse implements Use {
        private final AcquireRequest request;
        private final List<LockMetrics> outer;
        private final String kind;
        private final Tags tags;
        private Timer.Sample sample = Timer.start(registry);
        private @Nullable Lease lease;
        private volatile boolean isWaiting = true;

        MeteredLockUse(AcquireRequest request, List<LockMetrics> outer) {
            this.request = request;
            this.outer = outer;
            this.kind = LockMetricTags.kind(request);
            Tags ofKind = Tags.of(LockMetricTags.KIND, kind);
            this.tags =
                    withNames ? ofKind.and("lock.name", named.test(request.name()) ? request.name() : "other") : ofKind;
            number(waiting).incrementAndGet();
        }

        /** Returns the listeners that have already got a request. */
        @SuppressWarnings("ReferenceEquality") // An equal request belongs to another call.
        List<LockMetrics> listenersOf(AcquireRequest next) {
            return next == request && isWaiting
                    ? Stream.concat(outer.stream(), Stream.of(LockMetrics.this)).toList()
                    : List.of();
        }

        /**
         * Returns the parts of a registry in which no outer listener counts. Gauges need no such care, because a registry shows only those
         * of one listener.
         */
        private Stream<MeterRegistry> uncounted(MeterRegistry part) {
            if (outer.stream().noneMatch(other -> overlap(other.registry, part) && !mayDropMeters(part, other))) {
                return Stream.of(part);
            }
            return part instanceof CompositeMeterRegistry composite
                    ? composite.getRegistries().stream().flatMap(this::uncounted)
                    : Stream.empty();
        }

        private void stop(String timer, String outcome) {
            uncounted(registry)
                    .forEach(part -> sample.stop(part.timer(timer, tagsWith(LockMetricTags.OUTCOME, outcome))));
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
            isWaiting = false;
            number(waiting).decrementAndGet();
            stop("claviger.lock.acquire", outcome);
        }

        @Override
        public void released() {
            ended(LockMetricTags.RELEASED);
        }

        @Override
        public void lost(LossReason reason) {
            ended(LockMetricTags.LOST);
            Iterable<Tag> withReason = tagsWith("reason", reason.name().toLowerCase(Locale.ROOT));
            uncounted(registry)
                    .forEach(part ->
                            part.counter("claviger.lock.lost", withReason).increment());
        }

        private void ended(String outcome) {
            held.remove(Objects.requireNonNull(lease));
            number(active).decrementAndGet();
            stop("claviger.lock.held", outcome);
        }
    }
}
