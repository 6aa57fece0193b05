package io.claviger.lab.bench.scale;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import io.claviger.once.Occurrence;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** Measures what the person on call waits for, on a server with hourly jobs that have 75 runs each. */
public final class NightRun {
    private static final String USAGE = "NightRun program=FILE folder=DIR port=N http=N [jobs=200] [out=FILE]";
    private static final int RUNS_PER_JOB = 75;

    private final String program;
    private final Path folder;
    private final int port;
    private final int http;
    private final int jobs;
    private final Instant newest = Instant.now().truncatedTo(ChronoUnit.HOURS);
    private final BenchmarkResult figures = new BenchmarkResult();

    private NightRun(NameValueArguments given) {
        program = given.text("program");
        folder = Path.of(given.text("folder"));
        port = (int) given.number("port", 0, 1, 65_535);
        http = (int) given.number("http", 0, 1, 65_535);
        jobs = (int) given.number("jobs", 200, 1, 10_000);
    }

    /** Runs the measurement. The exit status is 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("NightRun", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            NightRun run = new NightRun(given);
            String out = given.text("out", "");
            given.finish();
            return () -> run.measure(out);
        });
    }

    private boolean measure(String out) throws IOException, InterruptedException {
        List<String> options = List.of("--volatile", "--http-port", String.valueOf(http));
        try (BenchServerProcess server =
                        new BenchServerProcess(program, Files.createDirectories(folder), port, options);
                BulkCommandSession bulk = server.awaitSession("")) {
            bulk.apply(jobs * RUNS_PER_JOB, this::run, Event.RecordPut.class);
            time("command_s", () -> server.listAs("", 23 * jobs, "once", "ls", "--since", "24h"));
            time("timeline_s", () -> get("job-timeline"));
            time("jobs_s", () -> get("job-states"));
            time("one_job_s", () -> get("job-states?name=job-0"));
        }
        figures.put("jobs", jobs).print(out);
        return true;
    }

    /** The first call also pays for the server's compiler. */
    private void time(String name, LatencyProbeClient.MeasuredWork work) throws IOException, InterruptedException {
        work.run();
        long begin = System.nanoTime();
        work.run();
        figures.put(name, (System.nanoTime() - begin) / 1e9);
    }

    private Command run(int number) {
        Instant start = newest.minus(Duration.ofHours(number % RUNS_PER_JOB));
        Occurrence hour = Occurrence.at(start, start.plus(Duration.ofHours(1)));
        String fields = "format=1&state=succeeded&attempts=1&host=web" + number % 3 + "&token=1&started_ms="
                + start.toEpochMilli() + "&duration_ms=9000&status=0&max_attempts=3&schedule=0+*+*+*+*&zone=UTC"
                + "&scheduled_ms=" + start.toEpochMilli() + "&next_ms="
                + hour.next().toEpochMilli() + "&due_ms="
                + hour.due().toEpochMilli();
        return new Command.PutRecord(
                Origin.NONE,
                JobAndPoolNames.onceRecord("job-" + number / RUNS_PER_JOB, hour.key()),
                Bytes.copyOf(fields.getBytes(StandardCharsets.UTF_8)),
                Duration.ofDays(1).toNanos(),
                Command.ANY_VERSION,
                Optional.empty());
    }

    /** Fails for any status but 200. */
    private void get(String path) throws IOException {
        try (InputStream body = URI.create("http://127.0.0.1:" + http + "/api/v1/" + path)
                .toURL()
                .openStream()) {
            body.transferTo(OutputStream.nullOutputStream());
        }
    }
}
