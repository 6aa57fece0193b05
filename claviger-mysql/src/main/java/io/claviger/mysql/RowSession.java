package io.claviger.mysql;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.mysql.LaneMember.Step;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.spi.Validity;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The session and the key of one request, and later of its grant. Each request has a session of its own in the row of its name,
 * so the claims of a dead client expire there without any other row.
 */
final class RowSession {
    /** A session or a lease is renewed this often in its length. */
    static final int HEARTBEATS = 3;

    private final OwnerKey key = OwnerKey.of(UUID.randomUUID());
    private final Origin origin = Origin.unnumbered(Row.randomId());
    private final TimeSource time;
    private final String label;
    private final long minimumNanos;

    /** Counts from the last confirmed renewal. Before that it counts from the request, or from an earlier read that a write has used. */
    private volatile Validity validity;

    /** The last step that has tried to open or renew the session. */
    private volatile @Nullable SendTime lastAttempt;

    /** The control row of the last confirmed renewal. */
    private volatile @Nullable ControlRow renewedAt;

    /** @param minimum the minimum hold time of the request */
    RowSession(MySqlSettings settings, TimeSource time, Optional<Duration> minimum) {
        this.minimumNanos = minimum.map(Duration::toNanos).orElse(0L);
        this.time = time;
        this.label = settings.label();
        this.validity = new Validity(SendTime.now(time), settings.sessionTtl().toNanos());
    }

    OwnerKey key() {
        return key;
    }

    Origin origin() {
        return origin;
    }

    Validity validity() {
        return validity;
    }

    long heartbeatInNanos() {
        return validity.lengthNanos() / HEARTBEATS - validity.since().elapsedNanos(time);
    }

    /** Returns whether the row may still have something for {@link #end} to remove. A minimum hold time outlasts the session. */
    boolean mayNeedEnd(boolean isUnused) {
        SendTime last = lastAttempt;
        return last != null && last.elapsedNanos(time) < validity.lengthNanos() + (isUnused ? minimumNanos : 0);
    }

    /** Opens or renews the session, and returns the action that extends its validity after the write. */
    Runnable renew(Step step) {
        lastAttempt = step.sent();
        long ttl = validity.lengthNanos();
        if (step.sent().nanos() - validity.since().nanos() < 0) {
            validity = new Validity(step.sent(), ttl);
        }
        var unused = step.row()
                .apply(
                        isIn(step.row())
                                ? new Command.RenewSession(origin)
                                : new Command.OpenSession(origin.session(), SessionKind.TIMED, ttl, key, label));
        return () -> {
            validity = new Validity(step.sent(), ttl);
            renewedAt = step.row().read().control();
        };
    }

    /**
     * Returns whether a row has the last confirmed renewal, on the same server. Another server may be a copy, beside which the
     * session would expire on the real primary.
     */
    boolean isUpToDateIn(LockRow row) {
        ControlRow last = renewedAt;
        ControlRow present = row.read().control();
        if (last == null || last.serverId() != present.serverId()) {
            return false;
        }
        long leftNanos = validity.lengthNanos() - TimeUnit.MICROSECONDS.toNanos(present.now() - last.now());
        return row.machine().sessions().stream()
                .anyMatch(stored -> stored.id() == origin.session() && stored.leftNanos() >= leftNanos);
    }

    /**
     * Removes the claim and the session from a row, if they are there.
     *
     * @param isUnused whether no work was done under the grant, so that its minimum hold time ends too
     * @return whether the key had a grant
     */
    boolean end(Step step, boolean isUnused) {
        LockRow row = step.row();
        boolean wasHeld = false;
        if (row.claim(key).filter(claim -> isUnused || !claim.view().kept()).isPresent()) {
            if (!isIn(row)) {
                // A minimum hold time outlasts its session, but only a session can end it.
                var unused = renew(step);
            }
            wasHeld = row.apply(new Command.Release(origin, key, isUnused)) instanceof Event.Released;
        }
        if (isIn(row)) {
            var unused = row.apply(new Command.EndSession(origin));
        }
        return wasHeld;
    }

    private boolean isIn(LockRow row) {
        return row.machine().hasSession(origin.session());
    }
}
