package io.claviger.lab.bench.client;

import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.CpuUsage;
import io.claviger.lab.Load;
import io.claviger.lab.MeasurementWindow;
import io.claviger.lab.NameValueArguments;
import io.claviger.lab.bench.client.CycleSettings.LockNameMode;
import io.claviger.lab.bench.client.LockServiceAdapter.ThreadLock;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A load on a lock service: threads acquire and release, each its own lock or all the same lock.
 *
 * <p>Each line of the standard input has the {@link CycleSettings} of a measurement, whose result is printed as a line
 * of JSON. So the JVM stays warm while other services are measured.
 */
public final class CycleLoad {
    private static final String USAGE =
            "CycleLoad service=claviger|http|ldlm-grpc|ldlm-rest|redis|postgres|etcd|etcd-json|zookeeper|shedlock|registry"
                    + " at=URI-or-port [server-pid=N,...]\n"
                    + "each line of the input: " + CycleSettings.USAGE;

    /** Timeout for a thread's last acquire and release. After that the run is given up. */
    private static final long TIMEOUT_SECONDS = 30;

    private final String serviceName;
    private final ClientsByLatency connections;

    /** The processes whose CPU time is reported, including their children; 0 = none. */
    private final List<Long> serverPids;

    private final String run = Long.toString(System.currentTimeMillis(), 36);

    CycleLoad(String serviceName, ClientsByLatency connections, List<Long> serverPids) {
        this.serviceName = serviceName;
        this.connections = connections;
        this.serverPids = serverPids;
    }

    /** Runs the measurements. The exit status is 1 if a thread failed or two threads held a lock at once, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("CycleLoad", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            String name = given.text("service");
            String address = given.text("at");
            List<Long> serverPids = Stream.of(given.text("server-pid", "0").split(",", -1))
                    .map(Long::valueOf)
                    .toList();
            given.finish();
            return () -> {
                try (ClientsByLatency connections = new ClientsByLatency(name, address)) {
                    // A wrong address fails before the first measurement.
                    var unused = connections.at(0);
                    return new CycleLoad(name, connections, serverPids).runMeasurements();
                }
            };
        });
    }

    private boolean runMeasurements() throws IOException, InterruptedException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            System.out.println(measure(CycleSettings.parse(line)));
        }
        return true;
    }

    BenchmarkResult measure(CycleSettings settings) throws IOException, InterruptedException {
        HandOffTracker handOffTracker = settings.names() == LockNameMode.ONE ? new HandOffTracker() : null;
        LockServiceAdapter service = connections.at(settings.distanceMillis());
        List<ThreadLock> locks = new ArrayList<>();
        try {
            for (int i = 0; i < settings.threads(); i++) {
                String name = handOffTracker == null ? "own-" + run + "-" + i : "one-" + run;
                locks.add(service.open(name));
            }
            return measure(locks, handOffTracker, settings);
        } finally {
            locks.forEach(ThreadLock::close);
        }
    }

    private BenchmarkResult measure(
            List<ThreadLock> locks, @Nullable HandOffTracker handOffTracker, CycleSettings settings)
            throws IOException, InterruptedException {
        List<LockCycleThread> threads = new ArrayList<>();
        for (ThreadLock lock : locks) {
            threads.add(new LockCycleThread(
                    threads.size(), lock, handOffTracker, settings.workMillis(), settings.pauseMillis()));
        }
        MeasurementWindow window = MeasurementWindow.after(settings.settleMillis(), settings.measureMillis());
        CountDownLatch ended = new CountDownLatch(threads.size());
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        threads.forEach(thread -> start(thread, window, ended, failure));

        sleepUntil(window.fromNanos());
        CpuUsage before = CpuUsage.now(serverPids);
        sleepUntil(window.toNanos());
        CpuUsage used = CpuUsage.now(serverPids).since(before);
        if (!ended.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException(ended.getCount() + " threads hang in acquire or release");
        }
        Throwable first = failure.get();
        if (first != null) {
            throw new IllegalStateException("a thread failed", first);
        }
        if (handOffTracker != null && handOffTracker.violations() > 0) {
            throw new IllegalStateException(
                    "two threads held the lock at once, " + handOffTracker.violations() + " times");
        }
        BenchmarkResult line = describe(threads, window, handOffTracker, used);
        if (settings.pauseMillis() > 0) {
            CycleStatistics.of(threads).listAcquires(line);
        }
        return line;
    }

    private static void start(
            LockCycleThread thread,
            MeasurementWindow window,
            CountDownLatch ended,
            AtomicReference<@Nullable Throwable> failure) {
        Thread runner = new Thread(() -> {
            try {
                thread.run(window);
            } catch (InterruptedException | RuntimeException | Error failed) {
                failure.compareAndSet(null, failed);
            } finally {
                ended.countDown();
            }
        });
        runner.setDaemon(true);
        runner.start();
    }

    private BenchmarkResult describe(
            List<LockCycleThread> threads,
            MeasurementWindow window,
            @Nullable HandOffTracker handOffTracker,
            CpuUsage used) {
        CycleStatistics statistics = CycleStatistics.of(threads);
        BenchmarkResult line = new BenchmarkResult()
                .put("service", serviceName)
                .put("names", handOffTracker == null ? "own" : "one")
                .put("threads", threads.size());
        statistics.describe(line, window.seconds());
        if (handOffTracker != null) {
            statistics.describeHandOffs(line, window.seconds(), handOffTracker);
        }
        used.describe(line, "cycle", statistics.cycles(), window.seconds());
        return line;
    }

    private static void sleepUntil(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(nanos - System.nanoTime());
    }
}
