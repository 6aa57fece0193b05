package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.claviger.CurrentLeases;
import io.claviger.Lease;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

class MariaDbE2eTest extends MySqlFamilyContract {
    @Override
    AccountDatabase start() {
        return AccountDatabase.fresh("mariadb");
    }

    @Override
    DataSource readOnly() {
        return FencedDataSource.over(database().source("&assureReadOnly=true"));
    }

    @Override
    DataSource reconnecting() throws SQLException {
        return database().replaying();
    }

    @Override
    int streaming() {
        return 1;
    }

    @Test
    void theTransactionsOfOneHolderDoNotConflictUnderSnapshotIsolation() throws Exception {
        DataSource source = process();
        try (Connection reader = begin(source);
                Connection writer = begin(source)) {
            assumeTrue(
                    number(
                                    reader,
                                    "SELECT count(*) FROM information_schema.global_variables"
                                            + " WHERE variable_name = 'innodb_snapshot_isolation'")
                            == 1,
                    "needs MariaDB 10.11.8");
            run(reader, "SET innodb_snapshot_isolation = ON");
            client.runLocked("a", lease -> {
                run(writer, WRITE);
                run(reader, READ);
                writer.commit();
                reader.commit();
            });
        }
        assertThat(balance()).isEqualTo(107);
    }

    @Test
    void aTransactionThatTheDriverHasReplayedIsCheckedAtItsCommit() throws Exception {
        Lease old = client.lock("a").acquire();
        try (Connection connection = begin(FencedDataSource.over(reconnecting()))) {
            CurrentLeases.run(old, lease -> run(connection, WRITE));
            kill(connection);
            laterHolderWrites(old);
            assertThat(number(connection, READ)).as("the replayed write").isEqualTo(107);
            assertThatThrownBy(connection::commit).isInstanceOf(StaleTokenException.class);
        }
        assertThat(balance()).isEqualTo(150);
    }
}
