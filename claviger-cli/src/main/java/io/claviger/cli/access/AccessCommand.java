package io.claviger.cli.access;

import io.claviger.cli.command.GroupCommand;
import io.claviger.cli.options.CommandDefinition;

/** {@code claviger access}: groups the commands for the access file. */
@CommandDefinition(
        name = "access",
        header = {
            "Give teams and jobs their own passwords and permissions.",
            "",
            "  export CLAVIGER_ACCESS_FILE=access.yaml",
            "  claviger access add ci --allow 'ci/*=lock' >ci.password",
            "  claviger access check ci lock ci/deploy",
            ""
        },
        usage = "claviger access COMMAND",
        subcommands = {
            AccessAddCommand.class,
            AccessRemoveCommand.class,
            AccessListCommand.class,
            AccessCheckCommand.class
        },
        footer = "A server with --access-file follows the changes of the file within 5 seconds.")
public final class AccessCommand extends GroupCommand {}
