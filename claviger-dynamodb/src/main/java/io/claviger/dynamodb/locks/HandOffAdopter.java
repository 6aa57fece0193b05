package io.claviger.dynamodb.locks;

import io.claviger.ClavigerException;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.items.DynamoLockClaim;
import io.claviger.dynamodb.items.GrantReference;
import io.claviger.dynamodb.items.LockItemLayout;
import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.StoredGrant;
import io.claviger.dynamodb.items.LockItemView;
import io.claviger.dynamodb.items.ConditionalItemWrite;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.SendTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Takes over a grant that was parked in the table by a hand-off. Runs on the client's {@link Loop}; only
 * {@link #outcome} is thread-safe.
 */
final class HandOffAdopter {
    private final CompletableFuture<Lease> outcome = new CompletableFuture<>();
    private final DynamoBackend backend;
    private final LockQueue queue;
    private final LockItemLayout.ParsedHandOff handOff;
    private final long leaseNanos;
    private final long giveUpNanos;

    /** The versions that the grant may have: the ticket, and the version of each write that this adoption has sent. */
    private final List<String> versions = new ArrayList<>();

    private int failures;

    HandOffAdopter(DynamoBackend backend, LockQueue queue, LockItemLayout.ParsedHandOff handOff) {
        this.backend = backend;
        this.queue = queue;
        this.handOff = handOff;
        this.leaseNanos = backend.leaseNanos(handOff.options());
        this.giveUpNanos = backend.time().nanoTime() + backend.patienceNanos(leaseNanos);
        versions.add(handOff.ticket());
    }

    CompletableFuture<Lease> outcome() {
        return outcome;
    }

    /**
     * Starts the adoption. The first write assumes that the grant is the whole item. If the grant is one of several in
     * the item, the refusal returns the item, and the next write uses the right slot.
     */
    void begin() {
        queue.adoptionBegins();
        outcome.whenComplete((lease, failure) -> queue.adoptionEnds());
        send(new StoredGrant("", handOff.ticket(), 0, 1, 0, "", ""), 1, null);
    }

    private void send(StoredGrant parked, int capacity, @Nullable LockItemView seen) {
        SendTime sent = SendTime.now(backend.time());
        DynamoLockClaim claim = backend.timed(new DynamoLockClaim(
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
        ConditionalItemWrite write = backend.layout().adopt(claim, new GrantReference(parked.slot(), versions), seen);
        versions.add(claim.version());
        backend.write(write, backend.callNanos(leaseNanos), answer -> {
            if (answer instanceof DynamoOutcome.Success done) {
                decide(claim, sent, backend.layout().view(done.item()), seen);
            } else if (answer instanceof DynamoOutcome.ConditionFailed refused) {
                decide(claim, sent, backend.layout().view(refused.item()), seen);
            } else if (answer instanceof DynamoOutcome.Failed failed) {
                failed(parked, capacity, seen, failed);
            }
        });
    }

    private void decide(DynamoLockClaim claim, SendTime sent, LockItemView view, @Nullable LockItemView before) {
        Optional<StoredGrant> mine = view.grantOf(claim);
        if (mine.isPresent()) {
            if (backend.service().isTooEarly(claim)) {
                // Another client could take the grant away too soon, so this client adopts it once more.
                send(mine.get(), view.capacity(), view);
            } else {
                adopted(claim, mine.get(), sent);
            }
            return;
        }
        Optional<StoredGrant> parked = view.grants().stream()
                .filter(grant -> !grant.slot().isEmpty() && versions.contains(grant.version()))
                .findFirst();
        boolean isNews = before == null || !view.version().equals(before.version());
        if (parked.isPresent() && isNews && backend.time().nanoTime() - giveUpNanos < 0) {
            send(parked.get(), view.capacity(), view);
        } else {
            fail(vain());
        }
    }

    private RejectedException vain() {
        return new RejectedException("the handed-off lease on '" + handOff.name()
                + "' cannot be adopted: somebody else adopted it, or its time has passed");
    }

    private void adopted(DynamoLockClaim claim, StoredGrant grant, SendTime sent) {
        AcquireRequest asked = new AcquireRequest(
                handOff.name(), claim.permits(), claim.capacity(), handOff.options(), Optional.empty());
        DynamoLockClaim held = claim.takenUntil(grant.takenUntilMillis());
        DynamoGrant lease = new DynamoGrant(queue, asked, held, grant.token(), sent);
        queue.add(lease);
        if (lease.leftNanos() <= 0) {
            // This process was paused for so long that another client may hold the lock by now.
            lease.giveBack(0, false);
            fail(vain());
            return;
        }
        Optional<String> tokens = backend.layout().counterKey(handOff.name());
        if (tokens.isPresent()) {
            new TokenDraw(backend, lease, tokens.get(), why -> numbered(lease, why)).begin();
        } else {
            deliver(lease);
        }
    }

    private void numbered(DynamoGrant lease, Optional<ClavigerException> why) {
        if (why.isPresent()) {
            lease.giveBack(Math.max(0, lease.leftNanos()), false);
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

    private void failed(StoredGrant parked, int capacity, @Nullable LockItemView seen, DynamoOutcome.Failed why) {
        long pause = PollBudget.pauseNanos(++failures, backend.random());
        if (why.effect() == DynamoOutcome.WriteEffect.HOPELESS) {
            fail(new RejectedException("'" + handOff.name() + "' cannot be adopted: " + why.message()));
        } else if (backend.time().nanoTime() + pause - giveUpNanos < 0) {
            backend.onLoopAfter(() -> send(parked, capacity, seen), pause);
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
