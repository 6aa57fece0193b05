package io.claviger.mysql;

import io.claviger.IndeterminateException;
import io.claviger.LossReason;
import io.claviger.backend.EncodedHandOff;
import io.claviger.engine.ClaimLookupResult;
import io.claviger.engine.Command;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.BackendLease;
import io.claviger.spi.Grant;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.spi.Validity;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A grant while its holder has it. It renews the grant, and notices its loss. */
final class RowGrant implements Grant, LaneMember {
    /** A wall clock that has run ahead this far shows that the machine was suspended: 1 s. */
    private static final long SUSPENSION_NANOS = 1_000_000_000L;

    /**
     * A renewal that the holder has asked for. It stays until the database has confirmed it, even if its caller has given up.
     *
     * @param leaseNanos the new length; 0 to keep it
     * @param bound the validity if it has taken effect without a response; null if it cannot shorten the lease (SPEC S7)
     */
    private record Renewal(
            long leaseNanos, @Nullable Validity bound, Outage.Retries retries, CompletableFuture<Boolean> done) {}

    private final RowContext context;
    private final TimeSource time;
    private final AcquireRequest request;
    private final RowSession session;
    private final long token;
    private final BackendLease lease;
    private final AtomicReference<@Nullable Renewal> renewal = new AtomicReference<>();

    /** The validity of the lease within its session; null if there is no lease. */
    private volatile @Nullable Validity own;

    private volatile @Nullable String failure;
    private volatile boolean hasEnded;

    /** Guarded by this. */
    private TimeSource.@Nullable Timer expiry;

    /** @param renewed the step that has restarted the lease */
    RowGrant(
            RowContext context,
            AcquireRequest request,
            RowSession session,
            ClaimLookupResult claim,
            int capacity,
            SendTime renewed) {
        this.context = context;
        this.time = context.time();
        this.request = request;
        this.session = session;
        this.token = claim.view().token();
        this.own = claim.leaseNanos() == 0 ? null : new Validity(renewed, claim.leaseNanos());
        this.lease = new BackendLease(
                context.backend(), this, request.name(), token, claim.view().permits() == capacity);
    }

    /** Returns the caller's lease, and starts to watch its validity. */
    BackendLease begin() {
        watch();
        return lease;
    }

    /** Notices the end of the validity, also while the database hangs. */
    private synchronized void watch() {
        if (expiry != null) {
            expiry.cancel();
        }
        expiry = hasEnded
                ? null
                : time.schedule(
                        () -> {
                            if (lease.isValid()) {
                                watch();
                            }
                        },
                        leftNanos());
    }

    // ------------------------------------------------------------------------------------------ for the lane

    @Override
    public Kind kind() {
        return Kind.GRANT;
    }

    /** The pause protects against holders that the table lacks. No lock has got another holder while this one was valid. */
    @Override
    public boolean goesOnInPause(LockRow row) {
        return leftNanos() > 0 && session.isUpToDateIn(row);
    }

    @Override
    public Runnable advance(Step step) {
        LockRow row = step.row();
        Optional<ClaimLookupResult> claim = row.claim(session.key())
                .filter(found -> found.view().token() == token
                        && !found.view().kept()
                        && !found.view().revoked());
        if (claim.isEmpty()) {
            // Only an administrator ends a grant before its validity.
            return () -> lease.lose(leftNanos() > 0 ? LossReason.REVOKED : overdueReason());
        }
        Renewal asked = renewal.get();
        if (asked == null && !step.isHeartbeat()) {
            return () -> failure = null;
        }
        Runnable renewed = session.renew(step);
        if (asked != null) {
            var unused = row.apply(new Command.Renew(session.origin(), session.key(), asked.leaseNanos()));
        }
        long length = row.claim(session.key()).orElseThrow().leaseNanos();
        return () -> {
            renewed.run();
            failure = null;
            // The renewal of a session includes its lease, unless that is manual.
            if (length != 0 && (asked != null || !request.isManual())) {
                own = new Validity(step.sent(), length);
            }
            if (asked != null) {
                renewal.compareAndSet(asked, null);
                asked.done().complete(true);
            }
        };
    }

    @Override
    public void failed(Throwable cause) {
        failure = cause.getMessage();
        Renewal asked = renewal.get();
        if (asked != null && !asked.retries().continuesAfter(cause)) {
            asked.done()
                    .completeExceptionally(new IndeterminateException(
                            "the lease on '" + request.name() + "' was perhaps renewed: " + cause.getMessage()));
        }
    }

    @Override
    public boolean isDone() {
        return hasEnded;
    }

    @Override
    public long heartbeatInNanos() {
        Validity current = own;
        long forLease = current == null || request.isManual()
                ? Long.MAX_VALUE
                : current.lengthNanos() / RowSession.HEARTBEATS
                        - current.since().elapsedNanos(time);
        return Math.min(forLease, session.heartbeatInNanos());
    }

    @Override
    public long nextStepNanos() {
        return renewal.get() == null ? Long.MAX_VALUE : 0;
    }

    @Override
    public void clientClosed() {
        lease.lose(LossReason.CLIENT_CLOSED);
        var unused = release(/* unused= */ false, Optional.empty());
    }

    // ------------------------------------------------------------------------------------------ for the lease

    @Override
    public String key() {
        return session.key().text();
    }

    @Override
    public boolean isManual() {
        return request.isManual();
    }

    @Override
    public long leaseNanos() {
        Validity current = own;
        return current == null ? 0 : current.lengthNanos();
    }

    @Override
    public long leftNanos() {
        // A confirmation sets the lease before it clears the renewal, so the renewal is read first.
        Renewal asked = renewal.get();
        long bound = left(asked == null ? null : asked.bound());
        return Math.min(bound, Math.min(left(own), left(session.validity())));
    }

    private long left(@Nullable Validity validity) {
        return validity == null ? Long.MAX_VALUE : validity.leftNanos(time);
    }

    @Override
    public LossReason overdueReason() {
        if (session.validity().since().hasSlept(time, SUSPENSION_NANOS)) {
            return LossReason.SUSPENDED;
        }
        return left(session.validity()) > 0 ? LossReason.EXPIRED : LossReason.SERVER_UNREACHABLE;
    }

    @Override
    public Optional<String> renewalFailure() {
        return Optional.ofNullable(failure);
    }

    @Override
    public CompletableFuture<Boolean> renew(long nanos) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        Validity bound = nanos == 0 ? null : new Validity(SendTime.now(time), nanos);
        Outage.Retries retries = context.outage().retries();
        renewal.updateAndGet(earlier -> earlier == null
                ? new Renewal(nanos, bound, retries, done)
                : new Renewal(
                        nanos == 0 ? earlier.leaseNanos() : nanos,
                        left(earlier.bound()) < left(bound) ? earlier.bound() : bound,
                        retries,
                        done));
        watch();
        context.lanes().wake(request.name());
        if (hasEnded) {
            done.complete(false);
        }
        return done;
    }

    @Override
    public CompletableFuture<Boolean> release(boolean unused, Optional<LossReason> lost) {
        CompletableFuture<Boolean> released = context.writes()
                .guardedBy(request.name())
                .thenCompose(written -> RowRelease.release(context, request.name(), session, unused));
        // Waiters depend on the release of a revoked grant. Any other lost grant expires soon, so its holder need not
        // wait.
        return lost.isEmpty() || lost.get() == LossReason.REVOKED ? released : CompletableFuture.completedFuture(false);
    }

    @Override
    public CompletableFuture<Optional<String>> handOff(Duration adoptable) {
        EncodedHandOff text = new EncodedHandOff(request.name(), OwnerKey.of(UUID.randomUUID()), request.options());
        Command.HandOff command =
                new Command.HandOff(session.origin(), session.key(), text.ticket(), adoptable.toNanos());
        return context.writes()
                .guardedBy(request.name())
                .thenCompose(written -> RowRelease.handOff(context, request.name(), session, command))
                .thenApply(isParked -> isParked ? Optional.of(text.encode()) : Optional.empty());
    }

    /** Without heartbeats, an overdue grant expires in its row by itself. */
    @Override
    public void ended(boolean overdue) {
        hasEnded = true;
        watch();
        Optional.ofNullable(renewal.get()).ifPresent(asked -> asked.done().complete(false));
    }

    @Override
    public boolean isOnLoop() {
        return StatementRunner.isOwnThread();
    }
}
