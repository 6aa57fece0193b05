package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.locks.ReturnedGrants.Cause;
import java.util.function.Consumer;

/**
 * Sends a {@link LockQueue}'s requests to the table, one at a time. Each response updates the known state of the item and
 * of the grants that are given back. Used on the client's {@link Loop} only.
 */
final class Exchange {
    /** A response is overdue after 3 s, or after twice the time of the previous one. */
    private static final long OVERDUE_NANOS = 3_000_000_000L;

    private final DynamoBackend backend;
    private final String name;
    private final LeaseObserver observed;
    private final ReturnedGrants returned;
    private final PollSchedule polls;
    private final Consumer<DynamoOutcome.Failed> onFailure;
    private final Runnable onEnd;
    private boolean busy;
    private long sentNanos;
    private long leaseNanos;

    /** The number of the newest request. A response says nothing about events after its request was sent. */
    private long operations;

    private long answeredOperation;

    /**
     * @param onFailure receives each failed request
     * @param onEnd runs when the next request can be sent
     */
    Exchange(
            DynamoBackend backend,
            String name,
            LeaseObserver observed,
            ReturnedGrants returned,
            PollSchedule polls,
            Consumer<DynamoOutcome.Failed> onFailure,
            Runnable onEnd) {
        this.backend = backend;
        this.name = name;
        this.observed = observed;
        this.returned = returned;
        this.polls = polls;
        this.onFailure = onFailure;
        this.onEnd = onEnd;
    }

    boolean isBusy() {
        return busy;
    }

    /** Returns why the table's state is not known: the last request failed, or its response is overdue. Empty = it is known. */
    String trouble() {
        boolean overdue = busy && now() - sentNanos >= Math.max(OVERDUE_NANOS, 2 * backend.responseNanos());
        return overdue && polls.trouble().isEmpty() ? "no response from the table yet" : polls.trouble();
    }

    /** Returns the number of the newest request. */
    long operations() {
        return operations;
    }

    /** Whether a request with a higher number was answered. */
    boolean hasAnsweredSince(long operation) {
        return operation < answeredOperation;
    }

    LockItemView viewAfter(DynamoOutcome outcome) {
        return backend.layout()
                .view(outcome instanceof DynamoOutcome.Success done ? done.item() : ((DynamoOutcome.ConditionFailed) outcome).item());
    }

    /** Gives back the returned grants, as many as fit into one write. */
    void giveBack() {
        if (returned.isUnseenIn(seen())) {
            read(this::giveUpIfHopeless);
            return;
        }
        Batch taken = new Batch();
        returned.addTo(taken);
        release(taken, outcome -> {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                giveUpIfHopeless(failed);
            }
        });
    }

    /** Takes grants away by one write. */
    void release(Batch taken, Consumer<DynamoOutcome> then) {
        returned.sent(taken);
        String version = backend.random().version();
        ConditionalItemWrite write = backend.layout().release(name, seen(), taken.holdings(), version);
        send(write, callNanos(), (operation, outcome) -> {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                failed(failed);
            } else {
                LockItemView found = viewAfter(outcome);
                see(found, operation, found.version().equals(version) ? Cause.WRITE : cause(outcome));
            }
            then.accept(outcome);
        });
    }

    private void giveUpIfHopeless(DynamoOutcome.Failed why) {
        if (why.cause() == DynamoOutcome.FailureCause.PERMANENT) {
            returned.giveUpAll();
        }
    }

    private LockItemView seen() {
        LockItemView view = observed.view();
        return view == null ? LockItemView.ABSENT : view;
    }

    /** Updates the known state from a response, and completes the returned grants that are gone. */
    void see(LockItemView view, long operation, Cause cause) {
        observed.see(view, now());
        answeredOperation = Math.max(answeredOperation, operation);
        polls.answered(now());
        returned.settle(view, operation, cause, now());
    }

    static Cause cause(DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
            return refused.repeated() ? Cause.PERHAPS_COPY : Cause.NONE;
        }
        return Cause.WRITE;
    }

    void failed(DynamoOutcome.Failed why) {
        polls.failed(why.message(), now());
        onFailure.accept(why);
    }

    /** Receives the response to a request. */
    interface Answer {
        void arrived(long operation, DynamoOutcome outcome);
    }

    void send(ConditionalItemWrite write, long timeoutNanos, Answer answer) {
        long operation = begin();
        backend.write(write, timeoutNanos, outcome -> finish(operation, outcome, answer));
    }

    /** Reads the item. */
    void read(Consumer<DynamoOutcome.Failed> onFailure) {
        long operation = begin();
        Answer answer = (number, outcome) -> {
            if (outcome instanceof DynamoOutcome.Success done) {
                see(backend.layout().view(done.item()), number, Cause.NONE);
            } else if (outcome instanceof DynamoOutcome.Failed failed) {
                failed(failed);
                onFailure.accept(failed);
            }
        };
        backend.read(name, callNanos(), outcome -> finish(operation, outcome, answer));
    }

    private long callNanos() {
        return backend.callNanos(Math.max(leaseNanos, backend.settings().leaseNanos()));
    }

    /** Notes the lease of a request or grant. Reads and releases get the timeout of the newest one, if it is above the default. */
    void leaseIs(long nanos) {
        leaseNanos = nanos;
    }

    private long begin() {
        polls.sending(now());
        busy = true;
        sentNanos = now();
        return ++operations;
    }

    private void finish(long operation, DynamoOutcome outcome, Answer answer) {
        try {
            answer.arrived(operation, outcome);
        } finally {
            busy = false;
            onEnd.run();
        }
    }

    private long now() {
        return backend.time().nanoTime();
    }
}
