package io.claviger.mysql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.fixtures.TestMySql;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Value;
import io.claviger.testkit.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a client opens on MariaDB, and what it says if it cannot. */
class SetupTest {
    private static final String PATIENT = "connect-timeout=60s";

    private final TestMySql server = TestMySql.shared();
    private final String database = server.newDatabase(MySqlSchema.sql());

    private static void assertWorks(MySqlConfig config) {
        try (LockClient client = config.connect();
                Lease lease = client.lock("x").tryAcquire().orElseThrow()) {
            client.keyValues().ifHolding(lease).put("k", Value.text(""));
            assertThat(client.keyValues().get("k").orElseThrow().value().asText())
                    .isEmpty();
            assertThat(client.keyValues().list("", ListOptions.DEFAULT).entries())
                    .hasSize(1);
        }
    }

    private String urlOfNewUser(String rights) {
        server.sql(database, """
                CREATE USER %1$s@'%%' IDENTIFIED BY 'p@ss/word';
                GRANT %2$s ON claviger TO %1$s@'%%'; GRANT %2$s ON claviger_control TO %1$s@'%%'""".formatted(database, rights));
        return server.url(database).replace("root", database) + "?" + PATIENT;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mysql://root@%s?",
                "mariadb://root@%s?",
                "jdbc:mariadb://%s?user=root&",
                "jdbc:mysql://%s?user=root&"
            })
    void eachFormOfUrlLeadsToTheSameLocks(String form) {
        String url = form.formatted("127.0.0.1:" + server.port() + "/" + database) + PATIENT;
        try (LockClient client = LockClient.connect(url);
                LockClient other = LockClient.connect(server.url(database) + "?" + PATIENT)) {
            assertThat(client.lock("shared").tryAcquire()).isPresent();
            assertThat(other.lock("shared").tryAcquire()).isEmpty();
        }
        assertWorks(MySqlConfig.of(url));
    }

    @Test
    void theSchemaCanBeInstalledAgainStatementByStatement() throws Exception {
        server.sql(database, "UPDATE claviger_control SET pause_seconds = 77");
        try (Connection connection = DriverManager.getConnection(server.jdbcUrl("mysql", database));
                Statement statement = connection.createStatement()) {
            for (String sql : MySqlSchema.statements()) {
                statement.execute(sql);
            }
        }
        assertThat(server.sql(database, "SELECT pause_seconds FROM claviger_control"))
                .isEqualTo("77");
    }

    @Test
    void aPasswordComesFromTheUrlAFileOrTheEnvironment(@TempDir Path folder) throws Exception {
        String url = urlOfNewUser("SELECT, INSERT, UPDATE, DELETE");
        assertWorks(MySqlConfig.of(url.replace("@", ":p@ss/word@"), Map.of()));
        assertWorks(MySqlConfig.of(url, Map.of("MYSQL_PWD", "p@ss/word")));
        Path file = Files.writeString(folder.resolve("password"), "p@ss/word\r\n");
        assertWorks(MySqlConfig.of(url + "&password-file=" + file, Map.of("MYSQL_PWD", "wrong")));
        for (String driver : new String[] {"mysql", "mariadb"}) {
            assertWorks(MySqlConfig.of(server.jdbcUrl(driver, database) + "&password=wrong&" + PATIENT).toBuilder()
                    .user(database)
                    .passwordFile(file)
                    .build());
        }
        assertThatThrownBy(
                        () -> MySqlConfig.of(url, Map.of("MYSQL_PWD", "s3cret")).connect())
                .isInstanceOf(RejectedException.class)
                .hasMessageContainingAll("Access denied", "password-file=FILE")
                .hasMessageNotContaining("s3cret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"SELECT, UPDATE, DELETE", "SELECT, INSERT, DELETE", "SELECT, INSERT, UPDATE"})
    void aMissingRightIsFoundAtTheStart(String rights) {
        MySqlConfig config = MySqlConfig.of(urlOfNewUser(rights), Map.of("MYSQL_PWD", "p@ss/word"));
        assertThatThrownBy(config::connect)
                .isInstanceOf(RejectedException.class)
                .hasMessageContainingAll("command denied", "claviger schema --mysql --grant");
    }

    @Test
    void aMissingDatabaseTableOrRowIsNamed() {
        assertThatThrownBy(() -> LockClient.connect(server.url("nothing") + "?" + PATIENT))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("Name an existing database");
        MySqlConfig config = MySqlConfig.of(server.url(database) + "?" + PATIENT);
        server.sql(database, "DELETE FROM claviger_control");
        assertThatThrownBy(config::connect)
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("is empty");
        server.sql(database, "DROP TABLE claviger");
        assertThatThrownBy(config::connectAdmin)
                .isInstanceOf(RejectedException.class)
                .hasMessageEndingWith(
                        "not installed in this database. Create them with: claviger schema --mysql | mysql DATABASE");
    }

    @Test
    void aLazyClientWaitsForItsTables() {
        String empty = server.newDatabase("");
        try (LockClient client = LockClient.connect(server.url(empty) + "?lazy=true&" + PATIENT)) {
            var lease = client.lock("x").tryAcquireAsync();
            server.sql(empty, MySqlSchema.sql());
            assertThat(lease.join()).isPresent();
        }
    }

    @Test
    void aServerThatIsDownIsUnavailable() {
        String url = "mysql://root@127.0.0.1:" + FreePorts.next() + "/shop?connect-timeout=300ms";
        await().untilAsserted(() -> assertThatThrownBy(() -> LockClient.connect(url))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("connection refused"));
    }

    @Test
    void aServerWithoutTlsIsRefusedIfTheUrlRequiresIt() {
        assumeFalse(
                server.sql(database, "SELECT @@have_ssl").equals("YES"), "skipped: this MariaDB has TLS by default");
        assertThatThrownBy(() -> LockClient.connect(server.url(database) + "?ssl-mode=required&" + PATIENT))
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("does not speak TLS");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sql_mode = 'ORACLE,EMPTY_STRING_IS_NULL'",
                "sql_mode = 'ANSI,TRADITIONAL,NO_BACKSLASH_ESCAPES', sql_safe_updates = 1",
                "tx_isolation = 'SERIALIZABLE'",
                "tx_isolation = 'READ-COMMITTED', innodb_snapshot_isolation = ON"
            })
    void theSettingsOfAPoolMakeNoDifference(String setting) throws Exception {
        try (HikariDataSource pool =
                VirtualDatabase.pool(server.jdbcUrl("mariadb", database) + "&useServerPrepStmts=true", config -> {
                    config.setAutoCommit(false);
                    config.setIsolateInternalQueries(true);
                    config.setConnectionInitSql("SET " + setting);
                })) {
            assertWorks(MySqlConfig.of(pool).toBuilder()
                    .connectTimeout(Duration.ofSeconds(60))
                    .build());
            assertThat(server.sql(database, "SELECT COUNT(*) FROM claviger"))
                    .as("committed")
                    .isEqualTo("2");
            await().until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 0);
        }
    }

    @Test
    void aTableWithoutInnoDbIsRefused_butNotAtAReconnect() {
        MySqlConfig config = MySqlConfig.of(urlOfNewUser("ALL"), Map.of("MYSQL_PWD", "p@ss/word"));
        try (LockClient running = config.connect()) {
            server.sql(database, "ALTER TABLE claviger_control ENGINE=MyISAM; KILL USER " + database);
            assertThatThrownBy(config::connect)
                    .isInstanceOf(RejectedException.class)
                    .hasMessageEndingWith("ALTER TABLE claviger_control ENGINE=InnoDB");
            assertThat(running.lock("x").tryAcquire()).isPresent();
        }
    }

    @Test
    void aPoolWithReadUncommittedShowsNoUncommittedRecord_andKeepsItsLevel() throws Exception {
        try (HikariDataSource pool = VirtualDatabase.pool(server.jdbcUrl("mariadb", database), config -> {
                    config.setMaximumPoolSize(1);
                    config.setTransactionIsolation("TRANSACTION_READ_UNCOMMITTED");
                });
                Connection other = DriverManager.getConnection(server.jdbcUrl("mariadb", database));
                Statement ofOther = other.createStatement()) {
            other.setAutoCommit(false);
            ofOther.execute("INSERT INTO claviger VALUES ('Rk', 1, 1, NULL, 'never')");
            try (LockClient client = patient(pool).connect()) {
                assertThat(client.keyValues().entries("")).isEmpty();
            }
            try (Connection returned = pool.getConnection();
                    Statement statement = returned.createStatement();
                    ResultSet rows = statement.executeQuery("SELECT id FROM claviger")) {
                assertThat(rows.next()).isTrue();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"mariadb, true, false", "mysql, true, false", "mariadb, false, false", "mariadb, true, true"})
    void S1_theLocksAreInTheDatabaseOfThePoolsUrl_ifThatHasTheTablesAndThePoolNoCatalog(
            String driver, boolean hasTables, boolean hasCatalog) {
        String ofUrl = server.newDatabase(hasTables ? MySqlSchema.sql() : "");
        try (HikariDataSource pool = VirtualDatabase.pool(server.jdbcUrl(driver, ofUrl), config -> {
            config.setCatalog(hasCatalog ? database : null);
            config.setConnectionInitSql("USE " + database);
        })) {
            assertWorks(patient(pool));
        }
        assertThat(server.sql(hasTables && !hasCatalog ? ofUrl : database, "SELECT COUNT(*) FROM claviger"))
                .isEqualTo("2");
    }

    private static MySqlConfig patient(HikariDataSource pool) {
        return MySqlConfig.of(pool).toBuilder()
                .connectTimeout(Duration.ofSeconds(60))
                .build();
    }

    @Test
    void M2_writesCommitAlthoughTheDriverIsWrongAboutTheMode() throws Exception {
        try (HikariDataSource pool = VirtualDatabase.pool(server.jdbcUrl("mysql", database), config -> {
            config.setMaximumPoolSize(1);
            config.setConnectionInitSql("SET autocommit = 0");
        })) {
            assertWorks(MySqlConfig.of(pool).toBuilder()
                    .connectTimeout(Duration.ofSeconds(60))
                    .build());
            assertThat(server.sql(database, "SELECT COUNT(*) FROM claviger")).isEqualTo("2");
            try (Connection returned = pool.getConnection();
                    Statement statement = returned.createStatement();
                    ResultSet mode = statement.executeQuery("SELECT CONCAT(@@autocommit + 0, @@in_transaction)")) {
                assertThat(mode.next()).isTrue();
                assertThat(mode.getString(1)).as("the connection is as it was").isEqualTo("00");
            }
        }
    }

    @Test
    void M2_aWriteCommitsIfTheModeHasChangedSinceItsRead() {
        AtomicBoolean changed = new AtomicBoolean();
        HookedDataSource.Hook anotherConnection = (connection, sql, statement) -> {
            if (InVirtualDatabase.isWrite(sql) && !changed.getAndSet(true)) {
                try (Statement set = connection.createStatement()) {
                    set.execute("SET autocommit = 0");
                }
            }
            return statement.call();
        };
        try (HikariDataSource pool = VirtualDatabase.pool(server.jdbcUrl("mysql", database), config -> {});
                LockClient client = MySqlConfig.of(HookedDataSource.of(pool, anotherConnection)).toBuilder()
                        .connectTimeout(Duration.ofSeconds(60))
                        .build()
                        .connect()) {
            assertThat(client.lock("x").tryAcquire()).isPresent();
            assertThat(server.sql(database, "SELECT COUNT(*) FROM claviger")).isEqualTo("1");
        }
    }

    @Test
    void theScriptCommits() {
        String other = server.newDatabase("SET autocommit = 0;\n" + MySqlSchema.sql());
        assertThat(server.sql(other, "SELECT COUNT(*) FROM claviger_control")).isEqualTo("1");
    }

    @Test
    void aClientLogsItsDatabaseOnlyForDebugging_andOnlyOnce() {
        List<String> lines = logOf(Level.FINE, () -> {
            try (LockClient client = MySqlConfig.of(urlOfNewUser("ALL"), Map.of("MYSQL_PWD", "p@ss/word"))
                    .connect()) {
                server.sql(database, "KILL USER " + database);
                assertThat(client.lock("x").tryAcquire()).isPresent();
            }
        });
        assertThat(lines)
                .satisfiesExactly(
                        place -> assertThat(place).startsWith("FINE The locks are in the database '" + database + "'"));
    }

    private static List<String> logOf(Level threshold, Runnable program) {
        List<String> lines = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger("io.claviger.mysql");
        logger.setLevel(threshold);
        logger.setFilter(line -> lines.add(line.getLevel() + " " + line.getMessage()));
        try {
            program.run();
        } finally {
            logger.setFilter(null);
            logger.setLevel(null);
        }
        return lines;
    }
}
