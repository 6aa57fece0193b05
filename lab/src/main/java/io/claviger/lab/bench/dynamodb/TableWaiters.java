package io.claviger.lab.bench.dynamodb;

import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * Measures how often a lock passes from one thread to another within a process. The result is compared with the ideal: the hold time plus
 * two plain writes, one after the other, measured in the same run.
 */
public final class TableWaiters {
    private static final String USAGE =
            "TableWaiters at=URI table=NAME as=KIND [threads=16] [hold=50 (ms)] [seconds=10] [out=FILE]";
    private static final int PLAIN_WRITES = 400;
    private static final long TIMEOUT_SECONDS = 120;
    private static final String NAME = "waited-for";

    private final TableUnderTest target;
    private final long threads;
    private final long holdNanos;
    private final long nanos;
    private final AtomicBoolean stop = new AtomicBoolean();
    private final AtomicInteger inside = new AtomicInteger();
    private final AtomicLong violations = new AtomicLong();
    private final AtomicLong grants = new AtomicLong();

    private TableWaiters(TableUnderTest target, long threads, long holdMillis, long seconds) {
        this.target = target;
        this.threads = threads;
        this.holdNanos = TimeUnit.MILLISECONDS.toNanos(holdMillis);
        this.nanos = TimeUnit.SECONDS.toNanos(seconds);
    }

    /** Runs the measurement. The exit status is 1 if two threads held the lock at once, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("TableWaiters", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            TableWaiters waiters = new TableWaiters(
                    TableUnderTest.read(given),
                    given.number("threads", 16, 1, 1_000),
                    given.number("hold", 50, 0, 10_000),
                    given.number("seconds", 10, 1, 3_600));
            String out = given.text("out", "");
            given.finish();
            return () -> waiters.measure(out);
        });
    }

    private boolean measure(String out) throws IOException, InterruptedException, ExecutionException, TimeoutException {
        target.create();
        double writeNanos = plainWriteNanos();
        try (DynamoLockAdapter locks = target.open()) {
            // The first use of any client is slow.
            locks.acquire(NAME).release();
            List<CompletableFuture<Void>> workers = start(locks);
            LockSupport.parkNanos(nanos / 5);
            DynamoCapacityMeter.Reading before = locks.meter().read();
            long grantsBefore = grants.get();
            long began = System.nanoTime();
            LockSupport.parkNanos(nanos);
            double seconds = (System.nanoTime() - began) / 1e9;
            long handOffs = grants.get() - grantsBefore;
            DynamoCapacityMeter.Reading cost = locks.meter().read().since(before);
            stop.set(true);
            CompletableFuture.allOf(workers.toArray(CompletableFuture<?>[]::new))
                    .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            writeNanos = (writeNanos + plainWriteNanos()) / 2;
            double ideal = 1e9 / (holdNanos + 2 * writeNanos);
            new BenchmarkResult()
                    .put("as", target.kind().word)
                    .put("threads", threads)
                    .put("plain_write_us", writeNanos / 1e3)
                    .put("ideal_per_s", ideal)
                    .put("hand_overs_per_s", handOffs / seconds)
                    .put("percent_of_ideal", 100 * handOffs / seconds / ideal)
                    .put("requests_per_hand_over", (double) cost.requests() / handOffs)
                    .put("write_units_per_hand_over", cost.writeUnits() / handOffs)
                    .put("read_units_per_hand_over", cost.readUnits() / handOffs)
                    .put("violations", violations.get())
                    .print(out);
        }
        return violations.get() == 0;
    }

    private List<CompletableFuture<Void>> start(DynamoLockAdapter locks) {
        List<CompletableFuture<Void>> workers = new ArrayList<>();
        for (long i = 0; i < threads; i++) {
            CompletableFuture<Void> done = new CompletableFuture<>();
            Thread worker = new Thread(() -> work(locks, done), "worker-" + i);
            worker.setDaemon(true);
            worker.start();
            workers.add(done);
        }
        return workers;
    }

    private void work(DynamoLockAdapter locks, CompletableFuture<Void> done) {
        try {
            while (!stop.get()) {
                DynamoLockAdapter.HeldLock held = locks.acquire(NAME);
                if (inside.incrementAndGet() != 1) {
                    violations.incrementAndGet();
                }
                grants.incrementAndGet();
                hold();
                inside.decrementAndGet();
                held.release();
            }
            done.complete(null);
        } catch (InterruptedException | RuntimeException failed) {
            done.completeExceptionally(failed);
        }
    }

    private void hold() {
        long until = System.nanoTime() + holdNanos;
        for (long left = holdNanos; left > 0; left = until - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    /** Returns the median time of a plain write without a lock. */
    private double plainWriteNanos() {
        boolean sortKey = target.kind() == DynamoLockAdapter.LockClientKind.DYNALOCK
                || target.kind() == DynamoLockAdapter.LockClientKind.DYNALOCK_TOKEN_OFF;
        String key = target.kind() == DynamoLockAdapter.LockClientKind.AWSLABS ? "key" : "lockKey";
        AttributeValue plain = AttributeValue.fromS("plain-write");
        Map<String, AttributeValue> item = sortKey ? Map.of("id", plain, "name", plain) : Map.of(key, plain);
        long[] times = new long[PLAIN_WRITES];
        try (DynamoDbAsyncClient client = target.client(new DynamoCapacityMeter())) {
            for (int i = 0; i < PLAIN_WRITES; i++) {
                long began = System.nanoTime();
                client.updateItem(write -> write.tableName(target.table())
                                .key(item)
                                .updateExpression("SET n = :n")
                                .expressionAttributeValues(Map.of(":n", AttributeValue.fromN("1"))))
                        .join();
                times[i] = System.nanoTime() - began;
            }
        }
        Arrays.sort(times);
        return times[PLAIN_WRITES / 2];
    }
}
