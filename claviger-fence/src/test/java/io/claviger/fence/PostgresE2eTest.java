package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PostgresE2eTest extends InnerCommitContract {
    @Override
    AccountDatabase start() {
        return AccountDatabase.fresh("postgresql");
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
                sql("SET TRANSACTION READ ONLY", READ, "COMMIT"),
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
                sql(WRITE, "SAVEPOINT a", "SAVEPOINT b", "!SELECT 1/0", "ROLLBACK TO b; ROLLBACK TO a; COMMIT"),
                sql(WRITE, "!SELECT 1/0", "!ROLLBACK TO absent; COMMIT"),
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
            assertThatThrownBy(() -> CurrentLeases.run(old, lease -> run(connection, "ROLLBACK; BEGIN; " + WRITE)))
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

    @Test
    void aReadOnlyTransactionCommitsItsToken_alsoInAPoolWithoutAutoCommit() throws Exception {
        Lease old = client.lock("a").acquire();
        CurrentLeases.run(old, lease -> set(1));
        try (Lease next = next(old);
                Connection connection = withoutAutoCommit().getConnection()) {
            connection.setReadOnly(true);
            CurrentLeases.run(next, lease -> run(connection, READ));
        }
        assertRefused(old, () -> set(107));
    }

    @Test
    void aWriteBehindAReadOnlyTransactionInTheSameTextIsCheckedAtItsCommit() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(process())) {
            CurrentLeases.run(
                    old,
                    lease -> run(
                            connection,
                            "SET TRANSACTION READ ONLY",
                            READ + "; COMMIT; BEGIN; INSERT INTO account VALUES (2, 0)"));
            laterHolderWrites(old);
            assertThatThrownBy(connection::commit).isInstanceOf(StaleTokenException.class);
        }
    }

    @Test
    void aCallableStatementIsGuarded() throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection connection = begin()) {
            assertRefused(old, () -> connection.prepareCall(WRITE).execute());
        }
    }

    @Test
    void aTokenThatAReadOnlySessionCouldNotCommitIsCommittedByTheNextOne() throws Exception {
        DataSource source = process();
        Lease old = client.lock("a").acquire();
        try (Lease next = next(old);
                Connection readOnly = begin(source);
                Connection writable = begin(source)) {
            run(readOnly, "SET default_transaction_read_only = on");
            readOnly.commit();
            CurrentLeases.run(next, lease -> {
                run(readOnly, READ);
                run(writable, READ);
            });
            writable.rollback();
        }
        assertRefused(old, () -> set(107));
    }

    @Test
    void aBatchIsGuardedAfterOtherCallsOfItsStatement() throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection connection = begin();
                Statement batch = connection.createStatement()) {
            batch.addBatch(WRITE);
            batch.setFetchSize(1);
            batch.execute(READ);
            assertRefused(old, batch::executeBatch);
        }
    }

    @Test
    void aNewTokenDoesNotCoverAReadWhoseClaimWasDropped() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin()) {
            CurrentLeases.run(old, lease -> run(connection, "SAVEPOINT a", READ, "ROLLBACK TO a"));
            laterHolderWrites(old);
            assertRefused(next(old), () -> run(connection, WRITE));
        }
    }

    @Test
    void aNewTokenCoversEarlierWorkOnlyWhileItIsClaimed() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin()) {
            CurrentLeases.run(
                    old, lease -> run(connection, "SET TRANSACTION READ WRITE; INSERT INTO account VALUES (2, 0)"));
            Savepoint unclaimed = connection.setSavepoint();
            Lease again = next(old);
            CurrentLeases.run(again, lease -> run(connection, READ));
            connection.rollback(unclaimed);
            laterHolderWrites(again);
            assertThatThrownBy(connection::commit).isInstanceOf(StaleTokenException.class);
        }
    }

    @Test
    void aNewTokenDoesNotCoverTheEarlierOneInTheNextTransaction() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin()) {
            CurrentLeases.run(old, lease -> run(connection, READ));
            CurrentLeases.run(next(old), lease -> run(connection, READ));
            connection.commit();
            assertRefused(old, () -> run(connection, WRITE));
        }
    }

    @Test
    void anInnerTransactionCannotWorkWithAClaimThatHasEnded() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection outer = begin();
                Connection inner = begin()) {
            CurrentLeases.run(old, lease -> {
                run(outer, READ);
                run(inner, READ);
            });
            outer.commit();
            laterHolderWrites(old);
            assertRefused(old, () -> run(inner, WRITE));
        }
    }

    @Test
    void aClaimDoesNotGuardAnotherDatabaseOfADataSourceThatRoutes() throws Exception {
        execute(
                plain,
                "DROP SCHEMA IF EXISTS tenant CASCADE; CREATE SCHEMA tenant;"
                        + " CREATE TABLE tenant.claviger_fence (LIKE claviger_fence INCLUDING ALL)");
        Iterator<DataSource> routes =
                List.of(database().source("&currentSchema=tenant"), plain).iterator();
        DataSource source = FencedDataSource.over(JdbcProxyFactory.proxy(
                DataSource.class, (self, method, arguments) -> routes.next().getConnection()));
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection tenant = begin(source)) {
            CurrentLeases.run(old, lease -> run(tenant, "SELECT 1"));
            assertRefused(old, () -> on(source).write(107));
        }
    }

    /** Processes with different releases must agree on the key of a gate. */
    @Test
    void aClaimWaitsAtTheGateThatAnotherReleaseHasEntered() throws Exception {
        try (Connection other = begin(plain);
                Connection connection = begin()) {
            run(
                    other,
                    "SELECT pg_advisory_xact_lock_shared("
                            + "x'bd02ec5ba98610c9'::bigint # 'claviger_fence'::regclass::oid::bigint)");
            run(connection, "SET LOCAL lock_timeout = 1");
            assertThatThrownBy(() -> under("a", () -> run(connection, WRITE))).hasMessageContaining("lock timeout");
        }
    }

    @Test
    void aTextThatRecoversFromAnErrorCannotCommitUnclaimedWorkOfAnEarlierHolder() throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection connection = begin()) {
            CurrentLeases.run(old, lease -> run(connection, "SET TRANSACTION READ WRITE; " + WRITE));
            run(connection, "SAVEPOINT a", "!SELECT 1/0");
            assertRefused(client.lock("b").acquire(), () -> run(connection, "ROLLBACK TO a; " + READ + "; COMMIT"));
        }
        assertThat(balance()).isEqualTo(150);
    }

    @Test
    void anInnerTransactionThatRecoversFromAnErrorCannotCommitAfterTheOuterOne() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection outer = begin();
                Connection inner = begin()) {
            CurrentLeases.run(old, lease -> {
                run(outer, READ);
                run(inner, "INSERT INTO account VALUES (2, 0)", "SAVEPOINT a", "!SELECT 1/0");
            });
            outer.commit();
            laterHolderWrites(old);
            assertRefused(old, () -> run(inner, "ROLLBACK TO a", "COMMIT"));
        }
    }

    @Test
    void aTextThatCommitsIsCheckedAfterAReadWithoutAClaim() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin()) {
            CurrentLeases.run(old, lease -> run(connection, "SAVEPOINT a", "SELECT 1; ROLLBACK TO a"));
            laterHolderWrites(old);
            assertRefused(old, () -> run(connection, WRITE + "; COMMIT"));
        }
    }

    @Test
    void aFailedClaimDropsTheClaimOfAnotherLock() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin();
                Connection blocker = begin(plain)) {
            run(blocker, "INSERT INTO claviger_fence VALUES ('b', 1)");
            CurrentLeases.run(old, lease -> run(connection, "SAVEPOINT a", READ, "SET LOCAL lock_timeout = 1"));
            under("b", () -> run(connection, "!" + READ));
            laterHolderWrites(old);
            assertRefused(old, () -> run(connection, "ROLLBACK TO a; " + WRITE + "; COMMIT"));
        }
    }

    @Test
    void aRetryAfterASerializationFailureClaimsAllLocksAgain() throws Exception {
        Lease a = client.lock("a").acquire();
        Lease b = client.lock("b").acquire();
        try (Connection connection = begin();
                Connection blocker = begin(plain)) {
            connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            Work read = () -> CurrentLeases.run(a, first -> CurrentLeases.run(b, second -> run(connection, READ)));
            read.run();
            for (String blocked : List.of("a", "b")) {
                connection.commit();
                run(blocker, "UPDATE claviger_fence SET token = token WHERE name = '" + blocked + "'");
                FutureTask<Boolean> retried = new FutureTask<>(() -> {
                    read.run();
                    return true;
                });
                new Thread(retried).start();
                awaitZero("SELECT (count(*) = 0)::int FROM pg_locks WHERE NOT granted");
                blocker.commit();
                retried.get();

                assertThat(number(
                                blocker,
                                "SELECT count(*) FROM (SELECT FROM claviger_fence FOR UPDATE SKIP LOCKED) free"))
                        .isZero();
            }
        }
    }
}
