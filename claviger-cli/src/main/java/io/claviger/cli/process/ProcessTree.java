package io.claviger.cli.process;

import io.claviger.internal.ClientLabel;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A process and its descendants, even if a parent between them has ended. Each search finds
 *
 * <ul>
 *   <li>the children, grandchildren and so on of every process that was found before, and
 *   <li>on Linux, every process that inherited the mark in the command's environment.
 * </ul>
 *
 * <p>Processes that cleared their environment and outlived their parent are not found. Processes of another user (as by
 * {@code sudo}) are found, but cannot be signalled. Thread-safe.
 */
final class ProcessTree {
    /** The environment variable with the marks. If locked commands are nested, the outer marks come first. */
    static final String MARK_VARIABLE = "LOCKED_COMMAND_ID";

    private final String mark;

    /** The processes that were found, until they end. A handle identifies one process, even if the system reuses its id. */
    private final Set<ProcessHandle> seen = new LinkedHashSet<>();

    ProcessTree(Optional<ProcessHandle> root, String mark) {
        this.mark = mark;
        root.ifPresent(seen::add);
    }

    /** Returns a mark that no other process on this machine uses. */
    static String newMark() {
        return "lock-" + ClientLabel.pid() + "-" + System.currentTimeMillis() + "-" + System.nanoTime() + ";";
    }

    /** Returns the ids of the tools that have put their marks into an environment, as their labels show them. */
    static List<String> markingTools(Map<String, String> environment) {
        return Pattern.compile("lock-(\\d+)-\\d")
                .matcher(environment.getOrDefault(MARK_VARIABLE, ""))
                .results()
                .map(mark -> mark.group(1))
                .toList();
    }

    /** Searches again and returns the processes that run now, parents before their children. */
    synchronized List<ProcessHandle> running() {
        // The system gives the children of an ended process to another parent.
        seen.removeIf(member -> !member.isAlive());
        Set<ProcessHandle> descendants = new LinkedHashSet<>();
        for (ProcessHandle member : seen) {
            // Each call reads the list of all processes.
            if (!descendants.contains(member)) {
                member.descendants().forEach(descendants::add);
            }
        }
        seen.addAll(descendants);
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
