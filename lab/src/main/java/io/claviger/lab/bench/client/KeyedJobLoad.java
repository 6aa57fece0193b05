package io.claviger.lab.bench.client;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.mysql.MySqlConfig;
import io.claviger.postgresql.PostgresConfig;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Runs the threads of a web application, which make calls with new keys through one client and a pool of 10 connections.
 * Each line of the input is {@code KIND LOCKS_URL DATA_URL DISTANCE_MS THREADS MILLIS}, and gets a line of JSON.
 *
 * <p>A thread pauses for up to two round trips before each call, so that the threads do not move in step. Beside several
 * threads of jobs, another one times a plain acquire.
 */
public final class KeyedJobLoad implements AutoCloseable {
    private static final long PROBE_INTERVAL_MILLIS = 100;

    private interface Call {
        void run(String key) throws Exception;
    }

    private final int distanceMillis;
    private final HikariDataSource pool;

    /** A client keeps connections of its pool, which the baselines must not lack. */
    private final HikariDataSource baselinePool;

    private final LockClient client;
    private final Map<String, Call> calls = new HashMap<>();

    private KeyedJobLoad(String locks, String data, int distanceMillis) throws IOException {
        Duration distance = Duration.ofMillis(distanceMillis);
        String database = DelayingRelay.to(data, distance).uri();
        this.distanceMillis = distanceMillis;
        this.pool = fullPool(database);
        this.baselinePool = fullPool(database);
        if (!locks.equals(data)) {
            client = LockClient.connect(DelayingRelay.to(locks, distance).uri());
        } else {
            client = data.startsWith("jdbc:postgresql:")
                    ? PostgresConfig.of(pool).connect()
                    : MySqlConfig.of(pool).connect();
        }
    }

    private static HikariDataSource fullPool(String url) {
        System.setProperty("com.zaxxer.hikari.blockUntilFilled", "true");
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(url);
        config.setInitializationFailTimeout(Duration.ofMinutes(1).toMillis());
        return new HikariDataSource(config);
    }

    public static void main(String[] arguments) throws Exception {
        PrintStream results = System.out;
        System.setOut(System.err);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        String line = input.readLine();
        while (line != null) {
            List<String> target = words(line).subList(1, 4);
            try (KeyedJobLoad load = new KeyedJobLoad(target.get(0), target.get(1), Integer.parseInt(target.get(2)))) {
                for (; line != null && words(line).subList(1, 4).equals(target); line = input.readLine()) {
                    List<String> turn = words(line);
                    results.println(
                            load.measure(turn.get(0), Integer.parseInt(turn.get(4)), Long.parseLong(turn.get(5))));
                }
            }
        }
    }

    private static List<String> words(String line) {
        return List.of(line.split(" ", -1));
    }

    private Call callOf(String kind) {
        JdbcTemplate table = new JdbcTemplate(baselinePool);
        return switch (kind) {
            case "job" ->
                key -> client.once("invoice/" + key, key)
                        .keptFor(Duration.ofHours(1))
                        .call(attempt -> key);
            case "table" ->
                key -> {
                    table.update(BookingService.BEGIN_KEY, key);
                    table.update(BookingService.END_KEY, key);
                };
            case "idempotent" -> BookingService.start(pool, client)::book;
            case "by-hand" -> BookingService.start(baselinePool, client)::bookByHand;
            case "lock" -> key -> client.lock(key).acquire().release();
            default -> throw new IllegalArgumentException("unknown kind of call: " + kind);
        };
    }

    private String measure(String kind, int threads, long millis) throws InterruptedException, ExecutionException {
        Call call = calls.computeIfAbsent(kind, this::callOf);
        ExecutorService executor = Executors.newCachedThreadPool();
        try {
            long start = System.nanoTime();
            long end = start + millis * 1_000_000;
            Future<Double> acquire =
                    executor.submit(() -> kind.equals("job") && threads > 1 ? medianAcquireMillis(end) : 0);
            long count = 0;
            for (Future<Long> caller :
                    executor.invokeAll(Collections.<Callable<Long>>nCopies(threads, () -> repeat(call, end)))) {
                count += caller.get();
            }
            double rate = count * 1e9 / (System.nanoTime() - start);
            return String.format(Locale.ROOT, "{\"per_s\": %.2f, \"acquire_ms\": %.1f}", rate, acquire.get());
        } finally {
            executor.shutdownNow();
        }
    }

    private long repeat(Call call, long endNanos) throws Exception {
        long count = 0;
        for (; System.nanoTime() - endNanos < 0; count++) {
            Thread.sleep(ThreadLocalRandom.current().nextInt(2 * distanceMillis + 1));
            call.run(UUID.randomUUID().toString());
        }
        return count;
    }

    private double medianAcquireMillis(long endNanos) throws InterruptedException {
        List<Long> nanos = new ArrayList<>();
        do {
            Thread.sleep(PROBE_INTERVAL_MILLIS);
            long start = System.nanoTime();
            Lease lease = client.lock(UUID.randomUUID().toString()).acquire();
            nanos.add(System.nanoTime() - start);
            lease.release();
        } while (System.nanoTime() - endNanos < 0);
        Collections.sort(nanos);
        return nanos.get(nanos.size() / 2) / 1e6;
    }

    @Override
    public void close() {
        client.close();
        pool.close();
        baselinePool.close();
    }
}
