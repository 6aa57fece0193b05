package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Checks that a new client is granted a lock that no live client holds (L1, L3). */
final class FreeLock {
    private FreeLock() {}

    /**
     * Asks until the lock is granted, releases it, and returns its token.
     *
     * @param isAlive tells whether the server runs
     * @throws IOException if the lock is not granted in time
     */
    static long awaitGrant(String uri, String name, long seconds, BooleanSupplier isAlive)
            throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        String last = "it is taken";
        while (System.nanoTime() - end < 0) {
            if (!isAlive.getAsBoolean()) {
                throw new IOException("the server has ended by itself");
            }
            try (LockClient client = LockClient.connect(uri)) {
                Optional<Lease> lease = client.lock(name).tryAcquire();
                if (lease.isPresent()) {
                    lease.get().release();
                    return lease.get().token().value();
                }
            } catch (ClavigerException unavailable) {
                last = unavailable.toString();
            }
            Thread.sleep(50);
        }
        throw new IOException("L1: the free lock '" + name + "' was not granted for " + seconds + " s: " + last);
    }
}
