package io.claviger.lab.bench.scale;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.lab.BenchmarkResult;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Measures the listings that become quadratic if a page costs more than its length: those of an identity with rights on only some names,
 * of locks with many holders, and of jobs. Each gets its time and the server's CPU time.
 */
final class ListingsBenchmark {
    private static final int HOLDERS = 1_000;
    private static final int JOBS_PER_PAGE = 50;

    /** With names of this length, a scan of the jobs keeps a few thousand. */
    private static final String JOB = "job-" + "x".repeat(200) + "-";

    private final BenchmarkResult figures;
    private final int http;
    private final int locks;
    private final int jobs;
    private final SplittableRandom keys = new SplittableRandom(1);

    ListingsBenchmark(BenchmarkResult figures, int http, int size) {
        this.figures = figures;
        this.http = http;
        this.locks = size / 5 * 2;
        this.jobs = size / 100;
    }

    /** Writes the access file, and returns the options of the server. The password of each identity is its name. */
    List<String> options(Path folder) throws IOException {
        Path file = Files.writeString(
                folder.resolve("access.yaml"), identity("ops", "'*': [admin]") + identity("team", "'job-*': [lock]"));
        return List.of("--volatile", "--access-file", file.toString(), "--http-port", "" + http);
    }

    private static String identity(String name, String allowed) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(name.getBytes(StandardCharsets.UTF_8));
            return name + ":\n  passwords: ['sha256:" + HexFormat.of().formatHex(hash) + "']\n  allow: {" + allowed
                    + "}\n";
        } catch (NoSuchAlgorithmException everyJavaHasIt) {
            throw new IllegalStateException(everyJavaHasIt);
        }
    }

    void measure(BenchServerProcess server) throws IOException, InterruptedException {
        try (BulkCommandSession bulk = server.awaitSession("ops")) {
            bulk.apply(locks, number -> acquire("job-" + number, 1), Event.Granted.class);
            bulk.apply(1, number -> acquire("hidden", 1), Event.Granted.class);
            // The first listing also pays for the compiler and for the order of the names.
            server.listAs("ops", locks, "ls");
            double all = time("ls_all", server, () -> server.listAs("ops", locks, "ls"));
            double some = time("ls_some", server, () -> server.listAs("team", locks, "ls"));
            figures.put("ls_some_ratio", some / all);

            bulk.apply(locks, number -> acquire("shared-" + number / HOLDERS, HOLDERS), Event.Granted.class);
            time("ls_holders", server, () -> server.listAs("ops", locks / HOLDERS, "ls", "shared-"));

            bulk.apply(jobs, ListingsBenchmark::run, Event.RecordPut.class);
            time("jobs_pages", server, this::readAllJobs);
            time("jobs_last_page", server, this::readLastStates);
        }
    }

    private Command acquire(String name, int capacity) {
        OwnerKey key = new OwnerKey(keys.nextLong(), keys.nextLong());
        return new Command.Acquire(Origin.NONE, name, key, 1, capacity, 0, Command.Waiting.NEVER);
    }

    private static Command run(int job) {
        String fields =
                "format=1&state=succeeded&attempts=1&host=web1&token=1&started_ms=" + System.currentTimeMillis();
        return new Command.PutRecord(
                Origin.NONE,
                JobAndPoolNames.onceRecord(JOB + job, "v1"),
                Bytes.copyOf(fields.getBytes(StandardCharsets.UTF_8)),
                0,
                Command.ANY_VERSION,
                Optional.empty());
    }

    private double time(String name, BenchServerProcess server, LatencyProbeClient.MeasuredWork work)
            throws IOException, InterruptedException {
        double cpuBefore = server.cpuSeconds();
        long begin = System.nanoTime();
        work.run();
        double seconds = (System.nanoTime() - begin) / 1e9;
        figures.put(name + "_s", seconds).put(name + "_cpu_s", server.cpuSeconds() - cpuBefore);
        return seconds;
    }

    private void readAllJobs() throws IOException {
        String after = "";
        for (int listed = 0; listed < jobs; ) {
            JsonArray page = jobsOf("jobs?after=" + after);
            listed += page.size();
            after = page.get(page.size() - 1).getAsJsonObject().get("name").getAsString();
        }
    }

    private void readLastStates() throws IOException {
        jobsOf("job-states?page=" + (jobs + JOBS_PER_PAGE - 1) / JOBS_PER_PAGE);
    }

    private JsonArray jobsOf(String path) throws IOException {
        URLConnection call = URI.create("http://127.0.0.1:" + http + "/api/v1/" + path)
                .toURL()
                .openConnection();
        call.setRequestProperty("Authorization", "Bearer ops");
        try (InputStream body = call.getInputStream()) {
            JsonObject page = JsonParser.parseString(new String(body.readAllBytes(), StandardCharsets.UTF_8))
                    .getAsJsonObject();
            if (page.getAsJsonArray("jobs").isEmpty()) {
                throw new IOException(path + " has no job");
            }
            return page.getAsJsonArray("jobs");
        }
    }
}
