package io.claviger.lab.receipts;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.fence.Receipts;
import io.claviger.fence.internal.ReceiptTable;
import io.claviger.once.Once;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Charges invoices, with or without receipts. Its table has no unique key, so a second charge shows. Thread-safe. */
final class InvoiceShop implements AutoCloseable {
    private final HikariDataSource pool = new HikariDataSource();
    private final boolean hasReceipts;

    InvoiceShop(String url, int connections, boolean hasReceipts) {
        this.hasReceipts = hasReceipts;
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(connections);
    }

    void createTables() throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE charge (invoice varchar(40), payment varchar(40))");
            statement.execute("CREATE INDEX charge_invoice ON charge (invoice)");
            for (String definition : ReceiptTable.definition(connection)) {
                statement.execute(definition);
            }
        }
    }

    /** Charges the invoice that is the job's key, and returns the payment of the call that has done so. */
    Optional<String> charge(Once job, String payment) throws SQLException, InterruptedException {
        if (hasReceipts) {
            return Receipts.in(pool).call(job, (attempt, connection) -> insert(connection, job.key(), payment));
        }
        return job.call(attempt -> {
            try (Connection connection = pool.getConnection()) {
                connection.setAutoCommit(false);
                insert(connection, job.key(), payment);
                connection.commit();
                return payment;
            }
        });
    }

    List<String> payments(String invoice) throws SQLException {
        try (Connection connection = pool.getConnection();
                PreparedStatement read = connection.prepareStatement("SELECT payment FROM charge WHERE invoice = ?")) {
            read.setString(1, invoice);
            List<String> payments = new ArrayList<>();
            try (ResultSet rows = read.executeQuery()) {
                while (rows.next()) {
                    payments.add(rows.getString(1));
                }
            }
            return payments;
        }
    }

    private static String insert(Connection connection, String invoice, String payment) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO charge VALUES (?, ?)")) {
            insert.setString(1, invoice);
            insert.setString(2, payment);
            insert.executeUpdate();
            return payment;
        }
    }

    @Override
    public void close() {
        pool.close();
    }
}
