package io.claviger.fence;

import io.claviger.fence.FenceClaimRegistry.RowClaim;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.sql.SQLTransactionRollbackException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes or borrows the claims of a {@link FencedTransaction}.
 *
 * <p><b>Transactions inside others.</b> A thread may need a second connection while its first one has an open
 * transaction, for example for Spring's {@code REQUIRES_NEW}. If both claimed the same fence, the second one would wait
 * for the first one forever. So the second one borrows the claim of the first one, for as long as the database has it.
 * The {@link InnerCommitGate} protects its commit.
 */
final class FenceRowClaimer {
    /** The driver of MySQL refuses a statement with this state, without sending it, while it streams a result. */
    private static final String STREAMING = "S1000";

    /** The SQL state that makes frameworks retry a transaction. */
    static final String SERIALIZATION_FAILURE = "40001";

    /** Whether a transaction has run statements of the caller. */
    enum TransactionProgress {
        EMPTY,
        /** None was seen, but the transaction may have begun elsewhere. */
        UNKNOWN,
        STARTED
    }

    private final Connection connection;
    private final FenceClaimRegistry claims;
    private final InnerCommitGate gate;

    /** The fences under which the transaction has worked. */
    private final Set<Fence> used = new LinkedHashSet<>();

    /** The fences that the next statement need not claim, each with its claim; empty in a read-only transaction. */
    private final Map<Fence, Optional<RowClaim>> settled = new HashMap<>();

    /** The fences that could not be claimed because the server had {@code read_only}. */
    private final Set<Fence> refusedByServer = new LinkedHashSet<>();

    /** For a lock that was acquired again during the transaction, the fence that stands for the earlier one. */
    private final Map<Fence, Fence> successors = new HashMap<>();

    /** The fences under which an inner transaction has committed, although their tokens are not committed. */
    private final Set<Fence> uncommittedTokens = new LinkedHashSet<>();

    /** The fences whose new token this transaction has written to the row of their gate, which it thus keeps locked. */
    private final Set<Fence> lockedGateRows = new LinkedHashSet<>();

    /** The error that all work and commits get until the caller ends the transaction. */
    private @Nullable SQLException failure;

    FenceRowClaimer(Connection connection, FenceClaimRegistry claims) {
        this.connection = connection;
        this.claims = claims;
        this.gate = new InnerCommitGate(connection);
    }

    InnerCommitGate gate() {
        return gate;
    }

    boolean isIdle() {
        return used.isEmpty() && settled.isEmpty() && refusedByServer.isEmpty() && failure == null;
    }

    boolean isReadOnly(Fence fence) {
        return Optional.empty().equals(settled.get(fence));
    }

    List<Fence> used() {
        return List.copyOf(used);
    }

    void recordWork(Fence fence) {
        used.add(fence);
    }

    /** Forgets the work under all other fences. */
    void keepWork(List<Fence> fences) {
        used.retainAll(fences);
    }

    /** Records that the database may have dropped the claims. */
    void invalidateClaims() {
        settled.clear();
    }

    void invalidateAllButOwn() {
        settled.values().removeIf(claim -> claim.isEmpty() || claim.get().owner() != this);
    }

    /** After a promotion of the server, a transaction that began under {@code read_only} can write, and so needs its claims. */
    void checkForPromotion() throws SQLException {
        if (!refusedByServer.isEmpty() && FenceTable.acceptsWrites(connection)) {
            used.addAll(refusedByServer);
            invalidateClaims();
        }
    }

    void ended() {
        claims.removeAll(this);
        used.clear();
        settled.clear();
        refusedByServer.clear();
        successors.clear();
        lockedGateRows.clear();
        failure = null;
    }

    void throwIfFailed() throws SQLException {
        if (failure != null) {
            throw new SQLTransactionRollbackException(failure.getMessage(), failure.getSQLState(), failure.getCause());
        }
    }

    void rollBackAfter(SQLException reason) {
        FenceTable.rollBackAfter(connection, reason);
        claims.removeAll(this);
        invalidateClaims();
    }

    /**
     * Keeps later holders waiting until the next call has committed, even if the owner of a borrowed claim loses its
     * connection meanwhile.
     *
     * @throws SQLException if that is not certain. The transaction is rolled back then
     */
    void secureBorrowed(int timeoutSeconds) throws SQLException {
        List<RowClaim> borrowed = settled.values().stream()
                .flatMap(Optional::stream)
                .filter(claim -> claim.owner() != this)
                .toList();
        for (RowClaim claim : borrowed) {
            try {
                secure(claim, timeoutSeconds);
            } catch (SQLException failed) {
                rollBackAfter(failed);
                if (!(failed instanceof StaleTokenException)) {
                    failure = new SQLTransactionRollbackException(failed.getMessage(), failed.getSQLState(), failed);
                }
                throw failed;
            }
        }
    }

    private void secure(RowClaim borrowedClaim, int timeoutSeconds) throws SQLException {
        Fence fence = borrowedClaim.fence();
        if (hasSeveralWriters(borrowedClaim.database(), fence) && !connection.isReadOnly()) {
            enterOnCluster(borrowedClaim, timeoutSeconds);
        }
        Optional<FenceTable.RowLock> entered = gate.enter(borrowedClaim.lock(), fence, timeoutSeconds);
        if (entered.isEmpty() || !isStillHeld(borrowedClaim, timeoutSeconds)) {
            // No new claim: a later holder may have the row, and wait at the gate.
            connection.rollback();
            FenceTable.compare(connection, fence);
            throw new SQLTransactionRollbackException(
                    "refused: the outer transaction under " + fence + " has ended, so it cannot guard this inner one."
                            + " Roll back, and repeat the work",
                    SERIALIZATION_FAILURE);
        }
        if (!claims.isCommitted(borrowedClaim.database(), fence)) {
            borrowedClaim.owner().uncommittedTokens.add(fence);
        }
        if (FenceTable.isPostgres(connection)) {
            // If the call does not commit, the gate stays locked. This thread must borrow it instead of waiting for it.
            RowClaim own = new RowClaim(borrowedClaim.database(), fence, entered.get(), this, Thread.currentThread());
            claims.add(own);
            settled.put(fence, Optional.of(own));
        }
    }

    private void enterOnCluster(RowClaim borrowedClaim, int timeoutSeconds) throws SQLException {
        Fence fence = borrowedClaim.fence();
        if (borrowedClaim.owner().lockedGateRows.contains(fence)) {
            throw new SQLNonTransientException("refused: the outer transaction has begun before " + fence
                    + ", so on a cluster whose nodes all accept writes, it cannot guard this inner one."
                    + " Take the lock before you begin the outer transaction");
        }
        FenceTable.changeGateRow(connection, borrowedClaim.lock().table(), fence, timeoutSeconds);
    }

    boolean hasUncommittedTokens() {
        return !uncommittedTokens.isEmpty();
    }

    /** Commits the tokens of inner transactions, through a connection that has no transaction. */
    void commitInnerTokens(Connection through) throws SQLException {
        for (Fence fence : List.copyOf(uncommittedTokens)) {
            List<RowClaim> nonBlocking = claims.ownOrSameThread(this, database(through), fence);
            try {
                if (nonBlocking.isEmpty()) {
                    commitToken(through, fence, 0);
                } else {
                    nonBlocking.get(0).owner().uncommittedTokens.add(fence);
                }
            } catch (StaleTokenException superseded) {
                // A greater token refuses earlier holders just as well.
            }
            uncommittedTokens.remove(fence);
        }
    }

    /** Returns whether the token of one of these fences is not known to be committed. */
    boolean lacksToken(List<Fence> fences) throws SQLException {
        String database = database(connection);
        return fences.stream().anyMatch(fence -> !claims.isCommitted(database, fence));
    }

    /** Gives the tokens a transaction of their own. The connection must have none. */
    void commitTokens(List<Fence> fences, int timeoutSeconds) throws SQLException {
        for (Fence fence : fences) {
            if (claims.ownOrSameThread(this, database(connection), fence).isEmpty()) {
                commitToken(connection, fence, timeoutSeconds);
            }
        }
    }

    private void commitToken(Connection through, Fence fence, int timeoutSeconds) throws SQLException {
        String database = database(through);
        if (!claims.isCommitted(database, fence)) {
            // The commit ends the claims that an earlier, failed call has left.
            claims.removeAll(this);
            if (FenceTable.commitToken(through, fence, hasSeveralWriters(through, database, fence), timeoutSeconds)) {
                claims.committed(database, fence);
            }
        }
    }

    /** Finds a claim that protects the work under a fence, or makes one. */
    void ensureClaimed(Fence requested, TransactionProgress progress, int timeoutSeconds) throws SQLException {
        Fence successor = successors.get(requested);
        if (successor != null) {
            ensureClaimed(successor, progress, timeoutSeconds);
        } else if (!isSettled(requested)) {
            settled.put(requested, findOrClaim(requested, progress, timeoutSeconds));
        }
    }

    private boolean isSettled(Fence fence) {
        Optional<RowClaim> claim = settled.get(fence);
        return claim != null && claim.map(claims::isOpen).orElse(true);
    }

    private Optional<RowClaim> findOrClaim(Fence fence, TransactionProgress progress, int timeoutSeconds)
            throws SQLException {
        List<Fence> earlier = used.stream()
                .filter(other -> other.name().equals(fence.name())
                        && fence.token().isNewerThan(other.token())
                        && !successors.containsKey(other))
                .toList();
        for (Fence other : earlier) {
            // The new token would hide whether another holder has worked in between.
            findOrClaim(other, progress, timeoutSeconds);
        }
        Optional<RowClaim> claim = find(fence, timeoutSeconds);
        if (claim.isEmpty()) {
            claim = claim(fence, progress, timeoutSeconds);
        }
        earlier.forEach(other -> successors.put(other, fence));
        return claim;
    }

    private Optional<RowClaim> find(Fence fence, int timeoutSeconds) throws SQLException {
        for (RowClaim known : claims.ownOrSameThread(this, database(connection), fence)) {
            if (known.fence().token().isNewerThan(fence.token())) {
                throw new StaleTokenException(fence, known.fence().token());
            }
            if (known.fence().equals(fence) && isStillHeld(known, timeoutSeconds)) {
                return Optional.of(known);
            }
            claims.remove(known);
        }
        return Optional.empty();
    }

    private Optional<RowClaim> claim(Fence fence, TransactionProgress progress, int timeoutSeconds)
            throws SQLException {
        if (used.contains(fence) && FenceTable.isPostgres(connection)) {
            // A later holder may wait for the rows of this transaction. Waiting for it in turn would be a deadlock.
            FenceTable.compare(connection, fence);
        }
        String database = database(connection);
        if (hasSeveralWriters(database, fence)) {
            FenceTable.touch(connection, FenceTable.NAME, fence, timeoutSeconds);
            if (!claims.isCommitted(database, fence)) {
                FenceTable.changeGateRow(connection, FenceTable.NAME, fence, timeoutSeconds);
                lockedGateRows.add(fence);
            }
        }
        FenceTable.ClaimResult result =
                FenceTable.claim(connection, fence, timeoutSeconds, progress != TransactionProgress.EMPTY);
        if (result.serverIsReadOnly()) {
            refusedByServer.add(fence);
        }
        Optional<RowClaim> claim =
                result.lock().map(lock -> new RowClaim(database, fence, lock, this, Thread.currentThread()));
        claim.ifPresent(claims::add);
        if (claim.isEmpty() && progress == TransactionProgress.UNKNOWN && connection.isReadOnly()) {
            // A read-only transaction has nothing to lose, regardless of how it was started.
            commitToken(connection, fence, timeoutSeconds);
        }
        return claim;
    }

    /**
     * Whether the database still has a claim of this or an outer transaction. MariaDB and MySQL cannot report that, so
     * the claim is repeated.
     */
    private boolean isStillHeld(RowClaim claim, int timeoutSeconds) throws SQLException {
        if (FenceTable.isPostgres(connection)) {
            return FenceTable.exists(connection, claim.lock());
        }
        FenceRowClaimer owner = claim.owner();
        try {
            if (owner == this && hasSeveralWriters(claim.database(), claim.fence())) {
                FenceTable.touch(connection, claim.lock().table(), claim.fence(), timeoutSeconds);
            }
            return FenceTable.claimAgain(owner.connection, claim.lock(), claim.fence(), timeoutSeconds);
        } catch (SQLException failed) {
            if (owner == this || failed instanceof StaleTokenException) {
                owner.invalidateClaims();
                throw failed;
            }
            if (STREAMING.equals(failed.getSQLState())) {
                return owner.isSettled(claim.fence()) && FenceTable.exists(connection, claim.lock());
            }
            owner.failure = new SQLTransactionRollbackException(
                    "the transaction failed while it guarded an inner one. Roll back, and repeat the work: "
                            + failed.getMessage(),
                    failed.getSQLState(),
                    failed);
            return false;
        }
    }

    /**
     * Only such a cluster needs a changed row. Elsewhere that would only make transactions of one holder conflict, under
     * MariaDB's {@code innodb_snapshot_isolation}. Each holder asks anew, because a server can become a cluster.
     */
    private boolean hasSeveralWriters(String database, Fence fence) throws SQLException {
        return hasSeveralWriters(connection, database, fence);
    }

    private boolean hasSeveralWriters(Connection through, String database, Fence fence) throws SQLException {
        return !FenceTable.isPostgres(through)
                && claims.hasSeveralWriters(database, fence, () -> FenceTable.hasSeveralWriters(through));
    }

    private static String database(Connection connection) throws SQLException {
        // A connection to PostgreSQL keeps its database, and its driver would run a query to name it.
        return connection.getMetaData().getURL() + " "
                + (FenceTable.isPostgres(connection) ? "" : connection.getCatalog());
    }
}
