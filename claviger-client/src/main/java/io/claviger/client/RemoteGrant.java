package io.claviger.client;

import io.claviger.IndeterminateException;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.backend.DelayableRelease;
import io.claviger.backend.EncodedHandOff;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.client.PendingRequest.FailureCause;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.BackendLease;
import io.claviger.spi.Grant;
import io.claviger.spi.SendTime;
import io.claviger.spi.Validity;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/** The client's side of a grant that a server has made. It renews, releases and hands off the grant. */
final class RemoteGrant implements Grant, ClaimHandle, DelayableRelease {
    private final ClaimContext context;
    private final RequestSender sender;
    private final long number;
    private final AcquireRequest request;
    private final LeaseValidityTracker validity;
    private final OwnerKey key;
    private final BackendLease lease;

    RemoteGrant(
            ClaimContext context,
            long number,
            AcquireRequest request,
            LeaseValidityTracker validity,
            OwnerKey key,
            long token) {
        this.context = context;
        this.sender = context.sender();
        this.number = number;
        this.request = request;
        this.validity = validity;
        this.key = key;
        this.lease = new BackendLease(context.backend(), this, request.name(), token, request.isExclusive());
    }

    /** Returns the caller's lease, and starts to watch its validity. Called after this grant was registered under its key. */
    BackendLease begin() {
        lease.watch();
        if (context.claims().isClosed()) {
            // The thread that closed the client may have missed this grant, if it was not registered yet.
            clientClosed();
        }
        return lease;
    }

    // ------------------------------------------------------------------------------------------ events of the session

    @Override
    public long number() {
        return number;
    }

    @Override
    public boolean isHeld() {
        return lease.isHeld();
    }

    @Override
    public void lose(LossReason reason) {
        lease.lose(reason);
    }

    @Override
    public void sessionEnded(LossReason reason) {
        lease.lose(reason);
    }

    @Override
    public void clientClosed() {
        lease.lose(LossReason.CLIENT_CLOSED);
    }

    // ------------------------------------------------------------------------------------------ for the lease

    @Override
    public String key() {
        return key.text();
    }

    @Override
    public boolean isManual() {
        return request.isManual();
    }

    @Override
    public long leaseNanos() {
        return validity.leaseNanos();
    }

    @Override
    public long leftNanos() {
        return validity.leftNanos();
    }

    @Override
    public LossReason overdueReason() {
        return validity.overdueReason();
    }

    @Override
    public CompletableFuture<Boolean> renew(long leaseNanos) {
        // The validity ends with the lease or the session, whichever ends first. So both are renewed.
        sender.heartbeat();
        if (leaseNanos != 0) {
            validity.renewing(leaseNanos);
            lease.watch();
        }
        return submit("renewed", new Command.Renew(Origin.NONE, key, leaseNanos), (event, sent) -> {
            if (event instanceof Event.Renewed renewed) {
                validity.renewed(sent, renewed.leaseNanos());
                return true;
            }
            return false;
        });
    }

    @Override
    public CompletableFuture<Boolean> release(boolean unused, Optional<LossReason> lost) {
        if (lost.isPresent() && unused) {
            // The minimum time may still be running at the server.
            sender.releaseUnused(key);
        } else if (lost.isEmpty() || lost.get() == LossReason.REVOKED) {
            // The server waits for the release of a revoked grant.
            return submit(
                    "released",
                    new Command.Release(Origin.NONE, key, unused),
                    (event, sent) -> event instanceof Event.Released);
        }
        return CompletableFuture.completedFuture(false);
    }

    @Override
    public CompletableFuture<Optional<String>> handOff(Duration adoptable) {
        EncodedHandOff text = new EncodedHandOff(request.name(), OwnerKeyGenerator.next(), request.options());
        Command command = new Command.HandOff(Origin.NONE, key, text.ticket(), adoptable.toNanos());
        CompletableFuture<Optional<String>> done = submit("handed off", command, (event, sent) -> {
            if (event instanceof Event.HandedOff) {
                return Optional.of(text.encode());
            }
            if (event instanceof Event.Rejected rejected && rejected.reason() != Rejection.UNKNOWN_SESSION) {
                throw new LeaseLostException(
                        request.name(),
                        LossReason.RELEASED,
                        "the hand-off was refused: " + EngineErrorTranslator.describe(rejected));
            }
            return Optional.empty();
        });
        return done.whenComplete((handedOff, failure) -> {
            // The holder has stopped, and the server may refuse the hand-off, also after the caller has given up.
            // If an administrator has revoked the grant, this release confirms it. After a hand-off, it does nothing.
            if (failure != null || handedOff.isEmpty()) {
                releaseAfterLoss();
            }
        });
    }

    @Override
    public void delayReleaseAfterLoss(CompletionStage<?> write) {
        context.claims().keepUntil(key, write);
    }

    /** If only the validity has ended, the server gets a release after the grant could have expired there. */
    @Override
    public void ended(boolean overdue) {
        context.claims().unregister(key);
        validity.end();
        // Without heartbeats, a manual lease ends at the server by itself.
        if (overdue && !request.isManual()) {
            long length = validity.leaseNanos();
            long maxNanos = length == 0 ? context.settings().sessionTtl().toNanos() : length;
            context.time()
                    .schedule(() -> lease.releaseAfterLoss(this::releaseAfterLoss), Validity.marginNanos(maxNanos));
        }
    }

    /**
     * Notifies the server that this client does not hold the grant any more. The server may have renewed it by a
     * heartbeat whose response was lost.
     */
    private void releaseAfterLoss() {
        sender.submit(new Command.Release(Origin.NONE, key), PendingRequest.IGNORED);
    }

    @Override
    public <T> CompletableFuture<T> newFuture() {
        return sender.newFuture();
    }

    @Override
    public boolean isOnLoop() {
        return context.connector().isOnLoop();
    }

    /**
     * Sends a command for this grant.
     *
     * @param action what the command does to the lease, for the message of a missing response
     * @param result makes the result from the response and the time at which the command was sent
     */
    private <T> CompletableFuture<T> submit(String action, Command command, BiFunction<Event, SendTime, T> result) {
        CompletableFuture<T> done = new CompletableFuture<>();
        sender.submit(command, new PendingRequest.ReplyHandler() {
            @Override
            public void onResponse(Event event, SendTime sent) {
                try {
                    done.complete(result.apply(event, sent));
                } catch (LeaseLostException lost) {
                    done.completeExceptionally(lost);
                }
            }

            @Override
            public void onFailure(PendingRequest.Failure failure) {
                done.completeExceptionally(
                        failure.cause() == FailureCause.CLOSED
                                ? new LeaseLostException(request.name(), LossReason.CLIENT_CLOSED)
                                : new IndeterminateException("the lease on '" + request.name() + "' was perhaps "
                                        + action + ": " + failure.message()));
            }
        });
        return done;
    }
}
