package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.kv.Value;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

class DataSourceTest {
    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();

    private HikariDataSource pool(int size) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(server.jdbcUrl());
        pool.setMaximumPoolSize(size);
        pool.setAutoCommit(false);
        pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
        return pool;
    }

    private PostgresConfig.Builder config(DataSource source) {
        return PostgresConfig.of(source).toBuilder().schema(schema).connectTimeout(TestPostgres.TIMEOUT);
    }

    @Test
    void renewsAndGrantsWhileThePoolIsExhausted() throws Exception {
        try (HikariDataSource pool = pool(2);
                Connection application = pool.getConnection();
                LockClient client = config(pool).build().connect()) {
            TestPostgres.sql(application, "SELECT 1");
            Lease held = client.lock("a").acquire();
            String until = server.sql("SELECT until FROM " + schema + ".session");
            CompletableFuture<Lease> next = client.lock("a").acquireAsync();

            held.renew();
            application.rollback();

            assertThat(server.sql("SELECT until > '" + until + "' FROM " + schema + ".session"))
                    .isEqualTo("t");
            assertThat(server.sql("SELECT count(token) FROM " + schema + ".locks"))
                    .isEqualTo("1");
            held.release();
            assertThat(next).succeedsWithin(TestPostgres.TIMEOUT);
        }
    }

    @Test
    void commitsDurablyAndInReadCommittedWhateverThePoolHasSet() throws Exception {
        ClaimLog log = new ClaimLog(server, schema);
        try (HikariDataSource pool = pool(2)) {
            pool.addDataSourceProperty("options", "-c synchronous_commit=off -c search_path=nowhere");
            try (LockClient client = TestPostgres.connectQuietly(config(pool).sessionTtl(Duration.ofMinutes(10)))) {
                client.lock("a").acquire().release();
                var unused = client.lock("a", LockOptions.atLeast(TestPostgres.TIMEOUT))
                        .acquire();

                assertThat(log.take("routine || '=' || settings"))
                        .isEqualTo("acquire=read committed/on release=read committed/on exchange=read committed/on");
            }
        }
    }

    /** The first is a connection to a former primary, and the second one of an account that has been replaced. */
    @ParameterizedTest
    @ValueSource(strings = {"SET default_transaction_read_only = on", "SET ROLE pg_monitor"})
    void aConnectionThatOnlyFailsIsReplaced(String damage) throws Exception {
        try (HikariDataSource pool = pool(1)) {
            pool.setAutoCommit(true);
            Connection physical;
            try (Connection only = pool.getConnection()) {
                physical = only.unwrap(Connection.class);
            }
            try (LockClient client = config(pool).listen(false).build().connect();
                    Statement statement = physical.createStatement()) {
                Lease held = client.lock("a").acquire();
                statement.execute(damage);

                assertThat(client.lock("b").tryAcquire()).isPresent();
                held.release();
            }
        }
    }

    @Test
    void typesOfTheApplicationDoNotHideThoseOfPostgres() throws Exception {
        server.sql("CREATE SCHEMA shadow; CREATE DOMAIN shadow.uuid AS varchar(36)");
        try (HikariDataSource pool = pool(2)) {
            pool.addDataSourceProperty("options", "-c search_path=shadow,pg_catalog");
            try (LockClient client = config(pool).listen(false).build().connect()) {
                client.keyValues().put("a", Value.text("written"));

                assertThat(client.keyValues().get("a").orElseThrow().value()).isEqualTo(Value.text("written"));
            }
        } finally {
            server.sql("DROP SCHEMA shadow CASCADE");
        }
    }

    /** After {@code abort}, a connection of Agroal keeps its socket, and ignores {@code close}. */
    @Test
    void anAbortedConnectionLosesItsSocket_andReturnsToItsPool() throws Exception {
        Connection real = server.connect();
        List<String> calls = new CopyOnWriteArrayList<>();
        Connection pooled = (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    calls.add(method.getName());
                    return method.getName().matches("abort|set.*") ? null : method.invoke(real, arguments);
                });
        PGSimpleDataSource pool = new PGSimpleDataSource() {
            @Override
            public Connection getConnection() {
                return pooled;
            }
        };

        try (DatabaseConnection database =
                DatabaseConnection.open(server.settings(schema), new ConnectionSource.Borrowed(pool))) {
            database.abort();
            assertThat(real.isClosed()).isTrue();
        }

        assertThat(calls).contains("close").doesNotContain("abort");
    }

    @Test
    void aPooledConnectionStillWorksAfterTheSchemaWasInstalledAnew() throws Exception {
        try (HikariDataSource pool = pool(1)) {
            for (int round = 0; round < 2; round++) {
                try (LockClient client = config(pool).listen(false).build().connect()) {
                    // Enough calls for the driver to prepare its statement.
                    for (int i = 0; i < 10; i++) {
                        client.lock("a").tryAcquire().orElseThrow().release();
                    }
                }
                server.sql("DROP SCHEMA " + schema + " CASCADE; " + PostgresSchema.sql(schema));
            }
        }
    }

    /** The data source of this test resets nothing itself. */
    @Test
    void returnsItsConnectionsAsTheyWere() throws Exception {
        List<Connection> returned = new CopyOnWriteArrayList<>();
        PGSimpleDataSource source = new PGSimpleDataSource() {
            private static final long serialVersionUID = 1L;

            @Override
            public Connection getConnection() throws SQLException {
                Connection real = server.connect();
                TestPostgres.sql(real, "SET synchronous_commit = off");
                real.setAutoCommit(false);
                real.setNetworkTimeout(Runnable::run, 77_000);
                return (Connection) Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {Connection.class},
                        (proxy, method, arguments) ->
                                method.getName().equals("close") ? returned.add(real) : method.invoke(real, arguments));
            }
        };
        try (LockClient client = config(source).build().connect()) {
            client.lock("a").acquire().release();
            server.awaitTrue("SELECT count(*) = 1 FROM pg_stat_activity, " + schema
                    + ".session WHERE query = 'LISTEN claviger_' || id");
        }

        await("both connections").until(() -> returned.size() == 2);
        for (Connection each : returned) {
            try (each) {
                assertThat(each.getAutoCommit()).isFalse();
                assertThat(each.getNetworkTimeout()).isEqualTo(77_000);
                assertThat(TestPostgres.sql(each, "SELECT pg_listening_channels()"))
                        .isEmpty();
                assertThat(TestPostgres.sql(each, "SHOW synchronous_commit")).isEqualTo("off");
                assertThat(TestPostgres.sql(each, "SHOW enable_seqscan")).isEqualTo("on");
            }
        }
    }
}
