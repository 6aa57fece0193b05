package io.claviger.fence;

import io.claviger.AttemptsExhaustedException;
import io.claviger.IndeterminateException;
import io.claviger.fence.internal.JdbcTransaction;
import io.claviger.fence.internal.ReceiptTable;
import io.claviger.fence.internal.ReceiptTable.Receipt;
import io.claviger.fence.internal.RunReceipt;
import io.claviger.kv.Value;
import io.claviger.once.Attempt;
import io.claviger.once.Once;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Lets the SQL work of a run-once job commit exactly once.
 *
 * <pre>{@code
 * Once job = client.once("invoice/7", "7");
 * Optional<String> payment = Receipts.in(pool).call(job, (attempt, connection) -> charge(connection, 7));
 * }</pre>
 *
 * <p>A job alone runs again if its host dies between its commit and the record of its success. Here, the work commits
 * together with a <i>receipt</i>: a row in the table {@code claviger_receipt}, whose primary key refuses a second commit.
 * If the table is missing, the exception explains how to create it.
 *
 * <p><b>Only this one transaction is covered.</b> Calls to other services and other transactions can still repeat.
 *
 * <p><b>Databases:</b> PostgreSQL, MariaDB and MySQL, and H2 for tests. The locks can be in any backend that has jobs.
 *
 * <p>Immutable and thread-safe.
 */
public final class Receipts {
    private static final Duration MAX_AGE = Duration.ofDays(36_500);

    /**
     * Work without a result.
     *
     * @param <E> another exception that the work may throw
     */
    @FunctionalInterface
    public interface Task<E extends Exception> {
        /**
         * Does the work in the open transaction of the connection, and does not end it. Any exception rolls it back. Do not
         * go on after an {@link SQLException}: the database may have undone the earlier statements.
         */
        void run(Attempt attempt, Connection connection) throws SQLException, E;
    }

    /**
     * Work with a result.
     *
     * @param <E> another exception that the work may throw
     */
    @FunctionalInterface
    public interface Call<E extends Exception> {
        /** Does the work, as {@link Task#run} does, and returns its result, or null for none. */
        @Nullable
        String call(Attempt attempt, Connection connection) throws SQLException, E;
    }

    private final DataSource database;
    private final ReceiptTable table;

    private Receipts(DataSource database) {
        this.database = database;
        this.table = ReceiptTable.in(database);
    }

    /**
     * Returns the receipts in a database, without connecting.
     *
     * @param database a pool, which may be {@linkplain FencedDataSource fenced}. Its connections must not join a transaction of
     *     the caller. A call takes one of them at a time
     */
    public static Receipts in(DataSource database) {
        return new Receipts(database);
    }

    /** Like {@link #call}, for work without a result. */
    public <E extends Exception> void run(Once job, Task<E> work) throws SQLException, InterruptedException, E {
        call(job, (attempt, connection) -> {
            work.run(attempt, connection);
            return null;
        });
    }

    /**
     * Runs a job like {@link Once#call(Once.Call)}, with its work in a transaction that commits once at most.
     *
     * <p><b>Blocks</b> like that method. <b>If it returns, the work has committed,</b> here or in another call. That is also so
     * after a lost reply to the commit, a lost lock or the last attempt. If an attempt ends with another exception than
     * {@link IndeterminateException}, it has not committed. A job with a receipt ignores {@link Once#again()}.
     *
     * @return the result of the attempt that has committed. Other calls get none if it exceeds {@link Once#MAX_RESULT_BYTES}
     * @throws IndeterminateException if the database cannot tell whether the work has committed. Call the job again
     * @throws AttemptsExhaustedException if the attempts are used up, and none of them has committed
     * @throws IllegalStateException if the table is missing; that uses no attempt
     * @throws SQLException if a statement or the commit has failed
     * @throws InterruptedException if the thread was interrupted while it waited for the lock
     * @throws E the exception of the work
     */
    @SuppressWarnings("unchecked") // Only the work throws another checked exception.
    public <E extends Exception> Optional<String> call(Once job, Call<E> work)
            throws SQLException, InterruptedException, E {
        Run run = new Run(job.withCurrentKey());
        try {
            return run.perform(work);
        } catch (Exception failure) {
            Receipt committed = run.committed;
            if (committed == null) {
                throw (E) failure;
            }
            if (failure instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            run.receipt.warnUnrecorded(failure);
            return committed.result();
        }
    }

    /**
     * Deletes the receipts that are older than an age, by the database's clock. It commits 500 at a time, and locks only
     * these rows, so jobs go on meanwhile. <b>A run without a receipt can commit again,</b> unless its record says that it has
     * succeeded. So choose an age after which no caller retries a key.
     *
     * <p><b>Blocks</b> until all are deleted.
     *
     * @return the number of deleted receipts
     * @throws IllegalArgumentException unless the age is from one second to 100 years
     * @throws IllegalStateException if the table is missing
     * @throws SQLException if the database has failed; the batches before that stay deleted
     */
    public long trim(Duration age) throws SQLException {
        if (age.toSeconds() < 1 || age.compareTo(MAX_AGE) > 0) {
            throw new IllegalArgumentException(
                    "the age of receipts is from one second to 100 years, but this is " + age);
        }
        return table.trim(age.toSeconds());
    }

    /** Returns a connection whose transaction the work cannot end. Closing it does nothing, because libraries do that. */
    private static Connection lent(Connection connection, RunReceipt receipt) {
        AtomicBoolean hasBegun = new AtomicBoolean();
        return JdbcProxyFactory.proxy(Connection.class, (self, method, arguments) -> {
            boolean endsTransaction = switch (method.getName()) {
                case "commit", "rollback" -> arguments == null;
                case "setAutoCommit" -> Boolean.TRUE.equals(arguments[0]);
                default -> false;
            };
            if (endsTransaction) {
                throw new SQLNonTransientException("refused: work with a receipt must not call " + method.getName()
                        + ". Return to commit, or throw an exception to roll back");
            }
            // Not earlier: behind a lazy proxy, the work can choose its database until its first statement.
            boolean beginsWork = Statement.class.isAssignableFrom(method.getReturnType())
                    || method.getReturnType() == Savepoint.class;
            if (beginsWork && !hasBegun.getAndSet(true)) {
                receipt.markStart(connection);
            }
            return method.getName().equals("close") ? null : JdbcProxyFactory.call(connection, method, arguments);
        });
    }

    /** One call of a job, in one thread. */
    private final class Run {
        private final Once job;

        /** That of the job's own key, until the job has chosen its run. A host with another zone may have begun it. */
        private RunReceipt receipt;

        /** The result for the caller, as soon as the work is known to have committed. */
        private @Nullable Receipt committed;

        private boolean hasBegun;

        Run(Once job) {
            this.job = job.committingItself();
            this.receipt = new RunReceipt(table, job.name(), job.key());
        }

        Optional<String> perform(Call<?> work) throws Exception {
            Optional<String> recorded;
            try {
                recorded = job.call(attempt -> succeed(attempt, commit(attempt, work)));
            } catch (AttemptsExhaustedException exhausted) {
                if (!hasBegun) {
                    receipt = new RunReceipt(table, job.name(), exhausted.run().key());
                }
                Receipt last = receipt.settle(exhausted).orElseThrow(() -> exhausted);
                committed = last;
                recorded = job.again().call(attempt -> succeed(attempt, last));
            }
            return committed == null ? recorded : committed.result();
        }

        private Receipt commit(Attempt attempt, Call<?> work) throws Exception {
            hasBegun = true;
            receipt = new RunReceipt(table, job.name(), attempt.key());
            JdbcTransaction transaction;
            try {
                Optional<Receipt> earlier = receipt.find(attempt.number());
                if (earlier.isPresent()) {
                    return earlier.get();
                }
                transaction = new JdbcTransaction(database.getConnection());
            } catch (SQLException | RuntimeException failure) {
                attempt.notStarted();
                throw failure;
            }
            try (transaction) {

                Optional<String> result =
                        Optional.ofNullable(work.call(attempt, lent(transaction.connection(), receipt)));
                Receipt written = receipt.write(transaction.connection(), result, attempt.lease());
                transaction.commit();
                committed = new Receipt(result);
                return written;
            } catch (Exception failure) {
                return receipt.settle(failure).orElseThrow(() -> failure);
            }
        }

        /** Reports the success at once. The job would report a failure if its time limit has passed during the commit. */
        private @Nullable String succeed(Attempt attempt, Receipt stored) {
            if (committed == null) {
                committed = stored;
            }
            stored.result().map(Value::text).ifPresentOrElse(attempt::succeeded, attempt::succeeded);
            return stored.result().orElse(null);
        }
    }
}
