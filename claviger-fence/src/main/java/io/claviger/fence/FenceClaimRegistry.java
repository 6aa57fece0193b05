package io.claviger.fence;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/** The open claims and the committed tokens of all connections of a fenced data source. Thread-safe. */
final class FenceClaimRegistry {
    /** A forgotten token is committed once more, and its database is examined once more, which does no harm. */
    private static final int MAX_COMMITTED = 1_024;

    /**
     * A row of the fence table that an open transaction has locked. The database may have dropped the lock since.
     *
     * @param database distinguishes the databases behind a data source that routes
     */
    record RowClaim(String database, Fence fence, FenceTable.RowLock lock, FenceRowClaimer owner, Thread thread) {}

    private record CommittedToken(String database, Fence fence) {}

    private final Set<RowClaim> open = ConcurrentHashMap.newKeySet();
    private final Set<CommittedToken> committed = new LinkedHashSet<>();
    private final Map<CommittedToken, Boolean> severalWriters = new ConcurrentHashMap<>();

    void add(RowClaim claim) {
        open.add(claim);
    }

    boolean isOpen(RowClaim claim) {
        return open.contains(claim);
    }

    void remove(RowClaim claim) {
        open.remove(claim);
    }

    void removeAll(FenceRowClaimer owner) {
        open.removeIf(claim -> claim.owner() == owner);
    }

    /**
     * Returns the claims of a lock that a transaction must not wait for: its own, and those of the current thread.
     * Another transaction with an older token is an earlier holder, even in this thread.
     */
    List<RowClaim> ownOrSameThread(FenceRowClaimer transaction, String database, Fence fence) {
        return open.stream()
                .filter(claim -> claim.fence().name().equals(fence.name()))
                .filter(claim -> claim.owner() == transaction
                        || (claim.thread() == Thread.currentThread()
                                && claim.database().equals(database)
                                && !fence.token().isNewerThan(claim.fence().token())))
                .toList();
    }

    /** Returns the result of a query that is made once for each holder. */
    boolean hasSeveralWriters(String database, Fence fence, BooleanSupplier query) {
        CommittedToken holder = new CommittedToken(database, fence);
        Boolean known = severalWriters.get(holder);
        if (known != null) {
            return known;
        }
        if (severalWriters.size() >= MAX_COMMITTED) {
            severalWriters.clear();
        }
        boolean result = query.getAsBoolean();
        severalWriters.put(holder, result);
        return result;
    }

    synchronized boolean isCommitted(String database, Fence fence) {
        return committed.contains(new CommittedToken(database, fence));
    }

    synchronized void committed(String database, Fence fence) {
        committed.add(new CommittedToken(database, fence));
        if (committed.size() > MAX_COMMITTED) {
            committed.remove(committed.iterator().next());
        }
    }
}
