package io.claviger.cli.process;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Stops processes. Sends TERM to each process once, and KILL to all that still run after a grace. Gives up after a further
 * limit. The time runs from the first call. Not thread-safe.
 *
 * <p>Only the processes of that first call get TERM, because later ones may be the programs of a clean-up. Those below a
 * nested {@code claviger run} get it from that tool alone.
 *
 * <p>A process that has got INT may be cleaning up, and a second signal would make many programs skip that. So it gets
 * its TERM only when the grace ends, and KILL at most one second later.
 */
public final class ProcessTerminator {
    /** The program of a shell. A login shell has a hyphen before its name. */
    private static final Pattern SHELL = Pattern.compile("(.*/)?-?((a|ba|rba|da|k|mk|ok|z|c|tc|fi|ya|po)?sh|ksh93)");

    /** The longest time by which a late TERM delays KILL. */
    private static final Duration LATE_TERM_LIMIT = Duration.ofSeconds(1);

    private Duration grace;
    private final Duration killLimit;
    private final Consumer<String> reporter;

    /** The processes that have got TERM, from here or from a nested tool, or the INT that stands in for it. */
    private final Set<ProcessHandle> signalled = new HashSet<>();

    /** Those of {@link #signalled} that have got only INT. */
    private final Set<ProcessHandle> interrupted = new HashSet<>();

    private final Set<ProcessHandle> resumed = new HashSet<>();
    private boolean started;
    private boolean lockLost;
    private boolean atOnce;
    private boolean killing;
    private long startNanos;

    /**
     * Creates a terminator that has not started yet.
     *
     * @param grace time between TERM and KILL
     * @param killLimit time after the first KILL until the terminator gives up on processes that still run
     * @param reporter prints a line for the user if KILL is needed or has no effect
     */
    public ProcessTerminator(Duration grace, Duration killLimit, Consumer<String> reporter) {
        this.grace = grace;
        this.killLimit = killLimit;
        this.reporter = reporter;
    }

    /**
     * Spares processes that have got INT or TERM a second signal during the grace. A shell that has got INT is not
     * spared: if its child has handled the INT, it goes on with its next step.
     */
    public void skipTerm(Map<ProcessHandle, Signals.Kind> asked) {
        asked.forEach((process, signal) -> {
            if (signal == Signals.Kind.TERM) {
                signalled.add(process);
            } else if (!isShell(process) && signalled.add(process)) {
                interrupted.add(process);
            }
        });
    }

    /** The file of a program and its name can differ: the {@code sh} of Alpine is the file {@code busybox}. */
    private static boolean isShell(ProcessHandle process) {
        return Stream.concat(process.info().command().stream(), ProcFsReader.firstArgument(process.pid()).stream())
                .anyMatch(SHELL.asMatchPredicate());
    }

    /** Keeps a late TERM from delaying KILL, because the next holder may be waiting or working. */
    public void onLockLost() {
        lockLost = true;
    }

    /** Ends the grace at once: the next {@link #step} sends KILL. */
    public void killNow() {
        if (!atOnce && !killing) {
            atOnce = true;
            started = true;
            startNanos = System.nanoTime() - grace.toNanos();
        }
    }

    /**
     * Sends the signals that are due now.
     *
     * @param running at least one process
     * @return false if the terminator gives up
     */
    public boolean step(List<ProcessHandle> running) {
        List<ProcessHandle> dueForTerm = List.of();
        if (!started) {
            started = true;
            startNanos = System.nanoTime();
            dueForTerm = running;
        }
        long overdueNanos = System.nanoTime() - startNanos - grace.toNanos();
        boolean lacksTerm = running.stream().anyMatch(interrupted::contains);
        if (overdueNanos >= 0 && lacksTerm && !lockLost && !atOnce) {
            dueForTerm = running.stream().filter(interrupted::contains).toList();
            signalled.removeAll(interrupted);
            interrupted.clear();
            grace = grace.compareTo(LATE_TERM_LIMIT) < 0 ? grace : LATE_TERM_LIMIT;
            startNanos = System.nanoTime();
            overdueNanos = -grace.toNanos();
        }
        if (overdueNanos > killLimit.toNanos()) {
            reporter.accept("ERROR: cannot stop all of the command's processes, still running: " + pids(running));
            return false;
        }
        if (overdueNanos < 0) {
            terminate(dueForTerm, running);
            return true;
        }
        if (!killing) {
            killing = true;
            String when =
                    atOnce || grace.isZero() ? "now" : seconds(grace) + (lacksTerm ? " s after INT" : " s after TERM");
            reporter.accept("WARNING: still running " + when + ", sending KILL: " + pids(running));
        }
        running.forEach(ProcessHandle::destroyForcibly);
        return true;
    }

    private void terminate(List<ProcessHandle> due, List<ProcessHandle> running) {
        Set<ProcessHandle> nested = due.isEmpty() ? Set.of() : ProcessTree.belowInnerTools(running);
        for (ProcessHandle process : due) {
            if (signalled.add(process) && !nested.contains(process)) {
                process.destroy();
            }
        }
    }

    /**
     * Sends CONT to the suspended processes that got a signal, which they handle only when they continue. Each gets it once.
     * Call it only while the lock is held, because a process may go on with its work.
     */
    public void resume() {
        ProcessHandle[] suspended = signalled.stream()
                .filter(ProcessTerminator::isSuspended)
                .filter(resumed::add)
                .toArray(ProcessHandle[]::new);
        if (suspended.length > 0) {
            Signals.send("CONT", suspended);
        }
    }

    private static boolean isSuspended(ProcessHandle process) {
        return process.isAlive()
                && ProcFsReader.stat(Long.toString(process.pid()))
                        .filter(ProcFsReader.Stat::stopped)
                        .isPresent();
    }

    private static String seconds(Duration duration) {
        return BigDecimal.valueOf(duration.toMillis(), 3).stripTrailingZeros().toPlainString();
    }

    private static List<Long> pids(List<ProcessHandle> processes) {
        return processes.stream().map(ProcessHandle::pid).toList();
    }
}
