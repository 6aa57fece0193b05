package io.claviger.fence;

import com.mysql.cj.jdbc.MysqlDataSource;
import io.claviger.fixtures.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Assumptions;
import org.mariadb.jdbc.MariaDbDataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A database server of its own, with an account whose balance is 100. Without the server's programs, tests are skipped. */
final class AccountDatabase implements AutoCloseable {
    private static final String SCRIPT = Path.of(System.getProperty("claviger.root", ".."), "lab", "database")
            .toString();
    private static final int PROGRAMS_ARE_MISSING = 3;

    private final Path folder;
    private final String url;

    AccountDatabase(String kind) {
        try {
            // Not below the build's folder: PostgreSQL may run as another user.
            folder = Files.createTempDirectory("claviger-" + kind);
            url = run("start", kind, folder.toString());
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        try (Connection connection = source("").getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE account (id int PRIMARY KEY, balance int)");
            statement.execute("INSERT INTO account VALUES (1, 100)");
        } catch (SQLException failed) {
            close();
            throw new IllegalStateException(failed);
        }
    }

    /** Returns a data source of the driver itself, without a guard and without a pool. */
    DataSource source(String options) {
        try {
            if (url.startsWith("jdbc:mariadb:")) {
                return new MariaDbDataSource(url + options);
            }
            if (url.startsWith("jdbc:mysql:")) {
                MysqlDataSource source = new MysqlDataSource();
                source.setUrl(url + options);
                return source;
            }
            PGSimpleDataSource source = new PGSimpleDataSource();
            source.setURL(url + options);
            return source;
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }

    static int balance(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT balance FROM account WHERE id = 1")) {
            row.next();
            return row.getInt(1);
        }
    }

    static void write(Connection connection, int balance) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate("UPDATE account SET balance = " + balance + " WHERE id = 1");
        }
    }

    @Override
    public void close() {
        try {
            run("stop", folder.toString());
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static String run(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(SCRIPT));
        command.addAll(List.of(arguments));
        // The server inherits standard error, so this waits for the end of standard output only.
        Program.Result script = Program.of(command).inheritErr().run();
        int status = script.status();
        Assumptions.assumeTrue(status != PROGRAMS_ARE_MISSING, "skipped: no " + String.join(" ", arguments));
        if (status != 0) {
            throw new IOException(command + " ended with " + status);
        }
        return script.out().strip();
    }
}
