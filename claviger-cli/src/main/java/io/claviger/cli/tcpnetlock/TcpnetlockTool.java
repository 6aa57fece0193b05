package io.claviger.cli.tcpnetlock;

import io.claviger.cli.argparse.UsageException;
import io.claviger.cli.process.Exit;
import io.claviger.cli.process.Signals;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** A client program of tcpnetlock. It learns of signals, responses and a lost lock from one queue of events. */
@FunctionalInterface
interface TcpnetlockTool {
    /**
     * Runs the tool without ending the JVM. A command that it starts gets the streams of the JVM.
     *
     * @param events the caller adds signals, and the tool adds all other events
     * @return the exit status
     * @throws UsageException if the command line is wrong, or asks for the help
     */
    int execute(
            String[] args,
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BlockingQueue<TcpnetlockEvent> events)
            throws InterruptedException;

    /** Like {@link #execute}, but prints the help or a usage error, and returns its status. */
    default int run(
            String[] args,
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BlockingQueue<TcpnetlockEvent> events)
            throws InterruptedException {
        try {
            return execute(args, environment, out, err, events);
        } catch (UsageException e) {
            return e.report(out, err);
        }
    }

    /**
     * Runs a tool with the streams and signals of this process, and ends the JVM with its exit status.
     *
     * @param failureStatus the exit status after an unexpected exception
     */
    static void runAndExit(TcpnetlockTool tool, String name, int failureStatus, String[] args) {
        BlockingQueue<TcpnetlockEvent> events = new LinkedBlockingQueue<>();
        int status;
        try {
            Signals.handle(kind -> events.add(new TcpnetlockEvent.SignalReceived(kind)));
            status = tool.run(args, System.getenv(), System.out, System.err, events);
        } catch (InterruptedException | RuntimeException e) {
            System.err.println("ERROR: " + name + " failed: " + e);
            status = failureStatus;
        }
        Exit.with(status);
    }
}
