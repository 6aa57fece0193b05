package io.claviger.examples;

import io.claviger.LockClient;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import javax.sql.DataSource;

/** The example of {@code docs/java.md} for a transaction under a lock. */
final class TransactionExample {
    private TransactionExample() {}

    static void deposit(LockClient client, DataSource database, int amount) throws InterruptedException, SQLException {
        client.runLocked("account/1", lease -> {
            try (Connection connection = database.getConnection()) {
                connection.setAutoCommit(false);
                write(connection, read(connection) + amount);
                connection.commit();
            }
        });
    }

    static int read(Connection connection) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement("SELECT balance FROM account WHERE id = 1");
                ResultSet row = query.executeQuery()) {
            row.next();
            return row.getInt(1);
        }
    }

    private static void write(Connection connection, int balance) throws SQLException {
        try (PreparedStatement update = connection.prepareStatement("UPDATE account SET balance = ? WHERE id = 1")) {
            update.setInt(1, balance);
            update.executeUpdate();
        }
    }
}
