package io.claviger.postgresql;

import io.claviger.internal.text.StrayCharacters;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The SQL that installs Claviger's tables and functions in a database. It is one statement, for {@code psql}, a migration tool or
 * {@link java.sql.Statement#execute(String)}. It needs no superuser and no extension. It also upgrades an older version, and
 * adds what a restore has left out. Otherwise, running it again changes nothing.
 */
public final class PostgresSchema {
    /** The default name of the schema: {@value}. */
    public static final String DEFAULT_NAME = "claviger";

    /** The version of the schema that this client installs. It also works with the earlier versions. */
    public static final int VERSION = 3;

    /** PostgreSQL cuts longer identifiers. */
    private static final int MAX_NAME_BYTES = 63;

    /** The files in {@code schema/}, in the order of the text. The first opens the statement, and the last ends it. */
    private static final List<String> PARTS = List.of(
            "install", "tables", "helpers", "recovery", "commands", "sessions", "transactions", "queries", "rights");

    private PostgresSchema() {}

    /** Returns the SQL for the schema {@value #DEFAULT_NAME}. */
    public static String sql() {
        return sql(DEFAULT_NAME);
    }

    /**
     * Returns the SQL for a schema of another name. Each schema has its own locks and records.
     *
     * @param name taken as it is, with its case: 1 to 63 bytes without {@code $} and control characters
     * @throws IllegalArgumentException for any other name
     */
    public static String sql(String name) {
        String identifier = identifier(name);
        return PARTS.stream()
                .map(PostgresSchema::read)
                .collect(Collectors.joining("\n"))
                .replace(identifier(DEFAULT_NAME), identifier);
    }

    private static String read(String part) {
        try (InputStream in =
                Objects.requireNonNull(PostgresSchema.class.getResourceAsStream("schema/" + part + ".sql"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the name of a schema in quotation marks. A {@code $} could end the body of a function, and a line break a comment. */
    static String identifier(String name) {
        if (name.isEmpty()
                || name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES
                || name.startsWith("pg_")
                || name.chars().anyMatch(c -> c == '$' || Character.isISOControl(c))) {
            throw new IllegalArgumentException("invalid schema name " + StrayCharacters.quoted(name)
                    + ". Use 1 to 63 bytes without $ and control characters, and do not begin with pg_");
        }
        return '"' + name.replace("\"", "\"\"") + '"';
    }
}
