package io.claviger.fence;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.claviger.CurrentLeases;
import io.claviger.Lease;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tries each way in which a database drops a claim, and each kind of statement that a claim could disturb. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class DroppedClaimsContract extends FencedDataSourceContract {
    static final String READ = "SELECT balance FROM account WHERE id = 1";
    static final String WRITE = "UPDATE account SET balance = 107 WHERE id = 1";

    interface Use {
        void on(Connection connection) throws SQLException;
    }

    /** Returns the options of a connection that accepts several statements in one text. */
    abstract String severalStatements();

    /** Ends a session from outside, and waits until it is gone. */
    abstract void kill(Connection connection) throws SQLException;

    /** Returns further ways to claim and then lose the claim. */
    abstract Stream<Named<Use>> ownDrops();

    /** Returns further uses of a connection that work without a fence. */
    abstract Stream<Named<Use>> ownValidUses();

    /** Runs statements. Those that begin with an exclamation mark must fail. */
    static void run(Connection connection, String... texts) throws SQLException {
        for (String text : texts) {
            try (Statement statement = connection.createStatement()) {
                if (text.startsWith("!")) {
                    assertThatThrownBy(() -> statement.execute(text.substring(1)))
                            .isInstanceOf(SQLException.class)
                            .isNotInstanceOf(StaleTokenException.class);
                } else {
                    statement.execute(text);
                }
            }
        }
    }

    static Named<Use> sql(String... texts) {
        return Named.of(String.join(" | ", texts), connection -> run(connection, texts));
    }

    static Named<Use> use(String name, Use use) {
        return Named.of(name, use);
    }

    static long number(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getLong(1);
        }
    }

    final void awaitZero(String query) throws SQLException {
        try (Connection connection = plain.getConnection()) {
            await(query).until(() -> number(connection, query) == 0);
        }
    }

    static Connection begin(DataSource source) throws SQLException {
        Connection connection = source.getConnection();
        connection.setAutoCommit(false);
        return connection;
    }

    /** Returns the data source of another process. It has no pool, so the tests may ruin its sessions. */
    final DataSource process() {
        return FencedDataSource.over(database().source(severalStatements()));
    }

    /** Lets the lock pass on to another process, which writes 150. */
    final void laterHolderWrites(Lease old) {
        laterHolder(old, connection -> AccountDatabase.write(connection, 150)).join();
    }

    final CompletableFuture<Void> laterHolder(Lease old, Use work) {
        return CompletableFuture.runAsync(() -> {
            try (Lease next = next(old);
                    Connection connection = begin(FencedDataSource.over(plain))) {
                CurrentLeases.run(next, lease -> work.on(connection));
                connection.commit();
            } catch (SQLException failed) {
                throw new CompletionException(failed);
            }
        });
    }

    final Stream<Named<Use>> drops() {
        return Stream.concat(
                ownDrops(),
                Stream.of(
                        sql(READ, "COMMIT"),
                        sql(READ, "/* ; */ rollback"),
                        sql(READ, "COMMIT AND CHAIN"),
                        sql(READ + "; COMMIT; BEGIN; SELECT 1"),
                        sql("SELECT ';/*' FROM account; COMMIT; BEGIN; SELECT '*/'"),
                        sql("SAVEPOINT a", READ, "ROLLBACK TO SAVEPOINT a"),
                        use("rollback()", connection -> {
                            run(connection, READ);
                            connection.rollback();
                        }),
                        use("rollback(Savepoint)", connection -> {
                            Savepoint before = connection.setSavepoint();
                            run(connection, READ);
                            connection.rollback(before);
                        }),
                        use("a batch", connection -> {
                            try (Statement batch = connection.createStatement()) {
                                batch.addBatch("UPDATE account SET balance = 100");
                                batch.addBatch("COMMIT");
                                batch.executeBatch();
                            }
                        }),
                        use("a prepared COMMIT", connection -> {
                            run(connection, READ);
                            connection.prepareStatement("COMMIT").execute();
                        }),
                        use("setAutoCommit", connection -> {
                            run(connection, READ);
                            connection.setAutoCommit(true);
                            connection.setAutoCommit(false);
                        }),
                        use(
                                "the connection of a result set",
                                connection -> connection
                                        .createStatement()
                                        .executeQuery(READ)
                                        .getStatement()
                                        .getConnection()
                                        .commit()),
                        use("the connection of the metadata", connection -> {
                            run(connection, READ);
                            connection.getMetaData().getConnection().commit();
                        }),
                        use("an unwrapped connection", connection -> {
                            Connection raw = connection.unwrap(Connection.class);
                            run(connection, READ);
                            raw.commit();
                        }),
                        use("a lost connection", connection -> {
                            run(connection, READ);
                            kill(connection);
                        })));
    }

    @ParameterizedTest
    @MethodSource("drops")
    final void afterADrop_theSameTransactionCannotOverwriteALaterHolder(Use drop) throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(process())) {
            CurrentLeases.run(old, lease -> drop.on(connection));
            laterHolderWrites(old);
            assertThatThrownBy(() -> CurrentLeases.run(old, lease -> {
                        run(connection, WRITE);
                        connection.commit();
                    }))
                    .isInstanceOf(SQLException.class);
            connection.abort(Runnable::run); // Closing a lost connection fails with the driver of MySQL.
        }
        assertThat(balance()).isEqualTo(150);
    }

    @ParameterizedTest
    @MethodSource("drops")
    final void afterADrop_anInnerTransactionCannotOverwriteALaterHolder(Use drop) throws Exception {
        DataSource source = process();
        Lease old = client.lock("a").acquire();
        try (Connection outer = begin(source)) {
            CurrentLeases.run(old, lease -> drop.on(outer));
            laterHolderWrites(old);
            assertThatThrownBy(() -> CurrentLeases.run(old, lease -> on(source).write(107)))
                    .isInstanceOf(StaleTokenException.class);
        }
        assertThat(balance()).isEqualTo(150);
    }

    @ParameterizedTest
    @MethodSource("drops")
    final void afterADrop_anInnerTransactionOfTheHolderWorks(Use drop) throws Exception {
        DataSource source = process();
        try (Connection outer = begin(source)) {
            under("a", () -> {
                drop.on(outer);
                on(source).write(107);
            });
        }
        assertThat(balance()).isEqualTo(107);
    }

    @ParameterizedTest
    @ValueSource(strings = {"commit()", "setAutoCommit(true)", "COMMIT", "UPDATE account SET balance = 1; COMMIT"})
    final void anInnerTransactionCannotCommitAfterTheOuterOneIsLost(String how) throws Exception {
        DataSource source = process();
        Lease old = client.lock("a").acquire();
        try (Connection outer = begin(source);
                Connection inner = begin(source)) {
            CurrentLeases.run(old, lease -> {
                run(outer, READ);
                run(inner, "INSERT INTO account VALUES (2, 0)");
                kill(outer);
            });
            laterHolderWrites(old);
            assertThatThrownBy(() -> {
                        switch (how) {
                            case "commit()" -> inner.commit();
                            case "setAutoCommit(true)" -> inner.setAutoCommit(true);
                            default -> run(inner, how);
                        }
                    })
                    .isInstanceOf(StaleTokenException.class);
        }
        try (Connection connection = plain.getConnection()) {
            assertThat(number(connection, "SELECT sum(balance) + count(*) FROM account"))
                    .isEqualTo(151);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; " + WRITE,
                "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; " + WRITE + "; COMMIT",
                "BEGIN; " + WRITE,
                "ROLLBACK; BEGIN; " + WRITE
            })
    final void aTextThatBeginsWithoutWorkIsGuarded(String text) throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection connection = begin(process())) {
            assertThatThrownBy(() -> CurrentLeases.run(old, lease -> {
                        run(connection, text);
                        connection.commit();
                    }))
                    .isInstanceOf(StaleTokenException.class);
            connection.rollback();
            assertThat(balance()).isEqualTo(150);
            under("a", () -> run(connection, text));
            connection.commit();
        }
        assertThat(balance()).isEqualTo(107);
    }

    @Test
    final void aCallThatCommitsWorkAfterTheEndOfItsTransactionIsRefused() throws Exception {
        List<String> script = List.of("UPDATE account SET balance = 1", "COMMIT", WRITE, "COMMIT");
        try (Connection connection = begin(process());
                Statement batch = connection.createStatement()) {
            for (String sql : script) {
                batch.addBatch(sql);
            }
            for (Work call : List.<Work>of(batch::executeBatch, () -> run(connection, String.join("; ", script)))) {
                assertThatThrownBy(() -> under("a", call)).hasMessageContaining("in calls of their own");
            }
            assertThat(balance()).isEqualTo(PausedHolder.START);
            run(connection, String.join("; ", script));
        }
        assertThat(balance()).isEqualTo(107);
    }

    @ParameterizedTest
    @ValueSource(strings = {"update", "delete", "insert"})
    final void aResultSetThatOutlivesItsTransactionIsGuarded(String change) throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(process());
                Statement statement =
                        connection.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE);
                ResultSet row = statement.executeQuery("SELECT id, balance FROM account")) {
            row.next();
            connection.commit();
            laterHolderWrites(old);
            row.updateInt("balance", 107);
            assertThatThrownBy(() -> CurrentLeases.run(old, lease -> {
                        switch (change) {
                            case "update" -> row.updateRow();
                            case "delete" -> row.deleteRow();
                            default -> {
                                row.moveToInsertRow();
                                row.updateInt("id", 2);
                                row.insertRow();
                            }
                        }
                    }))
                    .isInstanceOf(StaleTokenException.class);
            connection.commit();
        }
        assertThat(balance()).isEqualTo(150);
    }

    @Test
    final void workOnAnUnwrappedConnectionIsCheckedAtTheCommit() throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection connection = begin(process())) {
            CurrentLeases.run(old, lease -> run(connection.unwrap(Connection.class), WRITE));
            assertThatThrownBy(connection::commit).isInstanceOf(StaleTokenException.class);
        }
        assertThat(balance()).isEqualTo(150);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rollback", "close", "kill"})
    final void anInnerCommitKeepsEarlierHoldersOut_howeverTheOuterTransactionEnds(String how) throws Exception {
        // In a transaction that has begun before the lock, the token cannot be committed first.
        for (boolean isEmpty : new boolean[] {true, false}) {
            HikariConfig config = new HikariConfig();
            config.setDataSource(database().source(""));
            config.setAutoCommit(false);
            config.setMaximumPoolSize(2);
            Lease old = client.lock("a").acquire();
            try (HikariDataSource pool = new HikariDataSource(config);
                    Lease next = next(old)) {
                DataSource source = FencedDataSource.over(pool);
                Connection outer = begin(source);
                if (!isEmpty) {
                    run(outer, READ);
                }
                CurrentLeases.run(next, lease -> {
                    run(outer, READ);
                    on(source).write(150);
                });
                if (how.equals("rollback")) {
                    outer.rollback();
                } else if (how.equals("kill")) {
                    kill(outer);
                    assertThatThrownBy(outer::rollback).isInstanceOf(SQLException.class);
                }
                outer.close();
            }
            assertThatThrownBy(() -> CurrentLeases.run(old, lease -> set(107))).isInstanceOf(StaleTokenException.class);
        }
    }

    final Stream<Named<Use>> firstReads() {
        return Stream.of(
                sql(READ),
                sql("SAVEPOINT a", READ),
                sql("SET TRANSACTION ISOLATION LEVEL READ COMMITTED; " + READ),
                use("after setSavepoint()", connection -> {
                    connection.setSavepoint();
                    run(connection, READ);
                }),
                use("after commit()", connection -> {
                    connection.commit();
                    run(connection, READ);
                }),
                use("after rollback()", connection -> {
                    connection.rollback();
                    run(connection, READ);
                }));
    }

    @ParameterizedTest
    @MethodSource("firstReads")
    final void anEarlierHolderCannotWriteAfterAReadThatWasRolledBack(Use read) throws Exception {
        Lease old = client.lock("a").acquire();
        try (Lease next = next(old);
                Connection connection = begin(process())) {
            CurrentLeases.run(next, lease -> read.on(connection));
            connection.rollback();
        }
        assertThatThrownBy(() -> CurrentLeases.run(old, lease -> set(107))).isInstanceOf(StaleTokenException.class);
    }

    @ParameterizedTest
    @MethodSource("firstReads")
    final void aRollbackKeepsTheToken_evenIfThePoolHasAutoCommitOff(Use read) throws Exception {
        HikariConfig config = new HikariConfig();
        config.setDataSource(database().source(severalStatements()));
        config.setAutoCommit(false);
        config.setMaximumPoolSize(1);
        Lease old = client.lock("a").acquire();
        try (HikariDataSource pool = new HikariDataSource(config);
                Lease next = next(old);
                Connection connection = FencedDataSource.over(pool).getConnection()) {
            CurrentLeases.run(next, lease -> read.on(connection));
            connection.rollback();
        }
        assertRefused(old, () -> set(107));
    }

    /** Returns a fenced data source that hands out a connection with its transaction, as a transaction manager does. */
    private static DataSource joining(Connection connection) {
        return FencedDataSource.over(JdbcProxyFactory.proxy(DataSource.class, (self, method, arguments) -> connection));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    final void workFromBeforeTheBorrowingIsNeitherCommittedNorUndone(boolean commits) throws Exception {
        try (Connection connection = begin(plain)) {
            run(connection, WRITE);
            under(
                    "a",
                    () -> assertThat(number(joining(connection).getConnection(), READ))
                            .isEqualTo(107));
            run(connection, commits ? "COMMIT" : "ROLLBACK");
        }
        assertThat(balance()).isEqualTo(commits ? 107 : PausedHolder.START);
    }

    @Test
    final void workBehindAWrapperThatIgnoresReadOnlyIsNotUndone() throws Exception {
        try (Connection connection = begin(plain)) {
            Connection wrapper = JdbcProxyFactory.proxy(
                    Connection.class,
                    (self, method, arguments) -> method.getName().equals("setReadOnly")
                            ? null
                            : JdbcProxyFactory.call(connection, method, arguments));
            run(connection, WRITE);
            under(
                    "a",
                    () -> assertThat(number(joining(wrapper).getConnection(), READ))
                            .isEqualTo(107));
        }
    }

    @Test
    final void aConnectionThatMayNotEndItsTransactionIsFenced() throws Exception {
        Lease old = client.lock("a").acquire();
        old.close();
        try (Connection connection = begin(plain)) {
            Connection managed = JdbcProxyFactory.proxy(Connection.class, (self, method, arguments) -> {
                if (List.of("commit", "rollback").contains(method.getName())) {
                    throw new SQLException("the connection belongs to a transaction manager");
                }
                return JdbcProxyFactory.call(connection, method, arguments);
            });
            under("a", () -> run(joining(managed).getConnection(), WRITE));
            connection.commit();
        }
        assertThat(balance()).isEqualTo(107);
        assertRefused(old, () -> set(1));
    }

    @Test
    final void aBorrowedTransactionKeepsItsIsolation() throws Exception {
        try (Connection connection = begin(database().source(""))) {
            connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            under("a", () -> run(joining(connection).getConnection(), READ));
            execute(plain, WRITE);
            assertThat(number(connection, READ)).isEqualTo(PausedHolder.START);
        }
    }

    @Test
    final void workFromBeforeTheLockIsNotCommittedEarly() throws Exception {
        try (Connection connection = begin(process())) {
            run(connection, WRITE);
            under("a", () -> run(connection, READ));
            connection.rollback();
        }
        assertThat(balance()).isEqualTo(PausedHolder.START);
    }

    @Test
    final void aLockCanBeAcquiredAgainDuringATransaction() throws Exception {
        DataSource source = process();
        try (Connection outer = begin(source)) {
            under("a", () -> run(outer, READ));
            under("a", () -> {
                run(outer, READ);
                on(source).write(107);
            });
            outer.commit();
        }
        assertThat(balance()).isEqualTo(107);
    }

    @Test
    final void aNewTokenDoesNotCoverWorkThatALaterHolderHasOvertaken() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(process())) {
            CurrentLeases.run(old, lease -> run(connection, "COMMIT; BEGIN; " + READ));
            laterHolderWrites(old);
            assertThatThrownBy(() -> under("a", () -> run(connection, READ))).isInstanceOf(StaleTokenException.class);
        }
    }

    @Test
    final void workThatWasUndoneOrCommittedDoesNotFailTheNextCommit() throws Exception {
        try (Connection connection = begin(process())) {
            Lease undone = client.lock("a").acquire();
            Savepoint before = connection.setSavepoint();
            CurrentLeases.run(undone, lease -> run(connection, READ));
            connection.rollback(before);
            laterHolderWrites(undone);
            connection.commit();
            Lease committed = client.lock("a").acquire();
            CurrentLeases.run(committed, lease -> run(connection, WRITE + "; COMMIT"));
            laterHolderWrites(committed);
            run(connection, WRITE);
            connection.commit();
        }
        assertThat(balance()).isEqualTo(107);
    }

    @Test
    final void aSerializableTransactionThatWaitedForTheEarlierHolderWorks() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin()) {
            CurrentLeases.run(old, lease -> run(connection, WRITE));
            CompletableFuture<Void> later = laterHolder(old, other -> {
                other.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
                AccountDatabase.write(other, AccountDatabase.balance(other) + 50);
            });
            assertThatThrownBy(() -> later.get(300, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            connection.commit();
            later.join();
        }
        assertThat(balance()).isEqualTo(157);
    }

    @Test
    final void eachWayToRunAStatementIsGuarded() throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        for (Use write : List.<Use>of(
                connection -> connection.createStatement().executeLargeUpdate(WRITE),
                connection -> connection.createStatement().executeQuery(READ),
                connection -> connection
                        .prepareStatement(WRITE, Statement.RETURN_GENERATED_KEYS)
                        .execute(),
                connection -> {
                    PreparedStatement batch = connection.prepareStatement(WRITE);
                    batch.addBatch();
                    batch.executeBatch();
                },
                connection -> {
                    Statement batch = connection.createStatement();
                    batch.addBatch(WRITE);
                    batch.executeLargeBatch();
                })) {
            try (Connection connection = begin()) {
                assertRefused(old, () -> write.on(connection));
            }
        }
    }

    @Test
    final void aConnectionThatWasUnwrappedBeforeTheLockIsCheckedAtTheCommit_andRolledBack() throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection connection = begin()) {
            Connection raw = connection.unwrap(Connection.class);
            run(raw, WRITE);
            assertRefused(old, connection::commit);
            raw.commit();
        }
        assertThat(balance()).isEqualTo(150);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    final void workBeforeASavepointIsStillCheckedAfterARollbackToIt(boolean commitsBySql) throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection connection = begin(process())) {
            CurrentLeases.run(
                    old, lease -> run(connection, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; " + WRITE));
            connection.rollback(connection.setSavepoint());
            assertThatThrownBy(commitsBySql ? () -> run(connection, "COMMIT") : connection::commit)
                    .isInstanceOf(StaleTokenException.class);
        }
        assertThat(balance()).isEqualTo(150);
    }

    @Test
    final void aRefusedHolderCannotWriteAtASecondAttempt() throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection connection = begin()) {
            run(connection, READ);
            assertRefused(old, () -> run(connection, WRITE));
            assertRefused(old, () -> run(connection, WRITE));
            connection.commit();
        }
        assertRefused(old, () -> set(107));
    }

    @Test
    final void anEarlierHolderDoesNotBorrowTheClaimOfALaterOneInItsThread() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Lease next = next(old);
                Connection outer = begin()) {
            CurrentLeases.run(next, lease -> run(outer, READ));
            assertRefused(old, () -> set(107));
            assertRefused(old, () -> run(outer, WRITE));
        }
    }

    @Test
    final void anEarlierHolderCannotReadInAReadOnlyTransaction() throws Exception {
        Lease old = client.lock("a").acquire();
        laterHolderWrites(old);
        try (Connection connection = begin(process())) {
            run(connection, "START TRANSACTION READ ONLY");
            assertRefused(old, () -> run(connection, READ));
        }
    }

    /** Returns a data source that cannot know whether a transaction is empty, so it does not commit a token first. */
    final DataSource withoutAutoCommit() {
        return FencedDataSource.over(
                JdbcProxyFactory.proxy(DataSource.class, (self, method, arguments) -> begin(plain)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    final void anInnerCommitKeepsEarlierHoldersOut_beforeTheOuterConnectionIsClosed(boolean commits) throws Exception {
        DataSource source = withoutAutoCommit();
        Lease old = client.lock("a").acquire();
        try (Lease next = next(old);
                Connection outer = source.getConnection()) {
            Savepoint start = outer.setSavepoint();
            CurrentLeases.run(next, lease -> {
                run(outer, READ);
                on(source).write(150);
            });
            if (commits) {
                outer.rollback(start);
                outer.commit();
            } else {
                outer.rollback();
            }
            assertRefused(old, () -> set(107));
        }
    }

    static void assertRefused(Lease old, Work work) {
        assertThatThrownBy(() -> CurrentLeases.run(old, lease -> work.run())).isInstanceOf(StaleTokenException.class);
    }

    final Stream<Named<Use>> validUses() {
        return Stream.concat(
                ownValidUses(),
                Stream.of(
                        sql("SAVEPOINT a", "!SELECT nothing", "ROLLBACK TO SAVEPOINT a", WRITE),
                        sql(READ, "SAVEPOINT a", "!SELECT nothing", "-- why\nrollback to a;", WRITE),
                        sql("SAVEPOINT a", "!SELECT nothing", "ROLLBACK TO a; " + WRITE),
                        sql("SAVEPOINT a", "!SELECT nothing", "ROLLBACK TO a; " + WRITE + "; COMMIT"),
                        sql(READ, "!SELECT nothing", "ROLLBACK", WRITE),
                        sql(READ, "!SELECT nothing", "COMMIT", WRITE),
                        sql(READ, "!SELECT nothing"),
                        sql(READ, "!SELECT nothing", "ROLLBACK; BEGIN; " + WRITE),
                        sql(WRITE + " AND 'a; COMMIT; b; COMMIT; c' <> ''"),
                        sql("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", WRITE),
                        sql(READ, "COMMIT", "/* a; b */ set transaction isolation level serializable", WRITE),
                        sql("SET TRANSACTION READ ONLY", READ, "!" + WRITE, "ROLLBACK", WRITE),
                        sql("START TRANSACTION READ ONLY", READ, "!" + WRITE),
                        sql("BEGIN", WRITE, "ROLLBACK"),
                        sql(WRITE + " -- ; COMMIT"),
                        use("setTransactionIsolation", connection -> {
                            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
                            run(connection, WRITE);
                        }),
                        use("setReadOnly", connection -> {
                            connection.setReadOnly(true);
                            run(connection, READ);
                            connection.commit();
                            connection.setReadOnly(false);
                            run(connection, WRITE);
                        })));
    }

    @ParameterizedTest
    @MethodSource("validUses")
    final void aValidUseHasTheSameResultUnderALock(Use use) throws Exception {
        List<Integer> balances = new ArrayList<>();
        for (DataSource source : List.of(database().source(severalStatements()), process())) {
            execute(plain, "UPDATE account SET balance = 100");
            try (Connection connection = begin(source)) {
                under("a", () -> {
                    use.on(connection);
                    connection.commit();
                });
            }
            balances.add(balance());
        }
        assertThat(balances.get(1)).isEqualTo(balances.get(0));
    }
}
