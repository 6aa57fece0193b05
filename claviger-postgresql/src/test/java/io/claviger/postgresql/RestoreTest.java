package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.kv.Value;
import io.claviger.testkit.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Copies and restores a database in each way, under a running holder and waiter. A further client connects before the restore has ended. Some
 * ways run only with {@code -Dclaviger.effort=10} or more.
 */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RestoreTest {
    private static final String DUMP = "pg_dump -Fc -f dump shop";
    private static final String DROP = "dropdb --force shop; ";
    private static final String EMPTY = DROP + "createdb shop; ";
    private static final String ROWS = "pg_restore --data-only -f rows.sql dump; ";
    private static final String BASE_BACKUP = "rm -rf copy; $AS pg_basebackup -D copy -c fast --no-sync";
    private static final String PUT_BACK = "rm -r data; mv copy data";

    /** Calls the database as a new client does. It fails while the schema is incomplete. */
    private static final String VISIT = "; sql shop -c 'CALL claviger.commit_sweep()' || true; ";

    private final List<TestPostgres> others = new ArrayList<>();
    private TestPostgres server;

    /** @param early whether a new client may ask before a running one has */
    private record Way(Runnable backUp, Runnable restore, boolean early) {}

    @BeforeAll
    void start() throws IOException {
        server = TestPostgres.start();
        Files.writeString(server.folder().resolve("schema.sql"), PostgresSchema.sql());
        server.sql("ALTER SYSTEM SET wal_level = logical");
        server.control("restart");
    }

    @AfterEach
    void returnToTheFirstServer() {
        if (!others.isEmpty()) {
            others.forEach(TestPostgres::close);
            others.clear();
            server.control("restart");
        }
    }

    @AfterAll
    void stop() {
        if (server != null) {
            server.close();
        }
    }

    Stream<Named<Way>> ways() {
        Stream<Named<Way>> usual = Stream.of(
                way("pg_restore --clean", DUMP, "pg_restore --clean --if-exists -d shop dump"),
                way(
                        "--data-only into a new installation",
                        DUMP,
                        EMPTY + ROWS + "sql shop -1 -f schema.sql -f rows.sql"),
                way("--data-only after DELETE", DUMP, ROWS + """
                        for t in claim origin record session setting; do echo "DELETE FROM claviger.$t;"; done >empty.sql
                        sql shop -1 -c 'LOCK claviger.session' -f empty.sql -f rows.sql"""),
                way(
                        "an interrupted restore, and its repair",
                        DUMP,
                        EMPTY + "pg_restore --section pre-data --section data -d shop dump" + VISIT
                                + "sql shop -f schema.sql"),
                way("a template", """
                        sql -c 'ALTER DATABASE shop ALLOW_CONNECTIONS false'
                        until sql -c "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'shop'" \\
                          -c 'CREATE DATABASE copy TEMPLATE shop' || [ $SECONDS -gt 60 ]; do :; done
                        sql -c 'ALTER DATABASE shop ALLOW_CONNECTIONS true'""", DROP + "sql -c 'ALTER DATABASE copy RENAME TO shop'"),
                Named.of(
                        "a snapshot that a running client notices",
                        new Way(this::snapshot, () -> whileDown(PUT_BACK), false)));
        Stream<Named<Way>> more = Stream.of(
                way(
                        "--data-only of single tables",
                        DUMP,
                        "sql shop -c 'TRUNCATE claviger.claim, claviger.session'; pg_restore -a -t claim -t session -d shop dump"),
                way(
                        "a copy that was inspected long before it is renamed",
                        DUMP + """
                        ; createdb copy; pg_restore -d copy dump
                        sql copy -c 'CALL claviger.commit_sweep()' -c 'UPDATE claviger.setting SET paused_until = NULL'""",
                        DROP + "sql -c 'ALTER DATABASE copy RENAME TO shop'"),
                way("--single-transaction", DUMP, "pg_restore --clean -1 -d shop dump"),
                way("--jobs", DUMP, "pg_restore --clean --jobs 4 -d shop dump"),
                way("--create", DUMP, DROP + "pg_restore --create -d postgres dump"),
                way(
                        "--schema --no-owner --no-acl",
                        DUMP,
                        "pg_restore --clean -n claviger --no-owner --no-acl -d shop dump"),
                way(
                        "--section",
                        DUMP,
                        EMPTY + "for s in pre-data data post-data; do pg_restore --section $s -d shop dump" + VISIT
                                + "done"),
                way(
                        "--schema-only, then --data-only",
                        DUMP,
                        EMPTY + "pg_restore -s -d shop dump" + VISIT + "pg_restore -a --disable-triggers -d shop dump"),
                way(
                        "--data-only after TRUNCATE",
                        DUMP,
                        "sql shop -c 'SET search_path = claviger' -c 'TRUNCATE session, claim, record, origin, setting'"
                                + VISIT + "pg_restore -a -d shop dump"),
                way(
                        "--table, and its repair",
                        DUMP,
                        EMPTY
                                + "sql shop -c 'CREATE SCHEMA claviger'; pg_restore -t claim -t record -d shop dump; sql shop -f schema.sql"),
                way("--clean under a user's view, and its repair", DUMP, """
                        sql shop -c 'CREATE VIEW mine AS SELECT key FROM claviger.record'
                        pg_restore --clean -d shop dump || sql shop -f schema.sql"""),
                way("plain SQL with --inserts", "pg_dump --clean --inserts -f dump shop", "sql shop -f dump"),
                way("pg_dumpall", "pg_dumpall -f dump", DROP + "psql -Xq -f dump"),
                way(
                        "a dump, with pause = '0'",
                        "sql shop -c \"UPDATE claviger.setting SET pause = '0'\"; " + DUMP,
                        "pg_restore --clean -d shop dump"),
                Named.of(
                        "a base backup, with the manual's step",
                        new Way(() -> server.shell(BASE_BACKUP), this::putBackWithStep, true)),
                Named.of("a snapshot, with the manual's step", new Way(this::snapshot, this::putBackWithStep, true)),
                Named.of("point-in-time recovery", new Way(this::markPointInTime, this::recoverToPointInTime, true)),
                Named.of("logical replication", new Way(this::subscribe, () -> switchTo(other -> {}), true)),
                Named.of(
                        "pg_upgrade",
                        new Way(() -> others.add(TestPostgres.startNewest()), () -> switchTo(this::upgrade), true)));
        return Effort.times(1) >= 10 ? Stream.concat(usual, more) : usual;
    }

    private Named<Way> way(String name, String backUp, String restore) {
        return Named.of(name, new Way(() -> server.shell(backUp), () -> server.shell(restore), true));
    }

    private void whileDown(String script) {
        server.control("crash");
        server.shell(script);
        server.control("restart");
    }

    private void snapshot() {
        whileDown("rm -rf copy; cp -a data copy");
    }

    private void putBackWithStep() {
        whileDown(PUT_BACK + """
                ; $AS pg_ctl -s -D data -l data/log -o "-c listen_addresses= -k $PWD" start
                sql -h "$PWD" shop -c 'SELECT claviger.restored()'
                $AS pg_ctl -s -D data stop""");
    }

    private void markPointInTime() {
        server.shell(BASE_BACKUP + "; sql -c \"SELECT pg_create_restore_point('before')\"");
    }

    private void recoverToPointInTime() {
        whileDown("mv data/pg_wal archive; " + PUT_BACK + """
                ; $AS touch data/recovery.signal
                printf '%s\\n' "restore_command = 'cp ../archive/%f %p'" "recovery_target_name = 'before'" \\
                  "recovery_target_action = promote" "hot_standby = off" >>data/postgresql.conf""");
    }

    private void subscribe() {
        TestPostgres replica = TestPostgres.start();
        others.add(replica);
        server.shell("sql shop -c 'CREATE PUBLICATION everything FOR ALL TABLES'");
        assertThat(replica.shell("""
                createdb shop; sql shop -f '%s/schema.sql'
                sql shop -c "CREATE SUBSCRIPTION copy CONNECTION '%s' PUBLICATION everything"
                until [ "$(sql shop -c "SELECT bool_and(srsubstate IN ('s', 'r')) FROM pg_subscription_rel")" = t ]; do
                  [ $SECONDS -lt 120 ]; sleep 0.2
                done
                sql shop -c 'CALL claviger.commit_sweep()' || true""".formatted(server.folder(), url()))).contains("is a logical replica");
        TestPostgres.config(url().replace("@", "@127.0.0.1:" + replica.port() + ","), "claviger")
                .build()
                .connect()
                .close();
        replica.shell("sql shop -c 'DROP SUBSCRIPTION copy'");
    }

    private void upgrade(TestPostgres newest) {
        newest.control("shutdown");
        newest.shell("""
                if '%1$s/bin/pg_controldata' '%1$s/data' | grep -q 'checksum version: *0'; then $AS pg_checksums -d -N data || true; fi
                $AS pg_upgrade -b '%1$s/bin' -d '%1$s/data' -B bin -D data --no-sync""".formatted(server.folder()));
    }

    private void switchTo(Consumer<TestPostgres> prepare) {
        server.control("shutdown");
        prepare.accept(others.get(0));
        others.get(0).replace(server);
    }

    private String url() {
        return server.url().replaceFirst("postgres$", "shop");
    }

    private LockClient connect() {
        return TestPostgres.config(url(), "claviger").lazy(true).build().connect();
    }

    private String sql(String statement) {
        return server.shell("sql shop -c \"" + statement + "\"");
    }

    private void install() {
        server.shell("dropdb --if-exists --force shop; createdb shop; sql shop -f schema.sql");
    }

    @ParameterizedTest
    @MethodSource("ways")
    void P1_P3_numbersGrow_noLockHasTwoHoldersOrNone_andClientsGoOn(Way way) throws Exception {
        install();
        try (LockClient holder = connect();
                LockClient waiter = connect()) {
            Lease released = holder.lock("released").acquire();
            var unused = holder.keyValues().put("kept", Value.text("old"));
            way.backUp().run();
            released.release();
            Lease unknown = holder.lock("unknown").acquire();
            long version = holder.keyValues().put("lost", Value.text("1")).version();
            CompletableFuture<Long> waiting = tokenOf(waiter);
            assertThat(waiter.holders("unknown")).hasSize(1);

            CompletableFuture<Void> restore = CompletableFuture.runAsync(way.restore());
            if (!way.early()) {
                restore.get();
                await("the loss").until(() -> !unknown.isValid());
            }
            try (LockClient newcomer = connect()) {
                CompletableFuture<Long> asked = tokenOf(newcomer);
                restore.get();
                CompletableFuture<Lease> again = holder.lock("released").acquireAsync();
                await("the loss").until(() -> !unknown.isValid());
                assertThat(sql("SELECT claviger.recover() > '0'")).isEqualTo("t");
                assertThat(List.of(waiting, asked, again)).noneMatch(CompletableFuture::isDone);

                sql("UPDATE claviger.setting SET paused_until = NULL");

                assertThat(List.of(
                                waiting.get(), asked.get(), again.get().token().value()))
                        .allMatch(token -> token > version);
                assertThat(holder.keyValues().put("lost", Value.text("2")).version())
                        .isGreaterThan(version);
                assertThat(holder.keyValues().get("kept")).isPresent();
                assertThat(sql("SELECT name FROM claviger.locks")).isEqualTo("released");
            }
        }
    }

    private static CompletableFuture<Long> tokenOf(LockClient client) {
        return client.lock("unknown")
                .acquireAsync()
                .thenCompose(lease ->
                        lease.releaseAsync().thenApply(released -> lease.token().value()));
    }

    @Test
    void P3_anUpgradeNoticesThatVersion1WasCopiedFromATemplate() throws IOException {
        Files.writeString(server.folder().resolve("first.sql"), TestPostgres.released(1, "claviger"));
        assertThat(
                        server.shell(
                                "createdb first; sql first -f first.sql; createdb -T first second; sql second -f schema.sql -c 'SELECT claviger.recover()'"))
                .isEqualTo("00:00:30");
    }

    @Test
    void P3_noSessionOpensBetweenAnyTwoStepsOfARestore() throws IOException {
        install();
        String probe = """
                DO $$ BEGIN
                  RAISE WARNING 'granted: %', claviger.open_session(gen_random_uuid(), 1000000000, '', false) > 0;
                EXCEPTION WHEN OTHERS THEN RAISE WARNING '%', SQLERRM; END $$;
                """;
        Files.writeString(
                server.folder().resolve("probed.sql"),
                server.shell("pg_dump shop").replace("\n\n--\n", "\n" + probe));
        assertThat(server.shell(EMPTY + "sql shop -f probed.sql"))
                .contains("schema is incomplete", "granted: f")
                .doesNotContain("granted: t");
    }
}
