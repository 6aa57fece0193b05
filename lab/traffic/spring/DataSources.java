package traffic;

import static org.springframework.transaction.support.TransactionSynchronizationManager.isActualTransactionActive;
import static org.springframework.transaction.support.TransactionSynchronizationManager.isCurrentTransactionReadOnly;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Map;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import traffic.Stack.Word;

/** Puts the routers and proxies of a stack around the pools of the two tenants. */
record DataSources(Stack stack, Database database, DataSource main, DataSource north) {
    /** Returns the application's primary DataSource. */
    DataSource primary() {
        DataSource source = routed();
        if (stack.has(Word.LAZY)) {
            LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(source);
            if (stack.has(Word.READPOOL)) {
                lazy.setReadOnlyDataSource(north);
            }
            source = lazy;
        }
        if (stack.has(Word.TXAWARE)) {
            source = new TransactionAwareDataSourceProxy(source);
        }
        DataSource inner = source;
        return stack.has(Word.DECORATED) ? forwarding(() -> inner) : source;
    }

    /** Moves a connection back into the default schema. With auto-commit off, PostgreSQL needs a commit for that. */
    Connection reset(Connection connection) throws SQLException {
        if (!stack.has(Word.MANUAL)) {
            return database.use(connection, Tenant.DEFAULT);
        }
        connection.rollback();
        database.use(connection, Tenant.DEFAULT).commit();
        return connection;
    }

    private DataSource routed() {
        if (stack.has(Word.ROUTER)) {
            return router(Tenant.CURRENT::get);
        } else if (stack.has(Word.REPLICA)) {
            return router(() -> isCurrentTransactionReadOnly() ? Tenant.NORTH : Tenant.DEFAULT);
        } else if (stack.has(Word.TXREPLICA)) {
            return router(() ->
                    isActualTransactionActive() && !isCurrentTransactionReadOnly() ? Tenant.DEFAULT : Tenant.NORTH);
        } else if (stack.has(Word.OWNROUTER)) {
            return forwarding(() -> Tenant.NORTH.equals(Tenant.CURRENT.get()) ? north : main);
        } else if (stack.has(Word.MISREPORTED)) {
            return misreportingAutoCommit();
        }
        return stack.has(Word.SESSION) ? settingSchema() : main;
    }

    private DataSource router(Supplier<String> key) {
        AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return key.get();
            }
        };
        router.setTargetDataSources(Map.of(Tenant.DEFAULT, main, Tenant.NORTH, north));
        if (!stack.has(Word.STRICT)) {
            router.setDefaultTargetDataSource(main);
        }
        router.afterPropertiesSet();
        return router;
    }

    /** Unlike Spring's own wrappers, the result does not tell what it wraps. */
    private static DataSource forwarding(Supplier<DataSource> target) {
        return new AbstractDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                return target.get().getConnection();
            }

            @Override
            public Connection getConnection(String user, String password) throws SQLException {
                throw new SQLFeatureNotSupportedException("the pools have their own user");
            }
        };
    }

    private DataSource misreportingAutoCommit() {
        return new DelegatingDataSource(main) {
            @Override
            public Connection getConnection() throws SQLException {
                Connection real = main.getConnection();
                real.setAutoCommit(true);
                return Recorder.proxy(Connection.class, (self, method, arguments) -> switch (method.getName()) {
                    case "getAutoCommit" -> false;
                    case "setAutoCommit" -> null;
                    default -> Recorder.forward(real, method, arguments);
                });
            }
        };
    }

    private DataSource settingSchema() {
        return new DelegatingDataSource(main) {
            @Override
            public Connection getConnection() throws SQLException {
                Connection real = database.use(main.getConnection(), Tenant.currentOrDefault());
                return Recorder.proxy(Connection.class, (self, method, arguments) -> {
                    if (method.getName().equals("close") && !real.isClosed()) {
                        reset(real);
                    }
                    return Recorder.forward(real, method, arguments);
                });
            }
        };
    }
}
