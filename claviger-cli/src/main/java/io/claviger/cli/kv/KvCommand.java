package io.claviger.cli.kv;

import io.claviger.cli.command.GroupCommand;
import io.claviger.cli.options.CommandDefinition;

/** {@code claviger kv}: groups the commands of the key-value store. */
@CommandDefinition(
        name = "kv",
        header = {
            "Read and write small records, such as the time of the last run.",
            "",
            "  claviger kv put last-run 2026-12-22",
            "  claviger kv get last-run",
            ""
        },
        usage = "claviger kv COMMAND",
        subcommands = {
            KvGetCommand.class,
            KvPutCommand.class,
            KvCasCommand.class,
            KvListCommand.class,
            KvDeleteCommand.class
        })
public final class KvCommand extends GroupCommand {}
