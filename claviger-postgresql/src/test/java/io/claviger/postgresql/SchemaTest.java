package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.client.RemoteAdmin;
import io.claviger.kv.Value;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the installation, the upgrade, the repair and the views. */
class SchemaTest {
    private final TestPostgres server = TestPostgres.shared();

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void P11_anUpgradeByAnotherRoleKeepsLocksQueuesAndRights(int version) throws Exception {
        String schema = "upgraded" + version;
        server.sql("""
                CREATE ROLE %1$s_owner; CREATE ROLE %1$s_worker LOGIN; CREATE ROLE %1$s_viewer;
                CREATE SCHEMA %1$s AUTHORIZATION %1$s_owner; SET ROLE %1$s_owner; %2$s
                GRANT USAGE ON SCHEMA %1$s TO %1$s_worker, %1$s_viewer; GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA %1$s TO %1$s_worker;
                GRANT ALL ON ALL TABLES IN SCHEMA %1$s TO %1$s_worker; GRANT ALL ON %1$s.counter TO %1$s_worker;
                GRANT SELECT ON %1$s.locks TO %1$s_viewer; GRANT EXECUTE ON FUNCTION %1$s.clock, %1$s.nanos TO %1$s_viewer""".formatted(schema, TestPostgres.released(version, schema)));
        PostgresConfig config = server.config(schema).user(schema + "_worker").build();
        try (LockClient holder = config.connect();
                LockClient waiter = config.connect()) {
            Lease held = holder.lock("a").acquire();
            CompletableFuture<Lease> next = waiter.lock("a").acquireAsync();
            assertThat(waiter.holders("a")).hasSize(1);

            server.sql(PostgresSchema.sql(schema));
            // Replicas run either version at their start, with their own role.
            server.sql("SET ROLE " + schema + "_worker; " + PostgresSchema.sql(schema)
                    + TestPostgres.released(version, schema));

            held.renew();
            assertThat(server.sql("SELECT version || ' ' || addresses::text FROM %1$s.setting, %1$s.origin"
                            .formatted(schema)))
                    .startsWith("3 ")
                    .contains(":" + server.port());
            try (Connection viewer = server.connect()) {
                TestPostgres.sql(viewer, "SET ROLE " + schema + "_viewer");
                assertThat(TestPostgres.sql(viewer, "SELECT count(*) FROM " + schema + ".locks"))
                        .isEqualTo("2");
            }
            assertThat(next).isNotDone();
            held.release();
            assertThat(next.get().token()).isGreaterThan(held.token());
            try (RemoteAdmin admin = config.connectAdmin()) {
                assertThat(admin.status().version()).endsWith("schema 3");
                assertThat(admin.unlock("a", RemoteAdmin.Grants.all(), RemoteAdmin.Urgency.NOW))
                        .isEqualTo(1);
            }
        }
        ClaimLog log = new ClaimLog(server, schema);
        try (LockClient client = TestPostgres.connectQuietly(config.toBuilder())) {
            client.lock("b").acquire().release();
            assertThat(log.take("routine")).isEqualTo("acquire release");
        }
    }

    @Test
    void P11_anUpgradeOfVersion2WorksBesideADumpAndAReaderOfRuns_andHidesNoRestore() throws Exception {
        String schema = server.install(2);
        // A copy of this row has another xmin.
        server.sql("UPDATE " + schema + ".origin SET writer = writer");
        try (Connection dump = server.connect()) {
            TestPostgres.sql(dump, "SET search_path = " + schema);
            TestPostgres.sql(dump, "BEGIN; LOCK setting, origin, session, claim, record IN ACCESS SHARE MODE");
            TestPostgres.sql(dump, "SELECT count(*) FROM runs");
            server.sql(PostgresSchema.sql(schema));
        }
        assertThat(server.sql("SELECT " + schema + ".recover() > '0'")).isEqualTo("t");
    }

    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_SERIALIZABLE})
    void P11_aSecondInstallationWaitsForTheFirst(int isolation) throws Exception {
        String schema = "raced" + isolation;
        try (Connection first = server.connect();
                Connection second = server.connect()) {
            first.setAutoCommit(false);
            second.setTransactionIsolation(isolation);
            TestPostgres.sql(second, "SELECT to_regnamespace('" + schema + "')");
            TestPostgres.sql(first, PostgresSchema.sql(schema));
            CompletableFuture<String> later =
                    CompletableFuture.supplyAsync(() -> TestPostgres.sql(second, PostgresSchema.sql(schema)));
            server.awaitTrue("SELECT count(*) > 0 FROM pg_locks WHERE NOT granted");
            first.commit();
            later.get();
        }
        assertThat(server.sql("SELECT " + schema + ".recover() IS NULL")).isEqualTo("t");
    }

    @Test
    @Tag("full")
    void P11_eachMissingObjectIsRepaired() throws Exception {
        String schema = server.install();
        String drops = """
                SELECT string_agg(statement, ';' ORDER BY statement) FROM (
                  SELECT 'DROP ROUTINE ' || oid::regproc FROM pg_proc WHERE pronamespace = '%1$s'::regnamespace
                  UNION SELECT coalesce('ALTER TABLE ' || conrelid::regclass || ' DROP CONSTRAINT ' || conname,
                                        'DROP ' || replace(type, 'composite', '') || ' ' || identity)
                  FROM pg_class c LEFT JOIN pg_constraint ON conindid = c.oid, pg_identify_object(c.tableoid, c.oid, 0)
                  WHERE relnamespace = '%1$s'::regnamespace) drops (statement)""".formatted(schema);
        try (Connection connection = server.connect()) {
            String all = TestPostgres.sql(connection, drops);
            for (String drop : all.split(";", -1)) {
                TestPostgres.sql(connection, drop + " CASCADE");
                TestPostgres.sql(connection, PostgresSchema.sql(schema));
                assertThat(TestPostgres.sql(connection, drops)).as(drop).isEqualTo(all);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, true", "2, false"})
    @Tag("full")
    void P1_anOlderDumpCanReplaceTheSchemaUnderARunningClient(int version, boolean upgrades) throws Exception {
        String schema = server.install(version);
        server.shell("pg_dump -Fc -f older.dump -n " + schema);
        server.sql(PostgresSchema.sql(schema));
        try (LockClient client = server.config(schema).build().connect()) {
            Lease before = client.lock("a").acquire();
            server.shell("pg_restore --clean --if-exists -d postgres older.dump -n " + schema);
            if (upgrades) {
                server.sql(PostgresSchema.sql(schema));
            }
            assertThat(server.sql("SELECT " + schema + ".recover() > '0'")).isEqualTo("t");
            server.sql("UPDATE " + schema + ".setting SET paused_until = NULL");
            assertThat(client.lock("a").acquire().token()).isGreaterThan(before.token());
        }
    }

    @Test
    @Tag("full")
    void P11_theOwnerOfTheDatabaseCanStillDumpIt() throws IOException {
        Files.writeString(server.folder().resolve("schema.sql"), PostgresSchema.sql());
        assertThat(
                        server.shell(
                                "createuser dumper; createdb -O dumper dumped; sql dumped -f schema.sql; pg_dump -U dumper dumped"))
                .contains("COPY claviger.record");
    }

    @Test
    void P1_maintenanceEndsNoLock_andACounterThatIsSetBackRepeatsNoToken() throws Exception {
        String schema = server.install();
        try (LockClient client = server.config(schema).build().connect()) {
            Lease held = client.lock("a").acquire();
            server.sql("VACUUM (FULL, FREEZE) %1$s.origin, %1$s.setting, %1$s.session, %1$s.claim".formatted(schema));
            server.sql("SELECT setval('%s.counter', %d)"
                    .formatted(schema, held.token().value() - 100_000));
            try (Connection maintenance = server.connect()) {
                TestPostgres.sql(maintenance, "BEGIN; LOCK " + schema + ".record");
                held.renew();
            }
            assertThat(client.lock("b").acquire().token()).isGreaterThan(held.token());
        }
    }

    @Test
    void theViewsShowLocksAndRunsAsText() throws Exception {
        String schema = server.install();
        String runs = "SELECT string_agg(concat_ws('|', job, key, state, attempts, duration IS NULL), ' ') FROM "
                + schema + ".runs";
        try (LockClient client = server.config(schema).label("Jörg").build().connect()) {
            client.once("rechnung/müller", "a/100%").run(attempt -> {
                assertThat(server.sql("SELECT name || ' ' || client FROM " + schema + ".locks"))
                        .isEqualTo("rechnung/müller Jörg");
                assertThat(server.sql(runs)).isEqualTo("rechnung/müller|a/100%|running|1|t");
            });
            String run = "format=1&more=1&state=running&attempts=2&host=b%C3%BCro+1&token=7&started_ms=1000";
            Map.of(
                            "dead/1",
                            run,
                            "dead/%other",
                            run,
                            "dead/2",
                            run.replace("=2", "=x"),
                            "dead/3",
                            "format=1&due=1",
                            "dead/5",
                            run.replace("running&attempts=2", "failed&attempts=2147483647&stopped=3"),
                            "dead/4",
                            "\0%")
                    .forEach((key, value) -> client.keyValues().put(".claviger/once/" + key, Value.text(value)));

            assertThat(server.sql(runs))
                    .isEqualTo("dead|1|abandoned|2|t dead|5|failed|3|t rechnung/müller|a/100%|succeeded|1|f");
            assertThat(server.sql("SELECT host FROM " + schema + ".runs")).isEqualTo("büro 1");
            assertThat(server.sql("SELECT " + schema + ".readable('a\\000')")).isEqualTo("a\\000");
        }
    }
}
