package io.claviger.client;

import io.claviger.IndeterminateException;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.backend.EncodedHandOff;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.client.PendingRequest.Cause;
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
import java.util.function.BiFunction;

/** A grant of the server. */
final class RemoteGrant implements Grant, ClaimHandle {
    private final ClaimContext context;
    private final Outbox outbox;
    private final long number;
    private final AcquireRequest request;
    private final LeaseTime leaseTime;
    private final OwnerKey key;
    private final BackendLease lease;

    RemoteGrant(
            ClaimContext context, long number, AcquireRequest request, LeaseTime leaseTime, OwnerKey key, long token) {
        this.context = context;
        this.outbox = context.outbox();
        this.number = number;
        this.request = request;
        this.leaseTime = leaseTime;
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
    public void sessionOver(LossReason reason) {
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
    public long leaseNanos() {
        return leaseTime.leaseNanos();
    }

    @Override
    public long leftNanos() {
        return leaseTime.leftNanos();
    }

    @Override
    public LossReason overdueReason() {
        return leaseTime.overdueReason();
    }

    @Override
    public CompletableFuture<Boolean> renew(long leaseNanos) {
        // The validity ends with the lease or the session, whichever ends first. So both are renewed.
        outbox.heartbeat();
        if (leaseNanos != 0) {
            leaseTime.renewing(leaseNanos);
            lease.watch();
        }
        return submit("renewed", new Command.Renew(Origin.NONE, key, leaseNanos), (event, sent) -> {
            if (event instanceof Event.Renewed renewed) {
                leaseTime.renewed(sent, renewed.leaseNanos());
                return true;
            }
            return false;
        });
    }

    @Override
    public CompletableFuture<Boolean> release(boolean unused, Optional<LossReason> lost) {
        if (lost.isPresent() && unused) {
            // The minimum time may still be running at the server.
            outbox.giveBack(key);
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
        EncodedHandOff text = new EncodedHandOff(request.name(), Keys.next(), request.options());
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
                releaseUnasked();
            }
        });
    }

    /** If only the validity has ended, the server gets a release after the grant could have expired there. */
    @Override
    public void ended(boolean overdue) {
        context.claims().forget(key);
        leaseTime.end();
        // Without heartbeats, a manual lease ends at the server by itself.
        if (overdue && !request.isManual()) {
            long length = leaseTime.leaseNanos();
            long longest = length == 0 ? context.settings().sessionTtl().toNanos() : length;
            context.time().schedule(this::releaseUnasked, Validity.marginNanos(longest));
        }
    }

    /**
     * Tells the server that this client does not hold the grant any more. The server may have renewed it by a heartbeat
     * whose response was lost.
     */
    private void releaseUnasked() {
        outbox.submit(new Command.Release(Origin.NONE, key), PendingRequest.IGNORED);
    }

    @Override
    public <T> CompletableFuture<T> newFuture() {
        return outbox.newFuture();
    }

    @Override
    public boolean isOnLoop() {
        return context.connector().isOnLoop();
    }

    /**
     * Sends a command for this grant.
     *
     * @param what what the command does to the lease, for the message of a missing response
     * @param result makes the result from the response and the time at which the command was sent
     */
    private <T> CompletableFuture<T> submit(String what, Command command, BiFunction<Event, SendTime, T> result) {
        CompletableFuture<T> done = new CompletableFuture<>();
        outbox.submit(command, new PendingRequest.CommandAnswer() {
            @Override
            public void answered(Event event, SendTime sent) {
                try {
                    done.complete(result.apply(event, sent));
                } catch (LeaseLostException lost) {
                    done.completeExceptionally(lost);
                }
            }

            @Override
            public void failed(PendingRequest.Failure failure) {
                done.completeExceptionally(
                        failure.cause() == Cause.CLOSED
                                ? new LeaseLostException(request.name(), LossReason.CLIENT_CLOSED)
                                : new IndeterminateException("the lease on '" + request.name() + "' was perhaps " + what
                                        + ": " + failure.message()));
            }
        });
        return done;
    }
}
