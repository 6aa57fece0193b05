package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.lab.Arguments;
import io.claviger.lab.Load;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Kills the leader of a cluster, and checks how long clients get no service. The machine must have nothing else to do. */
public final class Failover {
    private static final String USAGE = "Failover program=FILE folder=DIR ports=N,N,… (three for each node) [rounds=3]";

    /** The limit of rule L7 in {@code docs/SPEC.md}. */
    private static final Duration LIMIT = Duration.ofSeconds(3);

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final long POLL_MILLIS = 100;

    private final CrashServer cluster;
    private boolean passed = true;

    private Failover(CrashServer cluster) {
        this.cluster = cluster;
    }

    /** Runs the rounds. The exit status is 1 if the rule was broken, and 2 for wrong options. */
    public static void main(String[] words) {
        Load.main("Failover", USAGE, () -> {
            Arguments given = new Arguments(words);
            CrashServer cluster = new CrashServer(
                    Path.of(given.text("program")),
                    Path.of(given.text("folder")),
                    Stream.of(given.text("ports").split(",", -1))
                            .map(Integer::valueOf)
                            .toList(),
                    Optional.empty(),
                    Optional.empty(),
                    false);
            long rounds = given.number("rounds", 3, 1, 1_000_000);
            given.finish();
            return () -> new Failover(cluster).run(rounds);
        });
    }

    private boolean run(long rounds) throws IOException, InterruptedException {
        for (int round = 1; round <= rounds && passed; round++) {
            cluster.start();
            L7_serviceResumesWithinThreeSecondsAfterTheLeaderIsKilled(round);
        }
        return passed;
    }

    /** Measures from the signal until a connected client and a new one have each been granted a lock. */
    private void L7_serviceResumesWithinThreeSecondsAfterTheLeaderIsKilled(int round)
            throws IOException, InterruptedException {
        String leader = awaitLeaderOfAllNodes();
        cluster.chooseVictim(leader);
        try (LockClient connected = LockClient.connect(cluster.uri());
                Lease held = connected.lock("held").acquire(PATIENCE).orElseThrow()) {
            long began = System.nanoTime();
            cluster.kill();
            connected.lock("free").acquire(PATIENCE).orElseThrow().release();
            try (LockClient fresh = LockClient.connect(cluster.uri())) {
                fresh.lock("free").acquire(PATIENCE).orElseThrow().release();
            }
            Duration outage = Duration.ofNanos(System.nanoTime() - began);
            System.out.printf(
                    Locale.ROOT,
                    "round %d: kill -9 of the leader %s; service resumed after %.2f s%n",
                    round,
                    leader,
                    outage.toMillis() / 1e3);
            if (outage.compareTo(LIMIT) >= 0) {
                System.out.println("VIOLATION L7: the limit is " + LIMIT.toSeconds() + " s");
                passed = false;
            }
            // Throws if the new leader does not know the lock.
            held.renew();
        }
    }

    /** Waits until one node leads and all others follow it. Returns the leader's name. */
    private String awaitLeaderOfAllNodes() throws IOException, InterruptedException {
        long end = System.nanoTime() + PATIENCE.toNanos();
        String last = "";
        while (System.nanoTime() - end < 0 && cluster.isAlive()) {
            try (RemoteAdmin admin = RemoteConfig.parse(cluster.uri()).connectAdmin()) {
                List<RemoteAdmin.Node> nodes = admin.nodes();
                List<RemoteAdmin.Node> others = nodes.stream()
                        .filter(node -> !node.state().equals("follows"))
                        .toList();
                if (nodes.size() == cluster.size()
                        && others.size() == 1
                        && others.get(0).state().equals("leads")) {
                    return others.get(0).name();
                }
                last = nodes.toString();
            } catch (ClavigerException notYet) {
                last = notYet.toString();
            }
            Thread.sleep(POLL_MILLIS);
        }
        throw new IOException("the cluster did not become complete: " + last);
    }
}
