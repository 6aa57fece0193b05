package io.claviger.fence;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pauses an inner transaction in its commit, while the outer one loses its connection. */
abstract class InnerCommitContract extends DroppedClaimsContract {
    private static final String INSERT = "INSERT INTO account VALUES (2, 7)";
    private static final String SUM = "SELECT sum(balance) FROM account";

    /** Returns a query that counts the sessions that wait for an advisory lock. */
    abstract String countWaiters();

    /** Returns a query that counts the advisory locks of the fence for the name "a". */
    abstract String countAdvisoryLocks();

    /** Returns a statement that limits the session's wait for a lock to at most a second. */
    abstract String shortLockTimeout();

    /** Runs once, before the next call to the driver whose name or SQL has a match. */
    private static final class Pause {
        private String pattern = "";
        private Work work = () -> {};

        void before(String pattern, Work work) {
            this.pattern = pattern;
            this.work = work;
        }

        <T> T in(Class<T> type, T target) {
            return JdbcProxyFactory.proxy(type, (self, method, arguments) -> {
                String call = method.getName() + " " + (arguments == null ? "" : arguments[0]);
                if (call.matches(".*(" + pattern + ").*")) {
                    Work once = work;
                    work = () -> {};
                    once.run();
                }
                Object result = JdbcProxyFactory.call(target, method, arguments);
                if (method.getName().equals("createStatement") && result instanceof Statement statement) {
                    return in(Statement.class, statement);
                }
                return result instanceof Connection connection ? in(Connection.class, connection) : result;
            });
        }
    }

    /** The server ends the sessions of the previous test in the background. */
    @BeforeEach
    final void awaitNoLocks() throws SQLException {
        awaitZero(countAdvisoryLocks());
    }

    private DataSource process(Pause pause) {
        return FencedDataSource.over(pause.in(DataSource.class, database().source(severalStatements())));
    }

    private long number(String query) throws SQLException {
        try (Connection connection = plain.getConnection()) {
            return number(connection, query);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"commit()", "setAutoCommit(true)", "COMMIT", "one text"})
    final void aLaterHolderWaitsForAnInnerCommitWhoseOuterTransactionIsLost(String how) throws Exception {
        Pause pause = new Pause();
        DataSource source = process(pause);
        Lease old = client.lock("a").acquire();
        List<CompletableFuture<Void>> later = new ArrayList<>();
        try (Connection outer = begin(source);
                Connection inner = begin(source)) {
            CurrentLeases.run(old, lease -> {
                run(outer, READ);
                if (!how.equals("one text")) {
                    run(inner, INSERT);
                }
                pause.before("^commit|setAutoCommit true|COMMIT", () -> {
                    kill(outer);
                    later.add(laterHolder(old, other -> AccountDatabase.write(other, (int) number(other, SUM))));
                    await().until(() -> later.get(0).isDone() || number(countWaiters()) != 0);
                });
                switch (how) {
                    case "commit()" -> inner.commit();
                    case "setAutoCommit(true)" -> inner.setAutoCommit(true);
                    case "one text" -> run(inner, INSERT + "; COMMIT");
                    default -> run(inner, how);
                }
            });
            outer.abort(Runnable::run); // Closing a lost connection fails with the driver of MySQL.
            later.get(0).join();
            assertThat(number(countAdvisoryLocks())).isZero();
        }
        assertThat(balance()).as("the sum that the later holder has read").isEqualTo(107);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    final void anInnerCommitIsRefusedIfTheOuterTransactionIsLostJustBeforeTheGate(boolean overtaken) throws Exception {
        Pause pause = new Pause();
        DataSource source = process(pause);
        Lease old = client.lock("a").acquire();
        try (Connection outer = begin(source);
                Connection inner = begin(source)) {
            CurrentLeases.run(old, lease -> {
                run(outer, READ);
                run(inner, INSERT);
            });
            pause.before("GET_LOCK|pg_try_advisory", () -> {
                kill(outer);
                if (overtaken) {
                    laterHolderWrites(old);
                }
            });
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThatThrownBy(inner::commit)
                        .isInstanceOf(overtaken ? StaleTokenException.class : SQLTransactionRollbackException.class)
                        .hasMessageStartingWith("refused: ");
            }
            inner.rollback();
            assertThat(number(countAdvisoryLocks())).isZero();
        }
        assertThat(number("SELECT count(*) FROM account")).isEqualTo(1);
    }

    @Test
    final void theWaitForAnInnerCommitEndsWithTheLockTimeout() throws Exception {
        Pause pause = new Pause();
        DataSource source = process(pause);
        Lease old = client.lock("a").acquire();
        try (Connection outer = begin(source);
                Connection inner = begin(source);
                Connection other = begin(process())) {
            run(other, shortLockTimeout());
            other.commit();
            CurrentLeases.run(old, lease -> {
                run(outer, READ);
                run(inner, INSERT);
            });
            try (Lease next = next(old)) {
                pause.before("^commit", () -> {
                    kill(outer);
                    CurrentLeases.run(next, lease -> run(other, "!" + WRITE));
                    other.rollback();
                });
                inner.commit();
                outer.abort(Runnable::run);
                CurrentLeases.run(next, lease -> AccountDatabase.write(other, (int) number(other, SUM)));
                other.commit();
            }
            assertThat(number(countAdvisoryLocks())).isZero();
        }
        assertThat(balance()).isEqualTo(107);
    }

    @Test
    final void aHolderDoesNotWaitForItsOwnInnerTransaction_afterATextThatOnlySeemsToCommit() throws Exception {
        DataSource source = process();
        try (Connection outer = begin(source);
                Connection inner = begin(source)) {
            under("a", () -> {
                run(outer, READ);
                run(inner, INSERT, "SELECT 'a; COMMIT; b'");
                on(source).write(1);
                outer.commit();
                run(outer, WRITE);
                outer.commit();
                inner.commit();
            });
            assertThat(number(countAdvisoryLocks())).isZero();
        }
        assertThat(number(SUM)).isEqualTo(114);
    }

    @Test
    final void aClaimThatTimedOutIsRepeated() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection first = begin(process());
                Connection second = begin(process())) {
            run(second, shortLockTimeout());
            CurrentLeases.run(old, lease -> run(first, READ));
            Lease next = next(old);
            CurrentLeases.run(next, lease -> run(second, "SAVEPOINT a", "!" + WRITE, "ROLLBACK TO a"));
            first.commit();
            laterHolderWrites(next);
            assertThatThrownBy(() -> CurrentLeases.run(next, lease -> run(second, WRITE)))
                    .isInstanceOf(StaleTokenException.class);
        }
        assertThat(balance()).isEqualTo(150);
    }

    /** PostgreSQL drops the claim at this timeout, MariaDB and MySQL keep it. */
    @Test
    final void afterALockTimeoutOfItsWork_aHolderCannotOverwriteALaterOne() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(process())) {
            try (Connection blocker = begin(plain)) {
                run(blocker, READ + " FOR UPDATE");
                run(connection, shortLockTimeout());
                CurrentLeases.run(old, lease -> run(connection, "SAVEPOINT a", READ, "!" + WRITE));
                blocker.rollback();
            }
            CompletableFuture<Void> later = laterHolder(old, other -> AccountDatabase.write(other, 150));
            if (FenceTable.isPostgres(connection)) {
                later.join();
                assertThatThrownBy(() -> CurrentLeases.run(old, lease -> run(connection, "ROLLBACK TO a", WRITE)))
                        .isInstanceOf(StaleTokenException.class);
            } else {
                awaitZero("SELECT count(*) = 0 FROM information_schema.processlist"
                        + " WHERE info LIKE 'INSERT INTO claviger_fence%'");
                CurrentLeases.run(old, lease -> run(connection, WRITE));
                connection.commit();
                later.join();
            }
        }
        assertThat(balance()).isEqualTo(150);
    }
}
