package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static io.claviger.spring.autoconfigure.DatabaseSettingsTest.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fence.StaleTokenException;
import io.claviger.postgresql.PostgresSchema;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.PostgresServer;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests applications whose locks are in a real PostgreSQL. */
@Tag("full") // starts a database
@Timeout(120)
class PostgresE2eTest {
    private static final String TABLES = "CREATE TABLE charge (id int);"
            + " CREATE TABLE claviger_fence (name text PRIMARY KEY, token bigint NOT NULL)";

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withUserConfiguration(Shop.class).withBean(Orders.class);

    @EnableAutoConfiguration
    static class Shop {}

    static class Orders {
        private final JdbcClient database;

        Orders(JdbcClient database) {
            this.database = database;
        }

        @Locked(value = "order", once = "{#id}")
        @Transactional
        public void charge(int id) {
            database.sql("INSERT INTO charge VALUES (?)").param(id).update();
        }

        @Locked(value = "report", once = "{#key}")
        public void report(String key, Runnable work) {
            work.run();
        }
    }

    private static String newDatabase() {
        return PostgresServer.newDatabase(PostgresSchema.sql(), TABLES);
    }

    private ApplicationContextRunner on(String url) {
        return runner.withPropertyValues("spring.datasource.url=" + url);
    }

    private static List<Integer> charges(ApplicationContext context) {
        return context.getBean(JdbcClient.class)
                .sql("SELECT id FROM charge ORDER BY id")
                .query((row, number) -> row.getInt(1))
                .list();
    }

    private static Health health(ApplicationContext context) {
        return Objects.requireNonNull(context.getBean("clavigerHealthIndicator", HealthIndicator.class)
                .health());
    }

    @Test
    void O4_theLocksAndRecordsDoNotJoinTheTransaction() {
        String url = newDatabase();
        on(url).withPropertyValues("claviger.fence=true", "spring.datasource.hikari.auto-commit=false")
                .run(context -> {
                    Orders orders = context.getBean(Orders.class);
                    try (LockClient other = LockClient.connect(url)) {
                        context.getBean(TransactionTemplate.class).executeWithoutResult(status -> {
                            orders.charge(1);
                            assertThat(other.holders("order")).hasSize(1);
                            status.setRollbackOnly();
                        });
                        assertThat(other.holders("order")).isEmpty();
                    }
                    assertThat(charges(context)).isEmpty();
                    orders.charge(1);
                    orders.charge(1);
                    assertThat(charges(context)).containsExactly(1);
                });
    }

    @Test
    void theFenceRefusesAnEarlierHolder() {
        on(newDatabase()).withPropertyValues("claviger.fence=true").run(context -> {
            Orders orders = context.getBean(Orders.class);
            orders.charge(1);
            assertThat(context.getBean(JdbcClient.class)
                            .sql("UPDATE claviger_fence SET token = token * 2")
                            .update())
                    .isEqualTo(1);
            assertThatThrownBy(() -> orders.charge(2)).hasRootCauseInstanceOf(StaleTokenException.class);
            assertThat(charges(context)).containsExactly(1);
        });
    }

    @Test
    void allKindsOfLocksWorkAndLastWhileThePoolIsExhausted() {
        String url = newDatabase();
        on(url).withPropertyValues(
                        "spring.datasource.hikari.maximum-pool-size=3", "claviger.url=datasource:?session-ttl=15s")
                .run(context -> {
                    HikariDataSource pool = context.getBean(HikariDataSource.class);
                    await().until(() -> pool.getHikariPoolMXBean().getActiveConnections() >= 2);
                    try (Connection last = pool.getConnection();
                            LockClient other = LockClient.connect(url)) {
                        last.setAutoCommit(false);
                        SimpleLock job = context.getBean(LockProvider.class)
                                .lock(new LockConfiguration(Instant.now(), "job", Duration.ofHours(1), Duration.ZERO))
                                .orElseThrow();
                        context.getBean(ClavigerLockRegistry.class)
                                .executeLocked(
                                        "registry",
                                        () -> assertThat(other.holders("registry"))
                                                .hasSize(1));
                        Lease first = other.lock("report").acquire();
                        CompletableFuture<Void> report = CompletableFuture.runAsync(
                                () -> context.getBean(Orders.class).report("a", () -> {}));
                        String before = endOfSession(last);
                        await("a renewal of the session")
                                .pollInterval(Duration.ofMillis(50))
                                .until(() -> !endOfSession(last).equals(before));
                        assertThat(other.lock("job").tryAcquire()).isEmpty();
                        first.release();
                        report.join();
                        job.unlock();
                        assertThat(other.holders("job")).isEmpty();
                        assertThat(health(context).getStatus()).isEqualTo(Status.UP);
                    }
                });
    }

    /** Returns the end of the application's session, which has the longest time to live. */
    private static String endOfSession(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row =
                        statement.executeQuery("SELECT until FROM claviger.session ORDER BY ttl DESC LIMIT 1")) {
            assertThat(row.next()).isTrue();
            return row.getString(1);
        }
    }

    @Test
    void theClientStartsAfterTheScriptThatInstallsItsSchema(@TempDir Path folder) throws Exception {
        Path script = Files.writeString(folder.resolve("claviger.sql"), PostgresSchema.sql("locks"));
        new ApplicationContextRunner()
                .withUserConfiguration(Shop.class)
                .withBean("early", Object.class, Object::new, bean -> bean.setDependsOn("lockClient"))
                .withPropertyValues(
                        "spring.datasource.url=" + PostgresServer.newDatabase(),
                        "claviger.url=datasource:?schema=locks",
                        "spring.sql.init.mode=always",
                        "spring.sql.init.separator=^^^ END OF SCRIPT ^^^",
                        "spring.sql.init.schema-locations=" + script.toUri())
                .run(context -> assertThat(
                                context.getBean(LockClient.class).lock("a").tryAcquire())
                        .isPresent());
    }

    @Test
    void aMissingSchemaStopsTheApplication() {
        String url = PostgresServer.newDatabase() + "&password=s3cret";
        assertRefused(on(url), "Install it with: claviger schema");
        assertRefused(on(url).withPropertyValues("claviger.url=" + url), "Install it with: claviger schema");
    }

    @Test
    void theClientIsClosedAfterTheLockedWorkAndBeforeThePool() {
        String url = newDatabase();
        List<String> ends = new CopyOnWriteArrayList<>();
        on(url).withBean(LastWork.class)
                .withPropertyValues("claviger.url=datasource:?session-ttl=10m")
                .run(context -> {
                    Orders orders = context.getBean(Orders.class);
                    context.getBean(LastWork.class).work = () -> orders.report("last", () -> ends.add("ran"));
                    context.getBean(LockClient.class).lock("kept").acquire();
                    assertThat(context.getBeanFactory().getDependenciesForBean("lockClient"))
                            .contains(context.getBeanNamesForType(DataSource.class));
                });
        assertThat(ends).containsExactly("ran");
        try (LockClient other = LockClient.connect(url)) {
            assertThat(other.holders("kept")).isEmpty();
        }
    }

    static class LastWork implements DisposableBean {
        Runnable work = () -> {};

        @Override
        public void destroy() {
            work.run();
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aUrlWorksAfterAnOutageAndItsPasswordIsNeverShown(CapturedOutput log) throws Exception {
        String url = newDatabase();
        URI server = URI.create(url.substring("jdbc:".length()));
        try (FaultProxy network = FaultProxy.to(new InetSocketAddress(server.getHost(), server.getPort()))) {
            network.refuse();
            String locks = url.replace(
                    ":" + server.getPort() + "/", ":" + network.address().getPort() + "/");
            on(url).withPropertyValues("claviger.url=" + locks + "&password=s3cret&connect-timeout=1s")
                    .run(context -> {
                        Health down = health(context);
                        assertThat(down.getStatus()).isEqualTo(Status.DOWN);
                        assertThat(down.toString()).doesNotContain("s3cret");
                        network.heal();
                        await().until(() -> health(context).getStatus().equals(Status.UP));
                        context.getBean(Orders.class).charge(1);
                        assertThat(charges(context)).containsExactly(1);
                    });
        }
        assertThat(log.getAll())
                .contains("until the database is available", "in the schema 'claviger' of postgresql://")
                .doesNotContain("s3cret");
    }

    @Test
    void theUsernameCompletesTheUrlOfTheDataSource() {
        ApplicationContextRunner shop = on(newDatabase().replace("?user=test", ""))
                .withPropertyValues("spring.datasource.username=test", "claviger.url=${spring.datasource.url}");
        assertRefused(shop.withPropertyValues("claviger.username=stranger"), "'claviger.username'");
        shop.withPropertyValues("claviger.username=${spring.datasource.username}")
                .run(context -> {
                    context.getBean(Orders.class).charge(1);
                    assertThat(charges(context)).containsExactly(1);
                });
    }

    @Test
    void P7_aWaitingMethodRunsAfterThePause() {
        String url = newDatabase();
        on(url).withPropertyValues("claviger.url=datasource:?connect-timeout=2s")
                .run(context -> {
                    JdbcClient database = context.getBean(JdbcClient.class);
                    try (LockClient other = LockClient.connect(url)) {
                        other.lock("order").acquire();
                        CompletableFuture<Void> charged = CompletableFuture.runAsync(
                                () -> context.getBean(Orders.class).charge(1));
                        await().until(() -> database.sql("SELECT name FROM claviger.locks")
                                        .query()
                                        .listOfRows()
                                        .size()
                                >= 2);
                        database.sql(
                                        "UPDATE claviger.setting SET pause = '1 h'; DO 'BEGIN PERFORM claviger.restored(); END'")
                                .update();
                        await().until(() -> !health(context).getStatus().equals(Status.UP));
                        // This check takes a further connect timeout.
                        assertThat(health(context).toString()).contains("the locks pause");
                        assertThat(charged).isNotDone();

                        database.sql("UPDATE claviger.setting SET paused_until = NULL")
                                .update();
                        charged.join();
                        assertThat(charges(context)).containsExactly(1);
                    }
                });
    }
}
