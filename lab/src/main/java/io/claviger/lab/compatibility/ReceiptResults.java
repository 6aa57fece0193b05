package io.claviger.lab.compatibility;

import io.claviger.LockClient;
import io.claviger.fence.Receipts;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Runs jobs with receipts. The arguments are a JDBC URL, and the name, the key and the text of each job. The jobs' records
 * are in memory, so only a receipt can tell of an earlier success.
 */
public final class ReceiptResults {
    private static final String NO_RESULT = "-";

    private ReceiptResults() {}

    /** Prints a line for each job: its text, or the result in its receipt. */
    public static void main(String[] args) throws SQLException, InterruptedException, ReflectiveOperationException {
        Receipts receipts = Receipts.in(dataSource(args[0]));
        try (LockClient client = LockClient.connect("local:")) {
            for (int i = 1; i < args.length; i += 3) {
                String text = args[i + 2].equals(NO_RESULT) ? null : args[i + 2];
                var result = receipts.call(client.once(args[i], args[i + 1]), (attempt, connection) -> text);
                System.out.println(result.orElse(NO_RESULT));
            }
        }
    }

    private static DataSource dataSource(String url) throws ReflectiveOperationException {
        if (url.startsWith("jdbc:mariadb:")) {
            // The laboratory has this driver only at run time.
            return Class.forName("org.mariadb.jdbc.MariaDbDataSource")
                    .asSubclass(DataSource.class)
                    .getConstructor(String.class)
                    .newInstance(url);
        }
        PGSimpleDataSource postgresql = new PGSimpleDataSource();
        postgresql.setUrl(url);
        return postgresql;
    }
}
