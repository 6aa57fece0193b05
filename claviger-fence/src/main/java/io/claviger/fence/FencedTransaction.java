package io.claviger.fence;

import io.claviger.fence.FenceRowClaimer.TransactionProgress;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import java.sql.Statement;
import java.util.IdentityHashMap;
import java.util.List;

/**
 * Guards the current transaction of a connection. To <i>claim</i> a fence is to write its token and lock its row.
 *
 * <p><b>The rule:</b> work under a fence commits only while the fence is claimed. The database drops a claim in many
 * ways, and reports only some of them. So a transaction claims before its first work, and confirms before a commit.
 *
 * <p><b>The token is committed first.</b> A rollback undoes a claim, but the holder may have read data, or committed
 * an inner transaction. So its token gets a short transaction of its own, if the connection is certain to have none.
 */
final class FencedTransaction {
    /** PostgreSQL's state for a statement after an error. Such a transaction can neither work nor commit. */
    private static final String ABORTED = "25P02";

    /** Each failed attempt means that another transaction under the same lock has ended. */
    private static final int MAX_ATTEMPTS = 100;

    private final Connection connection;
    private final FenceRowClaimer claimer;

    private final IdentityHashMap<Object, List<Fence>> usedAtSavepoint = new IdentityHashMap<>();

    /** Whether the transaction has run a statement. */
    private boolean started;

    /** Whether the start of the transaction was seen. A connection can be a handle to a running one, as with JTA. */
    private boolean startSeen;

    /** Whether the caller has an object of the driver, through which it can work unseen. */
    private boolean unwrapped;

    /** Whether the driver reports auto-commit although it is off. MariaDB's does so on a MySQL server with {@code autocommit=0}. */
    private boolean isModeMisreported;

    FencedTransaction(Connection connection, FenceClaimRegistry claims) {
        this.connection = connection;
        this.claimer = new FenceRowClaimer(connection, claims);
    }

    // ------------------------------------------------------------------------------------------ events

    /** Whether statements need no attention, except for {@link #started()}. */
    boolean isUnguarded(List<Fence> fences) {
        return fences.isEmpty() && claimer.isIdle();
    }

    void started() {
        started = true;
    }

    void beforeStatement(SqlTransactionEffects text, List<Fence> fences, int timeoutSeconds) throws SQLException {
        if (!fences.isEmpty() && isAutoCommit()) {
            throw FenceTable.needsTransaction(fences.get(0));
        }
        if (text.mayCommit()) {
            confirm(timeoutSeconds);
        }
        if (text.works()) {
            beforeWork(text, fences, timeoutSeconds);
        } else {
            beforePassive(fences, timeoutSeconds);
        }
        if (text.mayCommit()) {
            claimer.secureBorrowed(timeoutSeconds);
        }
    }

    private void beforeWork(SqlTransactionEffects text, List<Fence> fences, int timeoutSeconds) throws SQLException {
        claimer.throwIfFailed();
        // A query can write too, through a function. That is rare, so the check at the commit is enough for it.
        if (!text.onlySelects()) {
            claimer.checkForPromotion();
        }
        if (text.mustComeFirst()) {
            beforePassive(fences, timeoutSeconds);
        }
        boolean claimed = !text.mustComeFirst() && claimUnlessAborted(fences, timeoutSeconds);
        if (!claimed && text.mayCommit() && !fences.isEmpty()) {
            claimAfterOpening(text, fences, timeoutSeconds);
        }
        for (Fence fence : fences) {
            if (!claimer.isReadOnly(fence) || text.mayDropClaims()) {
                claimer.recordWork(fence);
            }
        }
    }

    void afterStatement(SqlTransactionEffects text) {
        if (text.ends()) {
            // A text can also start the next transaction and set it up.
            ended(false);
            started = true;
        } else if (text.mayDropClaims()) {
            invalidateClaims();
        }
    }

    /** Prepares a statement that needs no claim. A later statement reports a stale token or a missing table. */
    void beforePassive(List<Fence> fences, int timeoutSeconds) throws SQLException {
        try {
            findStart(fences);
            if (isEmpty()) {
                retrying(() -> claimer.commitTokens(fences, timeoutSeconds));
            }
        } catch (StaleTokenException | SQLSyntaxErrorException reportedLater) {
            // A rollback must not be refused, and a statement such as USE may make the table visible.
        }
    }

    void savepointSet(Object savepoint) {
        started = true;
        usedAtSavepoint.put(savepoint, claimer.used());
    }

    void savepointReleased(Object savepoint) {
        usedAtSavepoint.remove(savepoint);
    }

    void rolledBackTo(Object savepoint) {
        List<Fence> before = usedAtSavepoint.get(savepoint);
        if (before != null) {
            claimer.keepWork(before);
        }
        invalidateClaims();
    }

    /** Records that the database may have dropped the claims. */
    void invalidateClaims() {
        claimer.invalidateClaims();
    }

    void unwrapped() throws SQLException {
        unwrapped = true;
        addUnseenWork();
    }

    /** Assumes that the caller has worked under its current fences, if it can do so unseen. */
    void addUnseenWork() throws SQLException {
        if (unwrapped && !Fence.current().isEmpty() && !isAutoCommit()) {
            Fence.current().forEach(claimer::recordWork);
        }
    }

    /** Records that auto-commit was switched off. */
    void began() throws SQLException {
        isModeMisreported = connection.getAutoCommit();
        startSeen = true;
    }

    /** Commits guarded work before auto-commit is switched on. A driver that is wrong about the mode would not. */
    void beforeAutoCommit() throws SQLException {
        if (!claimer.isIdle() && !FenceTable.isPostgres(connection)) {
            connection.commit();
        }
        isModeMisreported = false;
    }

    boolean isAutoCommit() throws SQLException {
        return connection.getAutoCommit() && !isModeMisreported;
    }

    /** @param certain whether the connection is certain to have no transaction now */
    void ended(boolean certain) {
        claimer.ended();
        usedAtSavepoint.clear();
        started = false;
        startSeen = certain;
    }

    /** Prepares a commit through JDBC. Call {@link #afterCall()} afterwards, also if this fails. */
    void beforeCommit() throws SQLException {
        confirm(0);
        claimer.secureBorrowed(0);
    }

    /** Releases the locks that have protected a call which may commit. */
    void afterCall() {
        claimer.gate().leave();
    }

    /** Makes sure that the next user of a pooled connection finds no lock of the fence. */
    void beforeClose() {
        claimer.gate().leaveOrAbort();
    }

    boolean hasUncommittedTokens() {
        return claimer.hasUncommittedTokens();
    }

    /** Commits the tokens of inner transactions, through a connection that has no transaction. */
    void commitInnerTokens(Connection through) throws SQLException {
        claimer.commitInnerTokens(through);
    }

    // ------------------------------------------------------------------------------------------ claims

    /** Whether a commit or a rollback is certain to affect nothing of the caller. */
    private boolean isEmpty() {
        return progress() == TransactionProgress.EMPTY;
    }

    /** A pool may hand out its connections with auto-commit off, so that no start is seen. A new token needs to know. */
    private void findStart(List<Fence> fences) throws SQLException {
        if (progress() == TransactionProgress.UNKNOWN && claimer.isIdle() && claimer.lacksToken(fences)) {
            startSeen = OpenTransactionProbe.findsNone(connection);
        }
    }

    private TransactionProgress progress() {
        if (started || unwrapped) {
            return TransactionProgress.STARTED;
        }
        return startSeen ? TransactionProgress.EMPTY : TransactionProgress.UNKNOWN;
    }

    /**
     * Makes sure that all fences with work are claimed, before a commit.
     *
     * @throws StaleTokenException if a later holder has worked. The transaction is rolled back then, since some
     *     connection pools would hand the open transaction to their next user
     */
    private void confirm(int timeoutSeconds) throws SQLException {
        claimer.throwIfFailed();
        claimer.checkForPromotion();
        if (claimer.used().isEmpty()) {
            return;
        }
        // The driver of MariaDB can reconnect and replay a transaction silently.
        if (FenceTable.isPostgres(connection) && !unwrapped) {
            claimer.invalidateAllButOwn();
        } else {
            invalidateClaims();
        }
        try {
            claimUnlessAborted(claimer.used(), timeoutSeconds);
        } catch (StaleTokenException stale) {
            claimer.rollBackAfter(stale);
            throw stale;
        }
    }

    private boolean claimUnlessAborted(List<Fence> fences, int timeoutSeconds) throws SQLException {
        try {
            findStart(fences);
            retrying(() -> {
                if (isEmpty()) {
                    claimer.commitTokens(fences, timeoutSeconds);
                }
                for (Fence fence : fences) {
                    claimer.ensureClaimed(fence, progress(), timeoutSeconds);
                }
            });
            return true;
        } catch (SQLException failed) {
            invalidateClaims();
            if (ABORTED.equals(failed.getSQLState())) {
                return false;
            }
            throw failed;
        }
    }

    /** Checks the fences for a text that begins before a claim is possible, and commits by itself. */
    private void claimAfterOpening(SqlTransactionEffects text, List<Fence> fences, int timeoutSeconds)
            throws SQLException {
        started = true;
        try (Statement statement = connection.createStatement()) {
            for (String sql : text.opening()) {
                statement.execute(sql);
            }
        }
        invalidateClaims();
        confirm(timeoutSeconds);
        claimUnlessAborted(fences, timeoutSeconds);
        if (!FenceTable.isPostgres(connection)) {
            connection.commit(); // SET TRANSACTION has succeeded, so the transaction has only the claims.
        }
    }

    private interface ClaimAttempt {
        void run() throws SQLException;
    }

    /** Above READ COMMITTED, PostgreSQL refuses a claim that had to wait. An empty transaction can be retried. */
    private void retrying(ClaimAttempt attempt) throws SQLException {
        for (int attempts = 1; ; attempts++) {
            try {
                attempt.run();
                return;
            } catch (SQLException failed) {
                if (!isEmpty()
                        || !FenceRowClaimer.SERIALIZATION_FAILURE.equals(failed.getSQLState())
                        || attempts == MAX_ATTEMPTS) {
                    throw failed;
                }
                connection.rollback();
                ended(true);
            }
        }
    }
}
