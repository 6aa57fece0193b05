package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.lab.Signals;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server with a data directory, or the nodes of a cluster, and methods to disturb them. In a cluster, the methods
 * disturb the {@linkplain #chooseVictim chosen} node. Used by one thread.
 */
final class CrashServer implements AutoCloseable {
    private static final int FILL_STEP_BYTES = 1 << 20;
    private static final long STOP_SECONDS = 30;
    private static final long POLL_MILLIS = 100;

    /** A node of a cluster makes a snapshot after about 100 entries. */
    private static final String SMALL_SNAPSHOTS = "-Dclaviger.cluster.snapshot-bytes=20000";

    private final Path program;
    private final Path folder;
    private final Optional<Path> disk;
    private final Optional<Path> timeLibrary;
    private final Optional<NodeNetwork> network;
    private final List<Node> nodes = new ArrayList<>();
    private volatile int victim;
    private String javaOptions = "";
    private Optional<Path> formerRelease = Optional.empty();

    /** A process with its options. */
    private static final class Node {
        private final String name;
        private final int port;
        private final int grpcPort;
        private final List<String> options;
        private volatile @Nullable Process process;

        /** The program of a former release; empty = the node runs the program under test. */
        private Optional<Path> release = Optional.empty();

        Node(String name, int port, int grpcPort, List<String> options) {
            this.name = name;
            this.port = port;
            this.grpcPort = grpcPort;
            this.options = options;
        }
    }

    /**
     * Describes the server. {@link #start} starts it.
     *
     * @param ports free ports: two for a server, or three for each node of a cluster
     * @param disk a small file system for the data directory; empty = the directory is in the folder
     * @param timeLibrary libfaketime; empty = the wall clock cannot be moved
     * @param ownNetwork whether this program may change the firewall
     */
    CrashServer(
            Path program,
            Path folder,
            List<Integer> ports,
            Optional<Path> disk,
            Optional<Path> timeLibrary,
            boolean ownNetwork) {
        this.program = program;
        this.folder = folder;
        this.disk = disk;
        this.timeLibrary = timeLibrary;
        if (ports.size() == 2) {
            network = Optional.empty();
            nodes.add(new Node("data", ports.get(0), ports.get(1), List.of()));
        } else {
            List<Integer> nodePorts = addCluster(ports);
            network = ownNetwork ? Optional.of(new NodeNetwork(nodePorts)) : Optional.empty();
        }
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    }

    /** Returns the ports for other nodes. */
    private List<Integer> addCluster(List<Integer> ports) {
        List<Integer> nodePorts = new ArrayList<>();
        StringBuilder members = new StringBuilder();
        for (int i = 0; i < ports.size(); i += 3) {
            members.append(i == 0 ? "" : ",")
                    .append(name(i / 3))
                    .append("=127.0.0.1:")
                    .append(ports.get(i + 2));
            nodePorts.add(ports.get(i + 2));
        }
        for (int i = 0; i < ports.size(); i += 3) {
            String name = name(i / 3);
            List<String> options = List.of("--node", name, "--cluster", members.toString());
            nodes.add(new Node(name, ports.get(i), ports.get(i + 1), options));
        }
        return nodePorts;
    }

    private static String name(int index) {
        return String.valueOf((char) ('a' + index));
    }

    String uri() {
        return "claviger://"
                + nodes.stream().map(node -> "127.0.0.1:" + node.port).collect(Collectors.joining(","));
    }

    /** Returns the port of the text protocol. In a cluster, each node takes clients for the leader. */
    int port() {
        return nodes.get(victim).port;
    }

    int grpcPort() {
        return nodes.get(victim).grpcPort;
    }

    List<String> names() {
        return nodes.stream().map(node -> node.name).toList();
    }

    /** Lets the processes use only the fast compiler. The other one costs a short-lived process more than it saves. */
    void preferShortStarts() {
        javaOptions = "-XX:TieredStopAtLevel=1 ";
    }

    /**
     * Waits until a node leads, and returns its name.
     *
     * @param ofAll whether all other nodes must follow it
     */
    String awaitLeader(boolean ofAll, long seconds) throws IOException, InterruptedException {
        if (!isCluster()) {
            return nodes.get(0).name;
        }
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        String last = "";
        while (System.nanoTime() - end < 0 && isAlive()) {
            try (RemoteAdmin admin = RemoteConfig.parse(uri()).connectAdmin()) {
                List<RemoteAdmin.Node> known = admin.nodes();
                long followers = known.stream()
                        .filter(node -> node.state().equals("follows"))
                        .count();
                Optional<RemoteAdmin.Node> leader = known.stream()
                        .filter(node -> node.state().equals("leads"))
                        .findAny();
                if (leader.isPresent() && (!ofAll || followers == nodes.size() - 1)) {
                    return leader.get().name();
                }
                last = known.toString();
            } catch (ClavigerException notYet) {
                last = notYet.toString();
            }
            Thread.sleep(POLL_MILLIS);
        }
        throw new IOException("the cluster has no leader" + (ofAll ? " of all nodes: " : ": ") + last);
    }

    boolean isCluster() {
        return nodes.size() > 1;
    }

    boolean hasSmallDisk() {
        return disk.isPresent() && !isCluster();
    }

    boolean hasMovableClock() {
        return timeLibrary.isPresent();
    }

    /** Chooses the node that the next accident disturbs, and returns how to name it. */
    String chooseVictim(Random random) {
        victim = random.nextInt(nodes.size());
        return isCluster() ? "node " + nodes.get(victim).name + ": " : "";
    }

    /** Chooses a node by its name. */
    void chooseVictim(String name) {
        victim = names().indexOf(name);
    }

    /** Kills all nodes, deletes their data, and starts a new cluster with the program of a former release. */
    void beginAgainWith(Path release) throws IOException, InterruptedException {
        killAll();
        for (Node node : nodes) {
            deleteData(node);
            node.release = Optional.of(release);
        }
        formerRelease = Optional.of(release);
        start();
    }

    /** Lets a node run the program under test from its next start on. */
    void upgrade(String name) {
        node(name).release = Optional.empty();
    }

    /** Runs the former release on the directory of a stopped node until it ends by itself. Returns its output. */
    String startReleaseOnce(String name) throws IOException, InterruptedException {
        Path output = folder.resolve("release.log");
        Process process = command(node(name), formerRelease.orElseThrow())
                .redirectOutput(output.toFile())
                .start();
        try {
            process.waitFor(STOP_SECONDS, TimeUnit.SECONDS);
        } finally {
            process.destroyForcibly().waitFor();
        }
        return Files.readString(output);
    }

    private Node node(String name) {
        return nodes.get(names().indexOf(name));
    }

    /** Starts the processes that do not run, and returns at once. */
    void start() throws IOException {
        for (Node node : nodes) {
            Process former = node.process;
            if (former == null || !former.isAlive()) {
                start(node);
            }
        }
    }

    private void start(Node node) throws IOException {
        node.process = command(node, node.release.orElse(program))
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        folder.resolve("server.log").toFile()))
                .start();
    }

    private ProcessBuilder command(Node node, Path launcher) throws IOException {
        List<String> command = new ArrayList<>();
        if (network.isPresent()) {
            command.addAll(NodeNetwork.startOf(nodes.indexOf(node)));
        }
        command.addAll(List.of(
                launcher.toString(),
                "serve",
                "--data-dir",
                data(node).toString(),
                "--text-port",
                Integer.toString(node.port),
                "--grpc-port",
                Integer.toString(node.grpcPort),
                "--http-port",
                "off",
                "--ipc-socket",
                "off"));
        command.addAll(node.options);
        ProcessBuilder builder = new ProcessBuilder(command);
        String ours = javaOptions + (isCluster() ? SMALL_SNAPSHOTS : "");
        builder.environment().merge("CLAVIGER_JAVA_OPTS", ours, (given, added) -> given + " " + added);
        timeLibrary.ifPresent(library -> builder.environment()
                .putAll(Map.of(
                        "LD_PRELOAD",
                        library.toString(),
                        "FAKETIME_TIMESTAMP_FILE",
                        clockFile().toString(),
                        "FAKETIME_CACHE_DURATION",
                        "1",
                        "FAKETIME_DONT_FAKE_MONOTONIC",
                        "1",
                        // Without this setting, waiting threads of a JVM use processor time in a busy loop.
                        "FAKETIME_FORCE_MONOTONIC_FIX",
                        "0")));
        if (timeLibrary.isPresent() && !Files.exists(clockFile())) {
            moveClock(0);
        }
        return builder.redirectErrorStream(true);
    }

    Path data(String name) {
        return data(node(name));
    }

    private Path data(Node node) {
        return disk.filter(small -> hasSmallDisk()).orElse(folder).resolve(node.name);
    }

    boolean isAlive() {
        return nodes.stream().map(node -> node.process).allMatch(process -> process != null && process.isAlive());
    }

    /** Sends SIGKILL and waits for the end of the process. */
    void kill() throws InterruptedException {
        running().destroyForcibly().waitFor();
    }

    /** Kills all nodes at once. */
    void killAll() throws InterruptedException {
        close();
        for (Node node : nodes) {
            Process killed = node.process;
            if (killed != null) {
                killed.waitFor();
            }
        }
    }

    /**
     * Sends SIGTERM and waits for the end of the process.
     *
     * @throws IOException if it does not end in time
     */
    void terminate() throws IOException, InterruptedException {
        running().destroy();
        if (!running().waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
            throw new IOException("the server still runs " + STOP_SECONDS + " s after SIGTERM");
        }
    }

    void freeze() throws IOException, InterruptedException {
        Signals.send("STOP", running());
    }

    void thaw() throws IOException, InterruptedException {
        Signals.send("CONT", running());
    }

    boolean hasNetwork() {
        return network.isPresent();
    }

    /** Cuts the chosen node off from the other nodes. Clients still reach it. */
    void cut(NodeNetwork.Cut cut) throws IOException, InterruptedException {
        network.orElseThrow().cut(victim, cut);
    }

    void repairNetwork() throws IOException, InterruptedException {
        network.orElseThrow().repair();
    }

    /** Makes each request of the server to write to its disk take longer, for some time. */
    void slowDisk(long delayMillis, long millis) throws IOException, InterruptedException {
        String calls = "fsync,fdatasync";
        Process tracer = new ProcessBuilder(
                        "strace",
                        "-f",
                        "-qq",
                        "-o",
                        "/dev/null",
                        "-p",
                        Long.toString(running().pid()),
                        "-e",
                        "trace=" + calls,
                        "-e",
                        "inject=" + calls + ":delay_exit=" + delayMillis * 1_000)
                .inheritIO()
                .start();
        Thread.sleep(millis);
        if (!tracer.isAlive()) {
            throw new IOException("strace has ended with status " + tracer.exitValue());
        }
        // The server goes on at its normal speed when strace has ended.
        tracer.destroy();
        tracer.waitFor();
    }

    /** Kills the chosen node of a cluster, deletes its data and starts it again. Returns its name. */
    String loseDisk() throws IOException, InterruptedException {
        kill();
        Node node = nodes.get(victim);
        deleteData(node);
        start();
        return node.name;
    }

    private void deleteData(Node node) throws IOException {
        if (Files.exists(data(node))) {
            try (Stream<Path> files = Files.walk(data(node))) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    /** Moves the wall clock of the server, which notices it within a second. The monotonic clock does not change. */
    void moveClock(int hours) throws IOException {
        Files.writeString(clockFile(), (hours < 0 ? "" : "+") + hours + "h\n");
    }

    /** Fills the small disk completely. */
    void fillDisk() throws IOException {
        try (FileChannel file = FileChannel.open(filler(), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (int step = FILL_STEP_BYTES; step > 0; step /= 2) {
                fill(file, step);
            }
        }
    }

    private static void fill(FileChannel file, int step) {
        try {
            while (true) {
                file.write(ByteBuffer.allocate(step));
            }
        } catch (IOException full) {
            // The disk is full, as intended. A smaller step may still fit.
        }
    }

    void freeDisk() throws IOException {
        Files.deleteIfExists(filler());
    }

    /** Kills all processes that run. */
    @Override
    public void close() {
        for (Node node : nodes) {
            Process started = node.process;
            if (started != null) {
                started.destroyForcibly();
            }
        }
    }

    private Path clockFile() {
        return folder.resolve("clock");
    }

    private Path filler() {
        return disk.orElseThrow().resolve("filler");
    }

    private Process running() {
        Process started = nodes.get(victim).process;
        if (started == null) {
            throw new IllegalStateException("start the server first");
        }
        return started;
    }
}
