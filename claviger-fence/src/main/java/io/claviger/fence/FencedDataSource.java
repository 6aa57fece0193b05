package io.claviger.fence;

import java.sql.Connection;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * Makes a database refuse the transactions of earlier lock holders.
 *
 * <pre>{@code
 * DataSource orders = FencedDataSource.over(pool);
 * client.runLocked("orders/7", lease -> pay(orders, 7));
 * }</pre>
 *
 * <p>Before the first statement of each transaction under a lock, the data source writes the fencing token to the table
 * {@code claviger_fence}. If the table has a greater token for that lock, the statement fails with a
 * {@link StaleTokenException}. The row stays locked until the transaction ends, so the transactions of two holders never
 * overlap. If the database drops that lock earlier and a later holder works, the next statement or the commit fails.
 *
 * <p><b>Which locks:</b> those of {@link Fence#current()}. Without a lock, nothing is added.
 *
 * <p><b>Databases:</b> PostgreSQL, MariaDB and MySQL. If the table is missing, the exception explains how to create it.
 *
 * <p>The table must be visible when a transaction first reads or writes, even if it has changed its schema before that.
 * With asynchronous replication, a failover can lose the newest tokens, together with their holders' writes.
 *
 * <p><b>Auto-commit:</b> under a lock, such statements are refused.
 *
 * <p>If a transaction has begun before the lock, or belongs to JTA, a rollback also undoes the token. On PostgreSQL
 * above {@code READ COMMITTED}, such a transaction can then also miss an inner transaction that the previous holder is
 * just committing, because the statement that waits for that commit has already fixed the snapshot.
 *
 * <p><b>Limits.</b> A commit through an unwrapped connection of the driver bypasses the guard. A procedure that
 * commits is checked only before it starts. A batch or text that ends its transaction and then commits more work is refused.
 * With JTA, take a connection for each transaction, and do
 * not start a second transaction inside the first one. On Galera, the commit of an inner transaction is refused if
 * the outer one has begun before the lock.
 *
 * <p><b>Trimming.</b> The table keeps one row for each lock name, and two on Galera, for ever. Without its row, an earlier holder of a lock
 * could write again. These steps delete old rows safely:
 *
 * <ol>
 *   <li>Copy the table: {@code CREATE TABLE fence_before AS SELECT * FROM claviger_fence}
 *   <li>Wait until every process that held a lock at that time has ended, for example at the next deployment. Its requests
 *       to fenced services must have ended too.
 *   <li>Delete the rows that have not changed since the copy. Holders may have to wait while this statement runs:
 *       {@code DELETE FROM claviger_fence WHERE (name, token) IN (SELECT name, token FROM fence_before)}
 *   <li>Drop the copy: {@code DROP TABLE fence_before}
 * </ol>
 */
public final class FencedDataSource {
    private FencedDataSource() {}

    /**
     * Returns a data source that guards all its connections. If there is a connection pool, wrap the pool, not the
     * data source below it.
     */
    public static DataSource over(DataSource source) {
        FenceClaimRegistry claims = new FenceClaimRegistry();
        return JdbcProxyFactory.proxy(DataSource.class, (self, method, arguments) -> {
            Object result = JdbcProxyFactory.call(source, method, arguments);
            return result instanceof Connection connection
                    ? FencedConnection.wrap(connection, claims, () ->
                            (Connection) Objects.requireNonNull(JdbcProxyFactory.call(source, method, arguments)))
                    : result;
        });
    }
}
