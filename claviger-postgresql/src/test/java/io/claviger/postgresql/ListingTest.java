package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.client.RemoteAdmin;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the rows that listings read. Their statistics and their plans are from the time when the tables were almost empty. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ListingTest {
    /** The number of sessions, and of the rows of each kind. It needs three pages. */
    private static final int SIZE = 2_100;

    private static final String LONG = "z".repeat(2_050);

    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();
    private Connection connection;

    @BeforeAll
    void fill() throws SQLException {
        connection = server.connect();
        sql("SET search_path = " + schema);
        sql("""
                ALTER TABLE session SET (autovacuum_enabled = off);
                ALTER TABLE claim SET (autovacuum_enabled = off);
                ALTER TABLE record SET (autovacuum_enabled = off);
                PREPARE sessions AS
                  INSERT INTO session (id, secret, ttl, since, until, started, tables, listens, label)
                  SELECT i, gen_random_uuid(), 36e11, now(), now() + '1 h', pg_postmaster_start_time(), 'session'::regclass, false, ''
                  FROM generate_series($1::int, $2::int) i;
                EXECUTE sessions(1, 1);
                ANALYZE session, claim, record;
                SET plan_cache_mode = force_generic_plan;
                PREPARE claims AS SELECT count(name) FROM list_claims($1, $2, 100, 0);
                PREPARE records AS SELECT count(value) FROM records($1, $2, 100);
                PREPARE all_sessions AS SELECT count(*) FROM list_sessions(0, 1000000);
                PREPARE status AS SELECT locks FROM status();
                PREPARE locks AS SELECT count(*) FROM locks;
                PREPARE runs AS SELECT count(*) FROM runs WHERE state = 'abandoned';
                EXECUTE claims('', ''); EXECUTE records('', ''); EXECUTE all_sessions; EXECUTE status; EXECUTE locks; EXECUTE runs;
                EXECUTE sessions(2, %1$d);
                INSERT INTO claim (key, lock, place, name, capacity, permits, session, token, until, automatic, since, label)
                SELECT gen_random_uuid(), sha256(name::bytea), i, name::bytea, 1, 1, i, token, until, true, now(), ''
                FROM generate_series(1, %1$d) i,
                     LATERAL (VALUES ('crowded', CASE WHEN i = 1 THEN i END, NULL), ('expired/' || i, i, now() - interval '1 s'),
                                     ('held/' || i, i, NULL), (CASE WHEN i <= 5 THEN '%2$s' || 9 - i END, i, NULL)) c (name, token, until)
                WHERE name IS NOT NULL;
                INSERT INTO record
                SELECT key::bytea, 'format=1&state=running&attempts=1&started_ms=1&token=2', i, until
                FROM generate_series(1, %1$d) i,
                     LATERAL (VALUES ('expired/' || i, now() - interval '1 s'), ('held/' || i, NULL),
                                     (CASE WHEN i <= 50 THEN '.claviger/once/crowded/' || i END, NULL)) r (key, until)
                WHERE key IS NOT NULL""".formatted(SIZE, LONG));
    }

    @AfterAll
    void close() throws SQLException {
        connection.close();
    }

    private String sql(String sql) {
        return TestPostgres.sql(connection, sql);
    }

    private long rowsRead() {
        return Long.parseLong(sql("SELECT sum(seq_tup_read + idx_tup_fetch) FROM pg_stat_xact_user_tables"));
    }

    /** A claim costs up to two rows: its own, and that of its session. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            claims('held/', 'held0')   |  100 |   400
            claims('held/5', 'i')      |  100 |   400
            claims('held/7', 'held/7') |    1 |     4
            claims('', 'zz')           |  100 |  9000
            claims('crowded\\000', 'i') |  100 |  4800
            records('held/5', 'i')     |  100 |   110
            records('expired/', 'i')   |  100 |  2300
            all_sessions               | 2100 | 17000
            status                     | 2106 | 15000
            locks                      | 4205 | 13000
            runs                       |   50 |  4400
            """)
    void P13_aListingReadsEachOfItsRowsOnce(String listing, String rows, long most) {
        sql("BEGIN");
        try {
            long before = rowsRead();
            assertThat(sql("EXECUTE " + listing)).isEqualTo(rows);
            assertThat(rowsRead() - before).isBetween(1L, most);
        } finally {
            sql("ROLLBACK");
        }
    }

    @Test
    void P13_pagesHaveEachLockOnceAndInOrder() {
        List<String> held = IntStream.rangeClosed(1, SIZE)
                .mapToObj(i -> "held/" + i)
                .sorted()
                .toList();
        List<RemoteAdmin.Lock> locks = new ArrayList<>();
        try (RemoteAdmin admin = server.config(schema).build().connectAdmin()) {
            admin.forEachLock("", locks::add);

            assertThat(locks).hasSize(1 + SIZE + 5);
            assertThat(locks.get(0).waiting()).isEqualTo(SIZE - 1);
            assertThat(locks.stream()
                            .skip(1)
                            .limit(SIZE)
                            .map(RemoteAdmin.Lock::name)
                            .toList())
                    .isEqualTo(held);
            assertThat(admin.lock("crowded").orElseThrow().lock().waiters())
                    .hasSize(RemoteAdmin.MAX_PAGE)
                    .extracting(RemoteAdmin.Claim::session)
                    .startsWith(2L, 3L);
            // These names differ only behind the part that the index has.
            assertThat(admin.locks(LONG, LONG + 4, 3).locks())
                    .extracting(RemoteAdmin.Lock::name)
                    .containsExactly(LONG + 5, LONG + 6, LONG + 7);
        }
    }

    @Test
    void P13_oneQueryServesAllPagesOfSessions() {
        String label = "UPDATE session SET label = '%s' WHERE id = " + SIZE;
        List<RemoteAdmin.Session> sessions = new ArrayList<>();
        try (RemoteAdmin admin = server.config(schema).build().connectAdmin()) {
            admin.forEachSession(session -> {
                if (sessions.isEmpty()) {
                    sql(label.formatted("later"));
                }
                sessions.add(session);
            });
            assertThat(sessions.stream().map(session -> (int) session.id()).toList())
                    .isEqualTo(IntStream.rangeClosed(1, SIZE).boxed().toList());
            assertThat(sessions.get(SIZE - 1))
                    .matches(last -> last.claims() == 2 && last.label().isEmpty());

            admin.forEachSession(sessions::add);
            assertThat(sessions.get(2 * SIZE - 1).label()).isEqualTo("later");
        }
    }
}
