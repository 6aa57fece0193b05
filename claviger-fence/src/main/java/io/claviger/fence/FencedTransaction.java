package io.claviger.fence;

import io.claviger.fence.Claims.Claim;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Guards the current transaction of a connection. To <i>claim</i> a fence is to write its token and lock its row.
 *
 * <p><b>The rule:</b> work under a fence commits only while the fence is claimed. The database drops a claim in many
 * ways, and reports only some of them. So a transaction claims before its first work, and confirms before a commit.
 *
 * <p><b>The token is committed first.</b> A rollback undoes a claim, but the holder may have read data, or committed
 * an inner transaction. So its token gets a short transaction of its own, if the connection is certain to have none.
 *
 * <p><b>Transactions inside others.</b> A thread may need a second connection while its first one has an open
 * transaction, for example for Spring's {@code REQUIRES_NEW}. If both claimed the same fence, the second one would wait
 * for the first one forever. So the second one borrows the claim of the first one, for as long as the database has it.
 */
final class FencedTransaction {
    /** PostgreSQL's state for a statement after an error. Such a transaction can neither work nor commit. */
    private static final String ABORTED = "25P02";

    private static final String SERIALIZATION_FAILURE = "40001";

    /** The driver of MySQL refuses a statement with this state, without sending it, while it streams a result. */
    private static final String STREAMING = "S1000";

    /** Each failed attempt means that another transaction under the same lock has ended. */
    private static final int MAX_ATTEMPTS = 100;

    private final Connection connection;
    private final Claims claims;

    /** The fences under which the transaction has worked. */
    private final Set<Fence> used = new LinkedHashSet<>();

    /** The fences that the next statement need not claim, each with its claim; empty in a read-only transaction. */
    private final Map<Fence, Optional<Claim>> settled = new HashMap<>();

    /** For a lock that was acquired again during the transaction, the fence that stands for the earlier one. */
    private final Map<Fence, Fence> successors = new HashMap<>();

    private final IdentityHashMap<Object, List<Fence>> usedAtSavepoint = new IdentityHashMap<>();

    /** The fences under which an inner transaction has committed, although their tokens are not committed. */
    private final Set<Fence> owed = new LinkedHashSet<>();

    /** Whether the transaction has run a statement. */
    private boolean started;

    /** Whether the start of the transaction was seen. A connection can be a handle to a running one, as with JTA. */
    private boolean startSeen;

    /** Whether the caller has an object of the driver, through which it can work unseen. */
    private boolean unwrapped;

    /** An error that this connection met on behalf of an inner transaction, and that its own caller must still get. */
    private @Nullable SQLException unreported;

    FencedTransaction(Connection connection, Claims claims) {
        this.connection = connection;
        this.claims = claims;
    }

    // ------------------------------------------------------------------------------------------ events

    /** Whether statements need no attention, except for {@link #started()}. */
    boolean isUnguarded(List<Fence> fences) {
        return fences.isEmpty() && used.isEmpty() && settled.isEmpty() && unreported == null;
    }

    void started() {
        started = true;
    }

    void beforeStatement(SqlText text, List<Fence> fences, int timeoutSeconds) throws SQLException {
        if (!fences.isEmpty() && connection.getAutoCommit()) {
            throw FenceTable.needsTransaction(fences.get(0));
        }
        if (text.mayCommit()) {
            confirm(timeoutSeconds);
        }
        if (!text.works()) {
            beforePassive(fences, timeoutSeconds);
            return;
        }
        report();
        if (text.mustComeFirst()) {
            beforePassive(fences, timeoutSeconds);
        }
        boolean claimed = !text.mustComeFirst() && claimUnlessAborted(fences, timeoutSeconds);
        if (!claimed && text.mayCommit() && !fences.isEmpty()) {
            claimAfterOpening(text, fences, timeoutSeconds);
        }
        for (Fence fence : fences) {
            boolean readOnly = Optional.empty().equals(settled.get(fence));
            if (!readOnly || text.mayDropClaims()) {
                used.add(fence);
            }
        }
    }

    void afterStatement(SqlText text) {
        if (text.ends()) {
            // A text can also start the next transaction and set it up.
            ended(false);
            started = true;
        } else if (text.mayDropClaims()) {
            doubt();
        }
    }

    /** Prepares a statement that needs no claim. A later statement reports a stale token or a missing table. */
    void beforePassive(List<Fence> fences, int timeoutSeconds) throws SQLException {
        try {
            if (isEmpty()) {
                retrying(() -> commitTokens(fences, timeoutSeconds));
            }
        } catch (StaleTokenException | SQLSyntaxErrorException reportedLater) {
            // A rollback must not be refused, and a statement such as USE may make the table visible.
        }
    }

    void savepointSet(Object savepoint) {
        started = true;
        usedAtSavepoint.put(savepoint, List.copyOf(used));
    }

    void savepointReleased(Object savepoint) {
        usedAtSavepoint.remove(savepoint);
    }

    void rolledBackTo(Object savepoint) {
        List<Fence> before = usedAtSavepoint.get(savepoint);
        if (before != null) {
            used.retainAll(before);
        }
        doubt();
    }

    /** Notes that the database may have dropped the claims. */
    void doubt() {
        settled.clear();
    }

    void unwrapped() throws SQLException {
        unwrapped = true;
        addUnseenWork();
    }

    /** Assumes that the caller has worked under its current fences, if it can do so unseen. */
    void addUnseenWork() throws SQLException {
        if (unwrapped && !Fence.current().isEmpty() && !connection.getAutoCommit()) {
            used.addAll(Fence.current());
        }
    }

    /** Notes that auto-commit was switched off. */
    void began() {
        startSeen = true;
    }

    /** @param certain whether the connection is certain to have no transaction now */
    void ended(boolean certain) {
        claims.removeAll(this);
        used.clear();
        settled.clear();
        successors.clear();
        usedAtSavepoint.clear();
        unreported = null;
        started = false;
        startSeen = certain;
    }

    /**
     * Makes sure that all fences with work are claimed, before a commit.
     *
     * @throws StaleTokenException if a later holder has worked. The transaction is rolled back then, since some
     *     connection pools would pass it on to their next user
     */
    void confirm(int timeoutSeconds) throws SQLException {
        report();
        if (used.isEmpty()) {
            return;
        }
        // The driver of MariaDB can reconnect and replay a transaction without a sign.
        boolean dropsAreSeen = FenceTable.isPostgres(connection) && !unwrapped;
        settled.values()
                .removeIf(
                        claim -> !dropsAreSeen || claim.isEmpty() || claim.get().owner() != this);
        try {
            claimUnlessAborted(List.copyOf(used), timeoutSeconds);
        } catch (StaleTokenException stale) {
            FenceTable.rollBackAfter(connection, stale);
            claims.removeAll(this);
            doubt();
            throw stale;
        }
        settled.values().stream().flatMap(Optional::stream).forEach(claim -> {
            if (claim.owner() != this && !claims.isCommitted(claim.database(), claim.fence())) {
                claim.owner().owed.add(claim.fence());
            }
        });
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

    // ------------------------------------------------------------------------------------------ claims

    /** Whether a commit or a rollback is certain to affect nothing of the caller. */
    private boolean isEmpty() {
        return startSeen && !started && !unwrapped;
    }

    private void report() throws SQLException {
        if (unreported != null) {
            throw new SQLTransactionRollbackException(
                    "the transaction failed while it guarded an inner one. Roll back, and repeat the work: "
                            + unreported.getMessage(),
                    unreported.getSQLState(),
                    unreported);
        }
    }

    private boolean claimUnlessAborted(List<Fence> fences, int timeoutSeconds) throws SQLException {
        try {
            retrying(() -> {
                if (isEmpty()) {
                    commitTokens(fences, timeoutSeconds);
                }
                for (Fence fence : fences) {
                    settle(fence, timeoutSeconds);
                }
            });
            return true;
        } catch (SQLException failed) {
            doubt();
            if (ABORTED.equals(failed.getSQLState())) {
                return false;
            }
            throw failed;
        }
    }

    /** Checks the fences for a text that begins before a claim is possible, and commits by itself. */
    private void claimAfterOpening(SqlText text, List<Fence> fences, int timeoutSeconds) throws SQLException {
        started = true;
        try (Statement statement = connection.createStatement()) {
            for (String sql : text.opening()) {
                statement.execute(sql);
            }
        }
        doubt();
        confirm(timeoutSeconds);
        claimUnlessAborted(fences, timeoutSeconds);
        if (!FenceTable.isPostgres(connection)) {
            connection.commit(); // SET TRANSACTION has succeeded, so the transaction has only the claims.
        }
    }

    private interface Attempt {
        void run() throws SQLException;
    }

    /** Above READ COMMITTED, PostgreSQL refuses a claim that had to wait. An empty transaction can begin again. */
    private void retrying(Attempt attempt) throws SQLException {
        for (int attempts = 1; ; attempts++) {
            try {
                attempt.run();
                return;
            } catch (SQLException failed) {
                if (!isEmpty() || !SERIALIZATION_FAILURE.equals(failed.getSQLState()) || attempts == MAX_ATTEMPTS) {
                    throw failed;
                }
                connection.rollback();
                ended(true);
            }
        }
    }

    private void commitTokens(List<Fence> fences, int timeoutSeconds) throws SQLException {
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
    private void settle(Fence wanted, int timeoutSeconds) throws SQLException {
        Fence successor = successors.get(wanted);
        if (successor != null) {
            settle(successor, timeoutSeconds);
        } else if (!isSettled(wanted)) {
            settled.put(wanted, findOrClaim(wanted, timeoutSeconds));
        }
    }

    private boolean isSettled(Fence fence) {
        Optional<Claim> claim = settled.get(fence);
        return claim != null && claim.map(claims::isOpen).orElse(true);
    }

    private Optional<Claim> findOrClaim(Fence fence, int timeoutSeconds) throws SQLException {
        List<Fence> earlier = used.stream()
                .filter(other -> other.name().equals(fence.name())
                        && fence.token().isNewerThan(other.token())
                        && !successors.containsKey(other))
                .toList();
        for (Fence other : earlier) {
            // The new token would hide whether another holder has worked in between.
            findOrClaim(other, timeoutSeconds);
        }
        Optional<Claim> claim = find(fence, timeoutSeconds);
        if (claim.isEmpty()) {
            claim = claim(fence, timeoutSeconds);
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

    private Optional<Claim> claim(Fence fence, int timeoutSeconds) throws SQLException {
        if (used.contains(fence) && FenceTable.isPostgres(connection)) {
            // A later holder may wait for the rows of this transaction. Waiting for it in turn would be a deadlock.
            FenceTable.compare(connection, fence);
        }
        String database = database(connection);
        Optional<Claim> claim = FenceTable.claim(connection, fence, timeoutSeconds, !isEmpty())
                .map(lock -> new Claim(database, fence, lock, this, Thread.currentThread()));
        claim.ifPresent(claims::add);
        if (claim.isEmpty() && !startSeen && !started && !unwrapped && connection.isReadOnly()) {
            // A read-only transaction has nothing to lose, whoever has started it.
            commitToken(connection, fence, timeoutSeconds);
        }
        return claim;
    }

    /** Whether the database still has a claim of this or an outer transaction. MariaDB and MySQL cannot say, so it is repeated. */
    private boolean isKept(Claim claim, int timeoutSeconds) throws SQLException {
        if (FenceTable.isPostgres(connection)) {
            return FenceTable.exists(connection, claim.lock());
        }
        FencedTransaction owner = claim.owner();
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
            owner.unreported = failed;
            return false;
        }
    }

    private static String database(Connection connection) throws SQLException {
        // A connection to PostgreSQL keeps its database, and its driver would run a query to name it.
        return connection.getMetaData().getURL() + " "
                + (FenceTable.isPostgres(connection) ? "" : connection.getCatalog());
    }
}
