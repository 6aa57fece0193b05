package io.claviger.cli.table;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.Option;
import io.claviger.cli.output.Terminal;
import io.claviger.dynamodb.DynamoTables;
import io.claviger.dynamodb.TableEntry;
import java.util.Optional;

/** {@code claviger table delete}: deletes a DynamoDB table after the user has confirmed it. */
@CommandDefinition(
        name = "delete",
        header = {"Delete a DynamoDB table with all its locks and records.", "", "  claviger table delete locks", ""},
        usage = "claviger table delete [options] TABLE",
        description = TableBaseCommand.CREDENTIALS,
        footer = TableBaseCommand.EXIT_STATUS)
@CommandLineOnly
final class TableDeleteCommand extends TableBaseCommand {
    @Option(name = "--yes", description = "do not ask")
    private boolean yes;

    @Option(name = "--any", description = "delete it even if it has no tag of Claviger or lynk")
    private boolean any;

    @Argument(label = "TABLE")
    private String name = "";

    TableDeleteCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        checkName(name);
        if (!yes && !Terminal.isInput()) {
            throw new BadOptionException("cannot ask whether to delete the table '" + name
                    + "', because standard input is not a terminal. --yes deletes it without asking");
        }
        try (DynamoTables tables = tables()) {
            Optional<TableEntry> table = tables.find(name);
            if (table.isEmpty()) {
                printError("there is no table '" + name + "'");
                return NOTHING;
            }
            Optional<String> refusal = refusal(table.get(), any);
            if (refusal.isPresent()) {
                printError(refusal.get());
                return NOTHING;
            }
            if (!yes && !Terminal.confirms(err(), "Delete the table '" + name + "' and all that is in it?")) {
                printError("the table '" + name + "' was not deleted");
                return NOTHING;
            }
            tables.delete(name);
            out().println("deleted table " + name);
            return 0;
        }
    }

    private static Optional<String> refusal(TableEntry table, boolean any) {
        String named = "the table '" + table.name() + "'";
        if (table.guarded()) {
            return Optional.of(named + " is protected against deletion. To switch this off: aws dynamodb "
                    + "update-table --table-name " + table.name() + " --no-deletion-protection-enabled");
        }
        if (any || table.layout().isPresent()) {
            return Optional.empty();
        }
        String why = switch (table.tags()) {
            case READ -> " has no tag of Claviger or lynk";
            case DENIED -> " has tags that may not be read (dynamodb:ListTagsOfResource)";
            case UNSUPPORTED -> " has no tags, because this service does not support them";
        };
        return Optional.of(named + why + ", so it may contain other data. --any deletes it anyway");
    }
}
