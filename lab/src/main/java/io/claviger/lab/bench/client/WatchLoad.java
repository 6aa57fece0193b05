package io.claviger.lab.bench.client;

import io.claviger.LockClient;
import io.claviger.lab.LiveHeapMeter;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Measures the time from the start of a write to the call of its last watcher, alternating with etcd, and the memory of
 * idle watchers.
 */
public final class WatchLoad {
    private static final long TIMEOUT_SECONDS = 60;
    private static final int IDLE_WATCHERS = 10_000;
    private static final int IDLE_CONNECTIONS = 100;

    /** Lets the service finish the previous write, so that each time is that of an idle service. */
    private static final long PAUSE_NANOS = 5_000_000;

    private final Supplier<WatchServiceAdapter> claviger;
    private final Supplier<WatchServiceAdapter> etcd;
    private final long serverPid;
    private final int rounds;
    private final long measureMillis;
    private final long warmupMillis;

    private WatchLoad(NameValueArguments given) {
        String uri = given.text("claviger");
        int port = Integer.parseInt(given.text("etcd"));
        claviger = () -> new WatchServiceAdapter.ClavigerWatchAdapter(LockClient.connect(uri));
        etcd = () -> new EtcdWatchAdapter(port);
        serverPid = given.number("server-pid", 0, 0, Long.MAX_VALUE);
        rounds = (int) given.number("rounds", 10, 1, 10_000);
        measureMillis = given.number("measure", 500, 1, 600_000);
        warmupMillis = TimeUnit.SECONDS.toMillis(given.number("warmup", 10, 0, 3_600));
        given.finish();
    }

    /** Prints the table. The exit status is 1 if a watcher has missed a write. */
    public static void main(String[] args) {
        Load.main(
                "WatchLoad",
                "WatchLoad claviger=URI etcd=PORT [server-pid=N] [rounds=10] [measure=MILLIS] [warmup=SECONDS]",
                () -> new WatchLoad(new NameValueArguments(args))::run);
    }

    private boolean run() throws IOException, InterruptedException {
        System.out.println(
                "watchers  connections  claviger ms: p50, p99  etcd ms: p50, p99  claviger / etcd: median [min..max] of the rounds");
        compare(1, 1);
        compare(1_000, 10);
        compare(1_000, 1_000);
        measureIdle();
        return true;
    }

    private void compare(int watchers, int connections) throws IOException, InterruptedException {
        WatcherGroup ours = new WatcherGroup(claviger, watchers, connections);
        WatcherGroup theirs = new WatcherGroup(etcd, watchers, connections);
        ours.measureWrites(warmupMillis, 0);
        theirs.measureWrites(warmupMillis, 0);
        List<Double> ourTimes = new ArrayList<>();
        List<Double> theirTimes = new ArrayList<>();
        List<Double> ratios = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            List<Double> our = ours.measureWrites(measureMillis, PAUSE_NANOS);
            List<Double> their = theirs.measureWrites(measureMillis, PAUSE_NANOS);
            ourTimes.addAll(our);
            theirTimes.addAll(their);
            ratios.add(percentile(our, 50) / percentile(their, 50));
        }
        System.out.printf(
                Locale.ROOT,
                "%8d  %11d  %14.2f %6.2f  %10.2f %6.2f  %.2f [%.2f..%.2f]%n",
                watchers,
                connections,
                percentile(ourTimes, 50),
                percentile(ourTimes, 99),
                percentile(theirTimes, 50),
                percentile(theirTimes, 99),
                percentile(ratios, 50),
                percentile(ratios, 0),
                percentile(ratios, 100));
    }

    private static double percentile(List<Double> values, int percent) {
        return values.stream().sorted().toList().get((values.size() - 1) * percent / 100);
    }

    private void measureIdle() throws IOException, InterruptedException {
        List<WatchServiceAdapter> clients =
                Stream.generate(claviger).limit(IDLE_CONNECTIONS).toList();
        long before = LiveHeapMeter.of(serverPid);
        Semaphore begun = new Semaphore(0);
        for (int i = 0; i < IDLE_WATCHERS; i++) {
            clients.get(i % IDLE_CONNECTIONS).watch("idle/" + i, begun::release, () -> {});
        }
        await(begun, IDLE_WATCHERS);
        long after = LiveHeapMeter.of(serverPid);
        System.out.printf(
                Locale.ROOT,
                "%d more idle watchers on %d connections: %d bytes each, %d MiB of live heap in all%n",
                IDLE_WATCHERS,
                IDLE_CONNECTIONS,
                (after - before) / IDLE_WATCHERS,
                after >> 20);
    }

    private static void await(Semaphore calls, int count) throws IOException, InterruptedException {
        if (!calls.tryAcquire(count, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IOException("a watcher was not called within " + TIMEOUT_SECONDS + " s");
        }
    }

    /** The watchers of one key, and its writer, which has a connection of its own. */
    private static final class WatcherGroup {
        private final WatchServiceAdapter writer;
        private final String key;
        private final AtomicLong calls = new AtomicLong();
        private final Semaphore allCalled = new Semaphore(0);
        private volatile long lastCallNanos;

        WatcherGroup(Supplier<WatchServiceAdapter> service, int watchers, int connections)
                throws IOException, InterruptedException {
            writer = service.get();
            key = "config/" + watchers + "/" + connections;
            List<WatchServiceAdapter> clients =
                    Stream.generate(service).limit(connections).toList();
            Semaphore begun = new Semaphore(0);
            for (int i = 0; i < watchers; i++) {
                clients.get(i % connections).watch(key, begun::release, () -> {
                    if (calls.incrementAndGet() % watchers == 0) {
                        lastCallNanos = System.nanoTime();
                        allCalled.release();
                    }
                });
            }
            await(begun, watchers);
        }

        /** Writes for a while, and returns the milliseconds of each write. */
        List<Double> measureWrites(long millis, long pauseNanos) throws IOException, InterruptedException {
            List<Double> times = new ArrayList<>();
            long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
            do {
                LockSupport.parkNanos(pauseNanos);
                long began = System.nanoTime();
                writer.put(key);
                await(allCalled, 1);
                times.add((lastCallNanos - began) / 1e6);
            } while (System.nanoTime() - end < 0);
            return times;
        }
    }
}
