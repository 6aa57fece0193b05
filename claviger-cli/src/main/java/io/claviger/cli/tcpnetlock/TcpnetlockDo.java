package io.claviger.cli.tcpnetlock;

import io.claviger.cli.argparse.ArgParser;
import io.claviger.cli.process.CannotRunException;
import io.claviger.cli.process.LockedCommand;
import io.claviger.cli.process.OneLineEscaper;
import io.claviger.cli.process.QueuedPrinter;
import io.claviger.cli.process.Signals;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * {@code tcpnetlock_do}: runs a command while it holds a lock, and ends with the command's exit status.
 *
 * <p>The tool takes the lock first, and then searches for the program. If the server is lost, the tool stops the
 * command and all processes that it started. The tool forwards signals to the command. It holds the lock until the
 * command and its processes have ended. If this JVM is killed, the server frees the lock at once, and the command is
 * killed a moment later.
 *
 * <table>
 *   <caption>Exit status</caption>
 *   <tr><td>the command's<td>the command ended by itself; 128+n if signal n ended it
 *   <tr><td>2<td>wrong usage, invalid lock name, client id or port
 *   <tr><td>122<td>the lock was lost while the command ran
 *   <tr><td>123<td>not granted
 *   <tr><td>124<td>INT
 *   <tr><td>125<td>no connection to the server, or no response from it
 *   <tr><td>126, 127<td>the command cannot be executed, was not found
 *   <tr><td>129, 143<td>HUP, TERM
 * </table>
 */
public final class TcpnetlockDo {
    private static final int NOT_GRANTED = 123;
    private static final int NO_SERVER = 125;

    private final TcpnetlockDoOptions options;
    private final Optional<String> searchPath;
    private final StderrLogger stderr;
    private final BlockingQueue<TcpnetlockEvent> events;

    private TcpnetlockDo(
            TcpnetlockDoOptions options,
            Optional<String> searchPath,
            StderrLogger stderr,
            BlockingQueue<TcpnetlockEvent> events) {
        this.options = options;
        this.searchPath = searchPath;
        this.stderr = stderr;
        this.events = events;
    }

    /** Runs the tool and ends the JVM with its exit status. */
    public static void main(String[] args) {
        TcpnetlockTool.runAndExit(TcpnetlockDo::execute, "tcpnetlock_do", NO_SERVER, args);
    }

    /** See {@link TcpnetlockTool#execute}. */
    static int execute(
            String[] args,
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BlockingQueue<TcpnetlockEvent> events)
            throws InterruptedException {
        ArgParser parser = TcpnetlockDoOptions.parser();
        TcpnetlockDoOptions options = TcpnetlockDoOptions.of(parser.parse(args), environment);
        try (QueuedPrinter messages = new QueuedPrinter(StderrLogger.printerOf(err))) {
            StderrLogger stderr = StderrLogger.of(messages, "tcpnetlock.cli.tnl_do", parser);
            return new TcpnetlockDo(options, Optional.ofNullable(environment.get("PATH")), stderr, events)
                    .acquireAndRun();
        }
    }

    private int acquireAndRun() throws InterruptedException {
        TcpnetlockRequest request = new TcpnetlockRequest(options.server(), options.lockName());
        for (long left = options.retries(); ; left--) {
            stderr.info("Connecting to " + options.server() + "...");
            request.sendInBackground(result -> events.add(new TcpnetlockEvent.RequestCompleted(result)));
            TcpnetlockEvent event = events.take();
            if (event instanceof TcpnetlockEvent.SignalReceived signalled) {
                // The background thread may still connect. The end of the JVM closes that connection.
                return status(signalled.signal());
            }
            switch (((TcpnetlockEvent.RequestCompleted) event).result()) {
                case TcpnetlockRequest.Granted granted -> {
                    return runHolding(granted);
                }
                case TcpnetlockRequest.ConnectionRefused _ -> {
                    return noServer("Connection refused");
                }
                case TcpnetlockRequest.Unreachable(var reason) -> {
                    return noServer(reason);
                }
                case TcpnetlockRequest.NoResponse(var reason) -> {
                    return noServer(reason);
                }
                case TcpnetlockRequest.NotGranted refusal -> {
                    // If the server rejects the request itself, a retry cannot help.
                    if (left == 0 || refusal.reason().isPresent()) {
                        return notGranted(refusal);
                    }
                }
            }
            stderr.info("Lock '" + options.lockName() + "' not granted. Still " + left
                    + " retries pending. Will retry in " + options.retryWait().toSeconds() + " seconds...");
            TcpnetlockEvent early = events.poll(options.retryWait().toSeconds(), TimeUnit.SECONDS);
            if (early instanceof TcpnetlockEvent.SignalReceived signalled) {
                return status(signalled.signal());
            }
        }
    }

    private int notGranted(TcpnetlockRequest.NotGranted refusal) {
        refusal.reason()
                .ifPresentOrElse(
                        reason -> stderr.line("ERROR: lock '" + options.lockName() + "' not granted: " + reason),
                        () -> stderr.info("Lock '" + options.lockName() + "' not granted. Exiting..."));
        return NOT_GRANTED;
    }

    private int noServer(String reason) {
        stderr.logError(reason + ". Server: " + options.server());
        return NO_SERVER;
    }

    private int runHolding(TcpnetlockRequest.Granted granted) throws InterruptedException {
        try (HeldLockMonitor lock = HeldLockMonitor.watch(
                granted, options.keepAlive(), loss -> events.add(new TcpnetlockEvent.LockLost(loss)))) {
            stderr.info("Lock '" + options.lockName() + "' was granted. Proceeding with command '"
                    + OneLineEscaper.of(options.command().toString()) + "'");
            LockedCommandRunner.RunResult outcome = runCommand();
            if (outcome.held()) {
                lock.release().ifPresent(problem -> stderr.unconfirmedRelease(options.lockName(), problem));
            }
            return outcome.status();
        }
    }

    private LockedCommandRunner.RunResult runCommand() throws InterruptedException {
        List<String> argv =
                options.shell() ? List.of("/bin/sh", "-c", options.command().get(0)) : options.command();
        try {
            LockedCommand.require(argv.get(0), searchPath);
            return start(argv);
        } catch (CannotRunException e) {
            if (e.isCausedBySignal()) {
                boolean interrupted = e.status() == Signals.Kind.INT.status();
                return new LockedCommandRunner.RunResult(
                        interrupted ? LockedCommandRunner.INTERRUPTED : e.status(), true);
            }
            stderr.line("ERROR: " + e.getMessage());
            return new LockedCommandRunner.RunResult(e.status(), true);
        }
    }

    private LockedCommandRunner.RunResult start(List<String> argv) throws CannotRunException, InterruptedException {
        // An event may have arrived while the tool was requesting the lock. A signal ends this tool, because no command
        // runs yet.
        TcpnetlockEvent early = events.poll();
        if (early instanceof TcpnetlockEvent.SignalReceived signalled) {
            return new LockedCommandRunner.RunResult(status(signalled.signal()), true);
        }
        if (early instanceof TcpnetlockEvent.LockLost lost) {
            stderr.line(LockedCommandRunner.lost(options.lockName(), lost.loss()) + ". The command was not run.");
            return new LockedCommandRunner.RunResult(LockedCommandRunner.SERVER_LOST, false);
        }
        return LockedCommandRunner.start(argv, options.lockName(), stderr, events)
                .await();
    }

    private static int status(Signals.Kind signal) {
        return signal == Signals.Kind.INT ? LockedCommandRunner.INTERRUPTED : signal.status();
    }
}
