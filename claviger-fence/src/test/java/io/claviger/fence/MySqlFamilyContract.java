package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.FencingToken;
import io.claviger.Lease;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cases that MariaDB and MySQL have in common. */
@Tag("full")
abstract class MySqlFamilyContract extends InnerCommitContract {
    /** Returns a data source without a guard, whose driver replaces a lost connection by itself. */
    abstract DataSource reconnecting() throws SQLException;

    /** Returns the fetch size with which the driver streams a result. */
    abstract int streaming();

    @Override
    final String severalStatements() {
        return "&allowMultiQueries=true";
    }

    @Override
    final String countWaiters() {
        return "SELECT count(*) FROM information_schema.processlist WHERE state = 'User lock'";
    }

    @Override
    final String countAdvisoryLocks() {
        return "SELECT count(IS_USED_LOCK('claviger_fence_bd02ec5ba98610c9'))";
    }

    @Override
    final String shortLockTimeout() {
        return "SET innodb_lock_wait_timeout = 1";
    }

    @Override
    final void kill(Connection connection) throws SQLException {
        kill(number(connection, "SELECT CONNECTION_ID()"));
    }

    private void kill(long session) throws SQLException {
        execute(plain, "KILL " + session);
        awaitZero("SELECT count(*) FROM information_schema.processlist WHERE id = " + session);
    }

    @Override
    final Stream<Named<Use>> ownDrops() {
        return Stream.of(
                sql(READ, "DROP TABLE IF EXISTS absent"),
                sql(READ, "!DROP TABLE absent"),
                sql(READ, "START TRANSACTION"),
                sql(READ, "COMMIT; START TRANSACTION READ ONLY"),
                sql(READ, "# why\nBEGIN"),
                sql(READ, "/*!50000 COMMIT */"),
                sql(READ, "SET autocommit = 1; SET autocommit = 0"),
                sql(READ, "PREPARE s FROM 'COMMIT'", "EXECUTE s"),
                sql("DROP PROCEDURE IF EXISTS p", "CREATE PROCEDURE p() COMMIT", READ, "CALL p()"),
                use("a deadlock", this::loseDeadlock));
    }

    /** The database rolls back the transaction that has written less, whichever of the two waits first. */
    private void loseDeadlock(Connection victim) throws SQLException {
        execute(plain, "CREATE TABLE IF NOT EXISTS ballast (id int PRIMARY KEY)");
        try (Connection winner = begin(plain)) {
            for (int i = 0; i < 30; i++) {
                run(winner, "INSERT INTO ballast VALUES (" + i + ")");
            }
            run(victim, READ + " FOR UPDATE");
            CompletableFuture<Void> waiting = CompletableFuture.runAsync(() -> {
                try {
                    run(winner, READ + " FOR UPDATE");
                } catch (SQLException failed) {
                    throw new CompletionException(failed);
                }
            });
            run(victim, "!SELECT id FROM ballast WHERE id = 0 FOR UPDATE");
            waiting.join();
            winner.rollback();
        }
    }

    @Override
    final Stream<Named<Use>> ownValidUses() {
        return Stream.of(
                sql(
                        "SELECT @@version",
                        "SHOW WARNINGS",
                        "SET @a = 1",
                        "SET TRANSACTION ISOLATION LEVEL READ COMMITTED",
                        WRITE),
                sql("SET SESSION TRANSACTION READ ONLY", READ),
                sql("SET sql_log_bin = 0", WRITE),
                sql("LOCK TABLES account WRITE", WRITE, "COMMIT", READ, "UNLOCK TABLES"),
                sql(WRITE, "USE mysql", "SELECT 1"),
                sql("XA START 'x'", WRITE, "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'"),
                sql("START TRANSACTION WITH CONSISTENT SNAPSHOT", WRITE),
                sql("SET sql_select_limit = 0", WRITE),
                use("ROW_COUNT after a text that may commit", connection -> {
                    run(connection, WRITE + " AND 'a; b' <> ''");
                    assertThat(number(connection, "SELECT ROW_COUNT()")).isEqualTo(1);
                }),
                use("ROW_COUNT", connection -> {
                    run(connection, WRITE);
                    assertThat(number(connection, "SELECT ROW_COUNT()")).isEqualTo(1);
                }));
    }

    @Test
    final void workBehindACommitInTheSameTextIsCheckedAtItsCommit() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(process())) {
            CurrentLeases.run(old, lease -> run(connection, READ + "; COMMIT; INSERT INTO account VALUES (2, 0)"));
            laterHolderWrites(old);
            assertThatThrownBy(connection::commit).isInstanceOf(StaleTokenException.class);
            assertThat(number(connection, "SELECT count(*) FROM account")).isEqualTo(1);
        }
    }

    @Test
    final void anInnerCommitLeavesNoLock_evenIfTheSessionSelectsNoRows() throws Exception {
        DataSource source = process();
        try (Connection outer = begin(source);
                Connection inner = begin(source)) {
            under("a", () -> {
                run(outer, READ);
                run(inner, "SET sql_select_limit = 0", WRITE);
                inner.commit();
            });
            assertThat(number(outer, countAdvisoryLocks())).isZero();
        }
    }

    @Test
    final void aClaimDoesNotGuardAnotherDatabaseOfTheSameServer() throws Exception {
        execute(plain, "DROP DATABASE IF EXISTS tenant");
        execute(plain, "CREATE DATABASE tenant");
        execute(plain, "CREATE TABLE tenant.claviger_fence LIKE claviger_fence");
        DataSource source = process();
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection tenant = begin(source)) {
            tenant.setCatalog("tenant");
            CurrentLeases.run(old, lease -> run(tenant, "SELECT 1"));
            assertRefused(old, () -> on(source).write(107));
        }
        assertThat(balance()).isEqualTo(150);
    }

    /** Makes the server read-only, and begins a transaction of a user who has no more privileges than the fence needs. */
    private Connection beginOnReplica() throws SQLException {
        try (Connection root = plain.getConnection()) {
            run(
                    root,
                    "CREATE USER IF NOT EXISTS app",
                    "GRANT SELECT, INSERT, UPDATE, EXECUTE ON test.* TO app",
                    "DROP FUNCTION IF EXISTS pay",
                    "CREATE FUNCTION pay() RETURNS int BEGIN " + WRITE + "; RETURN 1; END",
                    "SET GLOBAL read_only = 1");
        }
        return begin(FencedDataSource.over(database().as("app")));
    }

    @AfterEach
    final void promote() throws SQLException {
        execute(plain, "SET GLOBAL read_only = 0");
    }

    @Test
    final void afterAPromotion_theWriteOfAnEarlierHolderIsRefused() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = beginOnReplica()) {
            CurrentLeases.run(old, lease -> run(connection, READ, "!" + WRITE, READ));
            promote();
            laterHolderWrites(old);
            assertRefused(old, () -> run(connection, WRITE));
            assertThatThrownBy(connection::commit).isInstanceOf(StaleTokenException.class);
        }
        assertThat(balance()).isEqualTo(150);
    }

    @ParameterizedTest
    @ValueSource(strings = {"commit()", "setAutoCommit(true)", "COMMIT"})
    final void afterAPromotion_aQueryThatWritesIsCheckedAtItsCommit(String how) throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = beginOnReplica()) {
            CurrentLeases.run(old, lease -> run(connection, READ));
            promote();
            laterHolderWrites(old);
            CurrentLeases.run(old, lease -> run(connection, "SELECT pay()"));
            assertThatThrownBy(() -> {
                        switch (how) {
                            case "commit()" -> connection.commit();
                            case "setAutoCommit(true)" -> connection.setAutoCommit(true);
                            default -> run(connection, how);
                        }
                    })
                    .isInstanceOf(StaleTokenException.class);
        }
        assertThat(balance()).isEqualTo(150);
    }

    @Test
    final void afterAPromotion_theHolderWrites_andKeepsEarlierHoldersOut() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Lease next = next(old);
                Connection connection = beginOnReplica()) {
            CurrentLeases.run(next, lease -> {
                run(connection, READ);
                promote();
                run(connection, WRITE, WRITE);
            });
            connection.commit();
        }
        assertRefused(old, () -> set(1));
        assertThat(balance()).isEqualTo(107);
    }

    @Test
    final void aReaderOnAReplicaCommits_evenIfALaterHolderHasWrittenSince() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = beginOnReplica()) {
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            CurrentLeases.run(old, lease -> assertThat(number(connection, READ)).isEqualTo(PausedHolder.START));
            laterHolderWrites(old); // Root may write under read_only, as replication does.
            connection.commit();
            assertRefused(old, () -> run(connection, READ));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 6, 7, 8, 9})
    final void aClaimLeavesTheGreaterToken_evenIfItIsRefusedAndCommitted(long stored) throws Exception {
        execute(plain, "INSERT INTO claviger_fence VALUES ('a', " + stored + ")");
        try (Connection connection = begin(database().source(""))) {
            Fence fence = new Fence("a", new FencingToken(7));
            FenceTable.touch(connection, FenceTable.NAME, fence, 0);
            assertThat(number(connection, "SELECT token FROM claviger_fence")).isEqualTo(stored);
            Work claim = () -> FenceTable.claim(connection, fence, 0, false);
            if (stored > 7) {
                assertThatThrownBy(claim::run).isInstanceOf(StaleTokenException.class);
            } else {
                claim.run();
            }
            connection.commit();
            assertThat(number(connection, "SELECT token FROM claviger_fence")).isEqualTo(Math.max(7, stored));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {6, 7})
    final void aClaimThatFailsHalfwayLeavesTheToken_evenIfItIsCommitted(long stored) throws Exception {
        execute(plain, "INSERT INTO claviger_fence VALUES ('a', " + stored + ")");
        execute(plain, """
                CREATE TRIGGER halfway BEFORE UPDATE ON claviger_fence FOR EACH ROW
                IF OLD.token <> %d THEN SIGNAL SQLSTATE '70100' SET MESSAGE_TEXT = 'interrupted'; END IF""".formatted(stored));
        try (Connection connection = begin(database().source(""))) {
            assertThatThrownBy(
                            () -> FenceTable.touch(connection, FenceTable.NAME, new Fence("a", new FencingToken(7)), 0))
                    .hasMessageContaining("interrupted");
            connection.commit();
            assertThat(number(connection, "SELECT token FROM claviger_fence")).isEqualTo(stored);
        } finally {
            execute(plain, "DROP TRIGGER halfway");
        }
    }

    @Test
    final void autoCommitBySqlIsRefused() throws Exception {
        try (Connection connection = begin(process())) {
            assertThatThrownBy(() -> under("a", () -> run(connection, "SET autocommit = 1", WRITE)))
                    .hasMessageContaining("needs a transaction");
        }
        assertThat(balance()).isEqualTo(PausedHolder.START);
    }

    @Test
    final void aDriverThatReconnectsCannotOverwriteALaterHolder() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(FencedDataSource.over(reconnecting()))) {
            CurrentLeases.run(old, lease -> {
                run(connection, WRITE);
                kill(connection);
            });
            laterHolderWrites(old);
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThatThrownBy(() -> CurrentLeases.run(old, lease -> {
                            run(connection, WRITE);
                            connection.commit();
                        }))
                        .isInstanceOf(SQLException.class);
            }
            connection.abort(Runnable::run); // Closing a lost connection fails with the driver of MySQL.
        }
        assertThat(balance()).isEqualTo(150);
    }

    @Test
    final void anInnerTransactionWorksWhileTheOuterOneStreams_butNotAfterItIsLost() throws Exception {
        DataSource source = process();
        Lease old = client.lock("a").acquire();
        Connection outer = begin(source);
        CurrentLeases.run(old, lease -> {
            long session = number(outer, "SELECT CONNECTION_ID()");
            Statement statement = outer.createStatement();
            statement.setFetchSize(streaming());
            ResultSet rows = statement.executeQuery("SELECT 1 UNION SELECT 2 UNION SELECT 3");
            rows.next();
            on(source).write(1);
            assertThat(rows.next()).isTrue();
            kill(session);
            laterHolderWrites(old);
            assertThatThrownBy(() -> on(source).write(107)).isInstanceOf(StaleTokenException.class);
        });
        outer.abort(Runnable::run);
        assertThat(balance()).isEqualTo(150);
    }
}
