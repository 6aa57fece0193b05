package io.claviger.mysql;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.engine.ClaimLookupResult;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.OwnerKey;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A request for permits, or the adoption of a lease, until its caller has the outcome. It waits in the row's queue, and polls. */
final class RowRequest implements LaneMember {
    /** The holders and waiters of a name. Each of them enlarges the row, which every step reads and writes as a whole. */
    static final int MAX_CLAIMS = 1_000;

    /** How long a request outlasts its timeout while the step that withdraws it hangs: 1 s. */
    private static final long GRACE_NANOS = 1_000_000_000L;

    /** How long a waiter outlasts an outage, because a failover can take minutes: 10 min. */
    private static final long MAX_OUTAGE_NANOS = 600_000_000_000L;

    /** A lock that is taken again this soon after a read needs no other. Its first heartbeat comes that much earlier. */
    private static final long MAX_READ_AGE_NANOS = 50_000_000;

    /** How many grants may end before the response to their write arrives. */
    private static final int MAX_LATE_GRANTS = 3;

    private final CompletableFuture<Optional<Lease>> outcome = new CompletableFuture<>();
    private final RowContext context;
    private final TimeSource time;
    private final AcquireRequest request;
    private final Optional<OwnerKey> ticket;
    private final RowSession session;
    private final SendTime began;
    private final Outage.Retries retries;
    private final PollSchedule polls;
    private int lateGrants;

    /** The last time at which the request was in the queue, or found the pause; null before that. */
    private volatile @Nullable SendTime lastContact;

    /** Why the last step has failed; null after a success. */
    private volatile @Nullable Throwable failure;

    private volatile boolean hasUnconfirmedWrite;

    /** Whether the claim needs no withdrawal: it is not in the row, or belongs to a lease. */
    private volatile boolean isSettled;

    /** @param ticket that of a hand-off; empty for a new request */
    RowRequest(RowContext context, AcquireRequest request, Optional<OwnerKey> ticket) {
        this.context = context;
        this.time = context.time();
        this.request = request;
        this.ticket = ticket;
        this.session =
                new RowSession(context.settings(), time, request.options().atLeast());
        this.began = SendTime.now(time);
        this.retries = context.outage().retries();
        this.polls = new PollSchedule(request.leaseNanos());
    }

    CompletableFuture<Optional<Lease>> start() {
        try {
            context.lanes().add(request.name(), this);
        } catch (RejectedException refused) {
            return CompletableFuture.failedFuture(refused);
        }
        if (!request.isTry() && waitLeftNanos() < Long.MAX_VALUE - GRACE_NANOS) {
            TimeSource.Timer deadline = time.schedule(this::timeOut, waitLeftNanos() + GRACE_NANOS);
            outcome.whenComplete((lease, failed) -> deadline.cancel());
        }
        outcome.whenComplete((lease, failed) -> {
            if (!isSettled) {
                var unused = RowRelease.release(context, request.name(), session, /* isUnused= */ true);
            }
        });
        return outcome;
    }

    @Override
    public Kind kind() {
        return Kind.REQUEST;
    }

    /** A lease or a minimum hold time must not start before its request. */
    @Override
    public boolean acceptsRead(long ageNanos) {
        return ageNanos < MAX_READ_AGE_NANOS
                && ticket.isEmpty()
                && request.leaseNanos() == 0
                && request.options().atLeast().isEmpty();
    }

    @Override
    public Runnable advance(Step step) {
        LockRow row = step.row();
        Runnable renewed = () -> {};
        if (row.claim(session.key())
                .filter(claim -> !claim.view().kept() && !claim.view().revoked())
                .isEmpty()) {
            // The request is new, or its claim has ended before the caller could get it.
            var unused = session.end(step, /* isUnused= */ true);
            boolean wasChanged = row.isChanged();
            renewed = session.renew(step);
            Optional<Runnable> refusal = enter(row);
            if (refusal.isPresent()) {
                unused = session.end(step, /* isUnused= */ true);
                row.setChanged(wasChanged); // A refusal costs no write.
                return settled(refusal.get());
            }
        }
        ClaimLookupResult claim = row.claim(session.key()).orElseThrow();
        boolean isGranted = claim.view().token() != 0;
        if (!isGranted && waitLeftNanos() <= 0) {
            var unused = session.end(step, /* isUnused= */ true);
            return settled(() -> outcome.complete(Optional.empty()));
        }
        // Another client may have made the grant some time ago, so a lease starts again.
        boolean restartsLease = isGranted && claim.leaseNanos() != 0;
        if (restartsLease) {
            var unused = row.apply(new Command.Renew(session.origin(), session.key(), 0));
        }
        Runnable confirm = step.isHeartbeat() || restartsLease ? session.renew(step) : renewed;
        int position = row.machine().position(session.key()).orElse(0);
        int capacity = row.machine().lock(request.name(), 0, 0).orElseThrow().capacity();
        return () -> {
            confirm.run();
            failure = null;
            if (isGranted) {
                deliver(new RowGrant(context, request, session, claim, capacity, step.sent()));
            } else {
                lastContact = step.sent();
                polls.saw(position, began.elapsedNanos(time));
            }
        };
    }

    /** Asks the engine for the permits. If it neither grants them nor queues the request, returns the action that tells the caller. */
    private Optional<Runnable> enter(LockRow row) {
        Event.Reply reply = row.apply(
                ticket.isPresent()
                        ? request.toAdoption(session.origin(), ticket.get(), session.key())
                        : request.toCommand(session.origin(), session.key()));
        if (reply instanceof Event.NotGranted) {
            return Optional.of(() -> outcome.complete(Optional.empty()));
        }
        boolean isAccepted = reply instanceof Event.Granted || reply instanceof Event.Queued;
        if (isAccepted && row.machine().claimCount() <= MAX_CLAIMS) {
            return Optional.empty();
        }
        RuntimeException refusal;
        if (isAccepted) {
            refusal = new RejectedException("'" + request.name() + "' has " + MAX_CLAIMS + " holders and waiters, which"
                    + " is the limit on MySQL and MariaDB. Try again later, or use a Claviger server");
        } else if (ticket.isPresent()) {
            refusal = new RejectedException("the handed-off lease on '" + request.name()
                    + "' cannot be adopted: it was already adopted or released, or its time has passed");
        } else {
            refusal = EngineErrorTranslator.of(request, reply);
        }
        return Optional.of(() -> outcome.completeExceptionally(refusal));
    }

    private Runnable settled(Runnable tellCaller) {
        return () -> {
            isSettled = true;
            tellCaller.run();
        };
    }

    private void deliver(RowGrant grant) {
        if (grant.leftNanos() <= 0) {
            // This process or the database has stalled since the read. The next step renews the grant, or asks again.
            if (++lateGrants >= MAX_LATE_GRANTS) {
                outcome.completeExceptionally(new UnavailableException("the lease on '" + request.name()
                        + "' ends before the database has confirmed it. Use a longer lease"));
            }
            return;
        }
        try {
            context.lanes().add(request.name(), grant);
        } catch (RejectedException closed) {
            outcome.completeExceptionally(closed);
            return;
        }
        isSettled = true;
        Lease lease = grant.begin();
        if (!outcome.complete(Optional.of(lease))) {
            lease.closeUnused();
        }
    }

    /** Ends a request whose timeout has passed, while the database does not respond. */
    private void timeOut() {
        Throwable cause = failure;
        outcome.completeExceptionally(cause != null ? cause : noResponse());
    }

    private UnavailableException noResponse() {
        String message = context.settings().source() + ": the database does not respond";
        if (context.settings().sharing() == Sharing.OFF && context.lanes().hasBacklog()) {
            message += " in time, and calls wait for a connection. If many threads use this client, remove"
                    + " share-statements=false";
        }
        return new UnavailableException(message);
    }

    @Override
    public void writeUnconfirmed() {
        hasUnconfirmedWrite = true;
    }

    @Override
    public void failed(Throwable cause) {
        failure = cause;
        if (ConnectFailure.of(cause) == ConnectFailure.PAUSED && !request.isTry() && ticket.isEmpty()) {
            lastContact = SendTime.now(time);
        }
        SendTime contact = lastContact;
        boolean continues = contact == null
                ? retries.continuesAfter(cause)
                : cause instanceof UnavailableException && contact.elapsedNanos(time) < MAX_OUTAGE_NANOS;
        if (!continues) {
            outcome.completeExceptionally(
                    ticket.isPresent() && hasUnconfirmedWrite
                            ? new IndeterminateException("the lease on '" + request.name()
                                    + "' was perhaps adopted, and then ends by itself: " + cause.getMessage())
                            : cause);
        }
    }

    @Override
    public boolean isDone() {
        return outcome.isDone();
    }

    @Override
    public long heartbeatInNanos() {
        return session.heartbeatInNanos();
    }

    @Override
    public long nextStepNanos() {
        return Math.min(polls.delayNanos(), waitLeftNanos());
    }

    private long waitLeftNanos() {
        return request.waitLimit()
                .map(Duration::toNanos)
                .map(limit -> limit - began.elapsedNanos(time))
                .orElse(Long.MAX_VALUE);
    }

    @Override
    public void clientClosed() {
        outcome.completeExceptionally(new RejectedException("the client was closed"));
    }
}
