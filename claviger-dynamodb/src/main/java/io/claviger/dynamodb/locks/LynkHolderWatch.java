package io.claviger.dynamodb.locks;

import io.claviger.backend.ThrottledReads;
import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.LynkItemLayout;
import io.claviger.dynamodb.items.StoredGrant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Finds out whether one of lynk's own clients has crashed. Its item does not say when its lease ends, so only a client that
 * sees the item unchanged for a whole lease may take the lock over. A single try cannot do that.
 */
public final class LynkHolderWatch {
    /** Each read is billed. */
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final DynamoBackend backend;

    public LynkHolderWatch(DynamoBackend backend) {
        this.backend = backend;
    }

    /**
     * Watches the first of some names that is taken, after this client has tried to acquire them. <b>Blocks</b> for its
     * holder's lease at most.
     *
     * @param names in the order in which they are locked
     * @return whether the holder is a client of lynk that has neither renewed nor released the lock, so that the next try
     *     of this client takes it over
     */
    public boolean findsCrash(List<String> names) throws InterruptedException {
        if (backend.layout() instanceof LynkItemLayout) {
            for (String name : names) {
                Optional<StoredGrant> grant = read(name);
                if (grant.isPresent()) {
                    return grant.get().leaseEndsMillis() == 0 && staysUnchanged(name, grant.get());
                }
            }
        }
        return false;
    }

    private boolean staysUnchanged(String name, StoredGrant grant) throws InterruptedException {
        long start = backend.time().nanoTime();
        for (long left = grant.leaseNanos(); left > 0; ) {
            TimeUnit.NANOSECONDS.sleep(Math.min(left, POLL_NANOS));
            if (!read(name).equals(Optional.of(grant))) {
                return false;
            }
            left = grant.leaseNanos() - (backend.time().nanoTime() - start);
        }
        return true;
    }

    private Optional<StoredGrant> read(String name) {
        return ThrottledReads.retry(backend.time(), () -> readOnce(name));
    }

    private Optional<StoredGrant> readOnce(String name) {
        CompletableFuture<DynamoOutcome> read = new CompletableFuture<>();
        backend.send(table -> table.read(name, backend.queryNanos()), read::complete);
        DynamoOutcome outcome = UserCallbacks.join(read);
        if (outcome instanceof DynamoOutcome.Failed failed) {
            throw HoldersQuery.failure(name, failed, backend);
        }
        return backend.layout().view(((DynamoOutcome.Success) outcome).item()).grants().stream()
                .findFirst();
    }
}
