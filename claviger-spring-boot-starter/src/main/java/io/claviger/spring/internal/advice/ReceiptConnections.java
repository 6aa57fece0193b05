package io.claviger.spring.internal.advice;

import io.claviger.fence.internal.ReceiptTable;
import io.claviger.spring.internal.method.OptionalLibraries;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.beans.BeansException;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Lends the connections on which a call looks for its receipt. They must lead to the database and the schema of the method's
 * transaction. A real transaction would do that, but costs statements, and its rollback would detach the entities of a web request.
 */
final class ReceiptConnections implements ReceiptTable.ConnectionSource {
    private static final boolean HAS_JPA = OptionalLibraries.isPresent("jakarta.persistence.EntityManager")
            && OptionalLibraries.isPresent("org.springframework.orm.jpa.JpaTransactionManager");

    private final Supplier<TransactionManager> manager;
    private final Supplier<DataSource> source;

    ReceiptConnections(Supplier<TransactionManager> manager, Supplier<DataSource> source) {
        this.manager = manager;
        this.source = source;
    }

    /** Returns whether Hibernate chooses a connection by its caller's tenant. */
    boolean hasTenants() {
        return HAS_JPA && Jpa.hasTenants(manager.get());
    }

    @Override
    public <T> T lend(ReceiptTable.Statements<T> statements) throws SQLException {
        // A router reads these two flags to choose between the primary and a replica.
        boolean wasActive = TransactionSynchronizationManager.isActualTransactionActive();
        boolean wasReadOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
        TransactionSynchronizationManager.setActualTransactionActive(true);
        TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
        try {
            Optional<T> result = HAS_JPA ? Jpa.lend(manager.get(), statements) : Optional.empty();
            return result.isPresent()
                    ? result.get()
                    : statements.run(source.get().getConnection());
        } finally {
            TransactionSynchronizationManager.setActualTransactionActive(wasActive);
            TransactionSynchronizationManager.setCurrentTransactionReadOnly(wasReadOnly);
        }
    }

    /** Used only if JPA is on the class path. */
    private static final class Jpa {
        static boolean hasTenants(TransactionManager manager) {
            return manager instanceof JpaTransactionManager jpa
                    && factory(jpa).getProperties().keySet().stream()
                            .anyMatch(name -> name.matches("hibernate\\.(multi_)?tenant.*"));
        }

        /** Uses reflection, because the starter does not depend on Hibernate. */
        private static boolean mayBeConnected(EntityManager entities) {
            try {
                return !Boolean.FALSE.equals(PropertyAccessorFactory.forBeanPropertyAccess(entities.getDelegate())
                        .getPropertyValue("jdbcCoordinator.logicalConnection.physicallyConnected"));
            } catch (BeansException otherProvider) {
                return true;
            }
        }

        private static EntityManagerFactory factory(JpaTransactionManager jpa) {
            return Objects.requireNonNull(jpa.getEntityManagerFactory());
        }

        /** Returns empty if no entity manager has a connection to lend. */
        static <T> Optional<T> lend(TransactionManager manager, ReceiptTable.Statements<T> statements)
                throws SQLException {
            if (!(manager instanceof JpaTransactionManager jpa)) {
                return Optional.empty();
            }
            // With open-in-view, a web request keeps its connection between transactions. If it asked the pool for
            // another one, busy requests would wait for each other. A request without one must not get it here,
            // or it would keep it while it waits for a lock. With tenants, only its entity manager is sure to have the
            // right one.
            if (TransactionSynchronizationManager.getResource(jpa.getResourceFactory())
                            instanceof EntityManagerHolder holder
                    && !holder.isSynchronizedWithTransaction()
                    && (mayBeConnected(holder.getEntityManager()) || hasTenants(jpa))) {
                Optional<T> result = lend(jpa, holder.getEntityManager(), statements);
                if (result.isPresent()) {
                    return result;
                }
            }
            // Only Hibernate knows the connection of a tenant. Other providers have none outside of a transaction.
            if (!jpa.getJpaDialect().getClass().getName().contains("Hibernate") && !hasTenants(jpa)) {
                return Optional.empty();
            }
            // As the transaction manager creates it.
            EntityManager own = factory(jpa) instanceof EntityManagerFactoryInfo proxy
                    ? proxy.createNativeEntityManager(jpa.getJpaPropertyMap())
                    : factory(jpa).createEntityManager(jpa.getJpaPropertyMap());
            try {
                return lend(jpa, own, statements);
            } finally {
                EntityManagerFactoryUtils.closeEntityManager(own);
            }
        }

        private static <T> Optional<T> lend(
                JpaTransactionManager jpa, EntityManager entities, ReceiptTable.Statements<T> statements)
                throws SQLException {
            Connection held;
            try {
                ConnectionHandle handle = jpa.getJpaDialect().getJdbcConnection(entities, false);
                held = handle == null ? null : handle.getConnection();
            } catch (RuntimeException failed) {
                throw new SQLException("the entity manager has no connection: " + failed.getMessage(), failed);
            }
            // A pool replaces a broken connection, so there is room for another one.
            return held == null || held.isClosed()
                    ? Optional.empty()
                    : Optional.of(statements.run(new SingleConnectionDataSource(held, true).getConnection()));
        }
    }
}
