package io.claviger.spring;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.fence.internal.ReceiptTable;
import io.claviger.spring.autoconfigure.ClavigerAutoConfiguration;
import io.claviger.test.TestLocks;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.aop.support.AopUtils;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The base of tests that have receipts in H2, behind a pool of one connection that can fail. */
abstract class WithReceipts {
    static final String NAME = "invoice/7";

    enum Fault {
        NONE,
        COMMIT_IS_LOST,
        CONNECTION_ENDS_BEFORE_THE_COMMIT,
        REPLY_IS_LOST,
        FAILS_AFTER_THE_COMMIT,
        IS_DOWN,
        LOCK_IS_LOST_IN_THE_COMMIT
    }

    final TestLocks locks = new TestLocks();
    final LockClient client = locks.client();
    final HikariDataSource pool = new HikariDataSource();
    final DataSource faulty = new FaultyDataSource();
    final JdbcTemplate direct = new JdbcTemplate(pool, true);
    final PlatformTransactionManager transactions = new JdbcTransactionManager(faulty);
    volatile Fault fault = Fault.NONE;

    final ApplicationContextRunner bare = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(ClavigerAutoConfiguration.class))
            .withUserConfiguration(Transactions.class)
            .withBean(LockClient.class, () -> client, definition -> definition.setDestroyMethodName(""))
            .withBean(PlatformTransactionManager.class, () -> transactions);

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    private final class FaultyDataSource extends DelegatingDataSource {
        FaultyDataSource() {
            super(pool);
        }

        @Override
        public Connection getConnection() throws SQLException {
            if (fault == Fault.IS_DOWN) {
                throw new SQLException("the database is down", "08001");
            }
            Connection real = pool.getConnection();
            return (Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Connection.class}, (self, method, arguments) -> {
                        if (method.getName().equals("commit")) {
                            commit(real);
                            return null;
                        }
                        return AopUtils.invokeJoinpointUsingReflection(
                                real, method, arguments == null ? new Object[0] : arguments);
                    });
        }

        private void commit(Connection real) throws SQLException {
            if (fault == Fault.COMMIT_IS_LOST) {
                real.rollback();
            } else if (fault == Fault.CONNECTION_ENDS_BEFORE_THE_COMMIT) {
                fault = Fault.NONE;
                real.close();
            }
            real.commit();
            if (fault == Fault.LOCK_IS_LOST_IN_THE_COMMIT) {
                locks.lose(NAME, LossReason.EXPIRED);
            } else if (fault != Fault.NONE) {
                fault = fault == Fault.FAILS_AFTER_THE_COMMIT ? Fault.IS_DOWN : Fault.NONE;
                throw new SQLException("the connection is lost", "08006");
            }
        }
    }

    @BeforeEach
    void createTables() throws SQLException {
        pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
        // DriverManager looks for drivers only once, perhaps in a test whose class loader hides them.
        pool.setDriverClassName("org.h2.Driver");
        pool.setMaximumPoolSize(1);
        List<String> definition;
        try (Connection connection = pool.getConnection()) {
            definition = ReceiptTable.definition(connection);
        }
        definition.forEach(direct::execute);
        direct.execute("CREATE TABLE charge (id int)");
    }

    @AfterEach
    void close() {
        pool.close();
    }

    int charges() {
        return direct.queryForList("SELECT id FROM charge").size();
    }

    static void failAfterCommit() {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                throw new IllegalStateException("no mail");
            }
        });
    }
}
