package io.claviger.fence;

import static io.claviger.fence.DroppedClaimsContract.READ;
import static io.claviger.fence.DroppedClaimsContract.WRITE;
import static io.claviger.fence.DroppedClaimsContract.begin;
import static io.claviger.fence.DroppedClaimsContract.number;
import static io.claviger.fence.DroppedClaimsContract.run;
import static io.claviger.fence.FencedDataSourceContract.execute;
import static io.claviger.fence.FencedDataSourceContract.on;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import io.claviger.LockClient;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests holders on a standby of PostgreSQL that is promoted. */
@Tag("full")
class PostgresStandbyE2eTest {
    private final LockClient client = LockClient.connect("local:");
    private AccountDatabase standby;
    private Lease old;

    @BeforeEach
    void startStandby() throws Exception {
        AccountDatabase primary = AccountDatabase.fresh("postgresql");
        execute(primary.source(""), "CREATE TABLE claviger_fence (name text PRIMARY KEY, token bigint NOT NULL)");
        standby = primary.startReplica("standby");
        old = client.lock("a").acquire();
    }

    @AfterEach
    void closeClient() {
        client.close();
    }

    private void laterHolderWrites() throws Exception {
        old.close();
        client.runLocked(
                "a", lease -> on(FencedDataSource.over(standby.source(""))).write(150));
    }

    @Test
    void aTransactionThatBeganOnAStandbyOnlyReads() throws Exception {
        try (Connection connection = begin(FencedDataSource.over(standby.source("")))) {
            CurrentLeases.run(old, lease -> run(connection, READ));
            standby.promote();
            laterHolderWrites();
            CurrentLeases.run(old, lease -> {
                assertThat(number(connection, READ)).isEqualTo(150);
                assertThatThrownBy(() -> run(connection, WRITE)).hasMessageContaining("read-only transaction");
                connection.rollback();
                assertThatThrownBy(() -> run(connection, WRITE)).isInstanceOf(StaleTokenException.class);
            });
        }
    }

    @Test
    void aPromotionRightAfterARefusedClaimLeavesNoTransactionUnguarded() throws Exception {
        AtomicInteger rollbacks = new AtomicInteger();
        Connection driver = standby.source("").getConnection();
        Connection promoting = JdbcProxyFactory.proxy(Connection.class, (self, method, arguments) -> {
            // The first rollback follows the attempt to commit the token, and the second one the claim.
            if (method.getName().equals("rollback") && rollbacks.incrementAndGet() == 2) {
                standby.promote();
            }
            return JdbcProxyFactory.call(driver, method, arguments);
        });
        DataSource source = JdbcProxyFactory.proxy(DataSource.class, (self, method, arguments) -> promoting);
        try (Connection connection = begin(FencedDataSource.over(source))) {
            CurrentLeases.run(old, lease -> run(connection, WRITE));
            assertThatThrownBy(() -> execute(
                            standby.source(""), "SET lock_timeout = 1; INSERT INTO claviger_fence VALUES ('a', 1)"))
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("lock timeout");
            connection.commit();
        }
        assertThat(on(standby.source("")).read()).isEqualTo(107);
    }
}
