package io.claviger.cli.table;

import io.claviger.ClavigerException;
import io.claviger.RejectedException;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.cli.output.TerminalText;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.DynamoTables;
import io.claviger.dynamodb.TableCreation;
import io.claviger.dynamodb.TableEntry;
import io.claviger.dynamodb.TableOptions;
import io.claviger.dynamodb.sdk.TableSettingNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code claviger table create}: creates a DynamoDB table for locks, or completes an existing one. */
@CommandDefinition(
        name = "create",
        header = {
            "Create a DynamoDB table for locks, and wait until it is ready.",
            "",
            "  claviger table create locks",
            "  claviger table create agents --layout dynalock    to share it with dynalock",
            ""
        },
        usage = "claviger table create [options] TABLE",
        description = "The table is billed by the request. If it exists, it gets the settings that are missing.",
        footer = TableBaseCommand.EXIT_STATUS)
final class TableCreateCommand extends TableBaseCommand {
    @Option(name = "--layout", label = "native", description = "or lynk, dynalock: to share it with these clients")
    private DynamoLayout layout = DynamoLayout.NATIVE;

    @Option(name = "--point-in-time-recovery", description = "keep all changes for 35 days. This costs extra")
    private boolean recovery;

    @Option(name = "--deletion-protection", description = "the table cannot be deleted until this is off")
    private boolean protection;

    @Argument(label = "TABLE")
    private String table = "";

    TableCreateCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        checkName(table);
        TableOptions options = options();
        String use = ", layout " + word(layout);
        try (DynamoTables tables = tables()) {
            TableCreation outcome = tables.create(table, options);
            Optional<ClavigerException> noRecovery =
                    recovery && !(outcome instanceof TableCreation.Unfit) ? enableRecovery(tables) : Optional.empty();
            switch (outcome) {
                case TableCreation.Unfit(var reason) -> {
                    printError(TerminalText.of(reason + ". " + adviceForExisting(tables)));
                    return NOTHING;
                }
                case TableCreation.Existed existed -> {
                    List<String> added = new ArrayList<>(existed.added());
                    if (recovery && noRecovery.isEmpty()) {
                        added.add("point-in-time recovery");
                    }
                    out().println("table " + table + " exists already" + use
                            + (added.isEmpty() ? "" : ". Added: " + String.join(", ", added)));
                    printShortcomings(existed.shortcomings());
                }
                case TableCreation.Created(var shortcomings) -> {
                    out().println("created table " + table + use);
                    printShortcomings(shortcomings);
                }
            }
            if (noRecovery.isPresent()) {
                printError(TerminalText.of(noRecovery.get().getMessage()
                        + ". The table can be used. Run the command again to switch recovery on"));
                return noRecovery.get() instanceof RejectedException ? NOTHING : ExitCodes.NO_SERVER;
            }
            return lacksProtection(tables, outcome) ? NOTHING : 0;
        }
    }

    private String adviceForExisting(DynamoTables tables) {
        return "Choose another name"
                + tables.find(table)
                        .flatMap(TableEntry::layout)
                        .map(tagged -> ", or use the address dynamodb:" + table + "?layout=" + word(tagged))
                        .orElse("");
    }

    /** Returns the failure, if there is one. */
    private Optional<ClavigerException> enableRecovery(DynamoTables tables) {
        try {
            tables.enablePointInTimeRecovery(table);
            return Optional.empty();
        } catch (ClavigerException failed) {
            return Optional.of(failed);
        }
    }

    /** A new table is created with its protection. For an existing one, a shortcoming has named the reason. */
    private boolean lacksProtection(DynamoTables tables, TableCreation outcome) {
        return protection
                && outcome instanceof TableCreation.Existed existed
                && !existed.shortcomings().isEmpty()
                && !existed.added().contains(TableSettingNames.DELETION_PROTECTION)
                && tables.find(table).filter(TableEntry::guarded).isEmpty();
    }

    private TableOptions options() {
        TableOptions options = TableOptions.of(layout);
        return protection ? options.withDeletionProtection() : options;
    }

    private void printShortcomings(List<String> shortcomings) {
        out().flush();
        shortcomings.forEach(line -> printError("WARNING: " + TerminalText.of(line)));
    }
}
