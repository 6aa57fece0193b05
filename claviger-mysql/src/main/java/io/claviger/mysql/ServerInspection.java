package io.claviger.mysql;

import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.wire.ProtocolTexts;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The settings of a server that matter for the safety of locks. Its methods use the connection that it has inspected. */
record ServerInspection(MySqlConnection connection, Map<String, String> variables) {
    private static final Pattern DATABASE_IN_URL = Pattern.compile("[^/]*//[^/?]*/([^?;]+)");

    /** Reads the variables of the server, and refuses another product. */
    static ServerInspection of(MySqlConnection connection) throws SQLException {
        String product = connection.jdbc().getMetaData().getDatabaseProductName();
        if (!product.equals("MySQL") && !product.equals("MariaDB")) {
            throw new MySqlErrorClassifier.ClassifiedSqlException(
                    ConnectFailure.NOT_MYSQL,
                    "the database is " + product + ", but claviger-mysql needs MySQL or MariaDB. Use such a database,"
                            + " or another backend");
        }
        Map<String, String> variables = new HashMap<>();
        connection
                .query(
                        "SHOW VARIABLES WHERE Variable_name IN ('version', 'log_bin',"
                                + " 'binlog_format', 'wsrep_on', 'wsrep_sync_wait', 'tx_isolation',"
                                + " 'transaction_isolation')",
                        row -> Map.entry(row.getString(1), row.getString(2)))
                .forEach(entry -> variables.put(entry.getKey(), entry.getValue()));
        return new ServerInspection(connection, variables);
    }

    /**
     * Returns the database for the locks. That of the URL comes first, because the application may have switched a pooled
     * connection to a tenant's. If that has no tables, the pool chooses another one for all its connections.
     */
    String database(ConnectionSource source) throws SQLException {
        Optional<String> current = connection
                .query("SELECT DATABASE()", row -> Optional.ofNullable(row.getString(1)))
                .get(0);
        Matcher url = DATABASE_IN_URL.matcher(
                String.valueOf(connection.jdbc().getMetaData().getURL()));
        if (!source.setsCatalog()
                && url.lookingAt()
                && !current.equals(Optional.of(url.group(1)))
                && hasTables(url.group(1))) {
            return url.group(1);
        }
        return current.orElseThrow(() -> new SQLException("No database selected", "3D000", 1046));
    }

    private boolean hasTables(String database) throws SQLException {
        try {
            return !connection
                    .query("SELECT id FROM " + Location.table(database) + "_control", row -> row.getLong(1))
                    .isEmpty();
        } catch (SQLException failed) {
            if (MySqlErrorClassifier.isRefusal(failed)) {
                return false;
            }
            throw failed;
        }
    }

    Location location(String database) {
        return new Location(
                database,
                isMariaDb(),
                is("wsrep_on", "ON"),
                variables.containsKey("transaction_isolation") ? "transaction_isolation" : "tx_isolation");
    }

    private boolean isMariaDb() {
        return variables.getOrDefault("version", "").contains("MariaDB");
    }

    /** Returns the product and the versions, such as {@code MariaDB 10.11.6, schema 1}. */
    String version() {
        return ProtocolTexts.databaseVersion(product(), number(), MySqlSchema.VERSION);
    }

    private String product() {
        return isMariaDb() ? "MariaDB" : "MySQL";
    }

    private String number() {
        return variables.getOrDefault("version", "").split("-", 2)[0];
    }

    /** Refuses a server on which a lock could get two holders, or a record the wrong content. */
    void requireSafe(String database) throws SQLException {
        List<String> problems = new ArrayList<>();
        // MySQL 5.7.20 has stored wrong values in the update of two tables.
        String oldest = isMariaDb() ? "10.6" : "8.0.1";
        if (Arrays.compare(parts(number()), parts(oldest)) < 0) {
            problems.add("Claviger needs " + product() + " " + oldest + " or newer, but the server has " + number()
                    + ". Upgrade it, or use a Claviger server");
        }
        for (String table : tablesWithoutInnoDb(database)) {
            problems.add("The table " + table + " does not use InnoDB, so a crash can lose grants. Run: ALTER TABLE "
                    + table + " ENGINE=InnoDB");
        }
        if (is("log_bin", "ON") && is("binlog_format", "STATEMENT")) {
            problems.add("The database replicates statements, so a replica gets other locks and records than the"
                    + " primary has. Set binlog_format = ROW");
        }
        if (is("wsrep_on", "ON") && !isMariaDb() && is("wsrep_sync_wait", "0")) {
            problems.add("A node of this cluster may return outdated records. Set wsrep_sync_wait = 1");
        }
        if (!problems.isEmpty()) {
            throw new MySqlErrorClassifier.ClassifiedSqlException(
                    ConnectFailure.UNSUPPORTED_OPTION, String.join(". ", problems));
        }
    }

    private List<String> tablesWithoutInnoDb(String database) {
        try {
            return connection.query(
                    "SELECT table_name FROM information_schema.tables WHERE table_schema = ?"
                            + " AND table_name IN ('claviger', 'claviger_control') AND engine <> 'InnoDB'",
                    row -> row.getString(1),
                    database);
        } catch (SQLException refused) {
            // A proxy may refuse this query although locks work.
            return List.of();
        }
    }

    private static int[] parts(String version) {
        return Pattern.compile("\\d{1,9}")
                .matcher(version)
                .results()
                .mapToInt(part -> Integer.parseInt(part.group()))
                .toArray();
    }

    Duration uptime() throws SQLException {
        return connection.query("SHOW GLOBAL STATUS LIKE 'Uptime'", row -> Duration.ofSeconds(row.getLong(2))).stream()
                .findFirst()
                .orElse(Duration.ZERO);
    }

    private boolean is(String variable, String value) {
        return value.equals(variables.get(variable));
    }

    /** Returns the settings of a Galera cluster that should change, each with its remedy. */
    List<String> warnings(ControlRow control) {
        if (is("wsrep_on", "ON") && !control.isSynchronous()) {
            return List.of("The database is a Galera cluster, but the locks pause whenever a client reaches a node with"
                    + " another server_id. Run: UPDATE claviger_control SET synchronous = TRUE WHERE id = 1; COMMIT");
        }
        return control.isSynchronous() && control.unflushedStart() != 0
                ? List.of(
                        "This node does not flush each commit. If all nodes crash at once, start the pause yourself, as"
                                + " after a restore. Or set innodb_flush_log_at_trx_commit = 1")
                : List.of();
    }
}
