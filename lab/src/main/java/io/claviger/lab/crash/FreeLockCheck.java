package io.claviger.lab.crash;

import io.claviger.Lease;
import io.claviger.LockClient;
import java.io.IOException;

/** Checks that a new client is granted a lock that no live client holds (L1, L3). */
final class FreeLockCheck {
    private FreeLockCheck() {}

    /** Retries until the lock is granted, releases it, and returns its token. */
    static long awaitGrant(String uri, String name, Retrier retrier) throws IOException, InterruptedException {
        return retrier.get("the free lock '" + name + "' (L1)", () -> {
            try (LockClient client = LockClient.connect(uri);
                    Lease lease = client.lock(name).tryAcquire().orElseThrow(() -> new IOException("it is taken"))) {
                return lease.token().value();
            }
        });
    }
}
