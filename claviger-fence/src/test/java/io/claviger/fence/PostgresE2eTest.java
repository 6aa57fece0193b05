package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PostgresE2eTest extends InnerCommitContract {
    @Override
    AccountDatabase start() {
        return new AccountDatabase("postgresql");
    }

    @Override
    String severalStatements() {
        return "";
    }

    @Override
    String countWaiters() {
        return "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted";
    }

    @Override
    String countAdvisoryLocks() {
        return "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'";
    }

    @Override
    String shortLockTimeout() {
        return "SET lock_timeout = 100";
    }

    @Override
    void kill(Connection connection) throws SQLException {
        long session = number(connection, "SELECT pg_backend_pid()");
        execute(plain, "SELECT pg_terminate_backend(" + session + ")");
        awaitZero("SELECT count(*) FROM pg_stat_activity WHERE pid = " + session);
    }

    @Override
    Stream<Named<Use>> ownDrops() {
        return Stream.of(
                sql(READ, "!SELECT 1/0"),
                sql(READ, "END"),
                sql(READ, "/* /* nested */ */ ABORT"),
                sql("SAVEPOINT a", READ, "SAVEPOINT b", "RELEASE b", "!SELECT 1/0", "ROLLBACK TO a"),
                sql(READ, "!SET LOCAL statement_timeout = 20; SELECT pg_sleep(30)"),
                use("the timeout of an idle transaction", connection -> {
                    long session = number(connection, "SELECT pg_backend_pid()");
                    run(connection, "SET idle_in_transaction_session_timeout = 20");
                    awaitZero("SELECT count(*) FROM pg_stat_activity WHERE pid = " + session);
                }));
    }

    @Override
    Stream<Named<Use>> ownValidUses() {
        return Stream.of(
                sql(
                        "SHOW search_path",
                        "SET LOCAL lock_timeout = '9s'",
                        "SET transaction_isolation = 'serializable'",
                        WRITE),
                sql("LOCK account", "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", WRITE),
                sql("BEGIN ISOLATION LEVEL SERIALIZABLE READ ONLY DEFERRABLE", READ),
                sql("SET default_transaction_read_only = on", "COMMIT", READ),
                sql(WRITE, "SET TRANSACTION READ ONLY", READ),
                sql(WRITE, "SET search_path = pg_catalog", "SAVEPOINT a", "ROLLBACK TO a", "SELECT 1"),
                sql("DO $$ BEGIN " + WRITE + "; END $$"),
                use("a session that is read-only", connection -> {
                    run(connection, "SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY");
                    connection.commit();
                    run(connection, READ);
                }));
    }

    @Test
    void workBehindARollbackAfterAnErrorIsGuarded() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(process())) {
            CurrentLeases.run(old, lease -> run(connection, READ, "!SELECT 1/0"));
            laterHolderWrites(old);
            assertThatThrownBy(() -> CurrentLeases.run(old, lease -> run(connection, "ROLLBACK; " + WRITE)))
                    .isInstanceOf(StaleTokenException.class);
        }
        assertThat(balance()).isEqualTo(150);
    }

    @Test
    void anInnerTransactionWorksWhileTheOuterOneHasFailedBehindASavepoint() throws Exception {
        DataSource source = process();
        try (Connection outer = begin(source)) {
            under("a", () -> {
                run(outer, READ, "SAVEPOINT a", "!SELECT 1/0");
                on(source).write(107);
                run(outer, "ROLLBACK TO a", READ);
                outer.commit();
            });
        }
        assertThat(balance()).isEqualTo(107);
    }

    @ParameterizedTest
    @ValueSource(strings = {"&autosave=always", "&autosave=always&cleanupSavepoints=true"})
    void autosaveKeepsTheClaimAfterAnError(String options) throws Exception {
        DataSource source = FencedDataSource.over(database().source(options));
        try (Connection outer = begin(source)) {
            under("a", () -> {
                run(outer, "!SELECT 1/0");
                on(source).write(1);
                run(outer, WRITE);
                outer.commit();
            });
        }
        assertThat(balance()).isEqualTo(107);
    }

    @Test
    void aReadOnlyHintThatTheDriverIgnoresDoesNotSwitchTheGuardOff() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(FencedDataSource.over(database().source("&readOnlyMode=ignore")))) {
            connection.setReadOnly(true);
            CurrentLeases.run(old, lease -> run(connection, READ));
            assertThatThrownBy(() -> execute(plain, "SELECT token FROM claviger_fence FOR UPDATE NOWAIT"))
                    .hasMessageContaining("could not obtain lock");
        }
        old.close();
    }
}
