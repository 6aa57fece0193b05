package io.claviger.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.TestMySql;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the pause after the restart of a server whose binary log can lack commits that InnoDB has flushed. */
@SuppressWarnings("MemberName")
class UnflushedLogTest {
    @Test
    void M3_aRestartPausesUnlessTheBinaryLogIsSyncedAtEachCommit() {
        try (TestMySql server = TestMySql.start("mariadb", Map.of("BINLOG", "on"))) {
            String database =
                    server.newDatabase(MySqlSchema.sql() + "UPDATE claviger_control SET pause_seconds = 3600;");
            MySqlConfig config = MySqlConfig.of(server.url(database) + "?connect-timeout=60s");
            // The times of the table and of the start are rounded down to a second.
            server.sql(database, "DO SLEEP(1); FLUSH LOGS");
            server.control("restart");
            for (int commits : new int[] {0, 2, 1000}) {
                server.sql(database, "SET GLOBAL innodb_flush_log_at_trx_commit = 1, GLOBAL sync_binlog = " + commits);
                assertThat(config.remainingPause())
                        .as("sync_binlog = %d", commits)
                        .isGreaterThan(Duration.ofMinutes(50));
            }
            server.sql(database, "SET GLOBAL sync_binlog = 1");
            assertThat(config.remainingPause()).isZero();
        }
    }
}
