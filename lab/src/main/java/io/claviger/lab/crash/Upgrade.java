package io.claviger.lab.crash;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Upgrades the nodes of a cluster from the release with format 1, and kills them while they convert their directories. */
final class Upgrade {
    /** A step of the conversion, in their order. */
    private enum Step {
        BEGUN,
        JOURNAL,
        NEW_FORMAT;

        boolean isReached(Path data) throws IOException {
            return switch (this) {
                case BEGUN -> Files.exists(data.resolve("cluster/jraft"));
                case JOURNAL -> Files.exists(data.resolve("cluster/jraft/journal/log/1"));
                case NEW_FORMAT ->
                    !Files.readAllLines(data.resolve("claviger.properties")).contains("format=1");
            };
        }
    }

    /** Waits until the cluster serves clients. */
    interface Service {
        void await() throws IOException, InterruptedException;
    }

    private final CrashServer cluster;
    private final Random random;
    private final List<String> kills = new ArrayList<>();

    Upgrade(CrashServer cluster, long seed) {
        this.cluster = cluster;
        this.random = new Random(seed);
    }

    /** Stops each node with SIGTERM, and upgrades it. A majority has one version after each step. Returns a description. */
    String nodeByNode(Service service) throws IOException, InterruptedException {
        List<String> names = cluster.names();
        String interrupted = names.get(random.nextInt(names.size()));
        for (String name : names) {
            cluster.chooseVictim(name);
            cluster.terminate();
            cluster.upgrade(name);
            if (name.equals(interrupted)) {
                interrupt(List.of(name));
            }
            cluster.start();
            await(name, Step.NEW_FORMAT);
            service.await();
        }
        return "upgrade node by node; kill -9 of " + String.join(", ", kills);
    }

    /** Kills all nodes, and upgrades them. Returns a description. */
    String allAtOnce() throws IOException, InterruptedException {
        cluster.killAll();
        cluster.names().forEach(cluster::upgrade);
        interrupt(cluster.names());
        cluster.start();
        return "kill -9 and upgrade of all nodes; kill -9 of " + String.join(", ", kills);
    }

    /** Starts nodes, and kills each at a step of its conversion. The release must refuse a converted directory. */
    private void interrupt(List<String> names) throws IOException, InterruptedException {
        Map<String, Step> waiting = new TreeMap<>();
        names.forEach(name -> waiting.put(name, Step.values()[random.nextInt(Step.values().length)]));
        cluster.start();
        List<String> converted = new ArrayList<>();
        long end = deadline();
        while (!waiting.isEmpty()) {
            for (String name : List.copyOf(waiting.keySet())) {
                if (waiting.getOrDefault(name, Step.BEGUN).isReached(cluster.data(name))) {
                    cluster.chooseVictim(name);
                    cluster.kill();
                    waiting.remove(name);
                    boolean isConverted = Step.NEW_FORMAT.isReached(cluster.data(name));
                    kills.add(name + (isConverted ? " after" : " before") + " its new format");
                    if (isConverted) {
                        converted.add(name);
                    }
                }
            }
            pause(end, waiting.keySet());
        }
        if (!converted.isEmpty() && !cluster.startReleaseOnce(converted.get(0)).contains("reads only format 1")) {
            throw new IOException("the release does not refuse the converted directory of node " + converted.get(0));
        }
    }

    private void await(String name, Step step) throws IOException, InterruptedException {
        for (long end = deadline(); !step.isReached(cluster.data(name)); ) {
            pause(end, name);
        }
    }

    private static long deadline() {
        return System.nanoTime() + TimeUnit.SECONDS.toNanos(2 * CrashRun.LIMIT_SECONDS);
    }

    private static void pause(long end, Object nodes) throws IOException, InterruptedException {
        if (System.nanoTime() - end > 0) {
            throw new IOException("the directory of node " + nodes + " is not converted");
        }
        Thread.sleep(1);
    }
}
