package io.claviger.cli.schema;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.postgresql.PostgresSchema;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code claviger schema}: prints the SQL that installs Claviger in a database. */
@CommandDefinition(
        name = "schema",
        header = {
            "Print the SQL that prepares a database for locks.",
            "",
            "  claviger schema --grant app | psql -1 -v ON_ERROR_STOP=1 shop",
            "                                        in PostgreSQL, for the role app",
            "  claviger schema --mysql --grant app | mysql shop",
            "                                        in MySQL or MariaDB, for the user app",
            "  claviger schema > V7__claviger.sql    for a migration tool",
            ""
        },
        usage = "claviger schema [options]",
        description = {
            "For PostgreSQL, the SQL needs no superuser and no extension. It also upgrades or repairs the schema, and"
                    + " keeps all locks and records. Then use the database with --url postgresql://app@HOST/shop.",
            "",
            "For MySQL and MariaDB, it creates two tables unless they exist. Then use the database with --url"
                    + " mysql://app@HOST/shop. After you have restored a backup, run the SQL of --pause before any"
                    + " client connects."
        })
public final class SchemaCommand extends CliCommand {
    /** PostgreSQL cuts longer identifiers. */
    private static final int MAX_ROLE_BYTES = 63;

    private static final List<String> TO_USE =
            List.of("USAGE ON SCHEMA %s", "EXECUTE ON ALL FUNCTIONS IN SCHEMA %s", "SELECT ON %1$s.locks, %1$s.runs");
    private static final List<String> TO_UNLOCK =
            List.of("ALL ON ALL TABLES IN SCHEMA %s", "ALL ON ALL SEQUENCES IN SCHEMA %s");

    /** A variable must not change the kind of SQL that a script pipes into its database. */
    @CommandLineOnly
    static final class MySqlOptions {
        @Option(name = "--mysql", description = "for MySQL or MariaDB instead of PostgreSQL")
        boolean isSelected;

        @Option(
                name = "--pause",
                description = "with --mysql: print only the statement that makes a restored database safe")
        boolean pauses;
    }

    @OptionGroup
    private final MySqlOptions mysql = new MySqlOptions();

    @Option(name = "--schema", label = "NAME", description = "another name than claviger. Add ?schema=NAME to the URL")
    private String schema = PostgresSchema.DEFAULT_NAME;

    @Option(
            name = "--grant",
            label = "ROLE,...",
            description = "let these roles use locks and records. With --mysql, write USER@HOST, or USER for any host")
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
        String sql = mysql.isSelected ? mySqlScript() : postgresScript();
        try {
            context.out().write(sql.getBytes(StandardCharsets.UTF_8));
            context.out().flush();
            return 0;
        } catch (IOException failed) {
            printError("cannot write the SQL: " + problem(failed));
            return NOTHING;
        }
    }

    private String mySqlScript() {
        refuse("--schema", "is only for PostgreSQL. For separate locks, use another database");
        refuse("--grant-admin", "is only for PostgreSQL. Use --grant, whose rights also allow claviger unlock");
        if (mysql.pauses) {
            refuse("--grant", "cannot be combined with --pause. Run a command for each");
            return MySqlScript.pause();
        }
        return MySqlScript.install(users);
    }

    /** Refuses an option on the command line. Its variable may be meant for another call. */
    private void refuse(String option, String problem) {
        if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
            throw new BadOptionException(option, problem);
        }
    }

    private String postgresScript() {
        if (mysql.pauses) {
            throw new BadOptionException("--pause", "needs --mysql. For PostgreSQL, see postgresql.md in the manual");
        }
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
        return sql.toString();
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
