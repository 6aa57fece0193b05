package io.claviger.spring.internal.advice;

import io.claviger.fence.internal.ReceiptTable;
import io.claviger.spring.Locked;
import io.claviger.spring.internal.method.InvalidSettingException;
import io.claviger.spring.internal.method.LockedMethod;
import io.claviger.spring.internal.method.OptionalLibraries;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/** The database in which a method keeps its receipts: that of its transaction manager. Thread-safe. */
final class ReceiptDatabase {
    private static final boolean HAS_JPA = OptionalLibraries.isPresent("jakarta.persistence.EntityManager")
            && OptionalLibraries.isPresent("org.springframework.orm.jpa.JpaTransactionManager");

    private final Method method;
    private final SingletonSupplier<TransactionManager> manager;
    private final SingletonSupplier<DataSource> source = SingletonSupplier.of(this::findSource);
    private final ReceiptTable table = new ReceiptTable(this::open);

    /** Asks for the manager only at the first use, because a post-processor must not create beans. */
    ReceiptDatabase(Method method, Supplier<TransactionManager> manager) {
        this.method = method;
        this.manager = SingletonSupplier.of(manager);
    }

    ReceiptTable table() {
        return table;
    }

    DataSource source() {
        return source.obtain();
    }

    String location() {
        return LockedMethod.location(method);
    }

    /** Refuses a manager without a data source, and a missing table. An outage does not keep the application from starting. */
    void check() {
        DataSource database = source();
        try {
            // The database of a router may depend on the caller, such as on its tenant.
            if (!database.isWrapperFor(AbstractRoutingDataSource.class)) {
                table.find("", "");
            }
        } catch (SQLException | RuntimeException failed) {
            if (failed instanceof IllegalStateException && failed.getCause() instanceof SQLException) {
                throw new InvalidSettingException(
                        location() + ": " + failed.getMessage(),
                        "Add these statements to the application's migrations.");
            }
            LogFactory.getLog(Locked.class)
                    .warn(location() + ": cannot check the table of its receipts: " + failed.getMessage());
        }
    }

    /** The managers for JDBC, JPA and Hibernate have this property, but no common type with it. */
    private DataSource findSource() {
        BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(manager.obtain());
        if (properties.isReadableProperty("dataSource")
                && properties.getPropertyValue("dataSource") instanceof DataSource found) {
            return found;
        }
        throw new InvalidSettingException(
                location() + " has a receipt, but its "
                        + properties.getWrappedClass().getSimpleName() + " has no DataSource.",
                "Name a transaction manager for JDBC or JPA in @Transactional.");
    }

    private Connection open() throws SQLException {
        Optional<Connection> held = HAS_JPA ? OpenEntityManager.connection(manager.obtain()) : Optional.empty();
        return held.isPresent() ? held.get() : source().getConnection();
    }

    /**
     * With {@code open-in-view}, a web request keeps its connection between transactions. If it asked the pool for another
     * one, busy requests would wait for each other. Used only if JPA is on the class path.
     */
    private static final class OpenEntityManager {
        static Optional<Connection> connection(TransactionManager manager) throws SQLException {
            if (!(manager instanceof JpaTransactionManager jpa)
                    || !(TransactionSynchronizationManager.getResource(jpa.getResourceFactory())
                            instanceof EntityManagerHolder holder)
                    || holder.isSynchronizedWithTransaction()) {
                return Optional.empty();
            }
            try {
                ConnectionHandle handle = jpa.getJpaDialect().getJdbcConnection(holder.getEntityManager(), false);
                Connection held = handle == null ? null : handle.getConnection();
                // A pool replaces a broken connection, so there is room for another one.
                return held == null || held.isClosed()
                        ? Optional.empty()
                        : Optional.of(new SingleConnectionDataSource(held, true).getConnection());
            } catch (RuntimeException failed) {
                throw new SQLException("the entity manager has no connection: " + failed.getMessage(), failed);
            }
        }
    }
}
