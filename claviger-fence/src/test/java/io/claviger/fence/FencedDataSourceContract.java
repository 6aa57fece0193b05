package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LockClient;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.sql.SQLSyntaxErrorException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The tests of a fenced data source, which every database must pass. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FencedDataSourceContract {
    private static final Pattern DEFINITION = Pattern.compile("CREATE TABLE.*");

    LockClient client = LockClient.connect("local:");
    private AccountDatabase database;

    DataSource plain;
    DataSource fenced;

    abstract AccountDatabase start();

    @BeforeAll
    final void startDatabase() {
        database = start();
        plain = database.pool(4);
        fenced = FencedDataSource.over(database.pool(2));
        createTableAsTheExceptionSays();
    }

    /** The first statement under a lock fails, and its message has the remedy. */
    private void createTableAsTheExceptionSays() {
        assertThatThrownBy(() -> under("a", () -> set(1)))
                .isInstanceOf(SQLSyntaxErrorException.class)
                .hasMessageContaining("the database has no table claviger_fence, which guards lock 'a', token ")
                .satisfies(missing -> {
                    Matcher definition = DEFINITION.matcher(missing.getMessage());
                    assertThat(definition.find()).isTrue();
                    execute(plain, definition.group());
                });
    }

    @AfterAll
    final void closeClient() {
        client.close();
    }

    @BeforeEach
    final void reset() throws SQLException {
        // A test that fails must leave no lock for the next one.
        client.close();
        client = LockClient.connect("local:");
        execute(plain, "DELETE FROM account WHERE id <> 1");
        execute(plain, "DELETE FROM claviger_fence");
        execute(plain, "UPDATE account SET balance = " + PausedHolder.START);
    }

    @AfterEach
    final void noLeaseIsLeft() {
        assertThat(CurrentLeases.get()).isEmpty();
    }

    interface Work {
        void run() throws SQLException;
    }

    final AccountDatabase database() {
        return database;
    }

    final void under(String name, Work work) throws SQLException, InterruptedException {
        client.runLocked(name, lease -> work.run());
    }

    static void execute(DataSource source, String sql) throws SQLException {
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    final void set(int balance) throws SQLException {
        on(fenced).write(balance);
    }

    final int balance() throws SQLException {
        try (Connection connection = plain.getConnection()) {
            return AccountDatabase.balance(connection);
        }
    }

    interface SqlAccount extends PausedHolder.Account {
        @Override
        int read() throws SQLException;

        @Override
        void write(int balance) throws SQLException;
    }

    /** The account, read and written in one transaction each. */
    static SqlAccount on(DataSource source) {
        return new SqlAccount() {
            @Override
            public int read() throws SQLException {
                try (Connection connection = source.getConnection()) {
                    connection.setAutoCommit(false);
                    int balance = AccountDatabase.balance(connection);
                    connection.commit();
                    return balance;
                }
            }

            @Override
            public void write(int balance) throws SQLException {
                try (Connection connection = source.getConnection()) {
                    connection.setAutoCommit(false);
                    AccountDatabase.write(connection, balance);
                    connection.commit();
                }
            }
        };
    }

    @Test
    final void aPausedHolderIsRefused() throws SQLException {
        assertThatThrownBy(() -> PausedHolder.wakesUp(on(fenced)))
                .isInstanceOf(StaleTokenException.class)
                .hasMessageMatching(
                        "refused: lock 'account/1', token \\d+ is outdated, because a later holder with token \\d+"
                                + " has worked since\\. Roll back, and acquire the lock again to repeat the work");
        assertThat(balance()).isEqualTo(PausedHolder.AFTER_THE_SECOND);
    }

    @Test
    final void aLeaseFromAcquireIsFenced_evenAfterItsLoss_untilItIsClosed() throws Exception {
        client.close();
        client = LockClient.connect("local:acquired-lease");
        LockClient earlier = LockClient.connect("local:acquired-lease");
        try (Lease paused = earlier.lock("a").acquire()) {
            earlier.close();
            FutureTask<Void> later = new FutureTask<>(() -> {
                under("a", () -> set(150));
                return null;
            });
            new Thread(later).start();
            later.get();
            assertThat(paused.isValid()).isFalse();
            assertThatThrownBy(() -> set(107)).isInstanceOf(StaleTokenException.class);
        }
        execute(fenced, "UPDATE account SET balance = balance + 1");
        assertThat(balance()).isEqualTo(151);
    }

    @Test
    final void withoutTheGuardAnUpdateIsLost() throws Exception {
        PausedHolder.wakesUp(on(plain));
        assertThat(balance()).isEqualTo(PausedHolder.SECOND_IS_LOST);
    }

    @Test
    final void withoutALockNothingIsGuarded() throws SQLException {
        execute(fenced, "UPDATE account SET balance = 1");
        assertThat(balance()).isEqualTo(1);
    }

    @Test
    final void autoCommitUnderALockIsRefused() {
        assertThatThrownBy(() -> under("a", () -> execute(fenced, "UPDATE account SET balance = 1")))
                .isInstanceOf(SQLNonTransientException.class)
                .hasMessageMatching("refused: a statement under lock 'a', token \\d+ needs a transaction\\. Call"
                        + " setAutoCommit\\(false\\) first, or use @Transactional");
    }

    @Test
    final void severalHoldersAtATimeAreNotGuarded() throws Exception {
        client.runLocked(client.semaphore("slots", 2), slot -> execute(fenced, "UPDATE account SET balance = 1"));
        client.runLocked(
                client.readWriteLock("rw").readLock(), reading -> execute(fenced, "UPDATE account SET balance = 2"));
        assertThat(balance()).isEqualTo(2);
    }

    /** A prepared statement outlives its transaction, and each transaction must claim anew. */
    @Test
    final void everyTransactionOfAPreparedStatementIsGuarded() throws Exception {
        try (Connection connection = fenced.getConnection();
                PreparedStatement update = connection.prepareStatement("UPDATE account SET balance = balance + 1")) {
            connection.setAutoCommit(false);
            Lease first = client.lock("a").acquire();
            CurrentLeases.run(first, lease -> update.executeUpdate());
            connection.commit();
            first.close();
            under("a", () -> set(10));
            assertThatThrownBy(() -> CurrentLeases.run(first, lease -> update.executeUpdate()))
                    .isInstanceOf(StaleTokenException.class);
            assertThat(update.getConnection()).isSameAs(connection).isEqualTo(connection);
            connection.rollback();
        }
        assertThat(balance()).isEqualTo(10);
    }

    @Test
    final void aRollbackToASavepointDoesNotUndoTheGuard() throws Exception {
        try (Connection connection = fenced.getConnection()) {
            connection.setAutoCommit(false);
            Lease first = client.lock("a").acquire();
            Savepoint begin = connection.setSavepoint();
            CurrentLeases.run(first, lease -> AccountDatabase.write(connection, 1));
            connection.rollback(begin);
            first.close();
            under("a", () -> set(10));
            assertThatThrownBy(() -> CurrentLeases.run(first, lease -> AccountDatabase.write(connection, 2)))
                    .isInstanceOf(SQLException.class);
            connection.rollback();
        }
        assertThat(balance()).isEqualTo(10);
    }

    @Test
    final void eachOfSeveralLocksIsGuarded() throws Exception {
        Lease stale = client.lock("b").acquire();
        stale.close();
        under("b", () -> set(10));
        assertThatThrownBy(() -> under("a", () -> CurrentLeases.run(stale, lease -> set(20))))
                .isInstanceOf(StaleTokenException.class)
                .hasMessageContaining("'b'");
        assertThat(balance()).isEqualTo(10);
    }

    /** Spring's REQUIRES_NEW does this, and Hibernate when it takes ids from a table. */
    @Test
    final void aTransactionInsideAnotherOneDoesNotWaitForIt() throws Exception {
        Lease old = client.lock("a").acquire();
        CurrentLeases.run(old, lease -> {
            try (Connection outer = begin();
                    Connection inner = begin()) {
                AccountDatabase.balance(outer);
                AccountDatabase.write(inner, 1);
                inner.commit();
                AccountDatabase.write(inner, 2);
                outer.commit();
                // The inner transaction has lost its protection, and a later holder works elsewhere.
                try (Lease next = next(old);
                        Connection elsewhere = plain.getConnection()) {
                    elsewhere.setAutoCommit(false);
                    FenceTable.claim(elsewhere, new Fence("a", next.token()), 0, false);
                    elsewhere.commit();
                }
                assertThatThrownBy(inner::commit).isInstanceOf(StaleTokenException.class);
                assertThatThrownBy(() -> inner.setAutoCommit(true)).isInstanceOf(StaleTokenException.class);
            }
        });
        assertThat(balance()).isEqualTo(1);
    }

    /** The next holder waits for the transaction, so it reads what the first one has written. */
    @Test
    final void aLockThatIsLostBeforeTheCommitDoesNoHarm() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin()) {
            CurrentLeases.run(old, lease -> AccountDatabase.write(connection, AccountDatabase.balance(connection) + 7));
            CompletableFuture<Void> second = CompletableFuture.runAsync(() -> {
                try (Lease next = next(old)) {
                    CurrentLeases.run(next, lease -> set(on(fenced).read() + 50));
                } catch (SQLException failed) {
                    throw new CompletionException(failed);
                }
            });
            assertThatThrownBy(() -> second.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            connection.commit();
            second.join();
        }
        assertThat(balance()).isEqualTo(PausedHolder.START + 57);
    }

    @Test
    @Tag("full")
    final void theWaitForAnotherHolderEndsWithTheTimeLimitOfTheStatement() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin();
                Connection other = begin();
                Statement limited = other.createStatement()) {
            CurrentLeases.run(old, lease -> AccountDatabase.write(connection, 1));
            limited.setQueryTimeout(1);
            try (Lease next = next(old)) {
                assertThatThrownBy(() -> CurrentLeases.run(
                                next, lease -> limited.executeUpdate("UPDATE account SET balance = 2")))
                        .isInstanceOf(SQLException.class);
            }
            other.rollback();
            connection.commit();
        }
        assertThat(balance()).isEqualTo(1);
    }

    @Test
    final void aTransactionThatEndsByItsSqlIsGuardedAgain() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin();
                Statement statement = connection.createStatement()) {
            CurrentLeases.run(old, lease -> {
                statement.executeUpdate("UPDATE account SET balance = 1");
                statement.execute("COMMIT");
            });
            next(old).close();
            under("a", () -> set(10));
            statement.addBatch("UPDATE account SET balance = 2");
            assertThatThrownBy(() -> CurrentLeases.run(old, lease -> statement.executeBatch()))
                    .isInstanceOf(StaleTokenException.class);
        }
        assertThat(balance()).isEqualTo(10);
    }

    final Connection begin() throws SQLException {
        Connection connection = fenced.getConnection();
        connection.setAutoCommit(false);
        return connection;
    }

    /** Returns the lease of the next holder, as after a loss that the old one has not noticed. */
    final Lease next(Lease old) {
        old.close();
        return client.lock(old.name()).tryAcquireAsync().join().orElseThrow();
    }

    @Test
    final void namesThatDifferOnlyInCaseOrBlanksAreDifferentLocks() throws Exception {
        try (Lease old = client.lock("Ä b").acquire()) {
            for (String name : new String[] {"ä b", "Ä B", "Ä b ", "a b"}) {
                under(name, () -> set(10));
            }
            assertThatCode(() -> CurrentLeases.run(old, lease -> set(20))).doesNotThrowAnyException();
        }
        assertThat(balance()).isEqualTo(20);
    }

    @Test
    final void anEarlierHolderCannotWriteAfterAReadOnlyTransaction() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Lease next = next(old)) {
            for (int i = 0; i < 2; i++) {
                CurrentLeases.run(next, lease -> {
                    try (Connection connection = readOnly().getConnection()) {
                        connection.setReadOnly(true);
                        connection.setAutoCommit(false);
                        assertThat(AccountDatabase.balance(connection)).isEqualTo(PausedHolder.START);
                        assertThatThrownBy(() -> AccountDatabase.write(connection, 1))
                                .isInstanceOf(SQLException.class);
                        connection.rollback();
                    }
                });
            }
        }
        assertThatThrownBy(() -> CurrentLeases.run(old, lease -> set(20))).isInstanceOf(StaleTokenException.class);
        assertThat(balance()).isEqualTo(PausedHolder.START);
    }

    /** Returns a data source whose read-only transactions are read-only for the database as well. */
    DataSource readOnly() {
        return fenced;
    }
}
