package io.claviger.cli.table;

import io.claviger.cli.command.GroupCommand;
import io.claviger.cli.options.CommandDefinition;

/** {@code claviger table}: groups the commands for DynamoDB tables. */
@CommandDefinition(
        name = "table",
        header = {
            "Create, list and delete DynamoDB tables for locks.",
            "",
            "  claviger table create locks",
            "  claviger run --url dynamodb:locks nightly -- ./backup.sh",
            ""
        },
        usage = "claviger table COMMAND",
        subcommands = {TableCreateCommand.class, TableListCommand.class, TableDeleteCommand.class})
public final class TableCommand extends GroupCommand {}
