package io.claviger.lab.bench.ldlm;

import io.claviger.lab.CpuUse;
import io.claviger.lab.CycleWindow;
import io.claviger.lab.Load;
import io.claviger.lab.Result;
import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * A load on an LDLM server, Claviger's or the original. It sends Lock and Unlock without pause. Each connection has one request in flight
 * and a lock name of its own. A single thread serves all connections and builds the bytes itself, so the load costs much less than the
 * server. Prints a line of JSON. Call it without arguments to see its options.
 */
public final class LdlmLoad {
    /** The run is given up if no connection gets an answer for this long. */
    private static final long PATIENCE_MILLIS = 20_000;

    private final LdlmLoadOptions options;
    private final List<LdlmCycle> cycles = new ArrayList<>();

    /** Part of the lock names, because a REST session and its locks outlive their connection. */
    private final String run = Long.toString(System.currentTimeMillis(), 36);

    private LdlmLoad(LdlmLoadOptions options) {
        this.options = options;
    }

    /** Runs the measurement. The exit status is 1 if an answer was wrong, and 2 for wrong options. */
    public static void main(String[] words) {
        Load.main("LdlmLoad", LdlmLoadOptions.USAGE, () -> {
            LdlmLoadOptions options = LdlmLoadOptions.parse(words);
            return () -> {
                run(options).print(options.out());
                return true;
            };
        });
    }

    /**
     * Runs the load and returns the result.
     *
     * @throws IOException if an answer was wrong or missing
     */
    static Result run(LdlmLoadOptions options) throws IOException {
        LdlmLoad load = new LdlmLoad(options);
        try (Selector selector = Selector.open()) {
            return load.measure(selector);
        } finally {
            for (LdlmCycle cycle : load.cycles) {
                cycle.close();
            }
        }
    }

    private Result measure(Selector selector) throws IOException {
        CycleWindow window = CycleWindow.after(options.warmupMillis(), options.measureMillis());
        for (int i = 0; i < options.connections(); i++) {
            cycles.add(begin(selector, window, "own-" + run + "-" + i));
        }
        serve(selector, window.fromNanos());
        CpuUse before = CpuUse.now(options.serverPid());
        serve(selector, window.toNanos());
        CpuUse used = CpuUse.now(options.serverPid()).since(before);
        return describe(window, used);
    }

    private LdlmCycle begin(Selector selector, CycleWindow window, String name) throws IOException {
        LdlmCycle cycle = switch (options.wire()) {
            case GRPC -> new GrpcCycle(options.server(), window, name);
            case REST -> new RestCycle(options.server(), window, name);
        };
        cycle.register(selector);
        return cycle;
    }

    private static void serve(Selector selector, long untilNanos) throws IOException {
        while (System.nanoTime() - untilNanos < 0) {
            if (selector.select(PATIENCE_MILLIS) == 0) {
                throw new IOException("no answer for " + PATIENCE_MILLIS + " ms");
            }
            for (SelectionKey key : selector.selectedKeys()) {
                ((LdlmCycle) key.attachment()).ready();
            }
            selector.selectedKeys().clear();
        }
    }

    private Result describe(CycleWindow window, CpuUse used) {
        Histogram locks = new Histogram(3);
        Histogram unlocks = new Histogram(3);
        for (LdlmCycle cycle : cycles) {
            locks.add(cycle.locks());
            unlocks.add(cycle.unlocks());
        }
        Result line = new Result()
                .put("service", options.service())
                .put("wire", options.wire() == LdlmLoadOptions.Wire.GRPC ? "grpc" : "rest")
                .put("connections", options.connections())
                .put("cycles_per_s", unlocks.getTotalCount() / window.seconds())
                .put("lock", locks)
                .put("unlock", unlocks);
        used.describe(line, "cycle", unlocks.getTotalCount(), window.seconds());
        return line;
    }
}
