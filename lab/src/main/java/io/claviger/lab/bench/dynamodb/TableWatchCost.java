package io.claviger.lab.bench.dynamodb;

import io.claviger.LockChange;
import io.claviger.LockClient;
import io.claviger.Watch;
import io.claviger.dynamodb.DynamoConfig;
import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/** Measures the cost of one poll of a prefix watch, on a table whose locks were all released. */
public final class TableWatchCost {
    private static final String USAGE = "TableWatchCost at=URI table=NAME as=KIND [names=10000] [out=FILE]";

    private TableWatchCost() {}

    /** Runs the measurement. The exit status is 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("TableWatchCost", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            TableUnderTest target = TableUnderTest.read(given);
            long names = given.number("names", 10_000, 1, 1_000_000);
            String out = given.text("out", "");
            given.finish();
            return () -> measure(target, names, out);
        });
    }

    private static boolean measure(TableUnderTest target, long names, String out) throws IOException {
        target.create();
        DynamoCapacityMeter meter = new DynamoCapacityMeter();
        DynamoConfig config = target.config(meter).toBuilder()
                .prefixWatchInterval(Duration.ofDays(1))
                .build();
        try (LockClient client = config.connect()) {
            LongStream.range(0, names)
                    .parallel()
                    .forEach(i ->
                            client.lock("job/" + i).tryAcquire().orElseThrow().release());
            DynamoCapacityMeter.Reading before = meter.read();
            CompletableFuture<LockChange> snapshot = new CompletableFuture<>();
            try (Watch watch = client.watchPrefix("job/", snapshot::complete)) {
                CompletableFuture.anyOf(snapshot, watch.ended()).join();
            }
            DynamoCapacityMeter.Reading poll = meter.read().since(before);
            new BenchmarkResult()
                    .put("as", target.kind().word)
                    .put("names", names)
                    .put("requests_per_poll", poll.requests())
                    .put("read_units_per_poll", poll.readUnits())
                    .put(
                            "most_read_units_per_s",
                            poll.readUnits() * 1_000 / DynamoConfig.DEFAULT_PREFIX_WATCH_INTERVAL.toMillis())
                    .print(out);
        }
        return true;
    }
}
