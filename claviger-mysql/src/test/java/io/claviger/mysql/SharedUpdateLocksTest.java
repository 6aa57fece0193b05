package io.claviger.mysql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.fixtures.TestMySql;
import io.claviger.mysql.MySqlErrorClassifier.ConflictException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the row locks of a shared update. They differ between servers and levels of isolation. */
class SharedUpdateLocksTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @Test
    void M10_anUpdateLocksAllItsRowsBeforeItWritesOne_andNoOtherRow() throws Exception {
        check(TestMySql.shared());
    }

    @Tag("full")
    @Tag("release")
    @ParameterizedTest
    @ValueSource(strings = {"mysql", "mysql-8", "galera"})
    void M10_theSameOnOtherServers(String kind) throws Exception {
        try (TestMySql server = kind.equals("mysql-8") ? TestMySql.startMySql8() : TestMySql.start(kind, Map.of())) {
            check(server);
        }
    }

    private static void check(TestMySql server) throws Exception {
        for (String isolation : List.of("TRANSACTION_READ_COMMITTED", "TRANSACTION_REPEATABLE_READ")) {
            String database = server.newDatabase(MySqlSchema.sql());
            server.sql(
                    database,
                    "INSERT INTO claviger (id, stamp, version) VALUES ('a', 1, 1), ('b', 1, 1), ('c', 1, 1), ('d', 1, 1)");
            String url = server.jdbcUrl("mysql", database);
            try (HikariDataSource pool =
                            VirtualDatabase.pool(url, config -> config.setTransactionIsolation(isolation));
                    MySqlConnection connection = open(pool);
                    Connection rival = DriverManager.getConnection(url);
                    Statement ofRival = rival.createStatement()) {
                RowTable table =
                        new RowTable(connection, ServerInspection.of(connection).location(database), new TableAge());
                rival.setAutoCommit(false);
                ofRival.execute("UPDATE claviger SET stamp = 2 WHERE id = 'b'");
                table.writeAll(changes(table, "a", "c", "d"));
                rival.rollback();

                List<RowChange> changes = changes(table, "a", "b", "c");
                ofRival.execute("UPDATE claviger SET stamp = 2 WHERE id = 'b'");
                FutureTask<Boolean> write = new FutureTask<>(() -> {
                    table.writeAll(changes);
                    return true;
                });
                StatementRunner.THREADS.execute(write);
                await().until(() -> server.sql(database, "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'")
                        .strip()
                        .endsWith("1"));
                rival.commit();

                assertThat(write)
                        .as(isolation)
                        .failsWithin(PATIENCE)
                        .withThrowableThat()
                        .withCauseInstanceOf(ConflictException.class);
                assertThat(table.read(changes.get(0).seen().id()).stamp())
                        .isEqualTo(changes.get(0).seen().stamp());
            }
        }
    }

    private static MySqlConnection open(HikariDataSource pool) throws SQLException {
        ConnectionSource source = new ConnectionSource.Borrowed(pool);
        return MySqlConnection.open(
                source,
                new MySqlSettings(
                        source,
                        Duration.ofMinutes(5),
                        PATIENCE,
                        /* failFast= */ false,
                        Sharing.ALWAYS,
                        "test",
                        Runnable::run));
    }

    private static List<RowChange> changes(RowTable table, String... ids) throws SQLException {
        return table
                .readAll(Stream.of(ids)
                        .map(id -> id.getBytes(StandardCharsets.UTF_8))
                        .toList())
                .values()
                .stream()
                .sorted(Comparator.comparing(Row::id, Arrays::compare))
                .map(row -> new RowChange(
                        row, RowTable.Write.of(row.nextVersion(), null, Row.NEVER), Optional.empty(), failed -> {}))
                .toList();
    }
}
