package io.claviger.lab.bench.dynamodb;

import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * One of the two processes of {@link TableHandOff}, which acquire the same lock again and again. After each period in which it held the
 * lock, it prints {@code had ASKED GRANTED RELEASING}, with times of the machine's monotonic clock. At the end it prints {@code cost
 * REQUESTS WAITED_NANOS}, without the requests for acquiring and releasing.
 */
public final class TableContender {
    /** The first words of the lines that {@link TableHandOff} reads. */
    static final String HAD = "had";

    static final String COST = "cost";
    private static final String NAME = "contended";
    private static final long MIN_HOLD_MILLIS = 400;
    private static final long MAX_HOLD_MILLIS = 900;

    /** Longer than the other process needs to notice the release. */
    private static final long REST_MILLIS = 300;

    private TableContender() {}

    /** Runs for the given time. The exit status is 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("TableContender", "TableContender at=URI table=NAME as=KIND seconds=N seed=N", () -> {
            NameValueArguments given = new NameValueArguments(args);
            TableUnderTest target = TableUnderTest.read(given);
            long seconds = given.number("seconds", 20, 1, 3_600);
            long seed = given.number("seed", 1, 0, Long.MAX_VALUE);
            given.finish();
            return () -> contend(target, seconds, new Random(seed));
        });
    }

    private static boolean contend(TableUnderTest target, long seconds, Random random)
            throws IOException, InterruptedException {
        try (DynamoLockAdapter locks = target.open()) {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
            DynamoCapacityMeter.Reading before = locks.meter().read();
            long times = 0;
            long waited = 0;
            while (System.nanoTime() - end < 0) {
                long requestedNanos = System.nanoTime();
                DynamoLockAdapter.HeldLock held = locks.acquire(NAME);
                long granted = System.nanoTime();
                pause(random.nextLong(MIN_HOLD_MILLIS, MAX_HOLD_MILLIS));
                long releasing = System.nanoTime();
                held.release();
                System.out.println(HAD + " " + requestedNanos + " " + granted + " " + releasing);
                times++;
                waited += granted - requestedNanos;
                pause(REST_MILLIS);
            }
            long all = locks.meter().read().since(before).requests();
            long requests = all - times * target.kind().requestsPerCycle;
            System.out.println(COST + " " + requests + " " + waited);
        }
        return true;
    }

    private static void pause(long millis) {
        long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        for (long left = until - System.nanoTime(); left > 0; left = until - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
