package io.claviger.spi;

import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Page;
import io.claviger.kv.ReadConsistency;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The key-value store of one client. Thread-safe.
 *
 * <p>Every method returns at once. Keys, prefixes and options have been checked against the limits of
 * {@link io.claviger.kv.KeyValueStore}. A backend with lower limits throws an {@link IllegalArgumentException} that names
 * the limit and the actual value.
 *
 * <p>The futures complete with a value, or fail with a {@link io.claviger.ClavigerException} as described in
 * {@code KeyValueStore}. They may complete on a thread of the backend, so dependent stages must not block. Cancelling
 * them has no effect.
 */
public interface KeyValueBackend {

    /**
     * Writes a record, and checks its conditions in the same step (K2, K3). The write takes effect once, however often
     * the backend sends it (K4).
     *
     * @return the record as written; empty if the current version differs from {@link PutRequest#expectedVersion()}
     * @throws UnsupportedOperationException if the backend cannot check the guard
     */
    CompletableFuture<Optional<Entry>> put(PutRequest request);

    /**
     * Deletes a record, with the same guarantees as {@link #put}.
     *
     * @return whether a record was deleted
     * @throws UnsupportedOperationException if the backend cannot check the guard
     */
    CompletableFuture<Boolean> delete(DeleteRequest request);

    /** Reads a record. Expired records count as absent, even before they are deleted. */
    CompletableFuture<Optional<Entry>> get(String key, ReadConsistency consistency);

    /** Returns whether a record exists. Backends can override this method if they need not read the value. */
    default CompletableFuture<Boolean> exists(String key, ReadConsistency consistency) {
        return get(key, consistency).thenApply(Optional::isPresent);
    }

    /**
     * Reads a page of records, in the order of the code points of their keys. The page may have fewer records than the
     * limit, but repeated calls always reach the last record.
     */
    CompletableFuture<Page> list(String prefix, ListOptions options);

    /**
     * Returns whether each listing reads all stored data, whatever its prefix. Claviger then lists records only at the
     * user's request. For example, the first start of a job does not search for runs of releases without summaries.
     */
    default boolean listsByScanning() {
        return false;
    }

    /**
     * Like {@link #list}, for a caller that reads all pages. The page may have more records than the limit, so that a
     * backend that {@linkplain #listsByScanning scans} need not do so again for each page.
     */
    default CompletableFuture<Page> listForIteration(String prefix, ListOptions options) {
        return list(prefix, options);
    }
}
