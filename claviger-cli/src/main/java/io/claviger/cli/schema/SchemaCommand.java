package io.claviger.cli.schema;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.Command;
import io.claviger.cli.options.Option;
import io.claviger.internal.StrayCharacters;
import io.claviger.postgresql.PostgresSchema;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code claviger schema}: prints the SQL that installs Claviger in a PostgreSQL database. */
@Command(
        name = "schema",
        header = {
            "Print the SQL that prepares a PostgreSQL database for locks.",
            "",
            "  claviger schema | psql -1 shop                install it in the database shop",
            "  claviger schema --grant app | psql -1 shop    and let the role app use it",
            "  claviger schema > V7__claviger.sql            for a migration tool",
            ""
        },
        usage = "claviger schema [options]",
        description = {
            "The SQL needs no superuser and no extension. Running it again keeps all locks and records. Then use the"
                    + " database with --url postgresql://app@HOST/shop."
        })
public final class SchemaCommand extends CliCommand {
    /** PostgreSQL cuts longer identifiers. */
    private static final int MAX_ROLE_BYTES = 63;

    private static final List<String> TO_USE = List.of("USAGE ON", "EXECUTE ON ALL FUNCTIONS IN");
    private static final List<String> TO_UNLOCK = List.of("ALL ON ALL TABLES IN", "ALL ON ALL SEQUENCES IN");

    @Option(name = "--schema", label = "NAME", description = "another name than claviger. Add ?schema=NAME to the URL")
    private String schema = PostgresSchema.DEFAULT_NAME;

    @Option(name = "--grant", label = "ROLE,...", description = "let these roles use locks and records")
    private Optional<String> users = Optional.empty();

    @Option(
            name = "--grant-admin",
            label = "ROLE,...",
            description = "give these roles all rights on the tables, for claviger unlock")
    private Optional<String> administrators = Optional.empty();

    SchemaCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        schema = StrayCharacters.remove(schema);
        StringBuilder sql = new StringBuilder();
        try {
            sql.append(PostgresSchema.sql(schema));
        } catch (IllegalArgumentException e) {
            throw new BadOptionException("--schema", "cannot be used: " + e.getMessage());
        }
        users.ifPresent(roles -> grant(sql, TO_USE, roles("--grant", roles)));
        administrators.map(roles -> roles("--grant-admin", roles)).ifPresent(roles -> {
            grant(sql, TO_USE, roles);
            grant(sql, TO_UNLOCK, roles);
        });
        try {
            context.out().write(sql.toString().getBytes(StandardCharsets.UTF_8));
            context.out().flush();
            return 0;
        } catch (IOException failed) {
            complain("cannot write the SQL: " + problem(failed));
            return NOTHING;
        }
    }

    private void grant(StringBuilder sql, List<String> rights, String roles) {
        rights.forEach(right -> sql.append("GRANT " + right + " SCHEMA " + quoted(schema) + " TO " + roles + ";\n"));
    }

    private static String roles(String option, String list) {
        List<String> roles = new ArrayList<>();
        for (String word : StrayCharacters.remove(list).split(",", -1)) {
            String role = StrayCharacters.remove(word);
            if (role.isEmpty()
                    || role.getBytes(StandardCharsets.UTF_8).length > MAX_ROLE_BYTES
                    || role.chars().anyMatch(Character::isISOControl)) {
                throw new BadOptionException(
                        option,
                        "has the invalid role " + StrayCharacters.quoted(role) + ". Use 1 to " + MAX_ROLE_BYTES
                                + " bytes without control characters, and commas between roles");
            }
            roles.add(quoted(role));
        }
        return String.join(", ", roles);
    }

    private static String quoted(String identifier) {
        return '"' + identifier.replace("\"", "\"\"") + '"';
    }
}
