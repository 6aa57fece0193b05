package io.claviger.cli.process;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A process and its descendants, even if a parent between them has ended. Each search finds
 *
 * <ul>
 *   <li>the children, grandchildren and so on of every process that was found before, and
 *   <li>on Linux, every process that inherited the mark in the command's environment.
 * </ul>
 *
 * <p>Processes that cleared their environment and outlived their parent are not found. Processes of another user (as by
 * {@code sudo}) are found, but cannot be signalled. Not thread-safe.
 */
final class ProcessTree {
    /** The environment variable with the marks. If locked commands are nested, the outer marks come first. */
    static final String MARK_VARIABLE = "LOCKED_COMMAND_ID";

    private final String mark;

    /** All processes that were ever found. A handle identifies one process, even if the system reuses its id. */
    private final Set<ProcessHandle> seen = new LinkedHashSet<>();

    ProcessTree(Optional<ProcessHandle> root, String mark) {
        this.mark = mark;
        root.ifPresent(seen::add);
    }

    /** Returns a mark that no other process on this machine uses. */
    static String newMark() {
        return "lock-" + ProcessHandle.current().pid() + "-" + System.currentTimeMillis() + "-" + System.nanoTime()
                + ";";
    }

    /** Searches again and returns the processes that run now, parents before their children. */
    List<ProcessHandle> running() {
        for (ProcessHandle member : List.copyOf(seen)) {
            // The system gives the children of an ended process to another parent.
            if (member.isAlive()) {
                member.descendants().forEach(seen::add);
            }
        }
        seen.addAll(ProcFsReader.withEnvironment(mark));
        return seen.stream().filter(ProcessTree::isRunning).toList();
    }

    private static boolean isRunning(ProcessHandle process) {
        // A zombie has ended. The system may list it forever if its parent does not collect it.
        return process.isAlive()
                && !ProcFsReader.stat(Long.toString(process.pid()))
                        .map(ProcFsReader.Stat::zombie)
                        .orElse(false);
    }
}
