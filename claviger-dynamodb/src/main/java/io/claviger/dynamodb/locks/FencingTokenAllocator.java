package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.NativeItemLayout;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Allocates the token of a grant from the token counter, a separate item. The token counts only if it arrives before the
 * grant's deadline. Until then no other client can take the lock, so every later holder allocates a greater token. A token
 * that is not used only leaves a gap. Used on the client's {@link BackendEventLoop} only.
 */
final class FencingTokenAllocator {
    private final DynamoBackend backend;
    private final DynamoGrant lease;
    private final DynamoLockClaim claim;
    private final String counterKey;
    private final Consumer<Optional<ClavigerException>> then;
    private final long beganNanos;
    private long seen;
    private int failures;
    private String failureReason = "it took too long";

    /**
     * Creates the allocator; {@link #begin} starts it.
     *
     * @param counterKey the key of the token counter
     * @param seen the last value of the counter that this client knows; 0 = none
     * @param then receives the reason why there is no token; empty = the lease has its token
     */
    FencingTokenAllocator(
            DynamoBackend backend,
            DynamoGrant lease,
            DynamoLockClaim claim,
            String counterKey,
            long seen,
            Consumer<Optional<ClavigerException>> then) {
        this.backend = backend;
        this.lease = lease;
        this.claim = claim;
        this.counterKey = counterKey;
        this.seen = seen;
        this.then = then;
        this.beganNanos = backend.time().nanoTime();
    }

    void begin() {
        if (lease.leftNanos() <= lease.leaseNanos() / 2) {
            then.accept(Optional.of(new UnavailableException(
                    "no token for '" + lease.name() + "', so its lock is released: " + failureReason)));
            return;
        }
        ConditionalItemWrite write = backend.layout().allocateToken(counterKey, claim, seen);
        lease.scope().write(write, backend.callNanos(lease.leaseNanos()), this::onResponse);
    }

    /** Returns why there is no token yet: a write has failed, or its response is overdue. Empty = neither. */
    String failureReason(long overdueNanos) {
        if (failures > 0) {
            return failureReason;
        }
        return backend.time().nanoTime() - beganNanos >= overdueNanos ? LockItemRequestSender.NO_RESPONSE : "";
    }

    private void onResponse(DynamoOutcome outcome) {
        Optional<DynamoItem> counter = allocatedCounter(outcome);
        if (counter.isPresent() && lease.leftNanos() > 0) {
            lease.setToken(counter.get().longValue(NativeItemLayout.TOKEN, 0));
            then.accept(Optional.empty());
        } else if (counter.isEmpty() && refusedValue(outcome) > seen) {
            // The counter is ahead of the clock.
            seen = refusedValue(outcome);
            begin();
        } else if (outcome instanceof DynamoOutcome.ConditionFailed && counter.isEmpty()) {
            then.accept(Optional.of(new RejectedException(
                    "the item '" + counterKey + "' is not one of tokens, so it is left alone. Lock another name")));
        } else if (outcome instanceof DynamoOutcome.Failed failed
                && failed.cause() == DynamoOutcome.FailureCause.PERMANENT) {
            then.accept(Optional.of(new RejectedException("no token for '" + lease.name() + "': " + failed.message())));
        } else {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                failureReason = failed.message();
            }
            lease.scope().onLoopAfter(this::begin, PollRateLimiter.backoffNanos(++failures, backend.random()));
        }
    }

    private static long refusedValue(DynamoOutcome outcome) {
        return outcome instanceof DynamoOutcome.ConditionFailed refused
                ? refused.item().orElse(DynamoItem.EMPTY).longValue(NativeItemLayout.TOKEN, 0)
                : 0;
    }

    /** Returns the token counter if this write or an earlier copy of it has allocated the newest token. */
    private Optional<DynamoItem> allocatedCounter(DynamoOutcome outcome) {
        if (outcome instanceof DynamoOutcome.ConditionFailed refused) {
            return refused.item().filter(counter -> lease.key().equals(counter.text(NativeItemLayout.KEY)));
        }
        return outcome instanceof DynamoOutcome.Success success ? success.item() : Optional.empty();
    }
}
