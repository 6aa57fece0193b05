package io.claviger.lab.bench.scale;

import io.claviger.LockClient;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.internal.JobAndPoolNames;
import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import io.claviger.once.Occurrence;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;

/** Measures what the check of many jobs costs a running server and its other clients. */
public final class JobsRun {
    private static final String USAGE =
            "JobsRun program=PATH pid=N port=N http=N [runs=100] [others=898000] [rounds=5]";
    private static final int JOBS = 1_000;
    private static final Duration GAP = Duration.ofHours(1);

    private final Instant now = Instant.now();
    private final String program;
    private final long pid;
    private final int port;
    private final int http;
    private final int runs;
    private final int others;
    private final int rounds;

    private JobsRun(NameValueArguments given) {
        program = given.text("program", "claviger");
        pid = given.number("pid", 0, 1, Integer.MAX_VALUE);
        port = (int) given.number("port", 0, 1, 65_535);
        http = (int) given.number("http", 0, 1, 65_535);
        runs = (int) given.number("runs", 100, 1, 1_000);
        others = (int) given.number("others", 898_000, 0, 1_000_000);
        rounds = (int) given.number("rounds", 5, 1, 100);
        given.finish();
    }

    /** Runs the measurement. It fails if a response lacks a job, or the other client has lost its lock. */
    public static void main(String[] args) {
        Load.main("JobsRun", USAGE, () -> new JobsRun(new NameValueArguments(args))::measure);
    }

    private boolean measure() throws IOException, InterruptedException {
        String url = "claviger://127.0.0.1:" + port + "?connect-timeout=60s";
        fill(url);
        ProcessBuilder check = new ProcessBuilder(program, "once", "check", "--url", url)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        try (LatencyProbeClient other = new LatencyProbeClient(url)) {
            other.during(() -> Thread.sleep(3_000));
            report("idle", other, () -> Thread.sleep(500));
            report("check", other, () -> expect(read(check.start().getInputStream()), " ok ", JOBS));
            report("metrics", other, () -> expect(metrics(), "claviger_job_overdue{", JOBS));
            report("console", other, () -> expect(get("/api/v1/job-states"), "\"ok\":" + JOBS, 1));
            return other.hasItsLock();
        }
    }

    /** A client makes the newest run of each job. The earlier ones are written in bulk. */
    private void fill(String url) throws IOException, InterruptedException {
        try (LockClient client = LockClient.connect(url);
                BulkCommandSession bulk = new BulkCommandSession(port)) {
            for (int job = 0; job < JOBS; job++) {
                client.onceAt("job-" + job, now, now.plus(GAP)).run(attempt -> {});
            }
            bulk.apply(others, number -> put("other-" + number, "value", 0), Event.RecordPut.class);
            for (int run = 1; run < runs; run++) {
                Instant start = now.minus(GAP.multipliedBy(run));
                bulk.apply(JOBS, job -> earlierRun(job, start), Event.RecordPut.class);
            }
        }
    }

    private static Command earlierRun(int job, Instant start) {
        Occurrence time = Occurrence.at(start, start.plus(GAP));
        return put(
                JobAndPoolNames.onceRecord("job-" + job, time.key()),
                "format=1&state=succeeded&attempts=1&host=web1&token=1797947778179001&duration_ms=725&max_attempts=3"
                        + "&schedule=&zone=&started_ms=" + start.toEpochMilli() + "&scheduled_ms="
                        + time.start().toEpochMilli()
                        + "&next_ms=" + time.next().toEpochMilli() + "&due_ms="
                        + time.due().toEpochMilli(),
                time.retention().toNanos());
    }

    private static Command put(String key, String value, long ttlNanos) {
        return new Command.PutRecord(
                Origin.NONE,
                key,
                Bytes.copyOf(value.getBytes(StandardCharsets.UTF_8)),
                ttlNanos,
                Command.ANY_VERSION,
                Optional.empty());
    }

    private void report(String what, LatencyProbeClient other, LatencyProbeClient.MeasuredWork work)
            throws IOException, InterruptedException {
        double[] cpu = new double[rounds];
        double[] elapsed = new double[rounds];
        double wait = 0;
        for (int round = 0; round < rounds; round++) {
            double before = serverSeconds();
            LatencyProbeClient.WorkTimings times = other.during(work);
            cpu[round] = serverSeconds() - before;
            elapsed[round] = times.seconds();
            wait = Math.max(wait, times.maxWaitSeconds());
        }
        new BenchmarkResult()
                .put("runs", runs)
                .put("what", what)
                .put("first_server_cpu_s", cpu[0])
                .put("server_cpu_s", median(cpu))
                .put("elapsed_s", median(elapsed))
                .put("longest_wait_s", wait)
                .print("");
    }

    private double serverSeconds() {
        return ProcessHandle.of(pid)
                        .flatMap(server -> server.info().totalCpuDuration())
                        .orElseThrow()
                        .toMillis()
                / 1e3;
    }

    private static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }

    /** A server whose first scan is slow responds without the jobs. The further scrapes count as its cost. */
    private String metrics() throws IOException {
        String page = get("/metrics");
        for (int tries = 0; tries < 10 && page.contains("claviger_jobs_omitted NaN"); tries++) {
            page = get("/metrics");
        }
        return page;
    }

    private String get(String path) throws IOException {
        return read(URI.create("http://127.0.0.1:" + http + path).toURL().openStream());
    }

    private static String read(InputStream response) throws IOException {
        try (response) {
            return new String(response.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static void expect(String response, String text, int lines) throws IOException {
        long found = response.lines().filter(line -> line.contains(text)).count();
        if (found != lines) {
            throw new IOException("expected " + lines + " lines with '" + text + "', but found " + found);
        }
    }
}
