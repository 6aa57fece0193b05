package io.claviger.mysql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.client.RemoteAdmin;
import io.claviger.fixtures.TestMySql;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Value;
import io.claviger.testkit.FaultProxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests pools, broken connections, TLS and several servers, in real time. */
@Tag("full")
@SuppressWarnings("MemberName")
class ConnectionsE2eTest {
    private static final Duration PATIENT = Duration.ofSeconds(60);

    private final TestMySql server = TestMySql.shared();
    private final String database = server.newDatabase(MySqlSchema.sql());

    private static LockClient connect(DataSource pool, Duration sessionTtl) {
        return MySqlConfig.of(pool).toBuilder()
                .connectTimeout(PATIENT)
                .sessionTtl(sessionTtl)
                .build()
                .connect();
    }

    private static LockClient connect(String url) {
        return MySqlConfig.of(url).toBuilder().connectTimeout(PATIENT).build().connect();
    }

    private String stamp(String name) {
        return server.sql(database, "SELECT stamp FROM claviger WHERE id = 'L" + name + "'");
    }

    private void awaitHeartbeat(String name) {
        String before = stamp(name);
        await().pollInterval(Duration.ofMillis(100)).until(() -> !stamp(name).equals(before));
    }

    @Test
    void M6_anExhaustedPoolDelaysNeitherHeartbeatsNorCalls() throws Exception {
        try (HikariDataSource pool = VirtualDatabase.pool(server.jdbcUrl("mariadb", database), config -> {
                    config.setMaximumPoolSize(2);
                    config.setConnectionTimeout(600_000);
                });
                LockClient client = connect(pool, Duration.ofSeconds(6));
                Connection last = pool.getConnection()) {
            List<CompletableFuture<Lease>> leases = IntStream.range(0, 20)
                    .mapToObj(i -> client.lock("x" + i).acquireAsync())
                    .toList();
            leases.forEach(CompletableFuture::join);
            awaitHeartbeat("x19");
            assertThat(leases).allMatch(lease -> lease.join().isValid());
            assertThat(last.isValid(0)).isTrue();
        }
    }

    @Test
    void S1_theLocksStayInTheirDatabaseWhenTheApplicationSwitchesItsConnections() {
        String tenant = server.newDatabase(MySqlSchema.sql());
        AtomicBoolean switches = new AtomicBoolean();
        HookedDataSource.Hook application = (connection, sql, statement) -> {
            connection.setCatalog(switches.get() ? tenant : database);
            return statement.call();
        };
        try (HikariDataSource pool = VirtualDatabase.pool(server.jdbcUrl("mariadb", database), config -> {});
                LockClient client = connect(HookedDataSource.of(pool, application), Duration.ofSeconds(15));
                LockClient other = connect(server.url(database))) {
            assertThat(other.lock("x").tryAcquire()).isPresent();
            switches.set(true);
            assertThat(client.lock("x").tryAcquire()).isEmpty();
            client.keyValues()
                    .ifHolding(client.lock("y").tryAcquire().orElseThrow())
                    .put("k", Value.text("v"));
            assertThat(server.sql(tenant, "SELECT COUNT(*) FROM claviger")).isEqualTo("0");
        }
    }

    @Test
    void aClientWithAWrongPasswordAbandonsOnlyOneHandshakeWithAServerWithoutTls() {
        String counter = "SELECT variable_value FROM information_schema.global_status WHERE variable_name = '%s'";
        LongSupplier denied = () -> Long.parseLong(server.sql("mysql", counter.formatted("ACCESS_DENIED_ERRORS")));
        LongSupplier failed = () -> Long.parseLong(server.sql("mysql", counter.formatted("ABORTED_CONNECTS")));
        long deniedBefore = denied.getAsLong();
        long failedBefore = failed.getAsLong();
        LockClient client = LockClient.connect(server.url(database).replace("@", ":wrong@") + "?lazy=true");
        await().pollInterval(Duration.ofMillis(100)).until(() -> denied.getAsLong() >= deniedBefore + 3);
        client.close();
        assertThat(failed.getAsLong() - failedBefore).isLessThanOrEqualTo(denied.getAsLong() - deniedBefore + 1);
    }

    /** MySQL has TLS 1.3 by default, with which a silent connection also blocks its close. */
    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "mysql"})
    void M6_aHolderOutlastsAFirewallThatHasForgottenAllItsConnections(String kind) throws InterruptedException {
        try (TestMySql own = TestMySql.start(kind, Map.of());
                FaultProxy proxy = FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), own.port()));
                LockClient client = connect(own.url(own.newDatabase(MySqlSchema.sql()))
                        .replace(":" + own.port(), ":" + proxy.address().getPort()))) {
            Lease lease = client.lock("x").tryAcquire().orElseThrow();
            // Extra connections that open now are still there when the first heartbeat has timed out.
            Thread.sleep(2_000);
            await().until(() -> {
                IntStream.range(0, 50)
                        .mapToObj(i -> client.lock("busy" + i).tryAcquireAsync())
                        .toList()
                        .forEach(other -> other.join().orElseThrow().release());
                return proxy.connections() > 1;
            });
            await().until(() -> proxy.dropIdle(Duration.ofMillis(300)) == proxy.connections());
            // That is the length of its session.
            await().during(Duration.ofSeconds(15))
                    .pollInterval(Duration.ofMillis(100))
                    .until(lease::isValid);
            lease.release();
        }
    }

    /** A Galera node without a quorum; a dropped account; InnoDB that is read-only, twice; a full disk. */
    @ParameterizedTest
    @ValueSource(ints = {1047, 1142, 1015, 1036, 1114})
    void M6_aClientReplacesAConnectionThatRespondsButOnlyFails(int error) {
        AtomicReference<Connection> cutOff = new AtomicReference<>();
        HookedDataSource.Hook node = (connection, sql, statement) -> {
            cutOff.compareAndSet(null, InVirtualDatabase.isWrite(sql) ? connection : null);
            if (connection.equals(cutOff.get())) {
                throw new SQLException("refused", "HY000", error);
            }
            return statement.call();
        };
        try (HikariDataSource pool = VirtualDatabase.pool(
                        server.jdbcUrl("mariadb", database), config -> config.setMaximumPoolSize(1));
                LockClient client = connect(HookedDataSource.of(pool, node), Duration.ofSeconds(15))) {
            assertThat(client.lock("x").tryAcquire()).isPresent();
            assertThat(cutOff.get()).isNotNull();
        }
    }

    /** A killed query; a missing table; a locked table. A busy pool might have no other connection. */
    @ParameterizedTest
    @CsvSource({"1317, 1", "1146, 6", "1205, 6"})
    void M6_aClientKeepsItsConnectionIfAnotherWouldNotHelp(int error, int failures) {
        List<Connection> writers = new CopyOnWriteArrayList<>();
        HookedDataSource.Hook failing = (connection, sql, statement) -> {
            if (InVirtualDatabase.isWrite(sql) && writers.add(connection) && writers.size() <= failures) {
                throw new SQLException("refused", "HY000", error);
            }
            return statement.call();
        };
        try (HikariDataSource pool = VirtualDatabase.pool(
                        server.jdbcUrl("mariadb", database), config -> config.setMaximumPoolSize(1));
                LockClient client = connect(HookedDataSource.of(pool, failing), Duration.ofSeconds(15))) {
            assertThat(client.lock("x").tryAcquire()).isPresent();
            assertThat(writers).hasSizeGreaterThan(failures).containsOnly(writers.get(0));
        }
    }

    @Test
    void M2_aClientThatStopsReadingALargeResponseLocksNoRow() throws Exception {
        Value large = Value.bytes(new byte[KeyValueStore.MAX_VALUE_BYTES]);
        try (LockClient client = connect(server.url(database));
                Connection other = DriverManager.getConnection(server.jdbcUrl("mariadb", database));
                var statement = other.createStatement()) {
            client.keyValues().put("k", large);
            other.setAutoCommit(false);
            statement.execute("SELECT id FROM claviger_control FOR UPDATE");
            assertThat(client.keyValues().get("k"))
                    .as("a read does not lock the control row")
                    .isPresent();
            statement.execute("SELECT id FROM claviger FOR UPDATE");
            assertThat(client.keyValues().list("", ListOptions.DEFAULT).entries())
                    .as("the statements that return large values need no lock")
                    .hasSize(1);
        }
    }

    @Test
    void aReadOnlyServerIsRefusedEvenForRootAndItsConnectionsLeaveThePool() {
        try (TestMySql own = TestMySql.start("mariadb", Map.of("BINLOG", "on"))) {
            String name = own.newDatabase(MySqlSchema.sql());
            try (HikariDataSource pool =
                            VirtualDatabase.pool(own.jdbcUrl("mariadb", name), config -> config.setMaximumPoolSize(1));
                    LockClient client = connect(pool, Duration.ofSeconds(15))) {
                String ids = "SELECT GROUP_CONCAT(id) FROM information_schema.processlist WHERE db = '" + name + "'";
                String first = own.sql("mysql", ids);
                own.sql(name, "SET GLOBAL read_only = ON");
                var lease = client.lock("x").tryAcquireAsync();
                await().pollInterval(Duration.ofMillis(100))
                        .until(() -> !List.of(own.sql("mysql", ids).split(",")).contains(first));
                await().untilAsserted(() -> assertThatThrownBy(
                                () -> LockClient.connect(own.url(name) + "?connect-timeout=500ms"))
                        .isInstanceOf(UnavailableException.class)
                        .hasMessageContaining("a replica or read-only"));
                assertThat(lease).isNotDone();
                own.sql(name, "SET GLOBAL read_only = OFF");
                assertThat(lease.join()).isPresent();
            }
            own.sql(name, "SET GLOBAL binlog_format = STATEMENT");
            assertThatThrownBy(() -> connect(own.url(name)))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageEndingWith("Set binlog_format = ROW");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "mysql"})
    void M3_aServerThatDoesNotFlushPausesAfterItsRestart_butNotForNewTables(String kind) {
        try (TestMySql own = TestMySql.start(kind, Map.of())) {
            String script = MySqlSchema.sql() + "UPDATE claviger_control SET pause_seconds = 3600;";
            String old = own.newDatabase(script);
            MySqlConfig config = MySqlConfig.of(own.url(old) + "?connect-timeout=60s");
            assertThat(config.remainingPause()).isZero();
            // Both times are rounded down to a second.
            own.sql(old, "DO SLEEP(1); FLUSH LOGS");
            own.control("restart");
            assertThat(config.remainingPause()).isGreaterThan(Duration.ofMinutes(50));
            assertThat(MySqlConfig.of(own.url(own.newDatabase(script)) + "?connect-timeout=60s")
                            .remainingPause())
                    .isZero();
            own.sql(old, "SET GLOBAL innodb_flush_log_at_trx_commit = 1");
            assertThat(config.remainingPause()).isZero();
            own.sql(old, "DO SLEEP(1); TRUNCATE claviger");
            assertThat(config.remainingPause()).as("tests may empty the table").isZero();
        }
    }

    @Test
    void tlsIsPreferredAndTheServerCanBeVerified(@TempDir Path folder, @TempDir Path otherFolder) {
        TestPki pki = new TestPki(folder);
        pki.serve(pki.issue("localhost", settings -> settings.addSanDnsName("localhost")));
        String options = "--require-secure-transport=ON --ssl-cert=" + pki.certificate() + " --ssl-key=" + pki.key();
        try (TestMySql own = TestMySql.start("mariadb", Map.of("SERVER_OPTIONS", options))) {
            String url = own.url(own.newDatabase(MySqlSchema.sql()));
            for (String query :
                    List.of("", "?ssl-mode=REQUIRED", "?ssl-mode=VERIFY_IDENTITY&ssl-ca=" + pki.authority())) {
                try (LockClient client = connect(url.replace("127.0.0.1", "localhost") + query)) {
                    assertThat(client.lock("x").tryAcquire()).isPresent();
                }
            }
            assertThatThrownBy(() -> connect(url + "?ssl-ca=" + new TestPki(otherFolder).authority()))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("certificate is not trusted");
            assertThatThrownBy(() -> connect(url + "?ssl-mode=VERIFY_IDENTITY"))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("certificate");
            assertThatThrownBy(() -> connect(url + "?ssl-mode=VERIFY_IDENTITY&ssl-ca=" + pki.authority()))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("is for another host");
            assertThatThrownBy(() -> connect(url + "?ssl-mode=DISABLED")).isInstanceOf(RejectedException.class);
        }
    }

    @Test
    void S1_clientsAndTheirThreadsTakeTurns() {
        assertTurns(List.of(server.url(database)));
    }

    @Test
    @Tag("release")
    void K6_clientsOfTwoGaleraNodesTakeTurnsAndReadEachOthersWrites() {
        try (TestMySql first = TestMySql.start("galera", Map.of());
                TestMySql second = first.startFollower("galera", Map.of("SERVER_OPTIONS", "--server-id=2"))) {
            String name = first.newDatabase(MySqlSchema.sql());
            try (RemoteAdmin admin =
                    MySqlConfig.of(first.url(name) + "?connect-timeout=60s").connectAdmin()) {
                assertThat(admin.warnings()).anyMatch(warning -> warning.contains("SET synchronous = TRUE"));
            }
            first.sql(name, "UPDATE claviger_control SET synchronous = TRUE WHERE id = 1");
            await().ignoreExceptions()
                    .untilAsserted(() -> assertThat(second.sql(name, "SELECT synchronous FROM claviger_control"))
                            .isEqualTo("1"));
            assertTurns(List.of(first.jdbcUrl("mysql", name), second.url(name)));
        }
    }

    /** Lets four clients with two threads each count in a record, under one lock. */
    private static void assertTurns(List<String> urls) {
        List<LockClient> clients = IntStream.range(0, 4)
                .mapToObj(i -> connect(urls.get(i % urls.size())))
                .toList();
        AtomicInteger inside = new AtomicInteger();
        AtomicInteger confirmed = new AtomicInteger();
        AtomicLong token = new AtomicLong();
        clients.get(0).keyValues().put("count", Value.text("0"));
        List<CompletableFuture<Void>> threads = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            LockClient client = clients.get(i % 4);
            Runnable turn = () -> {
                try (Lease lease = client.lock("x").acquireAsync().join()) {
                    assertThat(inside.incrementAndGet()).isOne();
                    assertThat(token.getAndSet(lease.token().value()))
                            .isLessThan(lease.token().value());
                    int count = Integer.parseInt(client.keyValues()
                            .get("count")
                            .orElseThrow()
                            .value()
                            .asText());
                    assertThat(count).isEqualTo(confirmed.getAndIncrement());
                    client.keyValues().ifHolding(lease).put("count", Value.text(Integer.toString(count + 1)));
                    inside.decrementAndGet();
                }
            };
            threads.add(CompletableFuture.runAsync(
                    () -> IntStream.range(0, 25).forEach(n -> turn.run()), task -> new Thread(task).start()));
        }
        try {
            threads.forEach(CompletableFuture::join);
        } finally {
            clients.forEach(LockClient::close);
        }
        assertThat(confirmed).hasValue(200);
    }
}
