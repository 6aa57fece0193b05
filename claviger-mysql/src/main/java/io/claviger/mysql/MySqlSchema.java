package io.claviger.mysql;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

/**
 * The SQL that creates Claviger's two tables in a MySQL or MariaDB database. Running it again changes nothing. Clients never
 * create tables themselves. They need the rights {@code SELECT}, {@code INSERT}, {@code UPDATE} and {@code DELETE} on both.
 */
public final class MySqlSchema {
    /** The format of the tables that this client reads and writes. It refuses tables of a newer format. */
    public static final int VERSION = 1;

    private MySqlSchema() {}

    /** Returns the SQL as a script, for the program {@code mysql} or a migration tool. */
    public static String sql() {
        try (InputStream in = Objects.requireNonNull(MySqlSchema.class.getResourceAsStream("schema.sql"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the statements of {@link #sql()}, for {@link java.sql.Statement#execute(String)}, which takes one at a time. */
    public static List<String> statements() {
        return List.of(sql().strip().split(";\\s*"));
    }

    /**
     * Returns the statement that makes a restored database safe. Run it before clients can connect. They then grant nothing
     * until the holders of the locks that the backup lacks have stopped. Commit it, unless the server does.
     */
    public static String pauseSql() {
        return "UPDATE claviger_control SET server_id = NULL WHERE id = 1";
    }
}
