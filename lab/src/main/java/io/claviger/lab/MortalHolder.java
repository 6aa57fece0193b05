package io.claviger.lab;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.lab.bench.client.HolderDeath;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Holds a lock until it is killed, and constantly checks whether it may continue. If it has lost the lock, it prints a report. {@link
 * HolderDeath} starts, stops and kills this program.
 */
public final class MortalHolder {
    /** The first word of the line that reports that the lock is held. */
    public static final String HELD = "held";

    /** The first word of the last line. */
    public static final String LOST = "lost";

    private static final long STEP_MILLIS = 1;
    private static final long LISTENER_TIMEOUT_SECONDS = 10;

    private MortalHolder() {}

    /** Holds the lock. Ends by itself only if the lease was lost. */
    public static void main(String[] args) {
        Load.main("MortalHolder", HolderOptions.USAGE, () -> {
            HolderOptions options = HolderOptions.parse(args);
            return () -> {
                try (LockClient client = LockClient.connect(options.at())) {
                    return hold(client, options);
                }
            };
        });
    }

    private static boolean hold(LockClient client, HolderOptions options) throws InterruptedException {
        LockOptions lockOptions = options.leaseMillis() == 0
                ? LockOptions.DEFAULT
                : LockOptions.lease(Duration.ofMillis(options.leaseMillis()));
        Lease lease = client.lock(options.name(), lockOptions).acquire();
        CountDownLatch notified = new CountDownLatch(1);
        AtomicReference<String> reason = new AtomicReference<>("none");
        lease.onLost(why -> {
            reason.set(why.name());
            notified.countDown();
        });
        System.out.println(HELD + " token=" + lease.token().value());
        long returned = returnsAfterAPause(lease, options.leaseMillis());
        boolean before = notified.getCount() == 0;
        boolean seen = notified.await(LISTENER_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        System.out.println(LOST + " returned_after_pause=" + returned + " told_before=" + before + " told=" + seen
                + " reason=" + reason.get());
        return returned == 0 && seen;
    }

    /**
     * Calls {@code checkpoint()} until it throws. Returns how often it succeeded although this process had just been stopped for longer
     * than its lease. Pauses are detected before each call, so a pause during the call itself does not count.
     */
    private static long returnsAfterAPause(Lease lease, long leaseMillis) throws InterruptedException {
        long leaseNanos = leaseMillis == 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(leaseMillis);
        boolean paused = false;
        long returned = 0;
        long last = System.nanoTime();
        while (true) {
            long now = System.nanoTime();
            paused |= now - last > leaseNanos;
            last = now;
            try {
                lease.checkpoint();
            } catch (LeaseLostException lost) {
                return returned;
            }
            returned += paused ? 1 : 0;
            Thread.sleep(STEP_MILLIS);
        }
    }
}
