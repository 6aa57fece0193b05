package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.SendTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Takes over a grant that was parked in the table by a hand-off. Runs on the client's {@link BackendEventLoop}; only
 * {@link #outcome} is thread-safe.
 */
final class HandOffAdopter {
    private final CompletableFuture<Lease> outcome = new CompletableFuture<>();
    private final DynamoBackend backend;
    private final LockQueue queue;
    private final LockItemLayout.ParsedHandOff handOff;
    private final long leaseNanos;
    private final long deadlineNanos;

    /** The versions that the grant may have: the ticket, and the version of each write that this adoption has sent. */
    private final List<String> versions = new ArrayList<>();

    private int failures;

    HandOffAdopter(DynamoBackend backend, LockQueue queue, LockItemLayout.ParsedHandOff handOff) {
        this.backend = backend;
        this.queue = queue;
        this.handOff = handOff;
        this.leaseNanos = backend.leaseNanos(handOff.options());
        this.deadlineNanos = backend.time().nanoTime() + backend.retryTimeoutNanos(leaseNanos);
        versions.add(handOff.ticket());
    }

    CompletableFuture<Lease> outcome() {
        return outcome;
    }

    /**
     * Starts the adoption. The first write assumes that the grant is the whole item. If the grant is one of several in
     * the item, or if its token is ahead of this clock, the refusal returns the item, and the next write follows that.
     */
    void begin() {
        queue.adoptionBegins();
        outcome.whenComplete((lease, failure) -> queue.adoptionEnds());
        send(new StoredGrant("", handOff.ticket(), 0, 1, 0, "", ""), 1, null);
    }

    private void send(StoredGrant parked, int capacity, @Nullable LockItemView lastView) {
        SendTime sent = SendTime.now(backend.time());
        DynamoLockClaim claim = backend.withLeaseEnd(new DynamoLockClaim(
                handOff.name(),
                parked.slot(),
                backend.firstVersion(handOff.name()),
                parked.permits(),
                capacity,
                leaseNanos,
                backend.settings().label(),
                "",
                parked.takenUntilMillis(),
                0));
        ConditionalItemWrite write =
                backend.layout().adopt(claim, new GrantReference(parked.slot(), versions), lastView);
        versions.add(claim.version());
        queue.scope().write(write, backend.callNanos(leaseNanos), result -> {
            if (result instanceof DynamoOutcome.Success success) {
                decide(claim, sent, backend.layout().view(success.item()), lastView);
            } else if (result instanceof DynamoOutcome.ConditionFailed refused) {
                decide(claim, sent, backend.layout().view(refused.item()), lastView);
            } else if (result instanceof DynamoOutcome.Failed failed) {
                failed(parked, capacity, lastView, failed);
            }
        });
    }

    private void decide(DynamoLockClaim claim, SendTime sent, LockItemView view, @Nullable LockItemView before) {
        Optional<StoredGrant> ownGrant = view.grantOf(claim);
        if (ownGrant.isPresent()) {
            if (backend.serviceClock().isTooEarly(claim)) {
                // Another client could remove the grant too soon, so this client adopts it once more.
                send(ownGrant.get(), view.capacity(), view);
            } else {
                adopted(claim, ownGrant.get(), sent);
            }
            return;
        }
        Optional<StoredGrant> parked = view.grants().stream()
                .filter(grant -> versions.contains(grant.version()))
                .findFirst();
        boolean hasChanged = before == null || !view.version().equals(before.version());
        if (parked.isPresent() && hasChanged && backend.time().nanoTime() - deadlineNanos < 0) {
            send(parked.get(), view.capacity(), view);
        } else {
            fail(notAdoptable());
        }
    }

    private RejectedException notAdoptable() {
        return new RejectedException("the handed-off lease on '" + handOff.name()
                + "' cannot be adopted: it was already adopted or released, or its time has passed");
    }

    private void adopted(DynamoLockClaim claim, StoredGrant grant, SendTime sent) {
        AcquireRequest request = new AcquireRequest(
                handOff.name(), claim.permits(), claim.capacity(), handOff.options(), Optional.empty());
        DynamoLockClaim held = claim.takenUntil(grant.takenUntilMillis());
        DynamoGrant lease = new DynamoGrant(queue, request, held, grant.token(), sent);
        queue.add(lease);
        if (lease.leftNanos() <= 0) {
            // This process was paused for so long that another client may hold the lock by now.
            lease.startRelease(0, false);
            fail(notAdoptable());
            return;
        }
        Optional<String> counterKey = backend.layout().counterKey(handOff.name());
        if (counterKey.isPresent()) {
            new FencingTokenAllocator(
                            backend, lease, claim, counterKey.get(), /* seen= */ 0, why -> onTokenAllocated(lease, why))
                    .begin();
        } else {
            deliver(lease);
        }
    }

    private void onTokenAllocated(DynamoGrant lease, Optional<ClavigerException> why) {
        if (why.isPresent()) {
            lease.startRelease(Math.max(0, lease.leftNanos()), false);
            fail(why.get());
        } else {
            deliver(lease);
        }
    }

    private void deliver(DynamoGrant grant) {
        Lease lease = grant.begin();
        if (!outcome.complete(lease)) {
            lease.close();
        }
    }

    private void failed(StoredGrant parked, int capacity, @Nullable LockItemView lastView, DynamoOutcome.Failed why) {
        long backoff = PollRateLimiter.backoffNanos(++failures, backend.random());
        if (why.effect() == DynamoOutcome.WriteEffect.HOPELESS) {
            fail(new RejectedException("'" + handOff.name() + "' cannot be adopted: " + why.message()));
        } else if (backend.time().nanoTime() + backoff - deadlineNanos < 0) {
            queue.scope().onLoopAfter(() -> send(parked, capacity, lastView), backoff);
        } else {
            fail(
                    why.effect() == DynamoOutcome.WriteEffect.PERHAPS_DONE
                            ? new IndeterminateException("the lease on '" + handOff.name()
                                    + "' was perhaps adopted, and then ends by itself: " + why.message())
                            : new UnavailableException(
                                    "'" + handOff.name() + "' could not be adopted: " + why.message()));
        }
    }

    private void fail(ClavigerException why) {
        outcome.completeExceptionally(why);
    }
}
