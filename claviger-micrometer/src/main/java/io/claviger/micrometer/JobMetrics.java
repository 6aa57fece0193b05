package io.claviger.micrometer;

import io.claviger.LockClient;
import io.claviger.metrics.JobGaugeSelector;
import io.claviger.metrics.JobMetric;
import io.claviger.once.JobRuns;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * Reports the state of the periodic jobs and the troubled other jobs that a client may see, with the gauges that a server has (SPEC O14). It is for
 * SQL databases and DynamoDB. Spring Boot binds and closes a bean of this class by itself.
 *
 * <p>A daemon thread reads the records of the jobs, so a scrape never waits for them. While that fails, all gauges are NaN.
 *
 * <p>Thread-safe.
 */
public final class JobMetrics implements MeterBinder, AutoCloseable {
    /** The default interval between two readings: one minute. */
    public static final Duration DEFAULT_INTERVAL = Duration.ofMinutes(1);

    private static final System.Logger LOG = System.getLogger(JobMetrics.class.getName());

    private final JobRuns runs;
    private final Duration interval;
    private final Map<MultiGauge, JobMetric> gauges = new ConcurrentHashMap<>();
    private final AtomicBoolean started = new AtomicBoolean();
    private final ScheduledExecutorService reader = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "claviger-job-metrics");
        thread.setDaemon(true);
        return thread;
    });
    private volatile Map<String, JobGaugeSelector.JobGaugeValues> jobs = Map.of();
    private volatile Optional<JobGaugeSelector.SelectedJobs> selection = Optional.empty();

    /** Creates the metrics of a client's jobs, with the default interval. */
    public JobMetrics(LockClient client) {
        this(client, DEFAULT_INTERVAL);
    }

    /**
     * Creates the metrics of a client's jobs.
     *
     * @param interval the time between two readings. Each one lists the records of all runs, which reads the whole
     *     table in the default layout of DynamoDB
     * @throws IllegalArgumentException if the interval is shorter than a millisecond
     * @throws UnsupportedOperationException if the backend has no records
     */
    public JobMetrics(LockClient client, Duration interval) {
        if (interval.toMillis() < 1) {
            throw new IllegalArgumentException("the interval is at least 1 ms, but this is " + interval);
        }
        client.keyValues();
        this.runs = JobRuns.of(client);
        this.interval = interval;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        for (JobMetric metric : JobMetric.values()) {
            gauges.put(
                    MultiGauge.builder(metric.meter())
                            .description(metric.description())
                            .register(registry),
                    metric);
        }
        for (JobMetric.OmittedJobsMetric total : JobMetric.OmittedJobsMetric.values()) {
            Gauge.builder(total.meter(), () -> selection.map(total::of).orElse(Double.NaN))
                    .description(total.description())
                    .register(registry);
        }
        if (started.compareAndSet(false, true)) {
            reader.scheduleWithFixedDelay(this::read, 0, interval.toMillis(), TimeUnit.MILLISECONDS);
        } else {
            reader.execute(this::read);
        }
    }

    private void read() {
        try {
            JobGaugeSelector.SelectedJobs found = JobGaugeSelector.of(runs.check(Instant.now()));
            jobs = found.rows().stream().collect(Collectors.toMap(JobGaugeSelector.JobGaugeValues::name, job -> job));
            gauges.forEach((gauge, metric) -> gauge.register(jobs.keySet().stream()
                    .<MultiGauge.Row<?>>map(
                            name -> MultiGauge.Row.of(Tags.of(JobMetric.LABEL, name), () -> value(metric, name)))
                    .toList()));
            selection = Optional.of(found);
        } catch (RuntimeException failure) {
            jobs = Map.of();
            selection = Optional.empty();
            if (!reader.isShutdown()) {
                LOG.log(System.Logger.Level.WARNING, "cannot read the state of the jobs: " + failure);
            }
        }
    }

    private double value(JobMetric metric, String name) {
        JobGaugeSelector.JobGaugeValues job = jobs.get(name);
        return job == null || reader.isShutdown() ? Double.NaN : job.value(metric);
    }

    /** Stops the readings. The client stays open. */
    @Override
    public void close() {
        reader.shutdownNow();
    }
}
