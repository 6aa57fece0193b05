package io.claviger.cli.table;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.Command;
import io.claviger.cli.options.Option;
import io.claviger.cli.output.TerminalText;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.DynamoTables;
import io.claviger.dynamodb.TableCreation;
import io.claviger.dynamodb.TableOptions;
import java.util.List;

/** {@code claviger table create}: creates a DynamoDB table for locks, or completes an existing one. */
@Command(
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
        footer = TableAction.EXIT_STATUS)
final class TableCreateCommand extends TableAction {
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
            if (outcome instanceof TableCreation.Unfit unfit) {
                complain(TerminalText.of(unfit.reason()));
                return NOTHING;
            }
            if (outcome instanceof TableCreation.Existed existed) {
                String added = existed.added().isEmpty() ? "" : ". Added: " + String.join(", ", existed.added());
                out().println("table " + table + " exists already" + use + added);
                tell(existed.shortcomings());
            } else {
                out().println("created table " + table + use);
                tell(((TableCreation.Created) outcome).shortcomings());
            }
            return 0;
        }
    }

    private TableOptions options() {
        TableOptions options = TableOptions.of(layout);
        if (recovery) {
            options = options.withPointInTimeRecovery();
        }
        return protection ? options.withDeletionProtection() : options;
    }

    private void tell(List<String> shortcomings) {
        out().flush();
        shortcomings.forEach(line -> complain("WARNING: " + TerminalText.of(line)));
    }
}
