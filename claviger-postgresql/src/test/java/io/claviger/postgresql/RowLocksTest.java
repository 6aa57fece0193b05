package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests each {@code FOR UPDATE SKIP LOCKED} of the schema: a cleanup meets a row that a client has changed, but not yet
 * committed. It must neither undo that change nor wait for it. The database's clock is a table.
 */
@SuppressWarnings("MemberName")
class RowLocksTest {
    private static final String HEARTBEAT = "'heartbeat', '{}'";

    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();
    private Connection observer;
    private Connection client;
    private Connection cleaner;

    /** Opens a session that lives for 10 s, and holds the lock {@code a}. */
    @BeforeEach
    void connect() throws SQLException {
        observer = PostgresContractBackend.prepare(server, schema);
        client = server.connect();
        cleaner = server.connect();
        client.setSchema(schema);
        cleaner.setSchema(schema);
        open("holder", 10);
        sql(exchange("holder", acquire()));
        client.setAutoCommit(false);
    }

    @AfterEach
    void close() throws SQLException {
        client.close();
        cleaner.close();
        observer.close();
    }

    private String sql(String sql) {
        return TestPostgres.sql(observer, sql);
    }

    private void advance(String interval) {
        sql("UPDATE now SET now = now + '" + interval + "'");
    }

    private void open(String label, long seconds) {
        sql("CALL commit_open('%s', %d000000000, '%s', false)".formatted(UUID.randomUUID(), seconds, label));
    }

    private static String exchange(String label, String work) {
        return "SELECT exchange(id, secret, 1, 0, %s, '{}', '{}') FROM session WHERE label = '%s'"
                .formatted(work, label);
    }

    private static String acquire() {
        return "'', '{\"(1,acquire,%s,a,1,1,f,,t,,,,,,,,)\"}'".formatted(UUID.randomUUID());
    }

    private static String put(int seq, String value, long seconds) {
        return "'', '{\"(%d,put,,,,,,%d000000000,,,,,,k,%s,,)\"}'".formatted(seq, seconds, value);
    }

    /** Runs a call until it returns or waits for the client, which then commits. Returns whether it has waited. */
    private boolean waitsForTheClient(String call) throws SQLException {
        String isBlocked =
                "SELECT pg_blocking_pids(%s) <> '{}'".formatted(TestPostgres.sql(cleaner, "SELECT pg_backend_pid()"));
        CompletableFuture<String> result = CompletableFuture.supplyAsync(() -> TestPostgres.sql(cleaner, call));
        await("the call").until(() -> result.isDone() || sql(isBlocked).equals("t"));
        boolean waits = !result.isDone();
        client.commit();
        assertThat(result).succeedsWithin(TestPostgres.TIMEOUT);
        return waits;
    }

    private String holders() {
        return sql("SELECT string_agg(encode(c.label, 'escape'), ',') FROM claim c JOIN session s ON s.id = c.session");
    }

    @Test
    void L8_aSweepKeepsAnExpiredRecordThatIsBeingRewritten() throws Exception {
        sql(exchange("holder", put(2, "old", 1)));
        advance("2 s");
        TestPostgres.sql(client, exchange("holder", put(3, "new", 60)));

        boolean waits = waitsForTheClient("SELECT sweep()");

        assertThat(sql("SELECT encode(value, 'escape') FROM record")).isEqualTo("new");
        assertThat(waits).isFalse();
    }

    @Test
    void L8_aSweepKeepsASessionThatIsBeingRenewed() throws Exception {
        advance("9 s");
        TestPostgres.sql(client, exchange("holder", HEARTBEAT));
        advance("2 s");

        boolean waits = waitsForTheClient("SELECT sweep()");

        assertThat(holders()).isEqualTo("holder");
        assertThat(waits).isFalse();
    }

    @Test
    void S1_aRequestKeepsASessionThatIsBeingRenewed() throws Exception {
        open("other", 60);
        advance("9 s");
        TestPostgres.sql(client, exchange("holder", HEARTBEAT));
        advance("2 s");

        boolean waits = waitsForTheClient(exchange("other", acquire()));

        assertThat(holders()).isEqualTo("holder");
        assertThat(waits).isFalse();
    }

    /** The sweep has gates by then, and a client takes its gates after its session. So a wait could be a deadlock. */
    @Test
    void P4_afterAStepBackASweepDoesNotWaitForASessionInACall() throws Exception {
        advance("-1 h");
        TestPostgres.sql(client, exchange("holder", HEARTBEAT));

        assertThat(waitsForTheClient("SELECT sweep()")).isFalse();

        assertThat(sql("SELECT until = clock() + '10 s' FROM session")).isEqualTo("t");
    }
}
