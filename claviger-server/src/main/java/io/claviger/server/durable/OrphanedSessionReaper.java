package io.claviger.server.durable;

import io.claviger.engine.Command;
import io.claviger.engine.LockMachine;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.engine.Origin;
import io.claviger.engine.SessionClaim;
import io.claviger.engine.SessionKind;
import io.claviger.engine.SessionView;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.spi.TimeSource;
import io.claviger.wire.BoundSessionTimeouts;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Ends the sessions that were bound to connections of an earlier server: of the former leader, or of this server before
 * its restart. Their clients may still rely on their grants, because a frozen or vanished server closes no connection.
 *
 * <p>Waiters end at once. A grant with a lease ends with its lease (S17), and one without
 * {@link BoundSessionTimeouts#KEPT_AFTER_TAKEOVER} after a failover (S18), or at once after a restart. A session ends after its last grant. Nothing of this is stored, so
 * the next server starts from the beginning. Confined to the engine's thread.
 */
final class OrphanedSessionReaper {
    /** How often sessions without grants are ended: each second. */
    private static final long SWEEP_INTERVAL_NANOS = 1_000_000_000L;

    private final CommandSequencer sequencer;
    private final LockMachine machine;
    private final TimeSource time;
    private final BooleanSupplier isClosed;
    private final Set<Long> sessions = new LinkedHashSet<>();

    /** @param isClosed returns whether the sequencer has stopped. Then another thread may use the engine */
    OrphanedSessionReaper(CommandSequencer sequencer, LockMachine machine, TimeSource time, BooleanSupplier isClosed) {
        this.sequencer = sequencer;
        this.machine = machine;
        this.time = time;
        this.isClosed = isClosed;
    }

    /**
     * Takes over the sessions that exist now.
     *
     * @param keptLease the lease for the grants of {@link SessionKind#KEPT} sessions that have none
     * @param isFailover false after the restart of a single server, whose former process has closed its connections
     */
    void takeOver(Duration keptLease, boolean isFailover) {
        for (SessionView session : machine.sessions()) {
            if (session.kind() == SessionKind.CONNECTION) {
                sessions.add(session.id());
            } else if (session.kind() == SessionKind.KEPT) {
                sequencer.submit(new Command.DetachSession(session.id(), keptLease.toNanos()));
            }
        }
        for (ClaimView claim : claims()) {
            if (claim.token() == 0) {
                sequencer.submit(new Command.Withdraw(Origin.unnumbered(claim.session()), claim.key()));
            }
        }
        if (isFailover) {
            schedule(this::endGrantsWithoutLease, BoundSessionTimeouts.KEPT_AFTER_TAKEOVER.toNanos());
        } else {
            endGrantsWithoutLease();
        }
        sweep();
    }

    private void endGrantsWithoutLease() {
        List<ClaimView> claims = claims();
        Set<Long> withoutLeases = new LinkedHashSet<>(sessions);
        claims.stream().filter(OrphanedSessionReaper::isLeased).forEach(claim -> withoutLeases.remove(claim.session()));
        withoutLeases.forEach(this::end);
        for (ClaimView claim : claims) {
            if (!isLeased(claim) && sessions.contains(claim.session())) {
                sequencer.submit(new Command.Release(Origin.unnumbered(claim.session()), claim.key()));
            }
        }
    }

    private void sweep() {
        sessions.stream().filter(id -> machine.claimCount(id) == 0).toList().forEach(this::end);
        schedule(this::sweep, SWEEP_INTERVAL_NANOS);
    }

    private void end(long session) {
        sessions.remove(session);
        sequencer.submit(new Command.EndSession(Origin.unnumbered(session)));
    }

    private void schedule(Runnable task, long delayNanos) {
        if (!sessions.isEmpty()) {
            time.schedule(
                    () -> {
                        if (!isClosed.getAsBoolean()) {
                            task.run();
                        }
                    },
                    delayNanos);
        }
    }

    /** Returns the grants and waiters of the sessions. */
    private List<ClaimView> claims() {
        return sessions.stream()
                .flatMap(id -> machine.claims(id, Integer.MAX_VALUE).stream())
                .map(SessionClaim::name)
                .distinct()
                .flatMap(name -> machine.lock(name, Integer.MAX_VALUE).stream())
                .flatMap(lock -> Stream.concat(lock.holders().stream(), lock.waiters().stream()))
                .filter(claim -> sessions.contains(claim.session()))
                .toList();
    }

    private static boolean isLeased(ClaimView claim) {
        return claim.leaseLeftNanos() != Long.MAX_VALUE;
    }
}
