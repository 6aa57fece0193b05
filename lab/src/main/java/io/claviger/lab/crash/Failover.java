package io.claviger.lab.crash;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.DoubleStream;

/**
 * Kills and freezes the leader of a cluster, and checks how long clients get no service. The machine must have nothing
 * else to do.
 */
public final class Failover {
    private static final String USAGE = "Failover " + CrashRunSetup.USAGE + " [rounds=3]";

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The ways in which a leader fails, with their limits of rule L7 in {@code docs/SPEC.md}. */
    private enum LeaderFailure {
        KILL("kill -9", 3),
        FREEZE("SIGSTOP", 4);

        private final String signal;
        private final int limitSeconds;

        LeaderFailure(String signal, int limitSeconds) {
            this.signal = signal;
            this.limitSeconds = limitSeconds;
        }
    }

    /** The times from the signal until a connected client was granted a lock, and until a new client was too. */
    private record Outage(double firstSeconds, double allSeconds) {}

    private final ClusterUnderTest cluster;

    private Failover(ClusterUnderTest cluster) {
        this.cluster = cluster;
    }

    /** Runs the rounds. The exit status is 1 if the rule was broken, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("Failover", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            CrashRunSetup setup = CrashRunSetup.of(given);
            long rounds = given.number("rounds", 3, 1, 1_000_000);
            given.finish();
            return () -> new Failover(new ClusterUnderTest(setup, () -> "")).run(rounds);
        });
    }

    private boolean run(long rounds) throws IOException, InterruptedException {
        boolean passed = true;
        for (LeaderFailure failure : LeaderFailure.values()) {
            List<Outage> outages = new ArrayList<>();
            for (int round = 1; round <= rounds; round++) {
                Outage outage = L7_serviceResumesInTimeAfterTheLeaderFails(failure, round);
                outages.add(outage);
                if (outage.allSeconds() >= failure.limitSeconds) {
                    System.out.println("VIOLATION L7: the limit is " + failure.limitSeconds + " s");
                    passed = false;
                }
            }
            System.out.printf(
                    Locale.ROOT,
                    "%s of the leader, medians: next grant after %.2f s, a new client was served after %.2f s%n",
                    failure.signal,
                    median(outages.stream().mapToDouble(Outage::firstSeconds)),
                    median(outages.stream().mapToDouble(Outage::allSeconds)));
        }
        return passed;
    }

    private static double median(DoubleStream values) {
        double[] sorted = values.sorted().toArray();
        return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    private Outage L7_serviceResumesInTimeAfterTheLeaderFails(LeaderFailure failure, int round)
            throws IOException, InterruptedException {
        cluster.start();
        Node leader = cluster.awaitAll();
        try (LockClient connected = LockClient.connect(cluster.uri());
                Lease held = connected.lock("held").acquire(TIMEOUT).orElseThrow()) {
            long began = System.nanoTime();
            if (failure == LeaderFailure.KILL) {
                leader.kill();
            } else {
                leader.freeze();
            }
            Lease next = connected.lock("free").acquire(TIMEOUT).orElseThrow();
            double first = (System.nanoTime() - began) / 1e9;
            next.release();
            try (LockClient fresh = LockClient.connect(cluster.uri())) {
                fresh.lock("free").acquire(TIMEOUT).orElseThrow().release();
            }
            double seconds = (System.nanoTime() - began) / 1e9;
            System.out.printf(
                    Locale.ROOT,
                    "round %d: %s of the leader %s; next grant after %.2f s, a new client was served after %.2f s%n",
                    round,
                    failure.signal,
                    leader.name(),
                    first,
                    seconds);
            // Throws if the new leader does not know the lock.
            held.renew();
            if (failure == LeaderFailure.FREEZE) {
                leader.thaw();
            }
            return new Outage(first, seconds);
        }
    }
}
