package io.claviger.lab.bench.scale;

import io.claviger.engine.EngineLimits;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.ProcessBuilder.Redirect;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A server in a process of its own, and the commands that query it. */
final class BenchServerProcess implements AutoCloseable {
    private final String program;
    private final Path folder;
    private final int port;
    private final List<String> options;
    private Process process;
    private long launchNanos;

    /** Starts a durable server. */
    BenchServerProcess(String program, Path folder, int port) throws IOException {
        this(program, folder, port, List.of("--data-dir", folder + "/data", "--http-port", "0"));
    }

    BenchServerProcess(String program, Path folder, int port, List<String> options) throws IOException {
        this.options = options;
        this.program = program;
        this.folder = folder;
        this.port = port;
        process = launch();
    }

    private Process launch() throws IOException {
        List<String> words = new ArrayList<>(List.of(program, "serve"));
        words.addAll(options);
        words.addAll(List.of("--text-port", "" + port, "--grpc-port", "0", "--ipc-socket", "off"));
        launchNanos = System.nanoTime();
        return new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(folder.resolve("server.log").toFile()))
                .start();
    }

    String url() {
        return "claviger://127.0.0.1:" + port;
    }

    long pid() {
        return process.pid();
    }

    double cpuSeconds() {
        return process.info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
    }

    /** Waits until the server opens a session. */
    BulkCommandSession awaitSession(String password) throws IOException, InterruptedException {
        while (process.isAlive()) {
            try {
                return new BulkCommandSession(port, password, () -> EngineLimits.MAX_SESSION_TTL_NANOS);
            } catch (ConnectException notYet) {
                Thread.sleep(10);
            }
        }
        throw ended();
    }

    private IOException ended() {
        return new IOException("the server has ended, see " + folder.resolve("server.log"));
    }

    /** Waits until the server grants a lock. Returns the seconds since its start. */
    double awaitGrant() throws IOException, InterruptedException {
        while (process.isAlive()) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.getOutputStream().write("lock,name:first\n".getBytes(StandardCharsets.UTF_8));
                String response = new BufferedReader(
                                new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                        .readLine();
                if (response == null || !response.startsWith("ok")) {
                    throw new IOException("the first lock was not granted: " + response);
                }
                return (System.nanoTime() - launchNanos) / 1e9;
            } catch (ConnectException notYet) {
                Thread.sleep(10);
            }
        }
        throw ended();
    }

    /** Kills the server and starts it again. Returns the seconds from that start to the first grant. */
    double restart() throws IOException, InterruptedException {
        close();
        process = launch();
        return awaitGrant();
    }

    boolean hasSnapshot() throws IOException {
        try (Stream<Path> files = Files.list(folder.resolve("data/snapshot"))) {
            return files.anyMatch(file -> file.getFileName().toString().matches("[0-9]+"));
        }
    }

    /** Runs a command that lists something, and checks that it prints at least this many lines. */
    void list(int lines, String... command) throws IOException, InterruptedException {
        listAs("", lines, command);
    }

    /** Does the same with a password, unless it is empty. */
    void listAs(String password, int lines, String... command) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of(program));
        words.addAll(List.of(command));
        words.addAll(List.of("--url", url()));
        ProcessBuilder builder = new ProcessBuilder(words).redirectError(Redirect.INHERIT);
        builder.environment().remove("CLAVIGER_JAVA_OPTS");
        if (!password.isEmpty()) {
            builder.environment().put("CLAVIGER_PASSWORD", password);
        }
        Process listing = builder.start();
        long printed;
        try (BufferedReader output = listing.inputReader()) {
            printed = output.lines().count();
        }
        if (listing.waitFor() != 0 || printed < lines) {
            throw new IOException(words + " ended with " + listing.exitValue() + " after " + printed + " lines");
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
