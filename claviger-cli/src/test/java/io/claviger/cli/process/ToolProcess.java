package io.claviger.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.wire.Version;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Runs a tool in a separate JVM, as a user starts it. */
public final class ToolProcess implements AutoCloseable {
    public static final Duration LIMIT = Duration.ofMinutes(2);

    private final Process process;
    private final Path out;
    private final Path err;

    private ToolProcess(Process process, Path out, Path err) {
        this.process = process;
        this.out = out;
        this.err = err;
    }

    /** Returns the command line that starts a tool in a separate JVM. */
    public static List<String> command(Class<?> tool, String... args) {
        return command("client.jsa", tool, args);
    }

    /** Returns the command line that starts a server in a separate JVM. */
    public static List<String> serverCommand(Class<?> server, String... args) {
        return command("claviger.jsa", server, args);
    }

    private static List<String> command(String archive, Class<?> tool, String... args) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:CompileThresholdScaling=10",
                "-XX:+UseSerialGC"));
        command.addAll(classOptions(archive));
        command.add(tool.getName());
        command.addAll(List.of(args));
        return command;
    }

    /**
     * Returns the options that tell a JVM where the classes are. Maven runs these tests on the distribution, whose class
     * archive halves the time of a start. Without a distribution, the process uses the class path of this JVM.
     */
    private static List<String> classOptions(String archive) {
        String distribution = System.getProperty("claviger.distribution");
        if (distribution == null) {
            return List.of("-cp", System.getProperty("java.class.path"));
        }
        Path lib = Path.of(distribution, "lib");
        Path jar = lib.resolve("claviger-cli-" + Version.number() + ".jar");
        Path tests = Path.of(System.getProperty("claviger.root"), "claviger-cli", "target", "test-classes");
        return List.of(
                "-XX:SharedArchiveFile=" + lib.resolve(archive),
                "-Xlog:cds*=off",
                "-cp",
                jar + File.pathSeparator + tests);
    }

    /** Starts a tool. The files with its output are in the directory. */
    public static ToolProcess start(Path directory, Class<?> tool, String... args) throws IOException {
        return start(directory, command(tool, args));
    }

    /** Starts a command. The files with its output are in the directory. */
    public static ToolProcess start(Path directory, List<String> command) throws IOException {
        Path out = Files.createTempFile(directory, "out", ".txt");
        Path err = Files.createTempFile(directory, "err", ".txt");
        Process process = TestProcesses.start(
                new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile()));
        return new ToolProcess(process, out, err);
    }

    /** Waits until a condition is true. Fails after {@link #LIMIT}. */
    public static void until(String what, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + LIMIT.toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime()).as("time until " + what).isLessThan(end);
            Thread.sleep(10);
        }
    }

    /** Waits until standard output contains the text. */
    public void untilOutput(String text) throws InterruptedException {
        until("output has " + text, () -> out().contains(text));
    }

    /** Sends a signal by its name for {@code kill}. */
    public void signal(String name) throws IOException, InterruptedException {
        TestProcesses.assumeNotIgnored(name);
        assertThat(new ProcessBuilder("/bin/sh", "-c", "kill -" + name + " " + process.pid())
                        .inheritIO()
                        .start()
                        .waitFor())
                .isZero();
    }

    /** Writes to the standard input of the tool. */
    public void type(String text) throws IOException {
        process.outputWriter().write(text);
        process.outputWriter().flush();
    }

    /** Waits until the tool has ended, and returns its exit status. */
    public int status() throws InterruptedException {
        assertThat(process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS))
                .as("the tool ended; output: " + out() + err())
                .isTrue();
        return process.exitValue();
    }

    /** Returns whether the tool still runs. */
    public boolean running() {
        return process.isAlive();
    }

    /** Returns the standard output so far. */
    public String out() {
        return read(out);
    }

    /** Returns the standard error so far. */
    public String err() {
        return read(err);
    }

    /** Returns the content of a file, or an empty text if the file does not exist. */
    public static String read(Path file) {
        try {
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns the processes that still run. A command wrote their ids into the file. */
    public static List<Long> survivors(Path pids) {
        return read(pids).lines().map(Long::parseLong).filter(ToolProcess::runs).toList();
    }

    /** Returns whether a process exists, and is no zombie. */
    public static boolean runs(long pid) {
        return ProcessHandle.of(pid).map(ProcessHandle::isAlive).orElse(false)
                && !ProcFsReader.stat(Long.toString(pid))
                        .map(ProcFsReader.Stat::zombie)
                        .orElse(false);
    }

    /** Returns the process of the tool. */
    public ProcessHandle handle() {
        return process.toHandle();
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
    }
}
