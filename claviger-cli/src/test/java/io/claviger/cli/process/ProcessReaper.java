package io.claviger.cli.process;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Ends the processes of a test, and their descendants, after it. JUnit loads this extension for every test of the module.
 * A remaining process would keep Maven's output open, and the build would never end.
 */
public final class ProcessReaper implements AfterEachCallback {
    /**
     * A part of the marks of all processes that this JVM started with a {@link #mark} or under a lock. Their descendants
     * inherit it.
     */
    private static final String OURS = "lock-" + ProcessHandle.current().pid() + "-";

    private static final int SWEEPS = 10;

    static {
        // A failed test may start a command after its clean-up.
        Runtime.getRuntime().addShutdownHook(new Thread(ProcessReaper::endAll));
    }

    /** Returns the variable with which a process ends with the current test. It is not the mark of a job. */
    public static Map<String, String> mark() {
        return Map.of(ProcessTree.MARK_VARIABLE, OURS + "test;");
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
