package io.claviger.lab.bench.text;

import io.claviger.lab.bench.text.ResponseLine.Kind;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;

/** Counts the responses exactly, and prints a warning for the first unexpected ones. Not thread-safe. */
final class ResponseCounter {
    private static final int MAX_WARNINGS = 10;

    final Histogram latencies = new Histogram(3);
    private final Map<Kind, Count> counts = new EnumMap<>(Kind.class);
    private int warnings;

    void count(Kind kind, ResponseLine response) {
        counts.computeIfAbsent(kind, fresh -> new Count()).value++;
        if (kind == Kind.ERROR || kind == Kind.OTHER) {
            warn("answer: " + response);
        }
    }

    void warn(String what) {
        if (warnings++ < MAX_WARNINGS) {
            System.err.println("TextLoad: unexpected " + what);
        }
    }

    long count(Kind kind) {
        Count count = counts.get(kind);
        return count == null ? 0 : count.value;
    }

    /** Returns how many responses the protocol does not allow. */
    long unexpected() {
        return warnings;
    }

    /** Returns the result as {@code name=value} pairs, in one line. */
    String report(String unit, long operations, long nanos, long clientCpuNanos, long serverCpuNanos) {
        return String.format(
                Locale.ROOT,
                "%1$ss=%2$d seconds=%3$.3f %1$ss_per_s=%4$.0f ok=%5$d not_granted=%6$d released=%7$d unexpected=%8$d"
                        + " p50_us=%9$.1f p99_us=%10$.1f max_us=%11$.1f"
                        + " client_cpu_us_per_%1$s=%12$.3f server_cpu_us_per_%1$s=%13$.3f",
                unit,
                operations,
                nanos / 1e9,
                operations * 1e9 / nanos,
                count(Kind.OK),
                count(Kind.NOT_GRANTED),
                count(Kind.RELEASED),
                unexpected(),
                latencies.getValueAtPercentile(50) / 1e3,
                latencies.getValueAtPercentile(99) / 1e3,
                latencies.getMaxValue() / 1e3,
                clientCpuNanos / 1e3 / operations,
                serverCpuNanos / 1e3 / operations);
    }

    private static final class Count {
        private long value;
    }
}
