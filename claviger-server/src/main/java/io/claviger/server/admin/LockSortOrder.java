package io.claviger.server.admin;

import io.claviger.engine.LockSummary;
import java.util.Comparator;

/** The order of a listing of locks. The admin API uses the names of the constants in lower case. */
public enum LockSortOrder {
    /** By name. */
    NAME,
    /** The lock that is held for the longest time comes first. */
    SINCE,
    /** The lock with the most waiters comes first. */
    WAITERS;

    Comparator<LockSummary> order() {
        Comparator<LockSummary> byName = Comparator.comparing(LockSummary::name);
        return switch (this) {
            case NAME -> byName;
            case SINCE ->
                Comparator.comparingLong(LockSummary::heldSeconds).reversed().thenComparing(byName);
            case WAITERS ->
                Comparator.comparingInt(LockSummary::waiting)
                        .thenComparingLong(LockSummary::waitedSeconds)
                        .reversed()
                        .thenComparing(byName);
        };
    }
}
