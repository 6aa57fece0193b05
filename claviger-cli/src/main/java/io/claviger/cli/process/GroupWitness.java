package io.claviger.cli.process;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a signal went to the whole process group, for a JVM without a {@link Supervisor}. A process in the group
 * dies of such a signal. Thread-safe.
 */
final class GroupWitness {
    /**
     * The witness is {@code cat}. A shell stands between, so that a signal to this JVM's children does not reach it. A signal
     * counts only if the shell has got one too. Otherwise the shell starts the next {@code cat}.
     */
    private static final String SCRIPT = "got=; trap got=1 HUP INT TERM USR1 USR2; PATH=/usr/bin:/bin:$PATH;"
            + " while cat; status=$?; [ -z \"$got\" ]; do [ $status -gt 128 ] || exit 0; done; exit $status";

    /** The time in which a sender may go on to the other processes. {@code timeout} signals this one first. */
    private static final Duration SETTLE = Duration.ofMillis(50);

    /** How long this JVM may take to handle a signal that the witness has got. */
    private static final Duration UNTIL_HANDLED = Duration.ofSeconds(5);

    /** After that, a further signal within this time is the same one, as from {@code timeout}. */
    private static final Duration AFTER_HANDLED = Duration.ofMillis(300);

    /** How long the start of the next witness may take. */
    private static final Duration RESTART = Duration.ofMillis(300);

    private static final int SIGNAL_BASE = 128;

    /**
     * A signal to the group.
     *
     * @param notBefore a time before the signal, by the clock of {@link ProcessHandle.Info#startInstant}
     */
    record GroupSignal(int number, Instant notBefore) {}

    private @Nullable Process shell;
    private Optional<GroupSignal> last = Optional.empty();
    private long lastEndsNanos;

    /** Starts the witness. Without one, no signal counts as one to the group. */
    synchronized void start() {
        try {
            Process started = new ProcessBuilder("/bin/sh", "-c", SCRIPT)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            shell = started;
            var unused = started.onExit().thenRun(this::replaceIfEnded);
        } catch (IOException refused) {
            shell = null;
        }
    }

    /** <b>Blocks</b> until the witness responds, for at most a second. Before that, it could miss a signal. */
    void awaitReady() {
        check();
    }

    synchronized void stop() {
        Process stopped = shell;
        shell = null;
        try {
            if (stopped != null) {
                stopped.getOutputStream().close();
            }
        } catch (IOException ended) {
            // There is nothing left to stop.
        }
    }

    /**
     * Forgets a signal that may have come before the command started. An INT stays, because a terminal sends it, and a
     * second one would make many programs skip their clean-up.
     */
    synchronized void commandStarted() {
        last = check().filter(signal -> signal.number() == Signals.Kind.INT.number());
    }

    /**
     * Returns the signal that the group has got just now. <b>Blocks</b> until a moment after this JVM got its own signal, so the waits
     * of several signals do not add up.
     */
    Optional<GroupSignal> signal(long arrivedNanos) {
        Process awaited;
        synchronized (this) {
            awaited = recent().isPresent() ? null : shell;
        }
        try {
            if (awaited != null) {
                awaited.waitFor(arrivedNanos + SETTLE.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return check();
    }

    /** Notes that this JVM has handled its own copy of that signal. Further copies do not prolong its time. */
    synchronized void handled() {
        long now = System.nanoTime();
        lastEndsNanos = now + Math.min(lastEndsNanos - now, AFTER_HANDLED.toNanos());
    }

    private synchronized Optional<GroupSignal> check() {
        try {
            if (shell != null && hasEnded(shell)) {
                replaceIfEnded();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return recent();
    }

    private Optional<GroupSignal> recent() {
        return last.filter(any -> System.nanoTime() - lastEndsNanos < 0);
    }

    /** A process with a pending signal dies before it responds, however busy the machine is. */
    private static boolean hasEnded(Process shell) throws InterruptedException {
        if (!shell.isAlive()) {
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
        if (shell == null || shell.isAlive()) {
            return;
        }
        int number = shell.exitValue() - SIGNAL_BASE;
        shell = null;
        // A shell that has failed by itself would fail again.
        if (number > 0) {
            start();
            Instant notBefore = Optional.ofNullable(shell)
                    .flatMap(next -> next.info().startInstant())
                    .map(started -> started.minus(RESTART))
                    .orElse(Instant.EPOCH);
            last = Optional.of(new GroupSignal(number, notBefore));
            lastEndsNanos = System.nanoTime() + UNTIL_HANDLED.toNanos();
        }
    }
}
