package io.claviger.fence;

import java.lang.System.Logger.Level;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a JDBC connection, and notifies a {@link FencedTransaction} of the calls to that connection, and to its
 * statements and result sets.
 */
final class FencedConnection implements InvocationHandler {
    private static final System.Logger LOG = System.getLogger(FencedDataSource.class.getName());
    private static final Set<String> ROW_CHANGES = Set.of("insertRow", "updateRow", "deleteRow");

    /** Opens another connection like this one. */
    interface ConnectionOpener {
        Connection open() throws Throwable;
    }

    private final Connection connection;
    private final FencedTransaction transaction;
    private final ConnectionOpener opener;

    private FencedConnection(Connection connection, FenceClaimRegistry claims, ConnectionOpener opener) {
        this.connection = connection;
        this.transaction = new FencedTransaction(connection, claims);
        this.opener = opener;
    }

    /**
     * Returns a wrapper that claims fences.
     *
     * @param claims shared by all connections of a data source
     */
    static Connection wrap(Connection connection, FenceClaimRegistry claims, ConnectionOpener opener) {
        return JdbcProxyFactory.proxy(Connection.class, new FencedConnection(connection, claims, opener));
    }

    @Override
    public @Nullable Object invoke(Object self, Method method, Object @Nullable [] arguments) throws Throwable {
        Object first = arguments == null ? null : arguments[0];
        switch (method.getName()) {
            case "commit" -> {
                transaction.addUnseenWork();
                commit(method, arguments);
                commitInnerTokens();
            }
            case "setAutoCommit" -> setAutoCommit(method, arguments, Boolean.TRUE.equals(first));
            case "rollback" -> {
                call(connection, method, arguments);
                if (first == null) {
                    transaction.ended(true);
                    transaction.afterCall();
                    commitInnerTokens();
                } else {
                    transaction.rolledBackTo(first);
                }
            }
            case "setSavepoint" -> {
                if (!transaction.isAutoCommit()) {
                    transaction.beforePassive(Fence.current(), 0);
                }
                Object savepoint = Objects.requireNonNull(call(connection, method, arguments));
                transaction.savepointSet(savepoint);
                return savepoint;
            }
            case "releaseSavepoint" -> {
                call(connection, method, arguments);
                transaction.savepointReleased(Objects.requireNonNull(first));
            }
            case "close", "abort" -> close(method, arguments);
            case "setReadOnly" -> {
                // A read-only transaction has claimed nothing.
                transaction.invalidateClaims();
                call(connection, method, arguments);
            }
            default -> {
                Object result = call(
                        connection,
                        method,
                        method.getName().startsWith("prepare") ? lockingFenceTable(arguments) : arguments);
                return wrapped(result, method, self, null, first instanceof String sql ? sql : "");
            }
        }
        return null;
    }

    private void commit(Method method, Object @Nullable [] arguments) throws Throwable {
        try {
            transaction.beforeCommit();
            boolean done = false;
            try {
                if (method.getName().equals("setAutoCommit")) {
                    transaction.beforeAutoCommit();
                }
                call(connection, method, arguments);

                done = true;
            } finally {
                transaction.ended(done);
            }
        } finally {
            transaction.afterCall();
        }
    }

    private void setAutoCommit(Method method, Object @Nullable [] arguments, boolean on) throws Throwable {
        boolean before = transaction.isAutoCommit();
        if (on && !before) {
            commit(method, arguments);
            return;
        }
        call(connection, method, arguments);
        if (before && !on) {
            transaction.began();
        }
    }

    private void commitInnerTokens() {
        try {
            transaction.commitInnerTokens(connection);
        } catch (SQLException failed) {
            LOG.log(Level.DEBUG, "cannot commit a fencing token; retrying when the connection is closed", failed);
        }
    }

    private void close(Method method, Object @Nullable [] arguments) throws Throwable {
        transaction.ended(false);
        // An abort may come from another thread, and must not wait for a statement.
        if (method.getName().equals("close")) {
            transaction.beforeClose();
        }
        try {
            call(connection, method, arguments);
        } finally {
            if (transaction.hasUncommittedTokens()) {
                commitInnerTokensElsewhere();
            }
        }
    }

    private void commitInnerTokensElsewhere() throws Throwable {
        try (Connection other = opener.open()) {
            boolean autoCommit = other.getAutoCommit();
            other.setAutoCommit(false);
            transaction.commitInnerTokens(other);
            other.setAutoCommit(autoCommit);
        } catch (SQLException failed) {
            LOG.log(
                    Level.WARNING,
                    "cannot commit the fencing token of an inner transaction. An earlier holder can overwrite its work"
                            + " until the next transaction under this lock commits",
                    failed);
        }
    }

    /** Calls an object of the driver. Any error may have ended the transaction, such as a deadlock or a timeout. */
    private @Nullable Object call(Object target, Method method, Object @Nullable [] arguments) throws Throwable {
        try {
            Object result = JdbcProxyFactory.call(target, method, arguments);
            if (method.getName().equals("unwrap")) {
                transaction.unwrapped();
            }
            return result;
        } catch (SQLException | RuntimeException failed) {
            transaction.invalidateClaims();
            throw failed;
        }
    }

    /**
     * Wraps a result that can run SQL, or leads back to the connection.
     *
     * @param self the wrapper of the connection
     * @param statement the wrapper of the statement that the result belongs to, if there is one
     * @param prepared the SQL of a prepared statement
     */
    private @Nullable Object wrapped(
            @Nullable Object result, Method method, Object self, @Nullable Object statement, String prepared) {
        Class<?> type = method.getReturnType();
        if (result == null || !type.isInterface()) {
            return result;
        }
        if (type == Connection.class) {
            return self;
        }
        if (Statement.class.isAssignableFrom(type)) {
            return statement != null ? statement : fenced(type, (Statement) result, self, prepared);
        }
        if (type != ResultSet.class && type != DatabaseMetaData.class) {
            return result;
        }
        return JdbcProxyFactory.proxy(type, (wrapper, called, arguments) -> {
            if (ROW_CHANGES.contains(called.getName())) {
                transaction.beforeStatement(SqlTransactionEffects.ROW_CHANGE, Fence.current(), 0);
                transaction.started();
            }
            return wrapped(call(result, called, arguments), called, self, statement, "");
        });
    }

    private Object fenced(Class<?> type, Statement statement, Object self, String prepared) {
        List<String> batch = new ArrayList<>();
        return JdbcProxyFactory.proxy(type, (wrapper, method, given) -> {
            String name = method.getName();
            boolean executes = name.startsWith("execute");
            Object[] arguments = executes || name.equals("addBatch") ? lockingFenceTable(given) : given;
            String sql = arguments != null && arguments[0] instanceof String text ? text : prepared;
            if (!executes) {
                Object result = call(statement, method, arguments);
                if (name.equals("addBatch") && arguments != null) {
                    batch.add(sql);
                } else if (name.equals("clearBatch")) {
                    batch.clear();
                }
                return wrapped(result, method, self, wrapper, "");
            }
            boolean isBatch = name.endsWith("Batch");
            List<String> texts = new ArrayList<>(isBatch ? batch : List.of());
            texts.add(sql);
            try {
                // Here and not when it is prepared: a prepared statement may run in many transactions.
                SqlTransactionEffects text = before(texts, statement);
                if (isBatch) {
                    batch.clear();
                }
                Object result = call(statement, method, arguments);
                if (text != null) {
                    transaction.afterStatement(text);
                }
                return wrapped(result, method, self, wrapper, "");
            } finally {
                transaction.afterCall();
            }
        });
    }

    /** Guards the SQL that is about to run, and returns it; null if no lock applies to it. */
    private @Nullable SqlTransactionEffects before(List<String> texts, Statement statement) throws SQLException {
        List<Fence> fences = Fence.current();
        SqlTransactionEffects text = null;
        if (!transaction.isUnguarded(fences)) {
            boolean postgres = FenceTable.isPostgres(connection);
            text = SqlTransactionEffects.of(texts, postgres);
            if (!fences.isEmpty() && text.mayCommit() && SqlTransactionEffects.commitsUnclaimedWork(texts, postgres)) {
                throw new SQLNonTransientException(
                        "refused: SQL under " + fences.get(0)
                                + " ends its transaction and then commits more work in the same call, which the fence cannot"
                                + " guard. Begin, commit and roll back in calls of their own, or use a data source without the fence");
            }
            transaction.beforeStatement(text, fences, statement.getQueryTimeout());
        }
        transaction.started();
        return text;
    }

    /** After {@code LOCK TABLES}, MariaDB and MySQL refuse all other tables, so the fence table must be among them. */
    private Object @Nullable [] lockingFenceTable(Object @Nullable [] arguments) throws SQLException {
        if (arguments == null || !(arguments[0] instanceof String sql)) {
            return arguments;
        }
        String locking = SqlTransactionEffects.alsoLocking(sql, FenceTable.NAME);
        if (locking.equals(sql) || Fence.current().isEmpty() || FenceTable.isPostgres(connection)) {
            return arguments;
        }
        Object[] changed = arguments.clone();
        changed[0] = locking;
        return changed;
    }
}
