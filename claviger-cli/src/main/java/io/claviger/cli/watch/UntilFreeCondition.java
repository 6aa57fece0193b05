package io.claviger.cli.watch;

import io.claviger.LockChange;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.Watch;
import io.claviger.backend.EngineErrorTranslator;
import io.claviger.cli.output.LockFormatter;
import io.claviger.engine.EngineLimits;
import io.claviger.internal.AccessDenialReason;
import io.claviger.internal.Reasons;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Decides when the condition {@code --until free} is met. Hidden locks never count as free, and neither does a state
 * that may be outdated (W6, W8).
 */
final class UntilFreeCondition {
    /** No pattern of the access file has a {@code *} before its end. So only a pattern for the whole prefix matches this name. */
    private static final String ANY_NAME = "*?";

    private final LockClient client;
    private final Optional<String> prefix;

    /** The watched locks that have holders. Used by the listener only. */
    private final Set<String> taken = new HashSet<>();

    private volatile boolean isFree;

    /** @param prefix empty if one lock is watched, or if the backend has no roles */
    UntilFreeCondition(LockClient client, Optional<String> prefix) {
        this.client = client;
        this.prefix = prefix;
    }

    /**
     * Checks that no lock is hidden from an event. <b>Blocks</b> for a query to the server.
     *
     * @throws RejectedException if the identity may not see the whole prefix
     */
    void checkRoles(LockChange change, Watch watch) {
        if (watch.isPartial()) {
            throw hidden();
        }
        // Servers before 0.3.0 do not report that they hide names. Each change of the roles gives a snapshot.
        if (change instanceof LockChange.Snapshot && prefix.isPresent()) {
            String name = prefix.get() + ANY_NAME;
            try {
                client.holders(name.length() > EngineLimits.MAX_NAME_LENGTH ? prefix.get() : name);
            } catch (RejectedException refused) {
                throw Reasons.has(refused, AccessDenialReason.ROLE) ? hidden() : refused;
            }
        }
    }

    /** Follows an event, and returns whether the locks are free after it. */
    boolean isReachedBy(LockChange change, Watch watch) {
        if (change instanceof LockChange.Snapshot all) {
            taken.clear();
            taken.addAll(all.holders().keySet());
        } else if (change instanceof LockChange.Granted granted) {
            taken.add(granted.name());
        } else if (change instanceof LockChange.Ended ended && ended.free()) {
            taken.remove(ended.name());
        }
        isFree = taken.isEmpty();
        return change instanceof LockChange.Snapshot ? isFree : isReached(watch);
    }

    /** Returns whether the locks are free now. After an outage, the events are history until the watch is current. Thread-safe. */
    boolean isReached(Watch watch) {
        return watch.isCurrent() && isFree;
    }

    private RejectedException hidden() {
        String pattern = LockFormatter.quoted(prefix.orElse("") + "*");
        return EngineErrorTranslator.notAllowed("this identity may not see all locks of " + pattern
                + ", so it cannot tell whether they are free. Add the role lock or read for " + pattern
                + " to the access file, or use a longer prefix");
    }
}
