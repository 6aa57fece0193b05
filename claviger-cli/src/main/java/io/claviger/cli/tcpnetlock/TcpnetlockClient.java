package io.claviger.cli.tcpnetlock;

import io.claviger.cli.argparse.ArgParser;
import io.claviger.cli.process.OneLineEscaper;
import io.claviger.cli.process.Signals;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.BlockingQueue;

/**
 * {@code tcpnetlock_client}: takes a lock, prints {@code ok}, and holds the lock until a signal arrives or the server
 * is lost. After a signal, the tool releases the lock before it ends.
 *
 * <table>
 *   <caption>Exit status</caption>
 *   <tr><td>2<td>wrong usage, invalid client id or port; connection refused
 *   <tr><td>3<td>no connection for another reason
 *   <tr><td>4<td>invalid lock name, unexpected response, INT
 *   <tr><td>122<td>the server was lost
 *   <tr><td>123<td>not granted
 *   <tr><td>129, 143<td>HUP, TERM
 * </table>
 */
public final class TcpnetlockClient {
    private static final int CONNECTION_REFUSED = 2;
    private static final int CONNECTION_FAILED = 3;
    private static final int UNEXPECTED = 4;
    private static final int SERVER_LOST = 122;
    private static final int NOT_GRANTED = 123;

    private final TcpnetlockClientOptions options;
    private final PrintStream out;
    private final StderrLogger stderr;
    private final BlockingQueue<TcpnetlockEvent> events;

    private TcpnetlockClient(
            TcpnetlockClientOptions options,
            PrintStream out,
            StderrLogger stderr,
            BlockingQueue<TcpnetlockEvent> events) {
        this.options = options;
        this.out = out;
        this.stderr = stderr;
        this.events = events;
    }

    /** Runs the tool and ends the JVM with its exit status. */
    public static void main(String[] args) {
        TcpnetlockTool.runAndExit(TcpnetlockClient::execute, "tcpnetlock_client", UNEXPECTED, args);
    }

    /** See {@link TcpnetlockTool#execute}. */
    static int execute(
            String[] args,
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BlockingQueue<TcpnetlockEvent> events)
            throws InterruptedException {
        ArgParser parser = TcpnetlockClientOptions.parser();
        TcpnetlockClientOptions options = TcpnetlockClientOptions.of(parser.parse(args), environment);
        StderrLogger stderr = StderrLogger.of(StderrLogger.printerOf(err), "tcpnetlock.cli.tnl_client", parser);
        if (!TcpnetlockNameValidator.isLockName(options.lockName())) {
            stderr.line("Lock name is invalid: '" + OneLineEscaper.of(options.lockName()) + "'");
            return UNEXPECTED;
        }
        return new TcpnetlockClient(options, out, stderr, events).acquireAndHold();
    }

    /** Returns the original's message about a lost server, without a line end. */
    static String disconnected(String lockName) {
        return "ERROR: Unexpected disconnection while holding the lock '" + lockName + "'. Server was killed?";
    }

    private int acquireAndHold() throws InterruptedException {
        stderr.info("Connecting to " + options.server() + "...");
        new TcpnetlockRequest(options.server(), options.lockName())
                .sendInBackground(result -> events.add(new TcpnetlockEvent.RequestCompleted(result)));
        TcpnetlockEvent event = events.take();
        if (event instanceof TcpnetlockEvent.SignalReceived signalled) {
            // The background thread may still connect. The end of the JVM closes that connection.
            return signalled(signalled.signal());
        }
        return holdOrReport(((TcpnetlockEvent.RequestCompleted) event).result());
    }

    private int holdOrReport(TcpnetlockRequest.LockResult result) throws InterruptedException {
        return switch (result) {
            case TcpnetlockRequest.NotGranted refusal -> {
                stderr.line("ERROR: lock '" + options.lockName() + "' not granted by server"
                        + refusal.reason().map(reason -> ": " + reason).orElse(""));
                yield NOT_GRANTED;
            }
            case TcpnetlockRequest.Unreachable(var reason) -> {
                stderr.line(reason + ". Server: " + options.server());
                yield CONNECTION_FAILED;
            }
            case TcpnetlockRequest.NoResponse(var reason) -> {
                stderr.line("ERROR: " + reason + ". Server: " + options.server());
                yield UNEXPECTED;
            }
            case TcpnetlockRequest.ConnectionRefused _ -> {
                stderr.line("[Errno 111] Connection refused. Server: " + options.server());
                yield CONNECTION_REFUSED;
            }
            case TcpnetlockRequest.Granted granted -> hold(granted);
        };
    }

    private int hold(TcpnetlockRequest.Granted granted) throws InterruptedException {
        try (HeldLockMonitor lock = HeldLockMonitor.watch(
                granted, options.keepAlive(), loss -> events.add(new TcpnetlockEvent.LockLost(loss)))) {
            out.println("ok");
            out.flush();
            while (true) {
                TcpnetlockEvent event = events.take();
                if (event instanceof TcpnetlockEvent.SignalReceived signalled) {
                    lock.release().ifPresent(problem -> stderr.unconfirmedRelease(options.lockName(), problem));
                    return signalled(signalled.signal());
                }
                if (event instanceof TcpnetlockEvent.LockLost lost) {
                    return lost(lost.loss());
                }
            }
        }
    }

    private int lost(HeldLockMonitor.LockLoss loss) {
        if (loss instanceof HeldLockMonitor.Disconnected) {
            stderr.debug(loss.reason());
            stderr.line(disconnected(options.lockName()));
            return SERVER_LOST;
        }
        stderr.line("ERROR: lost the lock '" + options.lockName() + "': " + loss.reason());
        return UNEXPECTED;
    }

    private int signalled(Signals.Kind signal) {
        if (signal != Signals.Kind.INT) {
            return signal.status();
        }
        stderr.line("Interrupted");
        return UNEXPECTED;
    }
}
