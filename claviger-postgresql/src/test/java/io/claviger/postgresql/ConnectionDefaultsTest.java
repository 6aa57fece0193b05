package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.wire.Request;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls each procedure with one unusual setting at a time, because the remedy for one setting also corrects the others. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConnectionDefaultsTest {
    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();
    private Connection usual;
    private Connection unusual;
    private long keys;

    /** A session that competes for the lock "a". Its methods return SQL. */
    private final class Session {
        private final OwnerKey key = new OwnerKey(1, ++keys);
        private final String id = sql("SELECT open_session('%s', 3600000000000, '', false)".formatted(key.text()));
        private final String caller = "%s, '%s', 1, 0".formatted(id, key.text());
        private long sequence;

        String shortAcquire() {
            return "CALL commit_acquire(%s, %d, '%s', 'a', 1, 1, 0, true, '')"
                    .formatted(caller, ++sequence, key.text());
        }

        String shortRelease() {
            return "CALL commit_release(%s, %d, '%s', 'a')".formatted(caller, ++sequence, key.text());
        }

        /** Returns the arguments of the general routine for a request that waits. */
        String request() {
            Command acquire = new Command.Acquire(Origin.NONE, "a", key, 1, 1, 0, Command.Waiting.QUEUE);
            return "(%s, '', '%s', '{}', '{}')"
                    .formatted(caller, SqlCommandCodec.encodeCommands(List.of(new Request.Apply(++sequence, acquire))));
        }
    }

    @BeforeAll
    void connect() throws SQLException {
        usual = server.connect();
        unusual = server.connect();
        sql("SET search_path = " + schema);
        // Like the warning of a cancelled wait for the standby, this one is raised during the commit.
        sql("""
                CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                    RAISE WARNING 'commit: %, %', current_setting('transaction_isolation'), current_setting('synchronous_commit');
                    RETURN NULL;
                END $$""");
        for (String table : List.of("session", "claim", "setting")) {
            sql("CREATE CONSTRAINT TRIGGER report AFTER INSERT OR UPDATE OR DELETE ON " + table
                    + " INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION report()");
        }
        // A slow machine must not end the wait for a gate.
        for (String routine : List.of("short_acquire", "short_release", "exchange")) {
            sql("ALTER FUNCTION " + routine + " RESET lock_timeout");
        }
    }

    @BeforeEach
    void reset() {
        sql("DELETE FROM session; DELETE FROM claim; UPDATE setting SET paused_until = NULL");
        TestPostgres.sql(unusual, "RESET ALL; SET search_path = " + schema);
    }

    @AfterAll
    void close() throws SQLException {
        usual.close();
        unusual.close();
    }

    private String sql(String sql) {
        return TestPostgres.sql(usual, sql);
    }

    private void set(String setting, String value) {
        TestPostgres.sql(unusual, "SET %s = '%s'".formatted(setting, value));
    }

    @ParameterizedTest
    @CsvSource({"repeatable read, true", "repeatable read, false", "serializable, true", "serializable, false"})
    void S1_aRequestSeesTheGrantThatWasBeingCommitted(String isolation, boolean isShort) throws Exception {
        set("default_transaction_isolation", isolation);
        Session first = new Session();
        Session second = new Session();

        callBehind(first, isShort ? second.shortAcquire() : "CALL commit_exchange" + second.request());

        assertThat(holders()).isEqualTo(first.id);
    }

    @ParameterizedTest
    @ValueSource(strings = {"repeatable read", "serializable"})
    void P12_aShortReleaseLeavesNoWaiterBehindAFreeLock(String isolation) throws Exception {
        set("default_transaction_isolation", isolation);
        Session holder = new Session();
        sql(holder.shortAcquire());

        callBehind(new Session(), holder.shortRelease());

        assertThat(holders()).isEqualTo(holder.id);
    }

    @ParameterizedTest
    @ValueSource(strings = {"repeatable read", "serializable"})
    void anUnlockBySqlIsRefusedWithAnOlderSnapshot(String isolation) {
        set("default_transaction_isolation", isolation);
        sql(new Session().shortAcquire());

        assertThatThrownBy(() -> TestPostgres.sql(unusual, "SELECT unlock('a', at_once => true)"))
                .hasMessageContaining("needs the isolation level READ COMMITTED");
    }

    @ParameterizedTest
    @CsvSource({
        "default_transaction_isolation, repeatable read, on",
        "default_transaction_isolation, serializable, on",
        "synchronous_commit, off, on",
        "synchronous_commit, local, on",
        "synchronous_commit, remote_apply, remote_apply",
        "client_min_messages, error, on"
    })
    void P8_eachProcedureCommitsDurablyInReadCommitted_andPassesOnItsWarnings(
            String setting, String value, String commit) throws SQLException {
        set(setting, value);
        Session session = new Session();
        sql("UPDATE session SET until = clock() - interval '1 h' WHERE id = " + new Session().id);

        for (String call : List.of(
                "CALL commit_sweep()",
                "CALL commit_open(gen_random_uuid(), 3600000000000, '', false)",
                session.shortAcquire(),
                session.shortRelease(),
                "CALL commit_exchange" + session.request(),
                "CALL commit_unlock('a', 0, 9007199254740991, true, NULL)",
                "CALL commit_resume(%s, '%s', 99)".formatted(session.id, session.key.text()))) {
            assertThat(warningsOf(call))
                    .as(call)
                    .filteredOn(warning -> warning.startsWith("commit: "))
                    .containsOnly("commit: read committed, " + commit);
        }
    }

    @Test
    void P8_theWarningOfAnUnconfirmedCommitFailsTheCall() throws SQLException {
        sql("""
                CREATE PROCEDURE unconfirmed(INOUT result text DEFAULT NULL) LANGUAGE plpgsql AS $$ BEGIN
                    RAISE WARNING 'another warning';
                    RAISE WARNING 'canceling the wait for synchronous replication' USING ERRCODE = 'admin_shutdown';
                END $$""");
        try (DatabaseConnection database = DatabaseConnection.open(server.settings(schema))) {
            assertThatThrownBy(() -> database.call("unconfirmed")).hasMessageContaining("canceling the wait");
        }
    }

    /** Only the commit of a transaction that has written waits for the standby. */
    @Test
    void P8_withASynchronousStandby_aCallThatReportsAGrantWrites() {
        Session waiter = new Session();
        sql(waiter.shortAcquire());
        try {
            setStandby("away");
            sql("BEGIN");
            assertThat(sql("SELECT exchange(%s, '', '{}', '{%s}', '{}')".formatted(waiter.caller, waiter.key.text())))
                    .contains("granted");
            assertThat(sql("SELECT txid_current_if_assigned() IS NOT NULL")).isEqualTo("t");
        } finally {
            sql("ROLLBACK");
            setStandby("");
        }
    }

    private void setStandby(String name) {
        sql("ALTER SYSTEM SET synchronous_standby_names = '" + name + "'");
        sql("SELECT pg_reload_conf()");
        await("the setting").until(() -> sql("SHOW synchronous_standby_names").equals(name));
    }

    private String holders() {
        return sql("SELECT string_agg(session::text, ' ') FROM claim WHERE token IS NOT NULL");
    }

    private List<String> warningsOf(String call) throws SQLException {
        try (Statement statement = unusual.createStatement()) {
            statement.execute(call);
            List<String> warnings = new ArrayList<>();
            for (SQLWarning each = statement.getWarnings(); each != null; each = each.getNextWarning()) {
                warnings.add(each.getMessage());
            }
            return warnings;
        }
    }

    /** Starts a call while the request of another session has the gate. That request commits when the call waits. */
    private void callBehind(Session other, String call) throws Exception {
        FutureTask<String> late = new FutureTask<>(() -> TestPostgres.sql(unusual, call));
        sql("BEGIN");
        try {
            sql("SELECT exchange" + other.request());
            new Thread(late).start();
            await("the wait for the gate")
                    .until(() -> late.isDone()
                            || !sql("SELECT pid FROM pg_locks WHERE NOT granted AND classid = 'claim'::regclass")
                                    .isEmpty());
        } finally {
            sql("COMMIT");
        }
        late.get();
    }
}
