package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static io.claviger.spring.autoconfigure.DatabaseSettingsTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.fence.Receipts;
import io.claviger.fence.StaleTokenException;
import io.claviger.fixtures.TestMySql;
import io.claviger.kv.Entry;
import io.claviger.mysql.MySqlSchema;
import io.claviger.shedlock.ClavigerLockProvider;
import io.claviger.test.TestLocks;
import io.claviger.testkit.FaultProxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Tests applications whose locks are in a real MariaDB. */
@Tag("full") // starts a database
@Timeout(120)
class MySqlLocksE2eTest {
    private static final String TABLES = "CREATE TABLE charge (id int);"
            + " CREATE TABLE claviger_fence (name varbinary(700) PRIMARY KEY, token bigint NOT NULL);"
            + " CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job blob NOT NULL, run_key blob NOT NULL,"
            + " result mediumblob, created timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP);";
    private static final Logger CLIENT_LOGGER = Logger.getLogger("io.claviger.mysql");

    private final List<String> clientLog = new CopyOnWriteArrayList<>();
    private final TestMySql server = TestMySql.shared();
    private final String database = server.newDatabase(MySqlSchema.sql() + TABLES);
    private final ApplicationContextRunner withBothArtifacts = new ApplicationContextRunner()
            .withUserConfiguration(Shop.class)
            .withPropertyValues("spring.datasource.url=" + server.jdbcUrl("mariadb", database));
    private final ApplicationContextRunner runner =
            withBothArtifacts.withPropertyValues("claviger.database-type=mariadb");

    @EnableAutoConfiguration
    static class Shop {}

    static class Orders {
        private final JdbcClient database;

        Orders(JdbcClient database) {
            this.database = database;
        }

        @Idempotent(value = "request/{#key}", request = "null")
        @Transactional
        public void request(int key, Runnable work) {
            work.run();
        }

        @Locked(value = "job", once = "{#key}", receipt = true)
        @Transactional
        public void job(int key, Runnable work) {
            work.run();
        }

        @Locked(value = "order", once = "{#id}", receipt = true)
        @Transactional
        public void charge(int id) {
            database.sql("INSERT INTO charge VALUES (?)").param(id).update();
        }
    }

    static class Reports {
        @Locked(value = "report", once = "{#key}")
        public void write(String key, Runnable work) {
            work.run();
        }
    }

    static class Nightly {
        @Scheduled(cron = "0 0 3 * * *")
        @Locked(value = "blocking", skip = true)
        public String blocking() {
            return "ran";
        }

        @Scheduled(cron = "0 0 3 * * *")
        @Locked(value = "reactive", skip = true)
        public Mono<String> reactive() {
            return Mono.just("ran");
        }

        @Scheduled(cron = "0 0 3 * * *")
        @Locked(value = "limited", skip = true, maxWait = "0s")
        public void limited() {}

        @Locked(value = "unscheduled", skip = true)
        public void unscheduled() {}
    }

    @BeforeEach
    void recordTheLogOfTheClient() {
        CLIENT_LOGGER.setFilter(line -> clientLog.add(line.getLevel() + " " + line.getMessage()));
    }

    @AfterEach
    void resetTheLogger() {
        CLIENT_LOGGER.setFilter(null);
        CLIENT_LOGGER.setLevel(null);
    }

    private void assertLoggedItsDatabaseOnce(String source) {
        assertThat(clientLog)
                .filteredOn(line -> line.startsWith("INFO"))
                .containsExactly("INFO The locks are in the database '" + database + "' of " + source);
    }

    private String sql(String script) {
        return server.sql(database, script);
    }

    private static Status health(ApplicationContext context) {
        return Objects.requireNonNull(context.getBean("clavigerHealthIndicator", HealthIndicator.class)
                        .health())
                .getStatus();
    }

    private static void assertLocks(ApplicationContext context) {
        assertThat(context.getBean(LockClient.class).lock("a").tryAcquire()).isPresent();
    }

    @ParameterizedTest
    @CsvSource({"datasource:, 1", "datasource:?share-statements=false, 0"})
    void M10_aBusyDataSourceSharesStatementsUnlessItsOptionForbidsThat(String url, String hasShared) {
        sql("TRUNCATE mysql.general_log; SET GLOBAL log_output = 'TABLE', GLOBAL general_log = ON");
        try {
            runner.withPropertyValues("claviger.url=" + url)
                    .run(context -> readInACrowd(context.getBean(LockClient.class)));
        } finally {
            sql("SET GLOBAL general_log = OFF");
        }
        assertThat(sql("SELECT COUNT(*) > 0 FROM mysql.general_log WHERE argument LIKE '%SKIP LOCKED%'"))
                .isEqualTo(hasShared);
    }

    /** The table is locked until all calls are made, so they queue up however fast the database is. */
    private void readInACrowd(LockClient client) throws SQLException {
        assertThat(client.keyValues().get("key")).isEmpty();
        List<CompletableFuture<Optional<Entry>>> reads;
        try (Connection other = DriverManager.getConnection(server.jdbcUrl("mariadb", database));
                Statement statement = other.createStatement()) {
            statement.execute("LOCK TABLES claviger WRITE");
            reads = IntStream.range(0, 64)
                    .mapToObj(i -> client.keyValues().getAsync("key" + i))
                    .toList();
        }
        assertThat(reads).allMatch(read -> read.join().isEmpty());
    }

    @Test
    void oneDependencyAndOneMigrationAreEnough(@TempDir Path folder) throws Exception {
        sql("DROP TABLE claviger, claviger_control");
        ApplicationContextRunner shop = withBothArtifacts
                .withClassLoader(new FilteredClassLoader("io.claviger.postgresql"))
                .withBean("early", Object.class, Object::new, bean -> bean.setDependsOn("lockClient"));
        assertRefused(shop, "claviger schema --mysql");

        Path script = Files.writeString(folder.resolve("claviger.sql"), MySqlSchema.sql());
        shop.withPropertyValues("spring.sql.init.mode=always", "spring.sql.init.schema-locations=" + script.toUri())
                .run(MySqlLocksE2eTest::assertLocks);
    }

    @Test
    void withBothArtifactsTheErrorNamesTheSetting() {
        assertRefused(withBothArtifacts, "set claviger.database-type=mysql");
    }

    @Test
    void O4_aJobWithAReceiptAndAFenceCommitsOnce() {
        runner.withBean(Orders.class)
                .withPropertyValues("claviger.fence=true", "spring.datasource.hikari.auto-commit=false")
                .run(context -> {
                    Orders orders = context.getBean(Orders.class);
                    orders.charge(1);
                    orders.charge(1);
                    assertThat(sql("DELETE FROM claviger WHERE id LIKE 'R%'; SELECT ROW_COUNT()"))
                            .as("the deleted records of the job")
                            .isNotEqualTo("0");
                    orders.charge(1);

                    sql("UPDATE claviger_fence SET token = token * 2");
                    assertThatThrownBy(() -> orders.charge(2)).hasRootCauseInstanceOf(StaleTokenException.class);
                    assertThat(sql("SELECT id FROM charge")).isEqualTo("1");
                });
    }

    @Test
    void M3_scheduledJobsOutlastThePause_unlessTheyHaveALimit() {
        sql("UPDATE claviger_control SET pause_seconds = 3600, server_id = 77");
        runner.withBean(Nightly.class)
                .withPropertyValues("claviger.url=datasource:?connect-timeout=1s")
                .run(context -> {
                    await().until(() -> health(context).equals(Status.UP));
                    Nightly nightly = context.getBean(Nightly.class);
                    ClavigerLockProvider provider = new ClavigerLockProvider(context.getBean(LockClient.class));
                    LockConfiguration job =
                            new LockConfiguration(Instant.now(), "job", Duration.ofMinutes(1), Duration.ZERO);
                    ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);
                    try {
                        List<Future<String>> waiting = List.of(
                                threads.submit(nightly::blocking),
                                nightly.reactive().toFuture(),
                                threads.submit(() ->
                                        provider.lock(job).map(lock -> "ran").orElse("skipped")));
                        for (Runnable call : List.<Runnable>of(
                                nightly::limited,
                                nightly::unscheduled,
                                () -> new KeepAliveLockProvider(provider, threads).lock(job),
                                () -> provider.alongWith(any -> Optional.empty())
                                        .lock(job))) {
                            assertThatThrownBy(call::run)
                                    .isInstanceOf(UnavailableException.class)
                                    .hasMessageContaining("the locks pause");
                        }
                        assertThat(waiting).noneMatch(Future::isDone);
                        sql("UPDATE claviger_control SET paused_until = 0");
                        for (Future<String> result : waiting) {
                            assertThat(result.get()).isEqualTo("ran");
                        }
                    } finally {
                        threads.shutdownNow();
                    }
                });
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void O35_aSwallowedDeadlockRollsBackARequestAndAJob(boolean isFenced) {
        sql("CREATE TABLE account (id int PRIMARY KEY, paid int); INSERT INTO account VALUES (1, 0), (2, 0)");
        runner.withBean(Orders.class)
                .withPropertyValues("claviger.fence=" + isFenced)
                .run(context -> {
                    Orders orders = context.getBean(Orders.class);
                    IntConsumer pay = id -> context.getBean(JdbcClient.class)
                            .sql("UPDATE account SET paid = paid + 1 WHERE id = " + id)
                            .update();
                    Runnable colliding = () -> {
                        pay.accept(1);
                        // InnoDB ends the smaller transaction.
                        CompletableFuture<String> larger = CompletableFuture.supplyAsync(
                                () -> sql(
                                        "BEGIN; INSERT INTO charge SELECT seq FROM seq_1_to_100;"
                                                + " DELETE FROM account WHERE id = 2; DELETE FROM account WHERE id = 1; ROLLBACK"));
                        await().until(() -> sql("SHOW PROCESSLIST").contains("DELETE FROM account WHERE id = 1"));
                        assertThatThrownBy(() -> pay.accept(2)).hasMessageContaining("Deadlock");
                        larger.join();
                        pay.accept(2);
                    };
                    assertThatThrownBy(() -> orders.request(1, colliding)).hasMessageContaining("has undone");
                    assertThat(sql("SELECT SUM(paid) FROM account")).isEqualTo("0");
                    orders.request(1, () -> pay.accept(1));
                    assertThatThrownBy(() -> orders.job(3, colliding)).hasMessageContaining("has undone");
                    orders.job(3, () -> pay.accept(1));
                    assertThat(sql("SELECT SUM(paid) FROM account")).isEqualTo("2");
                    assertThat(sql("SELECT COUNT(*) FROM claviger_receipt")).isEqualTo("2");
                });
    }

    @Test
    void O35_workWithDdlGetsItsReceipt() {
        runner.withBean(Orders.class).run(context -> {
            JdbcClient work = context.getBean(JdbcClient.class);
            Runnable rebuild = () -> {
                work.sql("INSERT INTO charge VALUES (1)").update();
                work.sql("TRUNCATE claviger_fence").update();
            };
            for (int call = 1; call <= 2; call++) {
                context.getBean(Orders.class).request(1, rebuild);
                context.getBean(Orders.class).job(1, rebuild);
            }
        });
        assertThat(sql("SELECT COUNT(*) FROM charge")).isEqualTo("2");
        assertThat(sql("SELECT COUNT(*) FROM claviger_receipt")).isEqualTo("2");
    }

    @Test
    void aMissingPrivilegeForTheMarkerStopsTheStart() {
        String user = "narrow_" + database;
        sql("CREATE USER %1$s@'127.0.0.1'; GRANT SELECT, INSERT ON * TO %1$s@'127.0.0.1'".formatted(user));
        withBothArtifacts
                .withBean(Orders.class)
                .withPropertyValues(
                        "claviger.url=local:",
                        "spring.datasource.url=jdbc:mariadb://127.0.0.1:" + server.port() + "/" + database + "?user="
                                + user)
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("GRANT DELETE ON claviger_receipt"));
    }

    @Test
    void workWithAReceiptCanChooseItsDatabaseBehindALazyProxy() throws Exception {
        String tenant = server.newDatabase(TABLES);
        DriverManagerDataSource router = new DriverManagerDataSource(server.jdbcUrl("mariadb", database));
        try (LockClient client = new TestLocks().client()) {
            Receipts.in(new LazyConnectionDataSourceProxy(router))
                    .run(client.once("lazy", "1"), (attempt, connection) -> {
                        router.setUrl(server.jdbcUrl("mariadb", tenant));
                        connection.createStatement().execute("INSERT INTO charge VALUES (1)");
                    });
        }
        assertThat(server.sql(tenant, "SELECT id FROM charge")).isEqualTo("1");
    }

    @Test
    void theLocksDoNotJoinTheTransaction() {
        runner.run(context -> {
            context.getBean(TransactionTemplate.class).executeWithoutResult(status -> {
                assertLocks(context);
                status.setRollbackOnly();
            });
            try (LockClient other = LockClient.connect(server.url(database))) {
                assertThat(other.holders("a")).hasSize(1);
            }
        });
    }

    @Test
    void M6_allKindsOfLocksWorkAndLastWhileThePoolIsExhausted() {
        runner.withBean(Reports.class)
                .withPropertyValues(
                        "spring.datasource.hikari.maximum-pool-size=2", "claviger.url=datasource:?session-ttl=9s")
                .run(context -> {
                    HikariDataSource pool = context.getBean(HikariDataSource.class);
                    Reports reports = context.getBean(Reports.class);
                    try (Connection last = pool.getConnection();
                            LockClient other = LockClient.connect(server.url(database))) {
                        last.setAutoCommit(false);
                        assertThat(pool.getHikariPoolMXBean().getActiveConnections())
                                .isEqualTo(2);
                        SimpleLock job = context.getBean(LockProvider.class)
                                .lock(new LockConfiguration(Instant.now(), "job", Duration.ofHours(1), Duration.ZERO))
                                .orElseThrow();
                        context.getBean(ClavigerLockRegistry.class)
                                .executeLocked(
                                        "registry",
                                        () -> assertThat(other.holders("registry"))
                                                .hasSize(1));
                        Lease first = other.lock("report").acquire();
                        AtomicInteger runs = new AtomicInteger();
                        CompletableFuture<Void> report =
                                CompletableFuture.runAsync(() -> reports.write("a", runs::incrementAndGet));

                        String lastWrite = "SELECT stamp FROM claviger WHERE id = 'Ljob'";
                        String before = sql(lastWrite);
                        await("a heartbeat")
                                .pollInterval(Duration.ofMillis(200))
                                .until(() -> !sql(lastWrite).equals(before));
                        assertThat(other.lock("job").tryAcquire()).isEmpty();
                        assertThat(runs).hasValue(0);

                        first.release();
                        report.join();
                        reports.write("a", runs::incrementAndGet);
                        assertThat(runs).hasValue(1);
                        job.unlock();
                        assertThat(other.holders("job")).isEmpty();
                        assertThat(health(context)).isEqualTo(Status.UP);
                    }
                });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void anApplicationStartsWhileItsDatabaseIsDown(CapturedOutput log) throws Exception {
        try (FaultProxy network =
                FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()))) {
            network.refuse();
            String url = "jdbc:mariadb://127.0.0.1:" + network.address().getPort() + "/" + database + "?user=root";
            runner.withPropertyValues("spring.datasource.url=" + url, "claviger.url=datasource:?connect-timeout=1s")
                    .run(context -> {
                        assertThat(health(context)).isEqualTo(Status.DOWN);
                        network.heal();
                        await().until(() -> health(context).equals(Status.UP));
                        assertLocks(context);
                    });
        }
        assertThat(log.getAll())
                .contains("until the database is available", "in MySQL or MariaDB, in the primary DataSource");
        assertLoggedItsDatabaseOnce("the data source");
    }

    @ParameterizedTest
    @CsvSource({"true, INFO", "false, FINE"})
    void onlyTheClientOfTheStarterLogsItsDatabaseAsInfo(boolean usesPool, String threshold) {
        String url = server.url(database) + "?connect-timeout=60s";
        CLIENT_LOGGER.setLevel(Level.parse(threshold));
        runner.withPropertyValues("claviger.url=" + (usesPool ? "datasource:" : url))
                .run(MySqlLocksE2eTest::assertLocks);
        LockClient.connect(url).close();
        assertLoggedItsDatabaseOnce(
                usesPool ? "the data source" : "mysql://127.0.0.1:" + server.port() + "/" + database);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aUrlChoosesTheBackend_andTheLoginCompletesIt(CapturedOutput log) {
        String user = "app_" + database;
        sql(
                "CREATE USER %1$s@'127.0.0.1' IDENTIFIED BY 's3cret'; GRANT SELECT, INSERT, UPDATE, DELETE ON * TO %1$s@'127.0.0.1'"
                        .formatted(user));
        String place = "//127.0.0.1:" + server.port() + "/" + database;
        ApplicationContextRunner shop = withBothArtifacts.withPropertyValues("claviger.password=s3cret");
        assertRefused(
                shop.withPropertyValues("claviger.url=mariadb:" + place, "claviger.username=stranger"),
                "'claviger.username'");
        shop.withPropertyValues("claviger.url=jdbc:mariadb:" + place, "claviger.username=" + user)
                .run(MySqlLocksE2eTest::assertLocks);
        assertThat(log.getAll()).contains("in jdbc:mariadb:" + place).doesNotContain("s3cret");
    }
}
