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

    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final DynamoBackend backend;
    private final String prefix;
    private final Consumer<DynamoItem> each;

    private TableScan(DynamoBackend backend, String prefix, Consumer<DynamoItem> each) {
        this.backend = backend;
        this.prefix = prefix;
        this.each = each;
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
                .thenAcceptAsync(this::onResponse, backend::onLoop)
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

    private void onResponse(DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.Failed failed) {
            throw ReadFailureConverter.toException(SUBJECT, failed);
        }
        DynamoOutcome.ItemPage page = (DynamoOutcome.ItemPage) outcome;
        page.items().forEach(each);
        // DynamoDB filters after it has read a page, so an empty page need not be the last.
        page.next().ifPresentOrElse(this::readAfter, () -> done.complete(null));
    }
}
