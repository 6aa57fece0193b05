package io.claviger.lab.bench.text;

import io.claviger.lab.NameValueArguments;
import java.net.InetSocketAddress;

/**
 * The options of {@link TextLoad}, from {@code name=value} arguments.
 *
 * @param connections the number of connections or one-shot clients at the same time
 * @param pipeline the number of requests in a batch; a connection sends the next batch after all responses
 * @param requests the number of measured requests (one-shot: cycles)
 * @param warmup the number of requests before the measurement, over connections of their own
 * @param names the number of lock names that the requests choose from
 * @param leaseSeconds the lease of each lock; 0 = none
 * @param serverPid the process whose CPU time is reported; 0 = none
 */
record TextLoadOptions(
        LoadMode mode,
        InetSocketAddress server,
        int connections,
        int pipeline,
        long requests,
        long warmup,
        int names,
        int leaseSeconds,
        long serverPid) {

    static final String USAGE = "TextLoad mode=session|cycle|oneshot port=N [host=127.0.0.1] [connections=16]"
            + " [pipeline=16] [requests=2000000] [warmup=0] [names=1000000] [lease=30] [server-pid=N]";

    /** The kind of load. */
    enum LoadMode {
        /** Locks random names in session mode, and releases nothing. */
        SESSION,
        /** Locks and releases in session mode. Each connection uses its own names. */
        CYCLE,
        /** Connects, locks, releases and closes, as in the original protocol. */
        ONESHOT
    }

    /**
     * Reads the arguments.
     *
     * @throws IllegalArgumentException if an argument is unknown, missing or invalid
     */
    static TextLoadOptions parse(String... arguments) {
        NameValueArguments given = new NameValueArguments(arguments);
        TextLoadOptions options = new TextLoadOptions(
                mode(given.text("mode", "")),
                new InetSocketAddress(given.text("host", "127.0.0.1"), (int) given.number("port", -1, 0, 65_535)),
                (int) given.number("connections", 16, 1, Integer.MAX_VALUE),
                (int) given.number("pipeline", 16, 1, Integer.MAX_VALUE),
                given.number("requests", 2_000_000, 1, Long.MAX_VALUE),
                given.number("warmup", 0, 0, Long.MAX_VALUE),
                (int) given.number("names", 1_000_000, 1, Integer.MAX_VALUE),
                (int) given.number("lease", 30, 0, Integer.MAX_VALUE),
                given.number("server-pid", 0, 0, Long.MAX_VALUE));
        given.finish();
        return options;
    }

    private static LoadMode mode(String text) {
        return switch (text) {
            case "session" -> LoadMode.SESSION;
            case "cycle" -> LoadMode.CYCLE;
            case "oneshot" -> LoadMode.ONESHOT;
            default -> throw new IllegalArgumentException("mode is session, cycle or oneshot, not '" + text + "'");
        };
    }
}
