package io.claviger.lab.crash;

import io.claviger.lab.SignalSender;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The process of a single server, or of a node of a cluster. One thread injects its faults, and all may read its ports.
 */
final class Node {
    /** A clock starts so far ahead, and is never set before the real time, at which the certificates become valid. */
    static final int CLOCK_HOURS = 24;

    private final CrashRunSetup setup;
    private final int index;
    private final String name;
    private final int textPort;
    private final int grpcPort;
    private final NodeDiskFiles files;
    private final FaultyDisk disk;
    private int peerPort;
    private Path program;

    /** Null while the node is meant to be down. */
    private volatile @Nullable Process process;

    Node(CrashRunSetup setup, int index, PortAllocator ports) throws IOException {
        this.setup = setup;
        this.index = index;
        name = String.valueOf((char) ('a' + index));
        textPort = ports.take();
        grpcPort = ports.take();
        peerPort = ports.take();
        program = setup.program();
        files = new NodeDiskFiles(Files.createDirectories(setup.folder().resolve("disk-" + name)));
        disk = new FaultyDisk(file("faults"));
        setClock(CLOCK_HOURS);
    }

    private Path file(String kind) {
        return setup.folder().resolve(name + "." + kind);
    }

    String name() {
        return name;
    }

    int index() {
        return index;
    }

    /** Returns the port of the text protocol and of Java's clients. In a cluster, each node takes clients for the leader. */
    int textPort() {
        return textPort;
    }

    int grpcPort() {
        return grpcPort;
    }

    int peerPort() {
        return peerPort;
    }

    /** Returns the address for other nodes. */
    String address() {
        return "127.0.0.1:" + peerPort;
    }

    /** Gives the node another address from its next start on. */
    void move(PortAllocator ports) throws IOException {
        int former = peerPort;
        peerPort = ports.take();
        ports.release(former);
    }

    NodeDiskFiles files() {
        return files;
    }

    /** Returns the faults of the disk. They have no effect without {@link CrashRunSetup#diskLibrary}. */
    FaultyDisk disk() {
        return disk;
    }

    /** Sets the wall clock ahead of the real time. The node notices it within a second. The monotonic clock does not change. */
    void setClock(int hours) throws IOException {
        Files.writeString(file("clock"), "+" + hours + "h\n");
    }

    /** Chooses the launcher for the next start. */
    void install(Path launcher) {
        program = launcher;
    }

    // ------------------------------------------------------------------------------------------ the process

    /** Starts the process, and returns at once. */
    void start(List<String> options, String javaOptions) throws IOException {
        List<String> command = new ArrayList<>(setup.hasOwnNetwork() ? NetworkPartitioner.startOf(this) : List.of());
        command.addAll(
                List.of(program.toString(), "serve", "--data-dir", files.data().toString()));
        command.addAll(List.of("--text-port", Integer.toString(textPort), "--grpc-port", Integer.toString(grpcPort)));
        command.addAll(List.of("--http-port", "off", "--ipc-socket", "off"));
        command.addAll(options);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(file("log").toFile()));
        builder.environment().merge("CLAVIGER_JAVA_OPTS", javaOptions, (given, added) -> given + " " + added);
        builder.environment().putAll(libraries());
        note("start of " + program + " with " + javaOptions);
        process = builder.start();
    }

    private Map<String, String> libraries() {
        return Map.of(
                "LD_PRELOAD",
                Stream.of(setup.diskLibrary(), setup.timeLibrary())
                        .flatMap(Optional::stream)
                        .map(Path::toString)
                        .collect(Collectors.joining(":")),
                "FAULTY_DISK",
                file("faults").toString(),
                "FAKETIME_TIMESTAMP_FILE",
                file("clock").toString(),
                "FAKETIME_CACHE_DURATION",
                "1",
                "FAKETIME_DONT_FAKE_MONOTONIC",
                "1",
                // Without this setting, waiting threads of a JVM use CPU time in a busy loop.
                "FAKETIME_FORCE_MONOTONIC_FIX",
                "0");
    }

    /** Returns whether the node is meant to run. */
    boolean isStarted() {
        return process != null;
    }

    /** Returns the exit status if the process has ended by itself. */
    OptionalInt ending() {
        Process started = process;
        return started == null || started.isAlive() ? OptionalInt.empty() : OptionalInt.of(started.exitValue());
    }

    /** Sends SIGKILL if the process runs, and returns at once. */
    void destroy() {
        Process started = process;
        if (started != null) {
            deleteSharedMemory(started.destroyForcibly());
        }
    }

    /** Sends SIGKILL if the process runs, and waits for its end. */
    void kill() throws InterruptedException {
        if (isStarted()) {
            running().destroyForcibly().waitFor();
            deleteSharedMemory(running());
            process = null;
        }
    }

    /**
     * Sends SIGTERM and waits for the end of the process.
     *
     * @throws IOException if it does not end
     */
    void terminate() throws IOException, InterruptedException {
        running().destroy();
        if (!running().waitFor(Retrier.TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IOException("node " + name + " still runs " + Retrier.TIMEOUT_SECONDS + " s after SIGTERM");
        }
        deleteSharedMemory(running());
        process = null;
    }

    /** Deletes what libfaketime leaves behind. With these files, a later {@code faketime} with the same process id fails. */
    private static void deleteSharedMemory(Process ended) {
        for (String prefix : List.of("faketime_shm_", "sem.faketime_sem_")) {
            var unused = Path.of("/dev/shm", prefix + ended.pid()).toFile().delete();
        }
    }

    void freeze() throws IOException, InterruptedException {
        SignalSender.send("STOP", running());
    }

    void thaw() throws IOException, InterruptedException {
        SignalSender.send("CONT", running());
    }

    private Process running() {
        Process started = process;
        if (started == null) {
            throw new IllegalStateException("start node " + name + " first");
        }
        return started;
    }

    // ------------------------------------------------------------------------------------------ the log

    /** Adds a line to the node's log, for the person who reads it after a failure. */
    void note(String line) throws IOException {
        Files.writeString(
                file("log"), "lab/crash: " + line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Returns the lines of the log that contain a text. */
    List<String> logged(String text) throws IOException {
        String log = Files.exists(file("log")) ? Files.readString(file("log"), StandardCharsets.ISO_8859_1) : "";
        return log.lines().filter(line -> line.contains(text)).toList();
    }

    @Override
    public String toString() {
        return "node " + name;
    }
}
