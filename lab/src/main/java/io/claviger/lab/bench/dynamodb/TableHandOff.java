package io.claviger.lab.bench.dynamodb;

import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Measures how soon one process gets a lock on a DynamoDB table after another process starts to release it. Two JVMs
 * alternate. Their times come from the machine's monotonic clock, which all processes share on Linux.
 */
public final class TableHandOff {
    private static final String USAGE = "TableHandOff at=URI table=NAME as=KIND [seconds=20] [out=FILE]";

    private TableHandOff() {}

    /** A period in which a process held the lock. */
    record HoldPeriod(int process, long requested, long granted, long releasing) {}

    /** Runs the measurement. The exit status is 1 if both processes held the lock at once, and 2 for wrong options. */
    public static void main(String[] words) {
        Load.main("TableHandOff", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(words);
            TableUnderTest target = TableUnderTest.read(given);
            long seconds = given.number("seconds", 20, 1, 3_600);
            String out = given.text("out", "");
            given.finish();
            return () -> measure(target, seconds, out);
        });
    }

    private static boolean measure(TableUnderTest target, long seconds, String out)
            throws IOException, InterruptedException {
        target.create();
        List<Process> processes = new ArrayList<>();
        List<HoldPeriod> all = new ArrayList<>();
        long requests = 0;
        long waitedNanos = 0;
        try {
            for (int i = 0; i < 2; i++) {
                processes.add(start(target, seconds, i));
            }
            for (int i = 0; i < 2; i++) {
                for (String[] words : lines(processes.get(i))) {
                    if (words[0].equals(TableContender.HAD)) {
                        all.add(new HoldPeriod(
                                i, Long.parseLong(words[1]), Long.parseLong(words[2]), Long.parseLong(words[3])));
                    } else {
                        requests += Long.parseLong(words[1]);
                        waitedNanos += Long.parseLong(words[2]);
                    }
                }
            }
        } finally {
            processes.forEach(Process::destroyForcibly);
        }
        Histogram latencies = new Histogram(3);
        long violations = pair(all, latencies);
        new BenchmarkResult()
                .put("as", target.kind().word)
                .put("hand_offs", latencies.getTotalCount())
                .put("p50_ms", latencies.getValueAtPercentile(50) / 1e6)
                .put("p90_ms", latencies.getValueAtPercentile(90) / 1e6)
                .put("max_ms", latencies.getMaxValue() / 1e6)
                .put("requests_per_s_waiting", requests / (waitedNanos / 1e9))
                .put("violations", violations)
                .print(out);
        return violations == 0;
    }

    /**
     * Records the time from each release to the other process's grant, if the other process was already waiting. Returns how often a
     * process got the lock before the other started to release it.
     */
    static long pair(List<HoldPeriod> all, Histogram latencies) {
        List<HoldPeriod> inOrder = all.stream()
                .sorted(Comparator.comparingLong(HoldPeriod::granted))
                .toList();
        long violations = 0;
        for (int i = 1; i < inOrder.size(); i++) {
            HoldPeriod before = inOrder.get(i - 1);
            HoldPeriod after = inOrder.get(i);
            if (after.granted() < before.releasing()) {
                violations++;
            } else if (after.process() != before.process() && after.requested() < before.releasing()) {
                latencies.recordValue(after.granted() - before.releasing());
            }
        }
        return violations;
    }

    private static Process start(TableUnderTest target, long seconds, int number) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-Dslf4j.internal.verbosity=ERROR",
                "-cp",
                System.getProperty("java.class.path"),
                TableContender.class.getName()));
        command.addAll(List.of(target.args()));
        command.addAll(List.of("seconds=" + seconds, "seed=" + number));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    private static List<String[]> lines(Process process) throws IOException, InterruptedException {
        List<String[]> lines = new ArrayList<>();
        try (BufferedReader output =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                lines.add(line.split(" "));
            }
        }
        if (!process.waitFor(10, TimeUnit.SECONDS) || process.exitValue() != 0) {
            throw new IOException("a contender failed");
        }
        return lines;
    }
}
