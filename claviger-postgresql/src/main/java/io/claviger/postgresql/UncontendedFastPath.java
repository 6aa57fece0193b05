package io.claviger.postgresql;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.OwnerKey;
import io.claviger.postgresql.SqlCommandCodec.ReplyRow;
import io.claviger.wire.Request;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Applies a single command with a short routine of the schema, which takes an unused name or releases a grant that has
 * no waiter. In any other case the routine changes nothing, and the command needs the general one. Such a miss costs a
 * round trip, so this class avoids likely ones. Used by the stream's thread.
 */
final class UncontendedFastPath {
    /** After a miss or a busy lock, this many requests go directly to the general routine. */
    private static final int SKIPPED_REQUESTS = 16;

    /** The states for a missing routine, as after the restore of an older dump, and for a role that may not call it. */
    private static final Set<String> UNAVAILABLE = Set.of("42883", "42501");

    /** The session that calls, and the last reply that its client has acknowledged. */
    record CallingSession(long session, OwnerKey secret, int attachment, long acknowledged) {}

    private final DatabaseConnection database;

    /** The names of the grants that {@link #attempt} has made. */
    private final Map<OwnerKey, String> names = new HashMap<>();

    private boolean available;
    private int skips;

    UncontendedFastPath(DatabaseConnection database) {
        this.database = database;
        this.available = database.hasShortRoutines();
    }

    /** Returns the reply to a command; null if nothing was changed. */
    @Nullable
    ReplyRow attempt(CallingSession caller, Request.Apply apply) throws SQLException {
        if (!available) {
            return null;
        }
        try {
            if (apply.command() instanceof Command.Acquire request && request.minimumNanos() == 0) {
                if (skips == 0) {
                    return acquire(caller, apply.sequence(), request);
                }
                skips--;
            } else if (apply.command() instanceof Command.Release release) {
                String name = names.get(release.key());
                return name == null ? null : release(caller, apply.sequence(), release.key(), name);
            }
        } catch (SQLException failed) {
            if (!UNAVAILABLE.contains(PostgresErrorClassifier.state(failed))) {
                throw failed;
            }
            available = false;
        }
        return null;
    }

    /** Records the new state of a key, whichever routine has reported it. */
    void track(OwnerKey key, Event event) {
        if (event instanceof Event.Queued || event instanceof Event.NotGranted) {
            skips = SKIPPED_REQUESTS;
        } else if (!(event instanceof Event.Granted || event instanceof Event.Renewed)) {
            names.remove(key);
        }
    }

    /** Takes an unused name, for a request without a minimum hold time. Returns null if nothing was changed. */
    @Nullable
    ReplyRow acquire(CallingSession caller, long sequence, Command.Acquire request) throws SQLException {
        String token = database.call(
                "commit_acquire",
                caller.session(),
                uuid(caller.secret()),
                caller.attachment(),
                caller.acknowledged(),
                sequence,
                uuid(request.key()),
                PostgresQueryHandler.utf8(request.name()),
                request.permits(),
                request.capacity(),
                request.leaseNanos(),
                request.renewing() == Command.Renewing.BY_SESSION,
                PostgresQueryHandler.utf8(request.actor()));
        if (token.isEmpty()) {
            return miss();
        }
        names.put(request.key(), request.name());
        return new ReplyRow(sequence, "granted", request.key(), Long.parseLong(token));
    }

    /** Releases a grant of a name. Returns null if nothing was changed. */
    @Nullable
    ReplyRow release(CallingSession caller, long sequence, OwnerKey key, String name) throws SQLException {
        String token = database.call(
                "commit_release",
                caller.session(),
                uuid(caller.secret()),
                caller.attachment(),
                caller.acknowledged(),
                sequence,
                uuid(key),
                PostgresQueryHandler.utf8(name));
        return token.isEmpty() ? miss() : new ReplyRow(sequence, "released", key, 0);
    }

    private @Nullable ReplyRow miss() {
        skips = SKIPPED_REQUESTS;
        return null;
    }

    private static UUID uuid(OwnerKey key) {
        return new UUID(key.high(), key.low());
    }
}
