package io.claviger.lab.bench.scale;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.LiveHeapMeter;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SplittableRandom;

/** Measures how long a large state delays other clients, its listings, a restart, and the heap of a lock. */
public final class ScaleRun {
    private static final String USAGE = "ScaleRun program=FILE folder=DIR port=N http=N [size=100000] [out=FILE]";

    /** Each session needs a connection of its own, so there are fewer sessions than locks. */
    private static final int LOCKS_PER_SESSION = 10;

    private static final int MAX_EXPIRING = 10_000;

    /** Runs with fewer locks only show that the benchmark works, so they do not pause. */
    private static final int MIN_MEASURED = 100_000;

    /** The log grows by at most 10 MB a second, until a snapshot replaces it. */
    private static final int COMMANDS_PER_WRITE = 200;

    private static final int PAUSE_MILLIS = 20;

    private final String program;
    private final Path folder;
    private final int port;
    private final int http;
    private final int size;
    private final SplittableRandom keys = new SplittableRandom(1);
    private final BenchmarkResult figures = new BenchmarkResult();

    private ScaleRun(NameValueArguments given) {
        program = given.text("program");
        folder = Path.of(given.text("folder"));
        port = (int) given.number("port", 0, 1, 65_535);
        http = (int) given.number("http", 0, 1, 65_535);
        size = (int) given.number("size", 100_000, 1_000, 1_000_000);
    }

    /** Runs the measurement. The exit status is 1 if the other client lost its lock, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("ScaleRun", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            ScaleRun run = new ScaleRun(given);
            String out = given.text("out", "");
            given.finish();
            return () -> run.measure(out);
        });
    }

    private boolean measure(String out) throws IOException, InterruptedException {
        figures.put("size", size);
        boolean kept = measureLocks();
        kept &= measureRecordsAndSessions();
        measureListings();
        figures.put("lost", kept ? 0 : 1).print(out);
        return kept;
    }

    private BenchServerProcess server(String name) throws IOException {
        return new BenchServerProcess(program, Files.createDirectories(folder.resolve(name)), port);
    }

    private boolean measureLocks() throws IOException, InterruptedException {
        try (BenchServerProcess server = server("locks")) {
            double emptySeconds = server.awaitGrant();
            figures.put("empty_start_s", emptySeconds);
            try (LatencyProbeClient other = new LatencyProbeClient(server.url());
                    BulkCommandSession bulk = new BulkCommandSession(port)) {
                warmUp(other);
                long emptyBytes = LiveHeapMeter.of(server.pid());
                put("growth", other.during(() -> bulk.apply(size, this::acquire, Event.Granted.class)));
                figures.put("heap_bytes_per_lock", (LiveHeapMeter.of(server.pid()) - emptyBytes) / (double) size);
                putStart("restart", server.restart(), emptySeconds);
                bulk.reconnect(2);
                warmUp(other);
                put("snapshot", other.during(() -> writeUntilSnapshot(server, bulk)));
                putStart("restart_from_snapshot", server.restart(), emptySeconds);
                bulk.reconnect(3);
                warmUp(other);
                put("ls", other.during(() -> server.list(size, "ls")));
                Command end = new Command.EndSession(Origin.NONE);
                put("session_end", other.during(() -> bulk.apply(1, i -> end, Event.SessionEnded.class)));
                return other.hasItsLock();
            }
        }
    }

    private boolean measureRecordsAndSessions() throws IOException, InterruptedException {
        try (BenchServerProcess server = server("records")) {
            server.awaitGrant();
            try (LatencyProbeClient other = new LatencyProbeClient(server.url());
                    BulkCommandSession bulk = new BulkCommandSession(port)) {
                int sessions = size / LOCKS_PER_SESSION;
                SessionExpiryBenchmark many = new SessionExpiryBenchmark(port, server.url());
                many.open(sessions);
                put("sessions", other.during(() -> server.list(sessions, "sessions")));
                put("expiry", many.expire(Math.min(sessions, MAX_EXPIRING), other));
                bulk.apply(size, ScaleRun::write, Event.RecordPut.class);
                put("kv_list", other.during(() -> server.list(size, "kv", "list")));
                return other.hasItsLock();
            }
        }
    }

    private void measureListings() throws IOException, InterruptedException {
        ListingsBenchmark listings = new ListingsBenchmark(figures, http, size);
        Path own = Files.createDirectories(folder.resolve("listings"));
        try (BenchServerProcess server = new BenchServerProcess(program, own, port, listings.options(own))) {
            listings.measure(server);
        }
    }

    /** Makes the log longer, but not the state. */
    private void writeUntilSnapshot(BenchServerProcess server, BulkCommandSession bulk)
            throws IOException, InterruptedException {
        Command nothing = new Command.DeleteRecord(
                Origin.NONE, "x".repeat(EngineLimits.MAX_RECORD_KEY_LENGTH), -1, Optional.empty());
        while (!server.hasSnapshot()) {
            bulk.apply(COMMANDS_PER_WRITE, i -> nothing, Event.Reply.class);
            pause(PAUSE_MILLIS);
        }
    }

    /** The first requests load classes, or wait for the client to reconnect. */
    private void warmUp(LatencyProbeClient other) throws IOException, InterruptedException {
        other.during(() -> pause(1_000));
    }

    private void pause(int millis) throws InterruptedException {
        Thread.sleep(size < MIN_MEASURED ? 0 : millis);
    }

    private Command acquire(int number) {
        OwnerKey key = new OwnerKey(keys.nextLong(), keys.nextLong());
        return new Command.Acquire(Origin.NONE, "job-" + number, key, 1, 1, 0, Command.Waiting.NEVER);
    }

    private static Command write(int number) {
        return new Command.PutRecord(Origin.NONE, "key-" + number, Bytes.EMPTY, 0, -1, Optional.empty());
    }

    private void putStart(String name, double seconds, double emptySeconds) {
        figures.put(name + "_s", seconds).put(name + "_ratio", seconds / emptySeconds);
    }

    private void put(String name, LatencyProbeClient.WorkTimings times) {
        figures.put(name + "_s", times.seconds()).put(name + "_wait_s", times.maxWaitSeconds());
    }
}
