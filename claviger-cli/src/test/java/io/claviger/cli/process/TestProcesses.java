package io.claviger.cli.process;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Starts the processes that tests need, and ends them after each test. JUnit loads this extension for every test of the
 * module.
 *
 * <p>The processes begin with default signal handling, even if the build runs in the background and ignores INT and
 * HUP. Their descendants end with them. A remaining process would keep Maven's output open, and the build would never
 * end.
 */
public final class TestProcesses implements AfterEachCallback {
    /**
     * A part of the marks of all processes that this JVM started by {@link #start} or under a lock. Their descendants
     * inherit it.
     */
    private static final String OURS = "lock-" + ProcessHandle.current().pid() + "-";

    private static final int SWEEPS = 10;
    private static final List<String> DEFAULT_SIGNALS = List.of("env", "--default-signal=HUP,INT");
    private static final boolean IGNORED = isAnyIgnored();
    private static final boolean RESETTABLE = IGNORED && isResettable();

    static {
        // A failed test may start a command after its clean-up.
        Runtime.getRuntime().addShutdownHook(new Thread(TestProcesses::endAll));
    }

    /** Starts a process that ends with the current test. */
    public static Process start(ProcessBuilder builder) throws IOException {
        builder.environment().put(ProcessTree.MARK_VARIABLE, ProcessTree.newMark());
        return builder.command(withDefaultSignals(builder.command())).start();
    }

    /** Returns the words of a command that runs with default signal handling. */
    public static List<String> withDefaultSignals(List<String> command) {
        return RESETTABLE
                ? Stream.concat(DEFAULT_SIGNALS.stream(), command.stream()).toList()
                : command;
    }

    /** Skips the test if the processes that it starts ignore a signal. */
    public static void assumeNotIgnored(String signal) {
        assumeTrue(
                !IGNORED || RESETTABLE || !Set.of("HUP", "INT").contains(signal),
                "this build ignores " + signal + ", and env has no option --default-signal (coreutils 8.31)");
    }

    /**
     * Returns whether this JVM ignores HUP or INT, and so its children do too. The lowest two bits of the hexadecimal
     * number stand for these signals.
     */
    private static boolean isAnyIgnored() {
        try (Stream<String> lines = Files.lines(Path.of("/proc/self/status"))) {
            return lines.anyMatch(line -> line.matches("SigIgn:.*[^048c]"));
        } catch (IOException notLinux) {
            return false;
        }
    }

    private static boolean isResettable() {
        try {
            List<String> command = new ArrayList<>(DEFAULT_SIGNALS);
            command.add("true");
            return new ProcessBuilder(command).start().waitFor() == 0;
        } catch (IOException missing) {
            return false;
        } catch (InterruptedException interrupted) {
            throw new IllegalStateException(interrupted);
        }
    }

    @Override
    public void afterEach(ExtensionContext test) {
        endAll();
    }

    private static void endAll() {
        // A process may start during a search, so the search is repeated.
        for (int i = 0; i < SWEEPS; i++) {
            List<ProcessHandle> running = ProcFsReader.withEnvironment(OURS);
            if (running.isEmpty()) {
                return;
            }
            running.stream()
                    .flatMap(process -> Stream.concat(process.descendants(), Stream.of(process)))
                    .forEach(ProcessHandle::destroyForcibly);
        }
    }
}
