package io.claviger.fence;

import static io.claviger.fence.DroppedClaimsContract.READ;
import static io.claviger.fence.DroppedClaimsContract.begin;
import static io.claviger.fence.DroppedClaimsContract.number;
import static io.claviger.fence.DroppedClaimsContract.run;
import static io.claviger.fence.DroppedClaimsContract.sql;
import static io.claviger.fence.FencedDataSourceContract.execute;
import static io.claviger.fence.FencedDataSourceContract.on;
import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fence.DroppedClaimsContract.Use;
import io.claviger.fence.FencedDataSourceContract.Work;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests holders on two nodes of Galera, of which one is late in applying the writes of the other. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GaleraE2eTest {
    private static final String PAY = "INSERT INTO account VALUES (2, 0)";
    private static final String SENT_COMMITS =
            "SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'wsrep_replicated'";

    private final LockClient client = LockClient.connect("local:");
    private DataSource lagging;
    private DataSource current;

    @BeforeAll
    void startNodes() throws SQLException {
        AccountDatabase first = AccountDatabase.fresh("galera");
        lagging = first.as("root");
        try (Connection connection = lagging.getConnection()) {
            run(
                    connection,
                    "CREATE TABLE claviger_fence (name varbinary(700) PRIMARY KEY, token bigint NOT NULL)",
                    "CREATE TABLE delay (id serial)");
            current = first.startReplica("galera").as("root");
            await("the second node").ignoreExceptions().until(() -> accounts(current) == 1);
            // Only this node has the trigger. It holds up replication for as long as a variable, otherwise unused, is
            // 1.
            run(
                    connection,
                    "SET wsrep_on = OFF",
                    "SET GLOBAL slave_run_triggers_for_rbr = YES",
                    "CREATE TRIGGER delay BEFORE INSERT ON delay FOR EACH ROW"
                            + " WHILE @@global.slow_launch_time = 1 DO DO SLEEP(0.01); END WHILE");
        }
    }

    @AfterAll
    void closeClient() {
        client.close();
    }

    @BeforeEach
    void reset() throws SQLException {
        assertThat(accounts(lagging)).isPositive();
        execute(lagging, "DELETE FROM account WHERE id <> 1");
        assertThat(accounts(current)).isEqualTo(1);
    }

    private static long accounts(DataSource node) throws SQLException {
        try (Connection connection = node.getConnection()) {
            run(connection, "SET wsrep_sync_wait = 1");
            return number(connection, "SELECT count(*) FROM account");
        }
    }

    private void fallBehind() throws SQLException {
        execute(lagging, "SET GLOBAL slow_launch_time = 1");
        execute(current, "INSERT INTO delay VALUES ()");
    }

    @AfterEach
    void catchUp() throws SQLException {
        execute(lagging, "SET GLOBAL slow_launch_time = 2");
    }

    /** Runs work on the lagging node, which catches up only when that work commits. Returns the code of its error, or 0. */
    private int whileBehind(Lease lease, Work work) throws Exception {
        FutureTask<Integer> task = new FutureTask<>(() -> {
            try {
                CurrentLeases.run(lease, held -> work.run());
                return 0;
            } catch (SQLException failed) {
                return failed.getErrorCode();
            }
        });
        try (Connection other = lagging.getConnection()) {
            long sent = number(other, SENT_COMMITS);
            new Thread(task).start();
            await("the commit").until(() -> task.isDone() || number(other, SENT_COMMITS) > sent);
        }
        catchUp();
        return task.get();
    }

    Stream<Named<Use>> payments() {
        return Stream.of(
                sql(READ, PAY),
                sql(PAY + "; COMMIT"),
                sql("SAVEPOINT a", READ, "ROLLBACK TO a", PAY),
                sql(READ + "; ROLLBACK; " + PAY));
    }

    @ParameterizedTest
    @MethodSource("payments")
    void anEarlierHolderCannotCommitOnANodeThatLacksTheLaterToken(Use payment) throws Exception {
        DataSource source = FencedDataSource.over(lagging);
        Lease old = client.lock("a").acquire();
        CurrentLeases.run(old, lease -> on(source).write(107));
        old.close();
        assertThat(accounts(current)).isEqualTo(1);
        fallBehind();
        client.runLocked("a", lease -> on(FencedDataSource.over(current)).write(150));

        int error = whileBehind(old, () -> {
            try (Connection connection = begin(source)) {
                payment.on(connection);
                connection.commit();
            }
        });

        assertThat(accounts(lagging)).isEqualTo(1);
        assertThat(error).isEqualTo(1213);
    }

    @Test
    void aLaterHolderOnALaggingNodeReadsTheWriteOfTheEarlierOne() throws Exception {
        Lease old = client.lock("a").acquire();
        DataSource earlier = FencedDataSource.over(current);
        CurrentLeases.run(old, lease -> on(earlier).write(100));
        assertThat(accounts(lagging)).isEqualTo(1);
        fallBehind();
        CurrentLeases.run(old, lease -> on(earlier).write(107));
        old.close();

        try (Lease next = client.lock("a").acquire()) {
            DataSource later = FencedDataSource.over(lagging);
            assertThat(whileBehind(next, () -> assertThat(on(later).read()).isEqualTo(107)))
                    .isZero();
        }
    }

    @Test
    void anInnerTransactionWorks() throws Exception {
        DataSource source = FencedDataSource.over(lagging);
        try (Connection outer = begin(source);
                Connection inner = begin(source)) {
            client.runLocked("a", lease -> {
                run(outer, READ);
                run(inner, PAY, "COMMIT", READ, "COMMIT");
                outer.commit();
            });
        }
        assertThat(accounts(current)).isEqualTo(2);
    }

    @Test
    void transactionsWorkAtAnyDepth() throws Exception {
        DataSource source = FencedDataSource.over(lagging);
        try (Connection outer = begin(source);
                Connection middle = begin(source);
                Connection inner = begin(source)) {
            client.runLocked("a", lease -> {
                run(outer, READ);
                run(middle, READ, PAY);
                run(inner, "INSERT INTO account VALUES (3, 0)", "COMMIT");
                middle.commit();
                outer.commit();
            });
        }
        assertThat(accounts(current)).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInnerTransactionCannotCommitOnANodeThatLacksTheLaterToken(boolean laterHasBegun) throws Exception {
        DataSource source = FencedDataSource.over(lagging);
        Lease old = client.lock("a").acquire();
        CurrentLeases.run(old, lease -> on(source).write(107));
        old.close();
        assertThat(accounts(current)).isEqualTo(1);
        fallBehind();
        try (Connection later = begin(FencedDataSource.over(current))) {
            if (laterHasBegun) {
                run(later, READ);
            }
            client.runLocked("a", lease -> run(later, READ, "COMMIT"));
        }

        int error = whileBehind(old, () -> {
            try (Connection outer = begin(source);
                    Connection inner = begin(source)) {
                run(outer, READ);
                run(inner, PAY);
                inner.commit();
            }
        });

        assertThat(accounts(lagging)).isEqualTo(1);
        assertThat(error).isEqualTo(1213);
    }

    @Test
    void anInnerCommitIsRefusedIfTheOuterTransactionHasBegunBeforeTheLock() throws Exception {
        DataSource source = FencedDataSource.over(lagging);
        try (Connection outer = begin(source);
                Connection inner = begin(source)) {
            run(outer, READ);
            client.runLocked("a", lease -> {
                run(outer, READ);
                run(inner, PAY);
                assertThatThrownBy(inner::commit).hasMessageContaining("Take the lock before you begin");
            });
        }
        assertThat(accounts(current)).isEqualTo(1);
    }
}
