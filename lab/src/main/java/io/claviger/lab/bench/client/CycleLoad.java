package io.claviger.lab.bench.client;

import io.claviger.lab.NameValueArguments;
import io.claviger.lab.CpuUsage;
import io.claviger.lab.MeasurementWindow;
import io.claviger.lab.Load;
import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.bench.client.CycleTurn.Names;
import io.claviger.lab.bench.client.LockService.ThreadLock;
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
 * <p>Each line of the standard input asks for a {@link CycleTurn}, and is answered with a line of JSON.
 * So the JVM stays warm while other services have their turns.
 */
public final class CycleLoad {
    private static final String USAGE =
            "CycleLoad service=claviger|http|ldlm-grpc|ldlm-rest|redis|postgres|etcd|etcd-json|zookeeper|shedlock|registry"
                    + " at=URI-or-port [server-pid=N,...]\n"
                    + "each line of the input: " + CycleTurn.USAGE;

    /** Timeout for a thread's last acquire and release. After that the run is given up. */
    private static final long PATIENCE_SECONDS = 30;

    private final String serviceName;
    private final Connections connections;

    /** The processes whose processor time is reported, including their children; 0 = none. */
    private final List<Long> serverPids;

    private final String run = Long.toString(System.currentTimeMillis(), 36);

    CycleLoad(String serviceName, Connections connections, List<Long> serverPids) {
        this.serviceName = serviceName;
        this.connections = connections;
        this.serverPids = serverPids;
    }

    /** Runs the measurements. The exit status is 1 if a thread failed or two threads held a lock at once, and 2 for wrong options. */
    public static void main(String[] words) {
        Load.main("CycleLoad", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(words);
            String name = given.text("service");
            String address = given.text("at");
            List<Long> serverPids = Stream.of(given.text("server-pid", "0").split(",", -1))
                    .map(Long::valueOf)
                    .toList();
            given.finish();
            return () -> {
                try (Connections connections = new Connections(name, address)) {
                    // A wrong address fails before the first turn.
                    var unused = connections.at(0);
                    return new CycleLoad(name, connections, serverPids).runTurns();
                }
            };
        });
    }

    private boolean runTurns() throws IOException, InterruptedException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            System.out.println(measure(CycleTurn.parse(line)));
        }
        return true;
    }

    BenchmarkResult measure(CycleTurn turn) throws IOException, InterruptedException {
        Baton baton = turn.names() == Names.ONE ? new Baton() : null;
        LockService service = connections.at(turn.distanceMillis());
        List<ThreadLock> locks = new ArrayList<>();
        try {
            for (int i = 0; i < turn.threads(); i++) {
                String name = baton == null ? "own-" + run + "-" + i : "one-" + run;
                locks.add(service.open(name));
            }
            return measure(locks, baton, turn);
        } finally {
            locks.forEach(ThreadLock::close);
        }
    }

    private BenchmarkResult measure(List<ThreadLock> locks, @Nullable Baton baton, CycleTurn turn)
            throws IOException, InterruptedException {
        List<CycleThread> threads = new ArrayList<>();
        for (ThreadLock lock : locks) {
            threads.add(new CycleThread(threads.size(), lock, baton, turn.workMillis()));
        }
        MeasurementWindow window = MeasurementWindow.after(turn.settleMillis(), turn.measureMillis());
        CountDownLatch ended = new CountDownLatch(threads.size());
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        threads.forEach(thread -> start(thread, window, ended, failure));

        sleepUntil(window.fromNanos());
        CpuUsage before = CpuUsage.now(serverPids);
        sleepUntil(window.toNanos());
        CpuUsage used = CpuUsage.now(serverPids).since(before);
        if (!ended.await(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException(ended.getCount() + " threads hang in acquire or release");
        }
        Throwable first = failure.get();
        if (first != null) {
            throw new IllegalStateException("a thread failed", first);
        }
        if (baton != null && baton.violations() > 0) {
            throw new IllegalStateException("two threads held the lock at once, " + baton.violations() + " times");
        }
        return describe(threads, window, baton, used);
    }

    private static void start(
            CycleThread thread,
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

    private BenchmarkResult describe(List<CycleThread> threads, MeasurementWindow window, @Nullable Baton baton, CpuUsage used) {
        CycleTally tally = CycleTally.of(threads);
        BenchmarkResult line = new BenchmarkResult()
                .put("service", serviceName)
                .put("names", baton == null ? "own" : "one")
                .put("threads", threads.size());
        tally.describe(line, window.seconds());
        if (baton != null) {
            tally.describeHandOffs(line, window.seconds(), baton);
        }
        used.describe(line, "cycle", tally.cycles(), window.seconds());
        return line;
    }

    private static void sleepUntil(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(nanos - System.nanoTime());
    }
}
