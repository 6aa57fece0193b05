package io.claviger.lab.crash;

import static io.claviger.lab.crash.ExternalProgram.run;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** A server of MariaDB or MySQL that {@code lab/database} runs, and that syncs each commit. {@code lab/crash} ends it. */
final class MySqlServer {
    private static final String SCRIPT = "lab/database";
    private static final String CLIENTS = "SELECT id FROM information_schema.processlist WHERE db = 'test'";

    /** The connection has ended by itself, or Galera is committing its statement. */
    private static final Set<Integer> NOT_KILLED = Set.of(1094, 1095);

    private final Path folder;
    private final boolean isMySql;
    private final InetSocketAddress address;

    /**
     * Starts a new server.
     *
     * @param kind {@code mariadb}, {@code mysql} or {@code galera}
     * @param variables for {@code lab/database}, as {@code NAME=VALUE}
     */
    MySqlServer(Path folder, String kind, String... variables) throws IOException, InterruptedException {
        this.folder = folder;
        isMySql = kind.equals("mysql");
        run(Stream.of(List.of("env", "FSYNC=on"), List.of(variables), List.of(SCRIPT, "start", kind, folder.toString()))
                .flatMap(List::stream)
                .toArray(String[]::new));
        int port = Integer.parseInt(Files.readString(folder.resolve("port")).strip());
        address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    InetSocketAddress address() {
        return address;
    }

    /** Returns whether this is MySQL, whose statements for replication differ from MariaDB's. */
    boolean isMySql() {
        return isMySql;
    }

    /** Returns the URL of the database at an address, for this product's own driver. A relay can read its statements. */
    String url(InetSocketAddress at) {
        return (isMySql ? "jdbc:mysql" : "jdbc:mariadb") + "://127.0.0.1:" + at.getPort() + "/test?user=root"
                + (isMySql ? "&sslMode=DISABLED&allowPublicKeyRetrieval=true" : "");
    }

    /** Sends SIGKILL, and returns at once. */
    void kill() throws IOException {
        long pid = Long.parseLong(Files.readString(folder.resolve("pid")).strip());
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
    }

    /** Sends SIGKILL, and waits until the server has ended. */
    void crash() throws IOException, InterruptedException {
        run(SCRIPT, "crash", folder.toString());
    }

    void restart() throws IOException, InterruptedException {
        run(SCRIPT, "restart", folder.toString());
    }

    void dump(Path file) throws IOException, InterruptedException {
        // A client may write a record between the creation of a table and the insertion of its rows.
        run("sh", "-c", client("mariadb-dump") + " --single-transaction --replace test >\"$0\"", file.toString());
    }

    void restore(Path file) throws IOException, InterruptedException {
        run("sh", "-c", client("mariadb") + " test <\"$0\"", file.toString());
    }

    private String client(String program) {
        return program + " --no-defaults -h 127.0.0.1 -u root -P " + address.getPort();
    }

    /** Kills the connection of a client, if possible in the middle of a statement. */
    void killConnection(Random details) throws IOException {
        try (Connection connection = connect()) {
            String order = " ORDER BY command = 'Sleep', RAND(" + details.nextInt(1_000) + ") LIMIT 1";
            for (String id : sql(connection, CLIENTS + order)) {
                sql(connection, "KILL CONNECTION " + id);
            }
        } catch (SQLException failed) {
            if (!NOT_KILLED.contains(failed.getErrorCode())) {
                throw new IOException("the database has not killed a connection: " + failed, failed);
            }
        }
    }

    /** Waits until the statements of disconnected clients have ended. */
    void awaitNoClients() throws IOException, InterruptedException {
        Retrier.PLAIN.await("the end of all connections", () -> sql(CLIENTS).isEmpty());
    }

    /** Opens a connection without a default database. Claviger's tables are in {@code test}. */
    Connection connect() throws SQLException {
        return DriverManager.getConnection(url(address).replace("/test?", "/?"));
    }

    /** Runs statements on a new connection, and returns the first row of the last one. It is empty if there is none. */
    List<String> sql(String... statements) throws IOException {
        try (Connection connection = connect()) {
            List<String> row = List.of();
            for (String statement : statements) {
                row = sql(connection, statement);
            }
            return row;
        } catch (SQLException failed) {
            throw new IOException("the database has not run " + List.of(statements) + ": " + failed, failed);
        }
    }

    /** Like {@link #sql(String...)}, on an open connection. */
    static List<String> sql(Connection connection, String sql) throws SQLException {
        List<String> row = new ArrayList<>();
        try (Statement statement = connection.createStatement()) {
            if (statement.execute(sql)) {
                ResultSet rows = statement.getResultSet();
                int columns = rows.next() ? rows.getMetaData().getColumnCount() : 0;
                for (int column = 1; column <= columns; column++) {
                    row.add(String.valueOf(rows.getString(column)));
                }
            }
        }
        return row;
    }
}
