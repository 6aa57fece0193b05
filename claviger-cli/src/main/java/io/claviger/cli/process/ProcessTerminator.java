package io.claviger.cli.process;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Stops processes. Sends TERM to each process, and KILL to all that still run after a grace. Gives up after a further
 * limit. The time runs from the first call. Not thread-safe.
 */
public final class ProcessTerminator {
    private final Duration grace;
    private final Duration killLimit;
    private final Consumer<String> reporter;
    private final Set<ProcessHandle> sentTerm = new HashSet<>();
    private final Set<ProcessHandle> resumed = new HashSet<>();
    private boolean started;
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

    /** Sends no TERM to processes that were asked to stop before. They still get KILL. */
    public void skipTerm(Set<ProcessHandle> asked) {
        sentTerm.addAll(asked);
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
        if (!started) {
            started = true;
            startNanos = System.nanoTime();
        }
        long overdueNanos = System.nanoTime() - startNanos - grace.toNanos();
        if (overdueNanos > killLimit.toNanos()) {
            reporter.accept("ERROR: cannot stop all of the command's processes, still running: " + pids(running));
            return false;
        }
        if (overdueNanos < 0) {
            // Each process gets TERM only once, so that its signal handler does not run repeatedly.
            running.stream().filter(sentTerm::add).forEach(ProcessHandle::destroy);
            return true;
        }
        if (!killing) {
            killing = true;
            String when = atOnce ? "now" : seconds(grace) + " s after TERM";
            reporter.accept("WARNING: still running " + when + ", sending KILL: " + pids(running));
        }
        running.forEach(ProcessHandle::destroyForcibly);
        return true;
    }

    /**
     * Sends CONT to the suspended processes that got TERM, which they handle only when they continue. Each gets it once.
     * Call it only while the lock is held, because a process may go on with its work.
     */
    public void resume() {
        ProcessHandle[] suspended = sentTerm.stream()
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
