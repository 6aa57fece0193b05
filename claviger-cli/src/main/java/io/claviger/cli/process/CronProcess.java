package io.claviger.cli.process;

import io.claviger.internal.text.ClientLabel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The process of a cron daemon, from Linux's proc(5).
 *
 * @param program {@code cron}, {@code crond}, {@code busybox} or {@code supercronic}
 * @param line the process that the daemon has started for the line of this program, or 0 if it has not started this one
 */
public record CronProcess(long pid, String program, long line) {
    /** Returns the daemon whose line has started this program, perhaps through scripts. */
    public static Optional<CronProcess> above() {
        long child = ClientLabel.pid();
        Optional<ProcFsReader.Stat> stat = ProcFsReader.stat(Long.toString(child));
        while (stat.isPresent() && stat.get().parent() > 0) {
            long pid = stat.get().parent();
            stat = ProcFsReader.stat(Long.toString(pid));
            Optional<String> program =
                    stat.isPresent() ? programOf(pid, stat.get().name()) : Optional.empty();
            if (program.isPresent()) {
                return Optional.of(new CronProcess(pid, program.get(), child));
            }
            child = pid;
        }
        return Optional.empty();
    }

    /** Returns the daemons of this host, without those in its containers. */
    public static List<CronProcess> running() {
        return ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .sorted()
                .flatMap(pid -> ProcFsReader.stat(Long.toString(pid))
                        .filter(stat -> !stat.zombie())
                        .flatMap(stat -> programOf(pid, stat.name()))
                        .filter(_ -> !ProcFsReader.isInContainer(pid))
                        .map(program -> new CronProcess(pid, program, 0))
                        .stream())
                .toList();
    }

    private static Optional<String> programOf(long pid, String name) {
        if (name.startsWith("supercronic")) {
            return Optional.of("supercronic");
        }
        if (name.equals("busybox")) {
            return ProcFsReader.arguments(pid).indexOf("crond") == 1 ? Optional.of(name) : Optional.empty();
        }
        if (name.equals("crond")) {
            // Only its own user may ask a process for its file.
            return programAt(ProcFsReader.file(pid, "exe"))
                    .or(() -> programAt(Path.of("/usr/sbin/crond")))
                    .filter("busybox"::equals)
                    .or(() -> Optional.of(name));
        }
        return name.equals("cron") ? Optional.of(name) : Optional.empty();
    }

    /** Returns the {@link #program} that a file is, behind all links; empty if there is no such file. */
    public static Optional<String> programAt(Path file) {
        try {
            return Optional.of(String.valueOf(file.toRealPath().getFileName()));
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    /** Returns the variables with which the daemon was started; empty if this user may not read them. */
    public Optional<Map<String, String>> variables() {
        return ProcFsReader.variables(pid);
    }

    /** Returns a variable that the daemon has given the line of this program; empty also if its shell has become a command. */
    public Optional<String> variableOfLine(String name) {
        return ProcFsReader.variable(line, name)
                .filter(_ -> ProcFsReader.arguments(line).indexOf("-c") == 1);
    }

    /** Returns a path that leads to the daemon's working directory, if this user may follow it. */
    public Path directory() {
        return ProcFsReader.file(pid, "cwd");
    }
}
