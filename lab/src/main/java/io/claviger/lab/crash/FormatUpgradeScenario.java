package io.claviger.lab.crash;

import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Upgrades the nodes of a cluster from the release with format 1, and kills them while they convert their directories. */
final class FormatUpgradeScenario {
    /** So many writes make the release store a snapshot. */
    private static final int SNAPSHOT_WRITES = 24;

    private static final String REFUSAL = "reads only format 1";

    /** A step of the conversion, in their order. */
    private enum ConversionStep {
        BEGUN,
        JOURNAL,
        NEW_FORMAT;

        boolean isReached(Node node) throws IOException {
            Path data = node.files().data();
            return switch (this) {
                case BEGUN -> Files.exists(data.resolve("cluster/jraft"));
                case JOURNAL -> Files.exists(data.resolve("cluster/jraft/journal/log/1"));
                case NEW_FORMAT ->
                    !Files.readAllLines(data.resolve("claviger.properties")).contains("format=1");
            };
        }
    }

    private final FaultRound round;
    private final ClusterUnderTest cluster;
    private final Path release;
    private final List<String> kills = new ArrayList<>();

    /** Prepares the upgrade of a running cluster, with or without snapshots. */
    FormatUpgradeScenario(FaultRound round, Path release) throws IOException, InterruptedException {
        this.round = round;
        this.cluster = round.server();
        this.release = release;
        for (int i = round.random().nextBoolean() ? SNAPSHOT_WRITES : 0; i > 0; i--) {
            round.retrier()
                    .run(
                            "a write",
                            () -> round.load()
                                    .client()
                                    .keyValues()
                                    .put(FaultRound.FILLER, Value.bytes(new byte[KeyValueStore.MAX_VALUE_BYTES])));
        }
        // The load must have written something, and the nodes check for a due snapshot once a second.
        round.load().burst();
        Thread.sleep(1_500);
    }

    /**
     * Stops each node with SIGTERM, and upgrades it. A quorum has one version after each step. Returns a description.
     */
    String nodeByNode() throws IOException, InterruptedException {
        Node interrupted = round.oneOf(cluster.members());
        for (Node node : cluster.members()) {
            round.burstRequests();
            node.terminate();
            node.install(cluster.setup().program());
            if (node.equals(interrupted)) {
                interrupt(List.of(node));
            }
            cluster.start();
            round.retrier().await("the conversion of " + node, () -> ConversionStep.NEW_FORMAT.isReached(node));
            round.awaitGrant("converted");
        }
        return "upgrade from format 1, node by node; kill -9 of " + String.join(", ", kills);
    }

    /** Kills all nodes, and upgrades them. Returns a description. */
    String allAtOnce() throws IOException, InterruptedException {
        round.burstRequests();
        cluster.killAll();
        cluster.members().forEach(node -> node.install(cluster.setup().program()));
        interrupt(cluster.members());
        cluster.start();
        return "kill -9 and upgrade of all nodes from format 1; kill -9 of " + String.join(", ", kills);
    }

    /** Starts nodes, and kills each at a step of its conversion. The release must refuse a converted directory. */
    private void interrupt(List<Node> nodes) throws IOException, InterruptedException {
        Map<Node, ConversionStep> waiting = new LinkedHashMap<>();
        nodes.forEach(node -> waiting.put(node, round.oneOf(List.of(ConversionStep.values()))));
        cluster.start();
        List<Node> converted = new ArrayList<>();
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Retrier.TIMEOUT_SECONDS);
        while (!waiting.isEmpty()) {
            for (Node node : List.copyOf(waiting.keySet())) {
                if (waiting.getOrDefault(node, ConversionStep.BEGUN).isReached(node)) {
                    node.kill();
                    waiting.remove(node);
                    boolean isConverted = ConversionStep.NEW_FORMAT.isReached(node);
                    kills.add(node + (isConverted ? " after" : " before") + " its new format");
                    if (isConverted) {
                        converted.add(node);
                    }
                }
            }
            if (System.nanoTime() - end > 0) {
                throw new IOException("the directory of " + waiting.keySet() + " is not converted");
            }
            // The steps follow each other within milliseconds.
            Thread.sleep(1);
        }
        if (!converted.isEmpty()) {
            requireRefusal(converted.get(0));
        }
    }

    private void requireRefusal(Node converted) throws IOException, InterruptedException {
        long before = converted.logged(REFUSAL).size();
        converted.install(release);
        cluster.start(converted);
        Retrier.PLAIN.await(
                "the end of the release on a converted directory",
                () -> converted.ending().isPresent());
        converted.kill();
        converted.install(cluster.setup().program());
        if (converted.logged(REFUSAL).size() == before) {
            throw new IOException("the release does not refuse the converted directory of " + converted);
        }
    }
}
