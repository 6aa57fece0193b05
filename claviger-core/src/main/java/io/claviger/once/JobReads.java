package io.claviger.once;

import io.claviger.Holder;
import io.claviger.LockClient;
import io.claviger.backend.ThrottledReads;
import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.spi.SystemTimeSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The reads of jobs. They work like those of the client, but are {@linkplain ThrottledReads retried if throttled}.
 *
 * <p>A read that only serves the check does not come here if a run waits for it (SPEC O12). Its retries would use up the time
 * limit of the lock or of a function, often after the attempt has been counted.
 */
final class JobReads {
    private JobReads() {}

    static Optional<Entry> get(LockClient client, String key) {
        return ThrottledReads.retry(
                SystemTimeSource.INSTANCE, () -> client.keyValues().get(key));
    }

    static CompletableFuture<Optional<Entry>> getAsync(LockClient client, String key) {
        return ThrottledReads.retryAsync(
                client.backend(), () -> client.keyValues().getAsync(key));
    }

    static boolean exists(LockClient client, String key) {
        return ThrottledReads.retry(
                SystemTimeSource.INSTANCE, () -> client.keyValues().exists(key));
    }

    static CompletableFuture<Boolean> existsAsync(LockClient client, String key) {
        return ThrottledReads.retryAsync(
                client.backend(), () -> client.keyValues().existsAsync(key));
    }

    static Iterable<Entry> entries(LockClient client, String prefix, ListOptions pages) {
        return ThrottledReads.retryPages(
                SystemTimeSource.INSTANCE, client.keyValues().entries(prefix, pages));
    }

    static List<Holder> holders(LockClient client, String name) {
        return ThrottledReads.retry(SystemTimeSource.INSTANCE, () -> client.holders(name));
    }
}
