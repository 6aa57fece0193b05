package io.claviger.lab.bench.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.Pool;
import io.claviger.Watch;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.RecordChange;
import io.claviger.kv.Value;
import io.claviger.once.CalendarPeriod;
import io.claviger.once.JobRuns;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.StreamSupport;

/** The features of the Java client at a URL, for {@code lab/bench/features_driver.py}, which describes its input. */
public final class FeatureLoad {
    private static final int CONTENDERS = 4;
    private static final Value VALUE = Value.text("v".repeat(100));

    private interface Step {
        void run(int number) throws Exception;
    }

    private final LockClient client;
    private final KeyValueStore records;

    private FeatureLoad(LockClient client) {
        this.client = client;
        this.records = client.keyValues();
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        try (LockClient client = LockClient.connect(arguments[0])) {
            FeatureLoad load = new FeatureLoad(client);
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] words = line.split(" ", -1);
                load.run(words[0], Integer.parseInt(words[1]), words[2]);
                System.out.println("done");
            }
        }
    }

    private void run(String feature, int count, String name) throws Exception {
        switch (feature) {
            case "read" -> times(count, number -> expect(records.get(name).isEmpty()));
            case "lock" -> times(count, number -> client.runLocked(name + "/" + number, lease -> {}));
            case "held" -> held(count, name);
            case "contended" -> contended(count, name);
            case "limit" -> times(count, number -> client.runLocked(client.limit(name, 3), lease -> {}));
            case "pool" -> {
                Pool pool = client.pool(name, List.of("a", "b", "c"));
                times(count, number -> pool.acquire().release());
            }
            case "record" ->
                times(count, number -> {
                    records.put(name + "/" + number, VALUE);
                    expect(records.get(name + "/" + number).isPresent());
                });
            case "prepare-listing" -> times(count, number -> records.put(name + "/" + number, VALUE));
            case "listing" ->
                expect(StreamSupport.stream(records.entries(name + "/").spliterator(), false)
                                .count()
                        == count);
            case "watch" -> watch(count, name);
            case "job" ->
                times(count, number -> expect(client.once(name, "" + number).run(attempt -> {})));
            case "prepare-check" ->
                times(
                        count,
                        number -> client.oncePer("checked-" + number, CalendarPeriod.MONTH)
                                .run(attempt -> {}));
            case "check" -> expect(JobRuns.of(client).check(Instant.now()).size() == count);
            default -> throw new IllegalArgumentException("unknown feature " + feature);
        }
    }

    private void held(int count, String name) throws Exception {
        List<Lease> leases = new ArrayList<>();
        times(count, number -> leases.add(client.lock(name + "/" + number).acquire()));
        leases.forEach(Lease::release);
    }

    private void contended(int count, String name) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(CONTENDERS);
        Callable<Boolean> turn = () -> client.callLocked(name, Lease::isValid);
        for (Future<Boolean> ended : threads.invokeAll(Collections.nCopies(count, turn))) {
            expect(ended.get());
        }
        threads.shutdown();
    }

    private void watch(int count, String name) throws Exception {
        BlockingQueue<RecordChange> changes = new LinkedBlockingQueue<>();
        Watch watch = records.watchPrefix(name + "/", changes::add);
        changes.take();
        times(count, number -> records.put(name + "/" + number, VALUE));
        Set<String> seen = new HashSet<>();
        while (seen.size() < count) {
            RecordChange change = changes.take();
            if (change instanceof RecordChange.Snapshot all) {
                all.entries().stream().map(Entry::key).forEach(seen::add);
            } else if (change instanceof RecordChange.Put put) {
                seen.add(put.entry().key());
            }
        }
        watch.close();
    }

    private static void times(int count, Step step) throws Exception {
        for (int number = 0; number < count; number++) {
            step.run(number);
        }
    }

    private static void expect(boolean condition) {
        if (!condition) {
            throw new IllegalStateException("the feature has given a wrong result");
        }
    }
}
