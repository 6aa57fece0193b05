package io.claviger.lab.bench.scale;

import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.client.StateComparison.Verdict;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;

/** Measures how long a client of a running cluster waits while the nodes compare large states, and without that. */
public final class DigestRun {
    private static final String USAGE = "DigestRun port=N [size=1000000]";
    private static final int WARM_UP_MILLIS = 1_000;

    private DigestRun() {}

    /** Runs the measurement. The exit status is 1 if the nodes were not equal or a lock was lost, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("DigestRun", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            int port = (int) given.number("port", 0, 1, 65_535);
            int size = (int) given.number("size", 1_000_000, 1_000, 1_000_000);
            given.finish();
            return () -> measure(port, size);
        });
    }

    private static boolean measure(int port, int size) throws IOException, InterruptedException {
        String url = "claviger://127.0.0.1:" + port + "?connect-timeout=60s";
        SplittableRandom keys = new SplittableRandom(1);
        try (RemoteAdmin admin = RemoteConfig.parse(url).connectAdmin();
                BulkCommandSession bulk = new BulkCommandSession(port)) {
            bulk.apply(size, number -> acquire(number, keys), Event.Granted.class);
            // This also waits for the snapshots that the locks have caused, and delays the next automatic comparison.
            admin.compareStates();
            try (LatencyProbeClient other = new LatencyProbeClient(url)) {
                other.during(() -> Thread.sleep(WARM_UP_MILLIS));
                AtomicReference<Verdict> verdict = new AtomicReference<>();
                LatencyProbeClient.WorkTimings check =
                        other.during(() -> verdict.set(admin.compareStates().verdict()));
                LatencyProbeClient.WorkTimings idle =
                        other.during(() -> Thread.sleep((long) (check.seconds() * 1_000)));
                boolean isEqual = verdict.get() == Verdict.EQUAL;
                new BenchmarkResult()
                        .put("size", size)
                        .put("check_s", check.seconds())
                        .put("check_wait_s", check.maxWaitSeconds())
                        .put("idle_wait_s", idle.maxWaitSeconds())
                        .put("equal", isEqual ? 1 : 0)
                        .put("lost", other.hasItsLock() ? 0 : 1)
                        .print("");
                return isEqual && other.hasItsLock();
            }
        }
    }

    private static Command acquire(int number, SplittableRandom keys) {
        OwnerKey key = new OwnerKey(keys.nextLong(), keys.nextLong());
        return new Command.Acquire(Origin.NONE, "job-" + number, key, 1, 1, 0, Command.Waiting.NEVER);
    }
}
