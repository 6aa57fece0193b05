package io.claviger.cli.process;

import io.claviger.internal.text.Durations;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Runs a user's shell command with a text on its standard input. Its output is shown only if it fails. */
public final class ShellCommandRunner {
    private static final int MAX_OUTPUT_BYTES = 1_000;

    /** A process that the command has left behind may keep its output open. */
    private static final long OUTPUT_WAIT_MILLIS = 1_000;

    private ShellCommandRunner() {}

    /**
     * Runs a command, and kills it and its descendants at a time limit. <b>Blocks</b> until then at most.
     *
     * @return the rest of a sentence that states how the command has failed; empty if it has ended with 0
     */
    public static Optional<String> run(String command, String input, Duration limit) throws InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-c", command).redirectErrorStream(true);
        String mark = ProcessTree.newMark();
        builder.environment().clear();
        builder.environment().putAll(CallerEnvironment.variables());
        builder.environment().remove("CLAVIGER_PASSWORD");
        builder.environment().merge(ProcessTree.MARK_VARIABLE, mark, String::concat);
        Process process;
        try {
            process = builder.start();
        } catch (IOException failed) {
            return Optional.of("could not start: " + failed.getMessage());
        }
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        inBackground(() -> write(process, input));
        Thread reader = inBackground(() -> read(process, output));
        boolean ended = process.waitFor(limit.toNanos(), TimeUnit.NANOSECONDS);
        if (ended && process.exitValue() == 0) {
            return Optional.empty();
        }
        if (!ended) {
            new ProcessTree(Optional.of(process.toHandle()), mark).running().forEach(ProcessHandle::destroyForcibly);
        }
        reader.join(OUTPUT_WAIT_MILLIS);
        String printed = output.toString(StandardCharsets.UTF_8).strip().replaceAll("\\s*\\n\\s*", " ");
        return Optional.of((ended
                        ? "has failed with status " + process.exitValue()
                        : "was killed after " + Durations.format(limit))
                + (printed.isEmpty() ? "" : ": " + printed));
    }

    private static void write(Process process, String input) {
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        } catch (IOException unread) {
            // The command need not read its input. Its exit status decides.
        }
    }

    private static void read(Process process, ByteArrayOutputStream start) {
        try (InputStream out = process.getInputStream()) {
            start.writeBytes(out.readNBytes(MAX_OUTPUT_BYTES));
            out.transferTo(OutputStream.nullOutputStream());
        } catch (IOException closed) {
            // The output only explains a failure.
        }
    }

    private static Thread inBackground(Runnable work) {
        Thread thread = new Thread(work, "command");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }
}
