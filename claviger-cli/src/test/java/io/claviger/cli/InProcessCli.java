package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.process.Signals;
import io.claviger.fixtures.Program;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import picocli.CommandLine;

/**
 * Runs {@code claviger} within the test's JVM. Commands under a lock must print nothing, because they use the streams
 * of this JVM.
 */
final class InProcessCli {

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final StringWriter err = new StringWriter();
    private final List<Consumer<Signals.Kind>> handlers = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Integer> status;

    private InProcessCli(
            ConnectionSettings.ClientFactory opener, Map<String, String> environment, byte[] input, String... args) {
        Map<String, String> complete = new HashMap<>(environment);
        complete.putIfAbsent("PATH", System.getenv("PATH"));
        // The configuration of the host is in the user's home directory.
        Path host = Path.of(complete.getOrDefault("HOME", "/none"), "host");
        CommandLine line = ClavigerCommand.commandLine(
                        new CliContext(complete, host, opener, handlers::add, new ByteArrayInputStream(input), bytes),
                        args)
                .setOut(new PrintWriter(bytes, true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(err, true));
        status = CompletableFuture.supplyAsync(() -> line.execute(args), task -> new Thread(task, "claviger").start());
    }

    static InProcessCli start(
            ConnectionSettings.ClientFactory opener, Map<String, String> environment, String... args) {
        return new InProcessCli(opener, environment, new byte[0], args);
    }

    /** Starts a command with bytes on its standard input. */
    static InProcessCli start(
            ConnectionSettings.ClientFactory opener, Map<String, String> environment, byte[] input, String... args) {
        return new InProcessCli(opener, environment, input, args);
    }

    static InProcessCli start(ConnectionSettings.ClientFactory opener, String... args) {
        return new InProcessCli(opener, Map.of(), new byte[0], args);
    }

    /** Sends a signal as soon as the command handles signals. */
    void signal(Signals.Kind kind) {
        await("it handles signals").until(() -> !handlers.isEmpty());
        handlers.forEach(handler -> handler.accept(kind));
    }

    /** Waits until standard output contains the text. */
    void awaitOut(String text) {
        await("it prints " + text).until(() -> out().contains(text) || !running());
        assertThat(out()).as(err()).contains(text);
    }

    int status() throws Exception {
        return status.get(Program.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Waits until the command has ended. */
    Program.Result result() throws Exception {
        return new Program.Result(status(), out(), err());
    }

    boolean running() {
        return !status.isDone();
    }

    String out() {
        return bytes.toString(StandardCharsets.UTF_8);
    }

    /** Returns standard output as bytes, as for the value of a record. */
    byte[] bytes() {
        return bytes.toByteArray();
    }

    String err() {
        return err.toString();
    }
}
