package io.claviger.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
