package io.claviger.lab.bench.text;

import io.claviger.lab.CpuUsage;
import io.claviger.lab.bench.text.LoadOptions.Mode;
import java.io.IOException;

/**
 * Puts load on a server of the text protocol and reports the results. It shares the machine with the measured server, so it uses one thread
 * and allocates nothing for each request. Call it without arguments to see its options.
 */
public final class TextLoad {
    private TextLoad() {}

    /** Runs a load. The exit status is 1 if the protocol does not allow an answer, and 2 for wrong options. */
    public static void main(String[] arguments) throws IOException {
        LoadOptions options;
        try {
            options = LoadOptions.parse(arguments);
        } catch (IllegalArgumentException wrong) {
            System.err.println("TextLoad: " + wrong.getMessage());
            System.err.println("usage: " + LoadOptions.USAGE);
            System.exit(2);
            return;
        }
        System.exit(run(options) == 0 ? 0 : 1);
    }

    private static long run(LoadOptions options) throws IOException {
        LoadTally warmup = new LoadTally();
        if (options.warmup() > 0) {
            runOnce(options, options.warmup(), warmup);
            SessionLoad.settle(options);
        }
        LoadTally tally = new LoadTally();
        CpuUsage before = CpuUsage.now(options.serverPid());
        long nanos = runOnce(options, options.requests(), tally);
        CpuUsage used = CpuUsage.now(options.serverPid()).since(before);
        String unit = options.mode() == Mode.ONESHOT ? "cycle" : "op";
        System.out.println(tally.report(unit, options.requests(), nanos, used.clientNanos(), used.serverNanos()));
        return tally.unexpected() + warmup.unexpected();
    }

    private static long runOnce(LoadOptions options, long requests, LoadTally tally) throws IOException {
        return options.mode() == Mode.ONESHOT
                ? OneshotLoad.run(options, requests, tally)
                : SessionLoad.run(options, requests, tally);
    }
}
