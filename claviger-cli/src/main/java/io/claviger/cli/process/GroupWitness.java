package io.claviger.cli.process;

import java.io.IOException;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a signal went to the whole process group, for a JVM without a {@link Supervisor}. A shell in the group
 * dies of such a signal. Thread-safe.
 */
final class GroupWitness {
    /** The time in which a sender may go on to the other processes. {@code timeout} and systemd signal this one first. */
    private static final Duration SETTLE = Duration.ofMillis(50);

    /** A signal to this JVM within this time of the death of a witness is the same signal. */
    private static final Duration SAME_SIGNAL = Duration.ofMillis(300);

    private static final int SIGNAL_BASE = 128;

    private @Nullable Process shell;
    private int lastSignal;
    private long lastSignalNanos;

    /** Starts the witness. Without one, no signal counts as one to the group. */
    synchronized void start() {
        try {
            Process started = new ProcessBuilder("/bin/sh", "-c", "while read -r line; do echo; done", "lock-witness")
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            shell = started;
            var unused = started.onExit().thenRun(this::replaceIfEnded);
        } catch (IOException refused) {
            shell = null;
        }
    }

    synchronized void stop() {
        Process last = shell;
        shell = null;
        if (last != null) {
            last.destroyForcibly();
        }
    }

    /**
     * Forgets a signal that may have come before the command started. An INT stays, because a terminal sends it, and a
     * second one would make many programs skip their clean-up.
     */
    synchronized void commandStarted() {
        if (signal(Duration.ZERO).orElse(0) != Signals.Kind.INT.number()) {
            lastSignal = 0;
        }
    }

    /** Returns the number of the signal that the group has got just now. <b>Blocks</b> for a moment. */
    OptionalInt signal() {
        return signal(SETTLE);
    }

    private synchronized OptionalInt signal(Duration wait) {
        try {
            Process probed = shell;
            if (!isRecent() && probed != null && hasEnded(probed, wait)) {
                replaceIfEnded();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return isRecent() ? OptionalInt.of(lastSignal) : OptionalInt.empty();
    }

    private boolean isRecent() {
        return lastSignal > 0 && System.nanoTime() - lastSignalNanos < SAME_SIGNAL.toNanos();
    }

    /** A shell with a pending signal dies before it responds, however busy the machine is. */
    private static boolean hasEnded(Process shell, Duration wait) throws InterruptedException {
        if (shell.waitFor(wait.toMillis(), TimeUnit.MILLISECONDS)) {
            return true;
        }
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
        try {
            shell.getOutputStream().write('\n');
            shell.getOutputStream().flush();
            while (shell.getInputStream().available() == 0) {
                if (shell.waitFor(1, TimeUnit.MILLISECONDS) || System.nanoTime() - end > 0) {
                    return !shell.isAlive();
                }
            }
            return shell.getInputStream().read() < 0;
        } catch (IOException ended) {
            return shell.waitFor(1, TimeUnit.SECONDS);
        }
    }

    private synchronized void replaceIfEnded() {
        if (shell != null && !shell.isAlive()) {
            lastSignal = shell.exitValue() - SIGNAL_BASE;
            lastSignalNanos = System.nanoTime();
            shell = null;
            // A shell that has failed by itself would fail again.
            if (lastSignal > 0) {
                start();
            }
        }
    }
}
