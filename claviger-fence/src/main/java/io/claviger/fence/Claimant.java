package io.claviger.fence;

import io.claviger.fence.Claims.Claim;
import java.sql.Connection;
import java.sql.SQLException;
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
 * The {@link CommitGate} protects its commit.
 */
final class Claimant {
    /** The driver of MySQL refuses a statement with this state, without sending it, while it streams a result. */
    private static final String STREAMING = "S1000";

    /** The state that tells frameworks to repeat a transaction. */
    static final String SERIALIZATION_FAILURE = "40001";

    /** Says whether a transaction has run statements of the caller. */
    enum Progress {
        EMPTY,
        /** None was seen, but the transaction may have begun elsewhere. */
        UNKNOWN,
        STARTED
    }

    private final Connection connection;
    private final Claims claims;
    private final CommitGate gate;

    /** The fences under which the transaction has worked. */
    private final Set<Fence> used = new LinkedHashSet<>();

    /** The fences that the next statement need not claim, each with its claim; empty in a read-only transaction. */
    private final Map<Fence, Optional<Claim>> settled = new HashMap<>();

    /** For a lock that was acquired again during the transaction, the fence that stands for the earlier one. */
    private final Map<Fence, Fence> successors = new HashMap<>();

    /** The fences under which an inner transaction has committed, although their tokens are not committed. */
    private final Set<Fence> owed = new LinkedHashSet<>();

    /** The error that all work and commits get until the caller ends the transaction. */
    private @Nullable SQLException failure;

    Claimant(Connection connection, Claims claims) {
        this.connection = connection;
        this.claims = claims;
        this.gate = new CommitGate(connection);
    }

    CommitGate gate() {
        return gate;
    }

    boolean isIdle() {
        return used.isEmpty() && settled.isEmpty() && failure == null;
    }

    boolean isReadOnly(Fence fence) {
        return Optional.empty().equals(settled.get(fence));
    }

    List<Fence> used() {
        return List.copyOf(used);
    }

    void worked(Fence fence) {
        used.add(fence);
    }

    /** Forgets the work under all other fences. */
    void keepWork(List<Fence> fences) {
        used.retainAll(fences);
    }

    /** Notes that the database may have dropped the claims. */
    void doubt() {
        settled.clear();
    }

    void doubtAllButOwn() {
        settled.values().removeIf(claim -> claim.isEmpty() || claim.get().owner() != this);
    }

    void ended() {
        claims.removeAll(this);
        used.clear();
        settled.clear();
        successors.clear();
        failure = null;
    }

    void report() throws SQLException {
        if (failure != null) {
            throw new SQLTransactionRollbackException(failure.getMessage(), failure.getSQLState(), failure.getCause());
        }
    }

    void rollBackAfter(SQLException reason) {
        FenceTable.rollBackAfter(connection, reason);
        claims.removeAll(this);
        doubt();
    }

    /**
     * Keeps later holders waiting until the next call has committed, even if a lender loses its connection meanwhile.
     *
     * @throws SQLException if that is not certain. The transaction is rolled back then
     */
    void secureBorrowed(int timeoutSeconds) throws SQLException {
        List<Claim> borrowed = settled.values().stream()
                .flatMap(Optional::stream)
                .filter(claim -> claim.owner() != this)
                .toList();
        for (Claim claim : borrowed) {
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

    private void secure(Claim lent, int timeoutSeconds) throws SQLException {
        Fence fence = lent.fence();
        Optional<FenceTable.RowLock> entered = gate.enter(lent.lock(), fence, timeoutSeconds);
        if (entered.isEmpty() || !isKept(lent, timeoutSeconds)) {
            // No new claim: a later holder may have the row, and wait at the gate.
            connection.rollback();
            FenceTable.compare(connection, fence);
            throw new SQLTransactionRollbackException(
                    "refused: the outer transaction under " + fence + " has ended, so it cannot guard this inner one."
                            + " Roll back, and repeat the work",
                    SERIALIZATION_FAILURE);
        }
        if (!claims.isCommitted(lent.database(), fence)) {
            lent.owner().owed.add(fence);
        }
        if (FenceTable.isPostgres(connection)) {
            // If the call does not commit, the gate stays locked. This thread must borrow it instead of waiting for it.
            Claim own = new Claim(lent.database(), fence, entered.get(), this, Thread.currentThread());
            claims.add(own);
            settled.put(fence, Optional.of(own));
        }
    }

    boolean owesTokens() {
        return !owed.isEmpty();
    }

    /** Commits the tokens of inner transactions, through a connection that has no transaction. */
    void commitOwedTokens(Connection through) throws SQLException {
        for (Fence fence : List.copyOf(owed)) {
            List<Claim> near = claims.near(this, database(through), fence);
            try {
                if (near.isEmpty()) {
                    commitToken(through, fence, 0);
                } else {
                    near.get(0).owner().owed.add(fence);
                }
            } catch (StaleTokenException superseded) {
                // A greater token refuses earlier holders just as well.
            }
            owed.remove(fence);
        }
    }

    /** Gives the tokens a transaction of their own. The connection must have none. */
    void commitTokens(List<Fence> fences, int timeoutSeconds) throws SQLException {
        for (Fence fence : fences) {
            if (claims.near(this, database(connection), fence).isEmpty()) {
                commitToken(connection, fence, timeoutSeconds);
            }
        }
    }

    private void commitToken(Connection through, Fence fence, int timeoutSeconds) throws SQLException {
        String database = database(through);
        if (!claims.isCommitted(database, fence)) {
            // The commit ends the claims that an earlier, failed call has left.
            claims.removeAll(this);
            if (FenceTable.commitToken(through, fence, timeoutSeconds)) {
                claims.committed(database, fence);
            }
        }
    }

    /** Finds a claim that protects the work under a fence, or makes one. */
    void settle(Fence wanted, Progress progress, int timeoutSeconds) throws SQLException {
        Fence successor = successors.get(wanted);
        if (successor != null) {
            settle(successor, progress, timeoutSeconds);
        } else if (!isSettled(wanted)) {
            settled.put(wanted, findOrClaim(wanted, progress, timeoutSeconds));
        }
    }

    private boolean isSettled(Fence fence) {
        Optional<Claim> claim = settled.get(fence);
        return claim != null && claim.map(claims::isOpen).orElse(true);
    }

    private Optional<Claim> findOrClaim(Fence fence, Progress progress, int timeoutSeconds) throws SQLException {
        List<Fence> earlier = used.stream()
                .filter(other -> other.name().equals(fence.name())
                        && fence.token().isNewerThan(other.token())
                        && !successors.containsKey(other))
                .toList();
        for (Fence other : earlier) {
            // The new token would hide whether another holder has worked in between.
            findOrClaim(other, progress, timeoutSeconds);
        }
        Optional<Claim> claim = find(fence, timeoutSeconds);
        if (claim.isEmpty()) {
            claim = claim(fence, progress, timeoutSeconds);
        }
        earlier.forEach(other -> successors.put(other, fence));
        return claim;
    }

    private Optional<Claim> find(Fence fence, int timeoutSeconds) throws SQLException {
        for (Claim known : claims.near(this, database(connection), fence)) {
            if (known.fence().token().isNewerThan(fence.token())) {
                throw new StaleTokenException(fence, known.fence().token());
            }
            if (known.fence().equals(fence) && isKept(known, timeoutSeconds)) {
                return Optional.of(known);
            }
            claims.remove(known);
        }
        return Optional.empty();
    }

    private Optional<Claim> claim(Fence fence, Progress progress, int timeoutSeconds) throws SQLException {
        if (used.contains(fence) && FenceTable.isPostgres(connection)) {
            // A later holder may wait for the rows of this transaction. Waiting for it in turn would be a deadlock.
            FenceTable.compare(connection, fence);
        }
        String database = database(connection);
        Optional<Claim> claim = FenceTable.claim(connection, fence, timeoutSeconds, progress != Progress.EMPTY)
                .map(lock -> new Claim(database, fence, lock, this, Thread.currentThread()));
        claim.ifPresent(claims::add);
        if (claim.isEmpty() && progress == Progress.UNKNOWN && connection.isReadOnly()) {
            // A read-only transaction has nothing to lose, regardless of how it was started.
            commitToken(connection, fence, timeoutSeconds);
        }
        return claim;
    }

    /** Whether the database still has a claim of this or an outer transaction. MariaDB and MySQL cannot say, so it is repeated. */
    private boolean isKept(Claim claim, int timeoutSeconds) throws SQLException {
        if (FenceTable.isPostgres(connection)) {
            return FenceTable.exists(connection, claim.lock());
        }
        Claimant owner = claim.owner();
        try {
            return FenceTable.claimAgain(owner.connection, claim.lock(), claim.fence(), timeoutSeconds);
        } catch (SQLException failed) {
            if (owner == this || failed instanceof StaleTokenException) {
                owner.doubt();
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

    private static String database(Connection connection) throws SQLException {
        // A connection to PostgreSQL keeps its database, and its driver would run a query to name it.
        return connection.getMetaData().getURL() + " "
                + (FenceTable.isPostgres(connection) ? "" : connection.getCatalog());
    }
}
