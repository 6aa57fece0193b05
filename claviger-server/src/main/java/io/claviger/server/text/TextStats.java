package io.claviger.server.text;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;

/** The statistics in the response to {@code .stats}. */
final class TextStats {
    /** The description of this request in a denial. */
    static final String ACTION = "read the statistics";

    private static final Path STATUS = Path.of("/proc/self/status");
    private static final String PEAK = "VmHWM:";
    private static final long CACHE_NANOS = 1_000_000_000L;

    /** The number of accepted connections, including those without a request. */
    final LongAdder requests = new LongAdder();

    final LongAdder acquired = new LongAdder();
    final LongAdder notAcquired = new LongAdder();

    private volatile PeakMemory peak = new PeakMemory(System.nanoTime() - CACHE_NANOS, "\"n/a\"");

    /** Returns the statistics as JSON. The keys, their order and the separators are those of the original protocol. */
    String json(int lockCount) {
        return "{\"lock_count\": " + lockCount
                + ", \"maxrss\": " + peakKilobytes()
                + ", \"requests_count\": " + requests.sum()
                + ", \"lock_acquired_count\": " + acquired.sum()
                + ", \"lock_not_acquired_count\": " + notAcquired.sum() + "}";
    }

    /**
     * Returns the peak memory use, which may be up to a second old. Reading it for each request would make
     * {@code .stats} the slowest request.
     */
    private String peakKilobytes() {
        long now = System.nanoTime();
        PeakMemory known = peak;
        if (now - known.readNanos >= CACHE_NANOS) {
            known = new PeakMemory(now, readPeak());
            peak = known;
        }
        return known.json;
    }

    private static String readPeak() {
        try (var lines = Files.lines(STATUS, StandardCharsets.ISO_8859_1)) {
            return lines.filter(line -> line.startsWith(PEAK))
                    .map(line -> line.substring(PEAK.length()).replace("kB", "").strip())
                    .findFirst()
                    .orElse("\"n/a\"");
        } catch (IOException | java.io.UncheckedIOException noSuchSystem) {
            return "\"n/a\"";
        }
    }

    private record PeakMemory(long readNanos, String json) {}
}
