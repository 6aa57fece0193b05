package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.locks.PendingReleaseTracker.RemovalCause;
import java.util.function.Consumer;

/**
 * Sends a {@link LockQueue}'s requests to the table, one at a time. Each response updates the known state of the item and
 * of the pending releases. Used on the client's {@link BackendEventLoop} only.
 */
final class LockItemRequestSender {
    static final String NO_RESPONSE = "no response from the table yet";

    /** A response is overdue after 3 s, or after twice the time of the previous one. */
    private static final long OVERDUE_NANOS = 3_000_000_000L;

    private final DynamoBackend backend;
    private final CallScope scope;
    private final String name;
    private final LeaseExpiryTracker expiryTracker;
    private final PendingReleaseTracker releases;
    private final PollSchedule polls;
    private final Consumer<DynamoOutcome.Failed> onFailure;
    private final Runnable onEnd;
    private boolean busy;
    private long sentNanos;

    /** The time that the newest request may take before the table counts as cut off. */
    private long patienceNanos;

    private long leaseNanos;

    /** The number of the newest request. A response does not reflect events after its request was sent. */
    private long operations;

    private long lastCompletedOperation;

    /**
     * @param onFailure receives each failed request
     * @param onEnd runs when the next request can be sent
     */
    LockItemRequestSender(
            DynamoBackend backend,
            CallScope scope,
            String name,
            LeaseExpiryTracker expiryTracker,
            PendingReleaseTracker releases,
            PollSchedule polls,
            Consumer<DynamoOutcome.Failed> onFailure,
            Runnable onEnd) {
        this.backend = backend;
        this.scope = scope;
        this.name = name;
        this.expiryTracker = expiryTracker;
        this.releases = releases;
        this.polls = polls;
        this.onFailure = onFailure;
        this.onEnd = onEnd;
    }

    boolean isBusy() {
        return busy;
    }

    /** Returns why the table's state is not known: the last request failed, or its response is overdue. Empty = it is known. */
    String failureReason() {
        boolean overdue = busy && now() - sentNanos >= overdueNanos();
        return overdue && polls.failureReason().isEmpty() ? NO_RESPONSE : polls.failureReason();
    }

    long overdueNanos() {
        return Math.max(OVERDUE_NANOS, 2 * backend.responseNanos());
    }

    /** Returns the number of the newest request. */
    long operations() {
        return operations;
    }

    /** Whether a request with a higher number has a response. */
    boolean hasResponseSince(long operation) {
        return operation < lastCompletedOperation;
    }

    LockItemView viewAfter(DynamoOutcome outcome) {
        return backend.layout()
                .view(
                        outcome instanceof DynamoOutcome.Success success
                                ? success.item()
                                : ((DynamoOutcome.ConditionFailed) outcome).item());
    }

    /** Sends the pending releases, as many as fit into one write. */
    void sendReleases() {
        if (releases.isUnseenIn(lastView())) {
            read(this::giveUpIfPermanent);
            return;
        }
        GrantRemovalBatch batch = new GrantRemovalBatch();
        releases.addTo(batch);
        release(batch, outcome -> {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                giveUpIfPermanent(failed);
            }
        });
    }

    /** Removes grants by one write. */
    void release(GrantRemovalBatch batch, Consumer<DynamoOutcome> then) {
        releases.sent(batch);
        String version = backend.random().version();
        ConditionalItemWrite write = backend.layout().release(name, lastView(), batch.holdings(), version);
        send(write, callNanos(), (operation, outcome) -> {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                failed(failed);
            } else {
                LockItemView found = viewAfter(outcome);
                updateView(found, operation, found.version().equals(version) ? RemovalCause.WRITE : cause(outcome));
            }
            then.accept(outcome);
        });
    }

    private void giveUpIfPermanent(DynamoOutcome.Failed why) {
        if (why.cause() == DynamoOutcome.FailureCause.PERMANENT) {
            releases.giveUpAll();
        }
    }

    private LockItemView lastView() {
        LockItemView view = expiryTracker.view();
        return view == null ? LockItemView.ABSENT : view;
    }

    /** Updates the known state from a response, and completes the pending releases whose grants are removed. */
    void updateView(LockItemView view, long operation, RemovalCause cause) {
        expiryTracker.updateView(view, now());
        lastCompletedOperation = Math.max(lastCompletedOperation, operation);
        polls.succeeded(now());
        releases.settle(view, operation, cause, now());
    }

    static RemovalCause cause(DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
            return refused.repeated() ? RemovalCause.PERHAPS_COPY : RemovalCause.NONE;
        }
        return RemovalCause.WRITE;
    }

    void failed(DynamoOutcome.Failed why) {
        polls.failed(why.message(), now());
        if (why.cause() == DynamoOutcome.FailureCause.CONFLICT && lastView().kind() == LockItemView.ItemKind.SHARED) {
            polls.shortenBackoff(now());
        }
        onFailure.accept(why);
    }

    /** Receives the response to a request. */
    interface ResponseHandler {
        void onResponse(long operation, DynamoOutcome outcome);
    }

    void send(ConditionalItemWrite write, long timeoutNanos, ResponseHandler handler) {
        long operation = begin();
        scope.write(write, timeoutNanos, outcome -> finish(operation, outcome, handler));
    }

    /** Reads the item. */
    void read(Consumer<DynamoOutcome.Failed> onFailure) {
        long operation = begin();
        ResponseHandler handler = (number, outcome) -> {
            if (outcome instanceof DynamoOutcome.Success success) {
                updateView(backend.layout().view(success.item()), number, RemovalCause.NONE);
            } else if (outcome instanceof DynamoOutcome.Failed failed) {
                failed(failed);
                onFailure.accept(failed);
            }
        };
        scope.read(name, callNanos(), outcome -> finish(operation, outcome, handler));
    }

    private long callNanos() {
        return backend.callNanos(Math.max(leaseNanos, backend.settings().leaseNanos()));
    }

    /**
     * Records the lease of a request or grant. Reads and releases get the timeout of the newest one, if it is above the
     * default.
     */
    void recordLease(long nanos) {
        leaseNanos = nanos;
    }

    private long begin() {
        polls.sending(now());
        busy = true;
        sentNanos = now();
        patienceNanos = overdueNanos();
        return ++operations;
    }

    private void finish(long operation, DynamoOutcome outcome, ResponseHandler handler) {
        if (outcome instanceof DynamoOutcome.Failed failed
                ? failed.cause() != DynamoOutcome.FailureCause.CONFLICT
                : now() - sentNanos >= patienceNanos) {
            expiryTracker.cutOff(sentNanos, now());
        }
        try {
            // If the handler throws, its calls must fail before the next request is sent for them.
            scope.run(() -> handler.onResponse(operation, outcome));
        } finally {
            busy = false;
            onEnd.run();
        }
    }

    private long now() {
        return backend.time().nanoTime();
    }
}
