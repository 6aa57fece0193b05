package io.claviger.cli.tcpnetlock;

import io.claviger.cli.process.CannotRunException;
import io.claviger.cli.process.LockedCommand;
import io.claviger.cli.process.OneLineEscaper;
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
 * <p>The tool takes the lock first, and then looks for the program. If the server is lost, the tool stops the command
 * and all processes that it started. The tool passes signals on to the command. It holds the lock until the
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
 *   <tr><td>125<td>no connection to the server, or no answer from it
 *   <tr><td>126, 127<td>the command cannot be executed, was not found
 *   <tr><td>129, 143<td>HUP, TERM
 * </table>
 */
public final class TnlDo {
    private static final int NOT_GRANTED = 123;
    private static final int NO_SERVER = 125;

    private final DoOptions options;
    private final Optional<String> searchPath;
    private final Console console;
    private final BlockingQueue<Event> events;

    private TnlDo(DoOptions options, Optional<String> searchPath, Console console, BlockingQueue<Event> events) {
        this.options = options;
        this.searchPath = searchPath;
        this.console = console;
        this.events = events;
    }

    /** Runs the tool and ends the JVM with its exit status. */
    public static void main(String[] args) {
        Tool.runAndExit(TnlDo::execute, "tcpnetlock_do", NO_SERVER, args);
    }

    /** See {@link Tool#execute}. */
    static int execute(
            String[] args,
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BlockingQueue<Event> events)
            throws InterruptedException {
        ArgParser parser = DoOptions.parser();
        DoOptions options = DoOptions.of(parser.parse(args), environment);
        Console console = Console.of(err, "tcpnetlock.cli.tnl_do", parser);
        return new TnlDo(options, Optional.ofNullable(environment.get("PATH")), console, events).acquireAndRun();
    }

    private int acquireAndRun() throws InterruptedException {
        LockRequest request = new LockRequest(options.server(), options.lockName());
        for (long left = options.retries(); ; left--) {
            console.info("Connecting to " + options.server() + "...");
            request.sendInBackground(answer -> events.add(new Event.Answered(answer)));
            Event event = events.take();
            if (event instanceof Event.Signalled signalled) {
                // The background thread may still connect. The end of the JVM closes that connection.
                return status(signalled.signal());
            }
            LockRequest.Answer answer = ((Event.Answered) event).answer();
            if (answer instanceof LockRequest.Granted granted) {
                return runHolding(granted);
            }
            if (!(answer instanceof LockRequest.NotGranted refusal)) {
                return noServer(answer);
            }
            // If the server rejects the request itself, a retry cannot help.
            if (left == 0 || refusal.reason().isPresent()) {
                return notGranted(refusal);
            }
            console.info("Lock '" + options.lockName() + "' not granted. Still " + left
                    + " retries pending. Will retry in " + options.retryWait().toSeconds() + " seconds...");
            Event early = events.poll(options.retryWait().toSeconds(), TimeUnit.SECONDS);
            if (early instanceof Event.Signalled signalled) {
                return status(signalled.signal());
            }
        }
    }

    private int notGranted(LockRequest.NotGranted refusal) {
        refusal.reason()
                .ifPresentOrElse(
                        reason -> console.line("ERROR: lock '" + options.lockName() + "' not granted: " + reason),
                        () -> console.info("Lock '" + options.lockName() + "' not granted. Exiting..."));
        return NOT_GRANTED;
    }

    private int noServer(LockRequest.Answer answer) {
        String reason = "Connection refused";
        if (answer instanceof LockRequest.Unreachable unreachable) {
            reason = unreachable.reason();
        } else if (answer instanceof LockRequest.NoAnswer noAnswer) {
            reason = noAnswer.reason();
        }
        console.logError(reason + ". Server: " + options.server());
        return NO_SERVER;
    }

    private int runHolding(LockRequest.Granted granted) throws InterruptedException {
        try (HeldLock lock = HeldLock.watch(granted, options.keepAlive(), loss -> events.add(new Event.Lost(loss)))) {
            console.info("Lock '" + options.lockName() + "' was granted. Proceeding with command '"
                    + OneLineEscaper.of(options.command().toString()) + "'");
            CommandRun.Outcome outcome = runCommand();
            if (outcome.held()) {
                lock.release().ifPresent(problem -> console.unconfirmedRelease(options.lockName(), problem));
            }
            return outcome.status();
        }
    }

    private CommandRun.Outcome runCommand() throws InterruptedException {
        List<String> argv =
                options.shell() ? List.of("/bin/sh", "-c", options.command().get(0)) : options.command();
        try {
            LockedCommand.require(argv.get(0), searchPath);
            return start(argv);
        } catch (CannotRunException e) {
            if (e.isCausedBySignal()) {
                boolean interrupted = e.status() == Signals.Kind.INT.status();
                return new CommandRun.Outcome(interrupted ? CommandRun.INTERRUPTED : e.status(), true);
            }
            console.line("ERROR: " + e.getMessage());
            return new CommandRun.Outcome(e.status(), true);
        }
    }

    private CommandRun.Outcome start(List<String> argv) throws CannotRunException, InterruptedException {
        // An event may have arrived while the tool was asking for the lock. A signal ends this tool, because no command
        // runs yet.
        Event early = events.poll();
        if (early instanceof Event.Signalled signalled) {
            return new CommandRun.Outcome(status(signalled.signal()), true);
        }
        if (early instanceof Event.Lost lost) {
            console.line(CommandRun.lost(options.lockName(), lost.loss()) + ". The command was not run.");
            return new CommandRun.Outcome(CommandRun.SERVER_LOST, false);
        }
        return CommandRun.start(argv, options.lockName(), console, events).await();
    }

    private static int status(Signals.Kind signal) {
        return signal == Signals.Kind.INT ? CommandRun.INTERRUPTED : signal.status();
    }
}
