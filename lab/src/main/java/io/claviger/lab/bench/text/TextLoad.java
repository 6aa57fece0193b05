package io.claviger.lab.bench.text;

import io.claviger.lab.CpuUsage;
import io.claviger.lab.bench.text.TextLoadOptions.LoadMode;
import java.io.IOException;

/**
 * Puts load on a server of the text protocol and reports the results. It shares the machine with the measured server, so it uses one thread
 * and allocates nothing for each request. Call it without arguments to see its options.
 */
public final class TextLoad {
    private TextLoad() {}

    /** Runs a load. The exit status is 1 if the protocol does not allow a response, and 2 for wrong options. */
    public static void main(String[] arguments) throws IOException {
        TextLoadOptions options;
        try {
            options = TextLoadOptions.parse(arguments);
        } catch (IllegalArgumentException wrong) {
            System.err.println("TextLoad: " + wrong.getMessage());
            System.err.println("usage: " + TextLoadOptions.USAGE);
            System.exit(2);
            return;
        }
        System.exit(run(options) == 0 ? 0 : 1);
    }

    private static long run(TextLoadOptions options) throws IOException {
        ResponseCounter warmup = new ResponseCounter();
        if (options.warmup() > 0) {
            runOnce(options, options.warmup(), warmup);
            SessionLoadGenerator.settle(options);
        }
        ResponseCounter counter = new ResponseCounter();
        CpuUsage before = CpuUsage.now(options.serverPid());
        long nanos = runOnce(options, options.requests(), counter);
        CpuUsage used = CpuUsage.now(options.serverPid()).since(before);
        String unit = options.mode() == LoadMode.ONESHOT ? "cycle" : "op";
        System.out.println(counter.report(unit, options.requests(), nanos, used.clientNanos(), used.serverNanos()));
        return counter.unexpected() + warmup.unexpected();
    }

    private static long runOnce(TextLoadOptions options, long requests, ResponseCounter counter) throws IOException {
        return options.mode() == LoadMode.ONESHOT
                ? OneshotLoadGenerator.run(options, requests, counter)
                : SessionLoadGenerator.run(options, requests, counter);
    }
}
