package io.claviger.cli.tcpnetlock;

import io.claviger.cli.process.CannotRunException;
import io.claviger.cli.process.LockedCommand;
import io.claviger.cli.process.ProcessTerminator;
import io.claviger.cli.process.Signals;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Runs a command under a lock. The command shares the standard streams, the process group and so the terminal of this
 * process.
 *
 * <p>When the command must stop, the lock is released last. Before that, every process that the command started must
 * have ended. Any of them may still change the protected data. Only a command that ends by itself may leave processes
 * behind, as the start script of a daemon does.
 */
final class LockedCommandRunner {
    /** Time between TERM and KILL for processes that must stop. */
    static final Duration GRACE = Duration.ofSeconds(5);

    /** Time after the first KILL until the tool gives up on processes that still run. */
    static final Duration KILL_LIMIT = Duration.ofSeconds(5);

    static final int INTERRUPTED = 124;
    static final int SERVER_LOST = 122;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /**
     * A signal may reach both the command and this process. This process may notice it up to this much later than the
     * end of the command.
     */
    private static final Duration OWN_SIGNAL_DELAY = Duration.ofMillis(200);

    /**
     * The result of a run.
     *
     * @param held whether the lock is still held, and must be released
     */
    record RunResult(int status, boolean held) {}

    private final LockedCommand command;
    private final String lockName;
    private final StderrLogger stderr;
    private final BlockingQueue<TcpnetlockEvent> events;

    private LockedCommandRunner(
            LockedCommand command, String lockName, StderrLogger stderr, BlockingQueue<TcpnetlockEvent> events) {
        this.command = command;
        this.lockName = lockName;
        this.stderr = stderr;
        this.events = events;
    }

    /**
     * Starts a command.
     *
     * @throws CannotRunException if the operating system refuses to run the program
     */
    static LockedCommandRunner start(
            List<String> command, String lockName, StderrLogger stderr, BlockingQueue<TcpnetlockEvent> events)
            throws CannotRunException, InterruptedException {
        // The lock has no timeout: it ends with the connection.
        LockedCommand started = LockedCommand.start(new LockedCommand.LaunchSpec(
                command,
                environment -> {},
                GRACE,
                Optional::empty,
                status -> events.add(new TcpnetlockEvent.CommandEnded(status))));
        return new LockedCommandRunner(started, lockName, stderr, events);
    }

    /**
     * Handles all events until the command has ended.
     *
     * <p><b>Blocks</b> as long as the command runs, even after a signal. After the loss of the server, the time is
     * limited to {@link #GRACE} plus {@link #KILL_LIMIT}. The same limit applies to processes that a signalled command
     * leaves behind. After INT, these can get one more second.
     */
    RunResult await() throws InterruptedException {
        RunResult outcome = handleEvents();
        command.finish();
        return outcome;
    }

    private RunResult handleEvents() throws InterruptedException {
        boolean interrupted = false;
        while (true) {
            TcpnetlockEvent event = events.take();
            if (event instanceof TcpnetlockEvent.CommandEnded end) {
                return interrupted ? stopped(INTERRUPTED, false) : ended(end.status());
            }
            if (event instanceof TcpnetlockEvent.LockLost lost) {
                report(lost.loss());
                return stopped(SERVER_LOST, true);
            }
            if (event instanceof TcpnetlockEvent.SignalReceived signalled) {
                Signals.Kind kind = signalled.signal();
                command.forwardSignal(kind, signalled.arrivedNanos());
                if (kind != Signals.Kind.INT) {
                    return stopped(kind.status(), false);
                }
                // The command may still run: many programs ask the user first, or end only after a second Ctrl-C.
                interrupted = true;
            }
        }
    }

    /**
     * Handles the end of the command if no signal was noticed before. A signal to the whole process group, as by
     * Ctrl-C, reaches the command and this process at the same time. The event for the command's end may arrive before
     * the event for the signal.
     */
    private RunResult ended(int status) throws InterruptedException {
        if (LockedCommand.isSignalStatus(status)
                && events.poll(OWN_SIGNAL_DELAY.toMillis(), TimeUnit.MILLISECONDS)
                        instanceof TcpnetlockEvent.SignalReceived own) {
            return stopped(
                    own.signal() == Signals.Kind.INT
                            ? INTERRUPTED
                            : own.signal().status(),
                    false);
        }
        return command.endedByItself(status) ? new RunResult(status, true) : stopped(status, false);
    }

    private RunResult stopped(int status, boolean alreadyLost) throws InterruptedException {
        return stop(alreadyLost) ? new RunResult(SERVER_LOST, false) : new RunResult(status, true);
    }

    /**
     * Waits until no process of the command runs. While the lock is held, a signalled command may take any time for its
     * clean-up. Only the processes that it leaves behind are stopped. Once the lock is lost, all processes are stopped.
     *
     * @return whether the lock was lost before the end
     */
    private boolean stop(boolean alreadyLost) throws InterruptedException {
        boolean lost = alreadyLost;
        boolean skipped = false;
        ProcessTerminator terminator = new ProcessTerminator(GRACE, KILL_LIMIT, stderr::line);
        while (true) {
            // This check comes first. If the command has ended, the processes found below are those that it left
            // behind.
            boolean commandEnded = !command.isAlive();
            List<ProcessHandle> running = command.running();
            if (running.isEmpty()) {
                return lost;
            }
            if (commandEnded && !skipped) {
                skipped = true;
                terminator.skipTerm(command.askedToStop());
            }
            if (lost) {
                terminator.onLockLost();
            }
            if ((lost || commandEnded) && !terminator.step(running)) {
                return lost;
            }
            TcpnetlockEvent event = events.poll(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            if (event instanceof TcpnetlockEvent.LockLost loss) {
                report(loss.loss());
                lost = true;
            } else if (event instanceof TcpnetlockEvent.SignalReceived signalled) {
                command.forwardSignal(signalled.signal(), signalled.arrivedNanos());
            }
        }
    }

    private void report(HeldLockMonitor.LockLoss loss) {
        stderr.line(lost(lockName, loss) + ". Stopping the command.");
    }

    /** Returns the message about a lost lock, without the end of the sentence. */
    static String lost(String lockName, HeldLockMonitor.LockLoss loss) {
        return loss instanceof HeldLockMonitor.Disconnected
                ? TcpnetlockClient.disconnected(lockName) + " (" + loss.reason() + ")"
                : "ERROR: lost the lock '" + lockName + "': " + loss.reason();
    }
}
