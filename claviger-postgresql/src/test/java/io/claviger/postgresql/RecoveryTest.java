package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests crashes, fail-overs and restores. */
@Tag("full")
class RecoveryTest {
    @Test
    void P2_aCrashKeepsTheHolderAndTheQueue() throws Exception {
        try (TestPostgres server = TestPostgres.start()) {
            String schema = server.install();
            // This default must not make a confirmed grant volatile.
            server.sql("ALTER ROLE test SET synchronous_commit = off");
            try (LockClient holder = server.config(schema).build().connect();
                    LockClient first = server.config(schema).build().connect();
                    LockClient second = server.config(schema).build().connect()) {
                Lease held = holder.lock("a").acquire();
                CompletableFuture<Lease> next = first.lock("a").acquireAsync();
                server.awaitTrue("SELECT count(*) = 2 FROM " + schema + ".locks");
                CompletableFuture<Lease> last = second.lock("a").acquireAsync();
                server.awaitTrue("SELECT count(*) = 3 FROM " + schema + ".locks");

                server.control("crash");
                server.control("restart");

                assertThat(second.holders("a"))
                        .singleElement()
                        .matches(each -> each.token().equals(held.token()));
                assertThat(held.isValid()).isTrue();
                held.release();
                assertThat(next.get().token()).isGreaterThan(held.token());
                assertThat(last).isNotDone();
                next.get().release();
                assertThat(last.get().token()).isGreaterThan(next.get().token());
            }
        }
    }

    @Test
    void P3_aPromotedStandbyThatLacksAGrantPausesUntilItsHolderHasStopped() throws Exception {
        try (TestPostgres primary = TestPostgres.start()) {
            String schema = primary.install();
            try (TestPostgres standby = primary.startStandby()) {
                assertUnavailable(standby, schema, ConnectFailure.STANDBY, "Connect to the primary");
                standby.control("crash");
                try (LockClient client = ofBoth(primary, standby, schema).connect()) {
                    Lease unreplicated = client.lock("a").acquire();
                    primary.control("crash");
                    standby.control("restart");
                    standby.control("promote");

                    assertUnavailable(standby, schema, ConnectFailure.PAUSED, "Try again in");
                    assertThat(standby.sql("SELECT paused_until >= started + '30 s' FROM " + schema + ".setting"))
                            .isEqualTo("t");
                    await("the loss").until(() -> !unreplicated.isValid());

                    standby.sql("UPDATE " + schema + ".setting SET paused_until = now()");
                    assertThat(client.lock("a").acquire().token()).isGreaterThan(unreplicated.token());
                }
            }
        }
    }

    @Test
    void P3_withoutAPauseAFailOverKeepsTheLocks() throws Exception {
        try (TestPostgres primary = TestPostgres.start()) {
            String schema = primary.install();
            primary.sql("UPDATE " + schema + ".setting SET pause = '0'");
            try (TestPostgres standby = primary.startStandby();
                    LockClient client = ofBoth(primary, standby, schema).connect()) {
                Lease held = client.lock("a").acquire();
                standby.awaitTrue("SELECT count(*) = 1 FROM " + schema + ".claim");
                primary.control("crash");
                standby.control("promote");

                assertThat(client.lock("a").tryAcquire()).isEmpty();
                held.release();
                assertThat(client.lock("a").acquire().token()).isGreaterThan(held.token());
            }
        }
    }

    @Test
    void P1_tokensAndVersionsGrowOverTheRestoreOfAnOlderDump(@TempDir Path folder) throws Exception {
        TestPostgres server = TestPostgres.shared();
        String schema = server.install();
        String dump = folder.resolve("dump.sql").toString();
        try (LockClient client = server.config(schema).build().connect()) {
            server.client("pg_dump", "--schema", schema, "--file", dump);
            Lease missing = client.lock("a").acquire();
            Entry before = client.keyValues().put("k", Value.text("1"));

            server.client(
                    "psql", "-X1", "-v", "ON_ERROR_STOP=1", "-c", "DROP SCHEMA " + schema + " CASCADE", "-f", dump);

            assertUnavailable(server, schema, ConnectFailure.PAUSED, "restore");
            // The dump has a session that lives for two minutes.
            assertThat(server.sql("SELECT paused_until > now() + '1 min' FROM " + schema + ".setting"))
                    .isEqualTo("t");
            server.sql("UPDATE " + schema + ".setting SET paused_until = now()");
            assertThat(client.lock("a").acquire().token()).isGreaterThan(missing.token());
            assertThat(missing.isValid()).isFalse();
            assertThat(client.keyValues().put("k", Value.text("2")).version()).isGreaterThan(before.version());
        }
    }

    @Test
    void P3_thePauseCoversTheLongestSession_evenIfTheBackupHasNone(@TempDir Path folder) throws Exception {
        TestPostgres server = TestPostgres.shared();
        String schema = server.install();
        String dump = folder.resolve("dump.sql").toString();
        server.config(schema)
                .sessionTtl(Duration.ofMinutes(10))
                .build()
                .connect()
                .close();
        server.awaitTrue("SELECT count(*) = 0 FROM " + schema + ".session");
        server.client("pg_dump", "--schema", schema, "--file", dump);

        server.client("psql", "-X1", "-v", "ON_ERROR_STOP=1", "-c", "DROP SCHEMA " + schema + " CASCADE", "-f", dump);

        assertThat(server.sql("SELECT " + schema + ".sweep()")).isEqualTo("f");
        assertThat(server.sql("SELECT paused_until > now() + '5 min' FROM " + schema + ".setting"))
                .isEqualTo("t");
    }

    private static PostgresConfig ofBoth(TestPostgres first, TestPostgres second, String schema) {
        String url = "postgresql://test@127.0.0.1:" + first.port() + ",127.0.0.1:" + second.port() + "/postgres";
        return TestPostgres.config(url, schema).build();
    }

    private static void assertUnavailable(TestPostgres server, String schema, ConnectFailure reason, String advice) {
        assertThatThrownBy(server.config(schema)
                        .connectTimeout(Duration.ofSeconds(3))
                        .build()::connect)
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(advice)
                .matches(failure -> ConnectFailure.of(failure) == reason);
    }

    @Test
    void P3_aCrashWithoutFsyncStartsThePause_butARestartDoesNot() throws Exception {
        try (TestPostgres server = TestPostgres.start()) {
            String schema = server.install();
            server.sql("ALTER SYSTEM SET fsync = off");
            String pause = "SELECT " + schema + ".recover() IS ";
            server.awaitTrue(pause + "NULL");
            server.control("restart");
            assertThat(server.sql(pause + "NULL")).isEqualTo("t");
            server.control("crash");
            server.control("restart");
            assertThat(server.sql(pause + "NULL")).isEqualTo("f");
        }
    }
}
