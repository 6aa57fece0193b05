package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.Seed;
import io.claviger.postgresql.SqlCommandCodec.ReplyRow;
import io.claviger.postgresql.UncontendedFastPath.CallingSession;
import io.claviger.testkit.Effort;
import io.claviger.wire.Request;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the short routines with the general one. The database's clock is a table, and its counter is ahead of the real clock. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ShortRoutinesTest {
    private static final long SECOND = 1_000_000_000;

    /** In a longer walk, claims pile up until the short routines rarely apply. */
    private static final int STEPS_PER_WALK = 300;

    private static final String TABLES = """
            SELECT concat_ws(E'\\n', (SELECT string_agg(s::text, E'\\n' ORDER BY id) FROM session s),
                                     (SELECT string_agg(c::text, E'\\n' ORDER BY key) FROM claim c),
                                     (SELECT string_agg(r::text, E'\\n' ORDER BY key) FROM record r))""";

    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();
    private Connection connection;
    private DatabaseConnection database;
    private UncontendedFastPath calls;
    private long counter = 7_000_000_000_000_000L;

    /** A command, and for a release the name that its caller passes. */
    private record Call(CallingSession caller, long sequence, Command command, String name) {}

    private record Claim(int owner, OwnerKey key, String name) {}

    @BeforeAll
    void open() throws SQLException {
        connection = PostgresContractBackend.prepare(server, schema);
        sql("PREPARE tables AS " + TABLES);
        database = DatabaseConnection.open(server.settings(schema));
        database.check();
        calls = new UncontendedFastPath(database);
    }

    @BeforeEach
    void empty() {
        sql("DELETE FROM session; DELETE FROM claim; DELETE FROM record; UPDATE setting SET paused_until = NULL");
    }

    @AfterAll
    void close() throws SQLException {
        database.close();
        connection.close();
    }

    private String sql(String sql) {
        return TestPostgres.sql(connection, sql);
    }

    private CallingSession openSession() {
        OwnerKey secret = new OwnerKey(1, counter += 100);
        rewindCounter();
        String id =
                sql("SELECT open_session('%s', %d, 'label %d', false)".formatted(secret.text(), 20 * SECOND, counter));
        return new CallingSession(Long.parseLong(id), secret, 1, 0);
    }

    private void rewindCounter() {
        sql("SELECT setval('counter', " + counter + ")");
    }

    private List<ReplyRow> exchange(Call call) {
        CallingSession caller = call.caller();
        String batch = SqlCommandCodec.encodeCommands(List.of(new Request.Apply(call.sequence(), call.command())));
        return SqlCommandCodec.parseReplies(
                sql("SELECT array_to_string(exchange(%d, '%s', %d, %d, '', '%s', '{}', '{}'), ' ')"
                        .formatted(
                                caller.session(),
                                caller.secret().text(),
                                caller.attachment(),
                                caller.acknowledged(),
                                batch)));
    }

    private @Nullable ReplyRow attempt(Call call) throws SQLException {
        return call.command() instanceof Command.Release release
                ? calls.release(call.caller(), call.sequence(), release.key(), call.name())
                : calls.acquire(call.caller(), call.sequence(), (Command.Acquire) call.command());
    }

    /** Applies a command with both routines, from the same state. Returns whether the short one has applied it. */
    private boolean compare(Call call) throws SQLException {
        String before = sql("EXECUTE tables");
        sql("BEGIN; SELECT setval('counter', " + (counter += 100) + ")");
        List<ReplyRow> expected = exchange(call);
        String after = sql("EXECUTE tables");
        sql("ROLLBACK; SELECT setval('counter', " + counter + ")");

        ReplyRow reply = attempt(call);

        assertThat(sql("EXECUTE tables")).isEqualTo(reply == null ? before : after);
        if (reply != null) {
            assertThat(expected).containsExactly(reply);
        }
        return reply != null;
    }

    private static Call acquire(CallingSession caller, long sequence, OwnerKey key, String name) {
        return new Call(caller, sequence, new Command.Acquire(Origin.NONE, name, key, 1, 1, 0, Waiting.QUEUE), name);
    }

    private static Call release(CallingSession caller, long sequence, OwnerKey key, String name) {
        return new Call(caller, sequence, new Command.Release(Origin.NONE, key), name);
    }

    @Test
    @ExtendWith(Seed.class)
    void P12_randomCommandsHaveTheSameAnswersAndLeaveTheSameTables() throws SQLException {
        int steps = Effort.times(STEPS_PER_WALK);
        Random random = new Random(Seed.VALUE);
        Walk walk = new Walk(random, new HashMap<>());
        // Some seeds need more steps until each outcome was compared often enough.
        for (int step = 0; step < steps || (step < 3 * steps && walk.rarest() <= steps / 20); step++) {
            if (step > 0 && step % STEPS_PER_WALK == 0) {
                empty();
                walk = new Walk(random, walk.outcomes);
            }
            try {
                walk.step();
            } catch (AssertionError failed) {
                throw new AssertionError("step " + step, failed);
            }
        }
        assertThat(walk.outcomes)
                .containsOnlyKeys("short Acquire", "short Release", "general Acquire", "general Release")
                .allSatisfy((outcome, count) -> assertThat(count).as(outcome).isGreaterThan(steps / 20));
    }

    /** Sessions that compete for a few names, with repeated and stale calls, expiries and revocations. */
    private final class Walk {
        private final Random random;
        private final List<CallingSession> callers =
                new ArrayList<>(List.of(openSession(), openSession(), openSession()));
        private final long[] sequences = new long[callers.size()];
        private final List<Claim> claims = new ArrayList<>();
        private final Map<String, Integer> outcomes;
        private @Nullable Call last;

        Walk(Random random, Map<String, Integer> outcomes) {
            this.random = random;
            this.outcomes = outcomes;
        }

        int rarest() {
            return Collections.min(outcomes.values());
        }

        void step() throws SQLException {
            int owner = random.nextInt(callers.size());
            int kind = random.nextInt(100);
            if (kind < 35 || claims.isEmpty()) {
                request(owner);
            } else if (kind < 72) {
                Claim claim = claims.remove(random.nextInt(claims.size()));
                Command release = new Command.Release(Origin.NONE, claim.key(), rarely());
                apply(call(rarely() ? owner : claim.owner(), release, rarely() ? name() : claim.name()));
            } else if (kind < 76 && last != null) {
                apply(last);
            } else if (kind < 82) {
                Command put = new Command.PutRecord(
                        Origin.NONE, "k", Bytes.copyOf(new byte[1]), 0, Command.ANY_VERSION, Optional.empty());
                apply(call(owner, put, ""));
            } else if (kind < 88) {
                change(claims.get(random.nextInt(claims.size())));
            } else if (kind < 95) {
                // Whole seconds also meet the exact end of a lease or a session.
                sql("UPDATE now SET now = now + '" + (1 + random.nextInt(3)) + " s'");
            } else {
                callers.set(owner, openSession());
                sequences[owner] = 0;
            }
        }

        private void request(int owner) throws SQLException {
            Claim claim = new Claim(owner, new OwnerKey(random.nextLong(), random.nextLong()), name());
            claims.add(claim);
            int capacity = claim.name().endsWith("0") || rarely() ? 3 : 1;
            Command request = new Command.Acquire(
                    Origin.NONE,
                    claim.name(),
                    claim.key(),
                    1 + random.nextInt(capacity),
                    capacity,
                    random.nextInt(3) * SECOND,
                    random.nextBoolean() ? Waiting.QUEUE : Waiting.NEVER,
                    random.nextBoolean() ? Renewing.BY_SESSION : Renewing.BY_KEY,
                    random.nextBoolean() ? "" : "thread ü",
                    rarely() ? 2 * SECOND : 0);
            apply(call(owner, request, claim.name()));
        }

        private void change(Claim claim) throws SQLException {
            OwnerKey ticket = new OwnerKey(random.nextLong(), random.nextLong());
            switch (random.nextInt(3)) {
                case 0 ->
                    sql("SELECT unlock(name) FROM claim WHERE key = '"
                            + claim.key().text() + "'");
                case 1 -> apply(call(claim.owner(), new Command.Renew(Origin.NONE, claim.key(), 3 * SECOND), ""));
                default -> {
                    apply(call(claim.owner(), new Command.HandOff(Origin.NONE, claim.key(), ticket, SECOND), ""));
                    claims.add(new Claim(claim.owner(), ticket, claim.name()));
                }
            }
        }

        private String name() {
            return "é\0'" + random.nextInt(8);
        }

        private boolean rarely() {
            return random.nextInt(12) == 0;
        }

        private Call call(int owner, Command command, String name) {
            CallingSession known = callers.get(owner);
            long sequence = ++sequences[owner];
            int attachment = known.attachment() + (rarely() ? random.nextInt(3) - 1 : 0);
            long acknowledged = Math.max(0, sequence - 1 - (random.nextInt(4) == 0 ? 2 : 0));
            CallingSession caller = new CallingSession(known.session(), known.secret(), attachment, acknowledged);
            callers.set(owner, attachment > known.attachment() ? caller : known);
            return new Call(caller, sequence, command, name);
        }

        private void apply(Call call) throws SQLException {
            last = call;
            boolean applied = false;
            if (call.command() instanceof Command.Release
                    || (call.command() instanceof Command.Acquire request && request.minimumNanos() == 0)) {
                applied = compare(call);
                outcomes.merge(
                        (applied ? "short " : "general ")
                                + call.command().getClass().getSimpleName(),
                        1,
                        Integer::sum);
            }
            if (!applied) {
                var unused = exchange(call);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE session SET secret = gen_random_uuid()",
                "UPDATE session SET attachment = 2",
                "UPDATE session SET last_seq = 2",
                "UPDATE session SET replies = ARRAY[(1, 'put', NULL, 7)::reply]",
                "UPDATE session SET until = clock() - interval '1 microsecond'",
                "UPDATE session SET started = now()",
                "UPDATE session SET tables = 0",
                "DELETE FROM session",
                "DELETE FROM origin",
                "UPDATE origin SET writer = writer",
                "UPDATE origin SET ended = (SELECT id FROM session); UPDATE origin SET writer = xmin::text",
                "UPDATE origin SET database = 'copy'; UPDATE origin SET writer = xmin::text",
                "UPDATE origin SET file = 'copy'; UPDATE origin SET writer = xmin::text",
                "UPDATE origin SET claims = 0; UPDATE origin SET writer = xmin::text"
            })
    void P12_aSessionOrDatabaseInDoubtIsLeftToTheGeneralRoutine(String doubt) throws SQLException {
        CallingSession caller = openSession();
        OwnerKey held = new OwnerKey(1, 1);
        assertThat(compare(acquire(caller, 1, held, "a"))).isTrue();
        try {
            sql(doubt);
            assertThat(compare(acquire(caller, 2, new OwnerKey(2, 2), "b"))).isFalse();
            assertThat(compare(release(caller, 2, held, "a"))).isFalse();
        } finally {
            sql("SELECT note_origin(0, '{}')");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "session = session + 1",
                "token = NULL",
                "until = clock() - interval '1 microsecond'",
                "kept_until = clock() + interval '1 s'",
                "lock = sha256('b')"
            })
    void P12_theReleaseOfAnUnusualClaimIsLeftToTheGeneralRoutine(String change) throws SQLException {
        CallingSession caller = openSession();
        assertThat(compare(acquire(caller, 1, new OwnerKey(1, 1), "a"))).isTrue();
        sql("UPDATE claim SET " + change);
        assertThat(compare(release(caller, 2, new OwnerKey(1, 1), "a"))).isFalse();
    }

    @Test
    void P12_aShortRequestSeesTheGrantThatWasBeingCommitted() throws Exception {
        Call first = acquire(openSession(), 1, new OwnerKey(1, 1), "a");
        assertThat(attemptBehind(first, acquire(openSession(), 1, new OwnerKey(2, 2), "a"), ""))
                .isNull();
        assertThat(sql("SELECT count(*) FROM claim")).isEqualTo("1");
    }

    @Test
    void P12_aShortReleaseSeesTheWaiterThatWasBeingCommitted() throws Exception {
        CallingSession holder = openSession();
        assertThat(attempt(acquire(holder, 1, new OwnerKey(1, 1), "a"))).isNotNull();
        Call waiter = acquire(openSession(), 1, new OwnerKey(2, 2), "a");
        assertThat(attemptBehind(waiter, release(holder, 2, new OwnerKey(1, 1), "a"), ""))
                .isNull();
    }

    @Test
    void P12_aShortRequestReadsTheClockWhenItHasTheGate() throws Exception {
        CallingSession holder = openSession();
        assertThat(attempt(acquire(holder, 1, new OwnerKey(1, 1), "a"))).isNotNull();
        Call request = acquire(openSession(), 1, new OwnerKey(2, 2), "a");
        assertThat(attemptBehind(
                        release(holder, 2, new OwnerKey(1, 1), "a"), request, "UPDATE now SET now = now + '21 s';"))
                .isNull();
    }

    /** Starts a short call while a general one has its gate. That one commits, after further statements, when the short one waits. */
    private @Nullable ReplyRow attemptBehind(Call general, Call late, String statements) throws Exception {
        FutureTask<@Nullable ReplyRow> reply = new FutureTask<>(() -> attempt(late));
        // A slow machine must not end the wait.
        sql("ALTER FUNCTION short_acquire RESET lock_timeout; ALTER FUNCTION short_release RESET lock_timeout");
        sql("BEGIN");
        try {
            var unused = exchange(general);
            new Thread(reply).start();
            await("the wait for the gate")
                    .until(() -> reply.isDone()
                            || !sql("SELECT pid FROM pg_locks WHERE NOT granted AND classid = 'claim'::regclass")
                                    .isEmpty());
        } finally {
            sql(statements + "COMMIT");
        }
        return reply.get();
    }
}
