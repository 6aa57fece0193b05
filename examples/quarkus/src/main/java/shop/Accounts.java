package shop;

import io.claviger.Lease;
import io.claviger.LockClient;
import jakarta.inject.Singleton;
import jakarta.transaction.Transactional;
import jakarta.transaction.Transactional.TxType;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Changes accounts under their locks. This class is the same in Quarkus and Micronaut. */
@Singleton
public class Accounts {
    private final LockClient client;
    private final DataSource database;

    Accounts(LockClient client, DataSource database) {
        this.client = client;
        this.database = database;
    }

    public void charge(long id, long cents) throws InterruptedException, SQLException {
        client.runLocked("account/" + id, lease -> withdraw(id, cents, lease));
    }

    @Transactional(value = TxType.REQUIRES_NEW, rollbackOn = Throwable.class)
    void withdraw(long id, long cents, Lease lease) throws SQLException {
        update("UPDATE account SET cents = ? WHERE id = ?", balance(id) - cents, id);
        lease.checkpoint(); // Rolls back if the lock is lost.
    }

    @Transactional(rollbackOn = Throwable.class)
    public void report(String run) throws SQLException {
        update("INSERT INTO report SELECT ?, sum(cents) FROM account", run);
    }

    @Transactional
    public long balance(long id) throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement query = connection.prepareStatement("SELECT cents FROM account WHERE id = ?")) {
            query.setLong(1, id);
            try (ResultSet row = query.executeQuery()) {
                if (!row.next()) {
                    throw new SQLException("there is no account " + id);
                }
                return row.getLong(1);
            }
        }
    }

    private void update(String sql, Object... values) throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            statement.executeUpdate();
        }
    }
}
