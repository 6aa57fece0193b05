package io.claviger.fence;

import com.mysql.cj.jdbc.MysqlDataSource;
import com.zaxxer.hikari.HikariDataSource;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.Assumptions;
import org.mariadb.jdbc.MariaDbDataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A database server with one account. Without the server's programs, tests are skipped. */
final class AccountDatabase {
    private static final String SCRIPT = Path.of(System.getProperty("claviger.root", ".."), "lab", "database")
            .toString();
    private static final int PROGRAMS_ARE_MISSING = 3;

    private static final Map<String, AccountDatabase> STARTED = new HashMap<>();

    private final String url;
    private final String folder;
    private final Map<Integer, DataSource> pools = new ConcurrentHashMap<>();

    private AccountDatabase(String url, String folder) {
        this.url = url;
        this.folder = folder;
    }

    /** Returns the database of this JVM, with a balance of 100 and without the table of the fence. */
    static synchronized AccountDatabase fresh(String kind) {
        AccountDatabase database = STARTED.computeIfAbsent(kind, absent -> {
            // lab/pit/run starts one server for its many JVMs.
            String running = System.getProperty("claviger.fence." + kind);
            return running != null ? new AccountDatabase(running, "") : start(kind, "");
        });
        try (Connection connection = database.pool(2).getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE IF NOT EXISTS account (id int PRIMARY KEY, balance int)");
            statement.execute("DROP TABLE IF EXISTS claviger_fence");
            statement.execute("DELETE FROM account");
            statement.execute("INSERT INTO account VALUES (1, 100)");
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
        return database;
    }

    /** Starts a server that replicates this one: a {@code standby}, or another node of {@code galera}. */
    AccountDatabase startReplica(String kind) {
        return start(kind, folder);
    }

    void promote() {
        run("", "promote", folder);
    }

    private static AccountDatabase start(String kind, String primary) {
        try {
            // Not below the build's folder: PostgreSQL may run as another user.
            String folder = Files.createTempDirectory("claviger-" + kind).toString();
            String url = run(primary, "start", kind, folder);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> run("", "stop", folder)));
            return new AccountDatabase(url, folder);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Returns the shared pool of this size, without a guard. */
    DataSource pool(int size) {
        return pools.computeIfAbsent(size, absent -> {
            HikariDataSource pool = new HikariDataSource();
            pool.setDataSource(source(""));
            pool.setMaximumPoolSize(size);
            return pool;
        });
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

    /** Returns a data source of MariaDB or MySQL without a guard and without a pool. It does not try to create the database. */
    DataSource as(String user) {
        return new AccountDatabase(url.replace("user=root&createDatabaseIfNotExist=true", "user=" + user), folder)
                .source("&allowMultiQueries=true");
    }

    /** Returns a data source of MariaDB that replays a lost transaction. The driver does so only in a failover mode. */
    DataSource replaying() throws SQLException {
        return new MariaDbDataSource(
                url.replace("jdbc:mariadb:", "jdbc:mariadb:sequential:") + "&transactionReplay=true");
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

    private static String run(String primary, String... arguments) {
        List<String> command = new ArrayList<>(List.of(SCRIPT));
        command.addAll(List.of(arguments));
        // The server inherits standard error, so this waits for the end of standard output only.
        Program.Result script = Program.of(command)
                .environment(Map.of("PRIMARY", primary))
                .inheritErr()
                .run();
        int status = script.status();
        Assumptions.assumeTrue(status != PROGRAMS_ARE_MISSING, "skipped: no " + String.join(" ", arguments));
        if (status != 0) {
            throw new IllegalStateException(command + " ended with " + status);
        }
        return script.out().strip();
    }
}
