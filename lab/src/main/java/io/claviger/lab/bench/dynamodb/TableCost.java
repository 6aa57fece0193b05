package io.claviger.lab.bench.dynamodb;

import io.claviger.lab.BenchmarkResult;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;

/**
 * Measures the cost of acquiring and releasing a lock without contention on a DynamoDB table: requests, capacity units
 * and time.
 */
public final class TableCost {
    private static final String USAGE = "TableCost at=URI table=NAME as=KIND [cycles=500] [warmup=200] [out=FILE]";

    private TableCost() {}

    /** Runs the measurement. The exit status is 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("TableCost", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            TableUnderTest target = TableUnderTest.read(given);
            long cycles = given.number("cycles", 500, 1, 1_000_000);
            long warmup = given.number("warmup", 200, 0, 1_000_000);
            String out = given.text("out", "");
            given.finish();
            return () -> measure(target, warmup, cycles, out);
        });
    }

    private static boolean measure(TableUnderTest target, long warmup, long cycles, String out)
            throws IOException, InterruptedException {
        target.create();
        try (DynamoLockAdapter locks = target.open()) {
            cycle(locks, warmup);
            DynamoCapacityMeter.Reading before = locks.meter().read();
            long began = System.nanoTime();
            cycle(locks, cycles);
            double micros = (System.nanoTime() - began) / 1e3 / cycles;
            DynamoCapacityMeter.Reading cost = locks.meter().read().since(before);
            new BenchmarkResult()
                    .put("as", target.kind().word)
                    .put("cycles", cycles)
                    .put("requests", (double) cost.requests() / cycles)
                    .put("write_units", cost.writeUnits() / cycles)
                    .put("read_units", cost.readUnits() / cycles)
                    .put("us", micros)
                    .print(out);
        }
        return true;
    }

    private static void cycle(DynamoLockAdapter locks, long times) throws InterruptedException {
        for (long i = 0; i < times; i++) {
            locks.acquire("cost").release();
        }
    }
}
