package io.claviger.cli.schema;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.internal.StrayCharacters;
import io.claviger.postgresql.PostgresSchema;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code claviger schema}: prints the SQL that installs Claviger in a PostgreSQL database. */
@CommandDefinition(
        name = "schema",
        header = {
            "Print the SQL that prepares a PostgreSQL database for locks.",
            "",
            "  claviger schema --grant app | psql -1 -v ON_ERROR_STOP=1 shop",
            "                                        install it in shop, for the role app",
            "  claviger schema > V7__claviger.sql    for a migration tool",
            ""
        },
        usage = "claviger schema [options]",
        description = {
            "The SQL needs no superuser and no extension. It also upgrades or repairs the schema, and keeps all"
                    + " locks and records. Then use the"
                    + " database with --url postgresql://app@HOST/shop."
        })
public final class SchemaCommand extends CliCommand {
    /** PostgreSQL cuts longer identifiers. */
    private static final int MAX_ROLE_BYTES = 63;

    private static final List<String> TO_USE =
            List.of("USAGE ON SCHEMA %s", "EXECUTE ON ALL FUNCTIONS IN SCHEMA %s", "SELECT ON %1$s.locks, %1$s.runs");
    private static final List<String> TO_UNLOCK =
            List.of("ALL ON ALL TABLES IN SCHEMA %s", "ALL ON ALL SEQUENCES IN SCHEMA %s");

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
        StringBuilder grants = new StringBuilder();
        users.ifPresent(roles -> grant(grants, TO_USE, roles("--grant", roles)));
        administrators.map(roles -> roles("--grant-admin", roles)).ifPresent(roles -> {
            grant(grants, TO_USE, roles);
            grant(grants, TO_UNLOCK, roles);
        });
        if (!grants.isEmpty()) {
            sql.append(oneAtATime(grants.toString()));
        }
        try {
            context.out().write(sql.toString().getBytes(StandardCharsets.UTF_8));
            context.out().flush();
            return 0;
        } catch (IOException failed) {
            printError("cannot write the SQL: " + problem(failed));
            return NOTHING;
        }
    }

    /** Returns one statement that takes the lock of the installation. Two grants at once on the same object would fail. */
    private static String oneAtATime(String grants) {
        String quote = "$grant$";
        for (int i = 0; grants.contains(quote); i++) {
            quote = "$grant" + i + "$";
        }
        return "DO " + quote + " BEGIN\nPERFORM pg_advisory_xact_lock(hashtext('claviger schema'), 0);\n" + grants
                + "END " + quote + ";\n";
    }

    private void grant(StringBuilder sql, List<String> rights, String roles) {
        rights.forEach(right -> sql.append("GRANT " + right.formatted(quoted(schema)) + " TO " + roles + ";\n"));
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
