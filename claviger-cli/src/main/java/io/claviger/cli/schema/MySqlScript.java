package io.claviger.cli.schema;

import io.claviger.cli.options.BadOptionException;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.mysql.MySqlSchema;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes the SQL of {@code claviger schema --mysql}. */
final class MySqlScript {
    /** Without this mode, MariaDB's GRANT creates a missing account, with no password. MySQL has no such mode, and never does. */
    private static final String NO_NEW_USERS = "SET SESSION sql_mode = IF(VERSION() LIKE '%MariaDB%',"
            + " CONCAT(@@sql_mode, ',NO_AUTO_CREATE_USER'), @@sql_mode);\n";

    private MySqlScript() {}

    /** Returns the SQL for the tables, and for the rights of a list of accounts. */
    static String install(Optional<String> accounts) {
        return MySqlSchema.sql() + accounts.map(MySqlScript::grants).orElse("");
    }

    static String pause() {
        return MySqlSchema.pauseSql() + ";\nCOMMIT;\n";
    }

    private static String grants(String list) {
        String accounts = Stream.of(StrayCharacters.remove(list).split(",", -1))
                .map(StrayCharacters::remove)
                .map(MySqlScript::account)
                .collect(Collectors.joining(", "));
        return Stream.of("claviger", "claviger_control")
                .map(table -> "GRANT SELECT, INSERT, UPDATE, DELETE ON " + table + " TO " + accounts + ";\n")
                .collect(Collectors.joining("", "\n" + NO_NEW_USERS, ""));
    }

    /** Quotes {@code USER} or {@code USER@HOST}. Only the user can contain an {@code @}. */
    private static String account(String word) {
        int at = word.lastIndexOf('@');
        String user = StrayCharacters.remove(at < 0 ? word : word.substring(0, at));
        String host = at < 0 ? "%" : StrayCharacters.remove(word.substring(at + 1));
        // The programs mysql and mariadb disagree on a backslash between backticks.
        if (user.isEmpty() || host.isEmpty() || (user + host).matches("(?s).*[\\p{Cc}\\\\`].*")) {
            throw new BadOptionException(
                    "--grant",
                    "has the invalid account " + StrayCharacters.quoted(word) + ". Write USER or USER@HOST without"
                            + " backticks, backslashes and control characters, and commas between accounts");
        }
        return "`" + user + "`@`" + host + "`";
    }
}
