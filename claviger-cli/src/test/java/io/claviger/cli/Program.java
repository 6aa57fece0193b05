package io.claviger.cli;

import io.claviger.cli.output.ProgramName;
import io.claviger.cli.process.TestProcesses;
import io.claviger.cli.process.ToolProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs one of our programs as a separate process. Its output is read all the time, so that the process never waits for
 * a full pipe.
 */
final class Program implements AutoCloseable {
    private static final int LIMIT_SECONDS = 120;
    private static final long LOOK_EVERY_MILLIS = 10;

    /** The exit status and the output of a program. */
    record Result(int status, String out, String err) {}

    private final Process process;
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private final CompletableFuture<Void> streamsRead;

    private Program(ProcessBuilder builder) throws IOException {
        process = TestProcesses.start(builder);
        process.getOutputStream().close();
        // The common pool has too few threads for readers that block, on a machine with three to five cores.
        Executor ownThread = task -> new Thread(task, "program-output").start();
        streamsRead = CompletableFuture.allOf(
                CompletableFuture.runAsync(() -> copy(process.getInputStream(), out), ownThread),
                CompletableFuture.runAsync(() -> copy(process.getErrorStream(), err), ownThread));
    }

    /** Starts {@link Main} under a program name. */
    static Program java(String name, Map<String, String> environment, String... args) throws IOException {
        return start(environment, command(name, args));
    }

    /** Returns the command line that starts {@link Main} under a program name. */
    static List<String> command(String name, String... args) {
        boolean isServer = name.endsWith("server") || List.of(args).contains("serve");
        List<String> command =
                isServer ? ToolProcess.serverCommand(Main.class, args) : ToolProcess.command(Main.class, args);
        command.add(1, "-D" + ProgramName.PROPERTY + "=" + name);
        return command;
    }

    /**
     * Starts any command. The process inherits no {@code CLAVIGER_}, {@code TCPNETLOCK_} or {@code LDLM_} variables,
     * and gets only the given ones. Servers keep their state in memory.
     */
    static Program start(Map<String, String> environment, List<String> command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().keySet().removeIf(key -> key.matches("(CLAVIGER|TCPNETLOCK|LDLM)_.*"));
        // A configuration of the user would change the commands.
        builder.environment().put("HOME", "/none");
        if (command.contains("serve")) {
            // Otherwise, all servers would use the same directory of the user.
            builder.environment().put("CLAVIGER_VOLATILE", "true");
        }
        builder.environment().putAll(environment);
        return new Program(builder);
    }

    long pid() {
        return process.pid();
    }

    /** Waits until the program has ended. */
    Result await() throws Exception {
        if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError("still runs after " + LIMIT_SECONDS + " s; printed " + out + err);
        }
        streamsRead.get(LIMIT_SECONDS, TimeUnit.SECONDS);
        return new Result(process.exitValue(), out.toString(), err.toString());
    }

    /** Waits until standard output contains the text. */
    Program awaitOut(String text) throws InterruptedException {
        return await(out, text);
    }

    /** Waits until standard error contains the text. */
    Program awaitErr(String text) throws InterruptedException {
        return await(err, text);
    }

    private Program await(StringWriter stream, String text) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
        while (!stream.toString().contains(text)) {
            if (System.nanoTime() - end > 0 || (!process.isAlive() && streamsRead.isDone())) {
                throw new AssertionError("did not print '" + text + "' but: " + out + err);
            }
            Thread.sleep(LOOK_EVERY_MILLIS);
        }
        return this;
    }

    /**
     * Returns the port in the output. The pattern must match it on one of the streams, and its first group must be the
     * port.
     */
    int port(String pattern) {
        Matcher matcher = Pattern.compile(pattern).matcher(out + "\n" + err);
        if (!matcher.find()) {
            throw new AssertionError("no port in: " + out + err);
        }
        return Integer.parseInt(matcher.group(1));
    }

    /** Sends a signal by its name for {@code kill}. */
    void send(String signal) throws IOException, InterruptedException {
        TestProcesses.assumeNotIgnored(signal);
        new ProcessBuilder("kill", "-" + signal, String.valueOf(process.pid()))
                .start()
                .waitFor();
    }

    /** Sends a signal by its name for {@code kill}, and waits until the program has ended. */
    Result signal(String name) throws Exception {
        send(name);
        return await();
    }

    /** Sends TERM without starting another process for it, and waits until the program has ended. */
    Result terminate() throws Exception {
        process.toHandle().destroy();
        return await();
    }

    /** Sends one line of the text protocol and returns the answer. The connection is then closed. */
    static String ask(int port, String line) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
            return String.valueOf(
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                            .readLine());
        }
    }

    private static void copy(InputStream from, StringWriter to) {
        try (InputStreamReader reader = new InputStreamReader(from, StandardCharsets.UTF_8)) {
            // In the pieces that the program writes, so that a test does not see half a line.
            reader.transferTo(to);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the output so far. */
    @Override
    public String toString() {
        return out.toString() + err;
    }

    /** Kills the program if it still runs. */
    @Override
    public void close() {
        process.destroyForcibly();
    }
}
