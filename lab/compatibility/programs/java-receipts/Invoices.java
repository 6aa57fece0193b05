package invoices;

import io.claviger.LockClient;
import io.claviger.fence.Receipts;
import io.claviger.once.Once;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.h2.jdbcx.JdbcDataSource;

/** A checked exception undoes the work. A receipt wins over again(), and stays until it is deleted. */
public class Invoices {
    public static void main(String[] args) throws SQLException, InterruptedException {
        var database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:shop");
        try (Connection admin = database.getConnection();
                var sql = admin.createStatement();
                LockClient client = LockClient.connect(System.getenv("CLAVIGER_URL") + "?connect-timeout=60s&session-ttl=10m")) {
            sql.execute("CREATE TABLE charge (invoice int)");
            sql.execute("CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL,"
                    + " result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)");
            Receipts receipts = Receipts.in(database);
            Once job = client.once("java-invoice/7", "7");
            try {
                receipts.run(job, (attempt, connection) -> {
                    throw new IOException(charge(connection));
                });
            } catch (IOException failure) {
                System.out.println("failed after: " + failure.getMessage());
            }
            Receipts.Call<RuntimeException> work = (attempt, connection) -> charge(connection);
            System.out.println("next attempt: " + receipts.call(job, work));
            System.out.println("trimmed: " + receipts.trim(Duration.ofDays(90)));
            System.out.println("again: " + receipts.call(job.again(), work));
            sql.execute("DELETE FROM claviger_receipt WHERE job = 'java-invoice/7' AND run_key = '7'");
            System.out.println("again, without the receipt: " + receipts.call(job.again(), work));
        }
    }

    static String charge(Connection connection) throws SQLException {
        try (var sql = connection.createStatement()) {
            sql.execute("INSERT INTO charge VALUES (7)");
            var count = sql.executeQuery("SELECT count(*) FROM charge");
            count.next();
            return "charge " + count.getInt(1);
        }
    }
}
