package io.claviger.dynamodb.locks;

import io.claviger.RejectedException;
import io.claviger.backend.UserCallbacks;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoOutcome;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Reads a whole table once, one request at a time. Runs on the client's {@link BackendEventLoop}. */
public final class TableScan {
    private static final String SUBJECT = "the table could not be listed";

    /** How long a page is retried: 45 s. A scan can cause its own throttling, and a new one would start all over. */
    private static final long MAX_PAGE_NANOS = 45_000_000_000L;

    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final DynamoBackend backend;
    private final String prefix;
    private final Consumer<DynamoItem> each;
    private int failures;
    private long pageStartNanos;

    private TableScan(DynamoBackend backend, String prefix, Consumer<DynamoItem> each) {
        this.backend = backend;
        this.prefix = prefix;
        this.each = each;
        this.pageStartNanos = backend.time().nanoTime();
    }

    /** Passes on the items whose keys have a prefix, in any order. Returns at once. If the consumer throws, the scan fails. */
    public static CompletableFuture<Void> run(DynamoBackend backend, String prefix, Consumer<DynamoItem> each) {
        TableScan scan = new TableScan(backend, prefix, each);
        scan.readAfter("");
        return scan.done;
    }

    private void readAfter(String key) {
        CompletableFuture.completedFuture(key)
                .thenComposeAsync(this::request, backend::onLoop)
                .thenAcceptAsync(outcome -> onResponse(key, outcome), backend::onLoop)
                .whenComplete((read, failure) -> {
                    if (failure != null) {
                        done.completeExceptionally(UserCallbacks.cause(failure));
                    }
                });
    }

    private CompletableFuture<DynamoOutcome> request(String after) {
        if (backend.isClosed()) {
            throw new RejectedException("the client is closed");
        }
        return backend.scan(prefix, after);
    }

    private void onResponse(String after, DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.Failed failed) {
            if (failed.cause() == DynamoOutcome.FailureCause.PERMANENT
                    || backend.time().nanoTime() - pageStartNanos > MAX_PAGE_NANOS) {
                throw ReadFailureConverter.toException(SUBJECT, failed);
            }
            backend.time().schedule(() -> readAfter(after), PollRateLimiter.backoffNanos(++failures, backend.random()));
            return;
        }
        failures = 0;
        pageStartNanos = backend.time().nanoTime();
        DynamoOutcome.ItemPage page = (DynamoOutcome.ItemPage) outcome;
        page.items().forEach(each);
        // DynamoDB filters after it has read a page, so an empty page need not be the last.
        page.next().ifPresentOrElse(this::readAfter, () -> done.complete(null));
    }
}
