package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.LockClient;
import io.claviger.fence.internal.ReceiptTable;
import io.claviger.fixtures.TestMySql;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ListOptions;
import io.claviger.test.TestLocks;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.mariadb.jdbc.MariaDbDataSource;

/** Tests the fence and receipts on connections whose driver is wrong about the server's {@code autocommit}. */
@SuppressWarnings("MemberName")
class MisreportedAutoCommitE2eTest {
    private static final String TABLES = "CREATE TABLE charge (id int);"
            + " CREATE TABLE claviger_fence (name varbinary(700) PRIMARY KEY, token bigint NOT NULL);";

    @RegisterExtension
    private final TestLocks locks = new TestLocks();

    private static HikariDataSource pool(String url) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url)) {
            for (String statement : ReceiptTable.definition(connection)) {
                execute(connection, statement);
            }
        }
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(1);
        return pool;
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Deletes the job's record first, so that only the receipt knows of an earlier call. */
    private void run(DataSource pool, Receipts.Task<RuntimeException> work) throws Exception {
        KeyValueStore records = locks.client().keyValues();
        records.list("", ListOptions.DEFAULT).entries().forEach(record -> records.delete(record.key()));
        Receipts.in(pool).run(locks.client().once("invoice", "7"), work);
    }

    @Test
    void O30_aReceiptIsFoundDespiteAnOldSnapshot() throws Exception {
        TestMySql server = TestMySql.shared();
        String url = server.jdbcUrl("mysql", server.newDatabase(TABLES));
        try (HikariDataSource pool = pool(url);
                HikariDataSource other = new HikariDataSource()) {
            other.setJdbcUrl(url);
            pool.setConnectionInitSql("SET autocommit = 0");
            try (Connection application = pool.getConnection()) {
                execute(application, "SELECT id FROM charge");
            }
            AtomicInteger runs = new AtomicInteger();
            run(other, (attempt, connection) -> runs.incrementAndGet());
            run(pool, (attempt, connection) -> runs.incrementAndGet());
            assertThat(runs).hasValue(1);
        }
    }

    @Test
    void O31_aFailedAttemptLeavesNothing() throws Exception {
        TestMySql server = TestMySql.shared();
        String database = server.newDatabase(TABLES);
        try (HikariDataSource pool = pool(server.jdbcUrl("mysql", database) + "&useLocalSessionState=true")) {
            pool.setAutoCommit(false);
            pool.setConnectionInitSql("SET autocommit = 1");
            assertThatThrownBy(() -> run(pool, (attempt, connection) -> {
                        execute(connection, "INSERT INTO charge VALUES (1)");
                        execute(connection, "SELECT nothing");
                    }))
                    .hasMessageContaining("nothing");
            assertThat(server.sql(database, "SELECT (SELECT COUNT(*) FROM charge) + COUNT(*) FROM claviger_receipt"))
                    .isEqualTo("0");
        }
    }

    @Test
    @Tag("full")
    void fencedWorkCommitsWithTheDriverOfMariaDbOnMySql() throws Exception {
        try (TestMySql server = TestMySql.start("mysql", Map.of("SERVER_OPTIONS", "--autocommit=0"))) {
            String database = server.newDatabase(TABLES);
            try (HikariDataSource pool = pool(server.jdbcUrl("mariadb", database));
                    LockClient client = LockClient.connect("local:")) {
                DataSource fenced = FencedDataSource.over(pool);
                run(fenced, (attempt, connection) -> execute(connection, "INSERT INTO charge VALUES (1)"));
                run(pool, (attempt, connection) -> execute(connection, "INSERT INTO charge VALUES (2)"));
                // HikariCP reports the mode that its caller has set, and the driver does not.
                for (DataSource source : List.of(pool, new MariaDbDataSource(pool.getJdbcUrl()))) {
                    server.sql(database, "DELETE FROM charge WHERE id = 3; DELETE FROM claviger_fence; COMMIT");
                    client.runLocked("misreported", lease -> {
                        try (Connection connection =
                                FencedDataSource.over(source).getConnection()) {
                            connection.setAutoCommit(false);
                            execute(connection, "INSERT INTO charge VALUES (3)");
                            connection.setAutoCommit(true);
                            assertThat(server.sql(database, "SELECT id FROM charge ORDER BY id"))
                                    .isEqualTo("1\n3");
                            server.sql(database, "UPDATE claviger_fence SET token = token + 1; COMMIT");
                            connection.setAutoCommit(false);
                            assertThatThrownBy(() -> execute(connection, "INSERT INTO charge VALUES (4)"))
                                    .isInstanceOf(StaleTokenException.class);
                        }
                    });
                }
            }
        }
    }
}
