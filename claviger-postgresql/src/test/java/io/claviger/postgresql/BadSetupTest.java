package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Grants;
import io.claviger.client.RemoteAdmin.Urgency;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.kv.Value;
import io.claviger.testkit.internal.FreePorts;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that each mistake in the set-up is reported with its cause and its remedy. */
class BadSetupTest {
    private static final String PASSWORD = "s3cr+t &/?@";

    private final TestPostgres server = TestPostgres.shared();

    private static void assertRefused(ThrowingCallable call, ConnectFailure reason, String... words) {
        assertThatThrownBy(call)
                .isInstanceOf(RejectedException.class)
                .hasMessageContainingAll(words)
                .hasMessageNotContaining("s3cr")
                .matches(failure -> ConnectFailure.of(failure) == reason);
    }

    private String urlOf(String user) {
        return server.url().replace("test@", user + "@");
    }

    @Test
    void namesTheCommandForAMissingSchema() {
        PostgresConfig config = server.config("absent").build();
        assertRefused(config::connect, ConnectFailure.SCHEMA_MISSING, "claviger schema --schema \"absent\" | psql");
        assertRefused(config::connectAdmin, ConnectFailure.SCHEMA_MISSING, "not installed");
        assertRefused(server.config("public").build()::connect, ConnectFailure.SCHEMA_MISSING, "not installed");
    }

    @Test
    void aLazyClientWaitsForItsSchema() throws Exception {
        try (LockClient client = server.config("late").lazy(true).build().connect()) {
            CompletableFuture<Lease> lease = client.lock("a").acquireAsync();
            server.sql(PostgresSchema.sql("late"));
            assertThat(lease).succeedsWithin(TestPostgres.TIMEOUT);
        }
    }

    @Test
    void refusesANewerSchemaUnlessThatServesOldClients() {
        String schema = server.install();
        server.sql("UPDATE " + schema + ".setting SET version = 4");
        server.config(schema).build().connect().close();
        server.sql("UPDATE " + schema + ".setting SET oldest_client = 4");
        assertRefused(server.config(schema).build()::connect, ConnectFailure.SCHEMA_TOO_NEW, "Upgrade Claviger");
    }

    @Test
    void needsNoSuperuserAndOnlyTheRightsThatItNames() throws Exception {
        server.sql("CREATE ROLE owner LOGIN; CREATE ROLE app LOGIN; CREATE SCHEMA rights AUTHORIZATION owner");
        server.sql("SET ROLE owner; " + PostgresSchema.sql("rights"));
        PostgresConfig app = TestPostgres.config(urlOf("app"), "rights").build();
        assertRefused(app::connect, ConnectFailure.RIGHTS, "GRANT USAGE ON SCHEMA \"rights\"");
        server.sql("GRANT USAGE ON SCHEMA rights TO app");
        assertRefused(app::connect, ConnectFailure.RIGHTS, "GRANT EXECUTE");
        server.sql("GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA rights TO app");

        try (LockClient client = app.connect();
                RemoteAdmin admin = app.connectAdmin()) {
            var unused = client.lock("a").acquire();
            assertThat(admin.lock("a")).isPresent();
            assertThatThrownBy(() -> server.sql("SET ROLE app; SELECT key FROM rights.claim"))
                    .hasMessageContaining("permission denied");
            assertRefused(
                    () -> admin.unlock("a", Grants.all(), Urgency.NOW),
                    ConnectFailure.RIGHTS,
                    "GRANT ALL ON ALL TABLES");
            server.sql(
                    "GRANT ALL ON ALL TABLES IN SCHEMA rights TO app; GRANT ALL ON ALL SEQUENCES IN SCHEMA rights TO app");
            assertThat(admin.unlock("a", Grants.all(), Urgency.NOW)).isEqualTo(1);
        }
    }

    @Test
    void aRoleThatMayNotConnectIsToldTheRight() {
        server.sql("CREATE ROLE guest LOGIN");
        server.sql("REVOKE CONNECT ON DATABASE template1 FROM PUBLIC");
        PostgresConfig guest = TestPostgres.config(urlOf("guest").replaceFirst("/postgres$", "/template1"), "any")
                .build();
        assertRefused(guest::connect, ConnectFailure.RIGHTS, "GRANT CONNECT");
    }

    @Test
    void installsOnceUnderAnyNameAndBesideNoOtherObjects(@TempDir Path folder) throws Exception {
        String name = "My \"locks\"; -- it's ? :x \\q";
        Path file = Files.writeString(folder.resolve("schema.sql"), PostgresSchema.sql(name));
        server.client("psql", "-X", "-v", "ON_ERROR_STOP=1", "-f", file.toString());
        try (LockClient client = server.config(name).build().connect()) {
            var unused = client.lock("a").acquire();
            server.client("psql", "-X1", "-v", "ON_ERROR_STOP=1", "-f", file.toString());
            assertThat(client.holders("a")).hasSize(1);
        }
        server.sql("CREATE SCHEMA shop; CREATE TABLE shop.orders ()");
        assertThatThrownBy(() -> server.sql(PostgresSchema.sql("shop"))).hasMessageContaining("a schema of its own");
    }

    @Test
    void namesAMissingDatabaseOrRole() {
        assertRefused(
                TestPostgres.config(server.url() + "x", "x").build()::connect,
                ConnectFailure.UNKNOWN_DATABASE,
                "postgresx");
        assertRefused(TestPostgres.config(urlOf("stranger"), "x").build()::connect, ConnectFailure.RIGHTS, "stranger");
    }

    @Test
    void namesTheLimitOfARecordsKey() {
        try (LockClient client = server.config(server.install()).build().connect()) {
            assertThatThrownBy(() -> client.keyValues().put("€".repeat(683), Value.text("v")))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("2,048 bytes");
        }
    }

    @Test
    void refusesAnotherKindOfDatabase() {
        DatabaseMetaData other = answering(DatabaseMetaData.class, "getDatabaseProductName", "MariaDB");
        DataSource source =
                answering(DataSource.class, "getConnection", answering(Connection.class, "getMetaData", other));
        assertRefused(PostgresConfig.of(source)::connect, ConnectFailure.NOT_POSTGRESQL, "MariaDB", "needs PostgreSQL");
    }

    private static <T> T answering(Class<T> type, String name, Object response) {
        return type.cast(Proxy.newProxyInstance(
                BadSetupTest.class.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.getName().equals(name) ? response : null));
    }

    @Test
    @Tag("full")
    void takesThePasswordFromEachSourceAndNeverShowsIt(@TempDir Path folder) throws Exception {
        try (TestPostgres own = TestPostgres.start()) {
            String schema = own.install();
            own.sql("ALTER ROLE test PASSWORD '" + PASSWORD + "'");
            Files.writeString(own.folder().resolve("data/pg_hba.conf"), "host all all 127.0.0.1/32 scram-sha-256\n");
            own.control("restart");
            String url = own.url() + "?connect-timeout=60s&schema=" + schema;
            Path file = Files.writeString(folder.resolve("password"), PASSWORD + "\r\n");
            Path pgpass = folder.resolve("pgpass");
            System.setProperty("org.postgresql.pgpassfile", pgpass.toString());
            try {
                assertRefused(PostgresConfig.of(url, Map.of())::connect, ConnectFailure.PASSWORD, "PGPASSWORD");
                assertRefused(
                        PostgresConfig.of(url + "&password=s3cr", Map.of())::connect,
                        ConnectFailure.PASSWORD,
                        ".pgpass");
                PostgresConfig.of(url.replace("test@", "test:s3cr+t%20&%2F%3F%40@"), Map.of())
                        .connect()
                        .close();
                PostgresConfig.of(url + "&password-file=" + file, Map.of("PGPASSWORD", "wrong"))
                        .connect()
                        .close();
                String afterDeadHost = url.replace("/postgres?", ",127.0.0.1:" + FreePorts.next() + "/postgres?");
                assertRefused(
                        PostgresConfig.of(afterDeadHost + "&password=s3cr", Map.of())::connect,
                        ConnectFailure.PASSWORD,
                        "password authentication failed",
                        "connection refused");
                PostgresConfig.of(url, Map.of("PGPASSWORD", PASSWORD)).connect().close();
                Files.writeString(pgpass, "127.0.0.1:" + own.port() + ":*:test:" + PASSWORD + "\n");
                PostgresConfig.of(url, Map.of()).connect().close();
                PostgresConfig.of(url.replace("@", "@127.0.0.1:" + own.port() + ","), Map.of())
                        .connect()
                        .close();

                try (LockClient client = PostgresConfig.of(url + "&session-ttl=2m&password-file=" + file, Map.of())
                        .connect()) {
                    Lease held = client.lock("a").acquire();
                    own.sql("ALTER ROLE test PASSWORD 'rotated'");
                    Files.writeString(file, "rotated\n");
                    own.control("restart");
                    held.renew();
                    assertThat(held.isValid()).isTrue();
                }
            } finally {
                System.clearProperty("org.postgresql.pgpassfile");
            }
        }
    }

    @Test
    @Tag("full")
    void namesAReadOnlyDefault() {
        server.sql("CREATE ROLE reporter LOGIN SUPERUSER; ALTER ROLE reporter SET default_transaction_read_only = on");
        assertThatThrownBy(TestPostgres.config(urlOf("reporter"), server.install())
                        .connectTimeout(Duration.ofSeconds(3))
                        .build()::connect)
                .hasMessageContaining("default_transaction_read_only")
                .hasMessageNotContaining("no server could be reached");
    }
}
