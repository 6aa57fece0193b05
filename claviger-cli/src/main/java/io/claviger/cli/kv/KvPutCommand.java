package io.claviger.cli.kv;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.OptionGroup;

/** {@code claviger kv put}: writes a record. */
@CommandDefinition(
        name = "put",
        header = {
            "Write a record, and print its new version.",
            "",
            "  claviger kv put last-run 2026-12-22",
            "  claviger kv put report - <report.txt    the value from standard input",
            ""
        },
        usage = "claviger kv put [options] KEY VALUE",
        description = "Write -- before a key or value that begins with a hyphen.",
        footer = KvBaseCommand.EXIT_STATUS)
final class KvPutCommand extends KvWriteCommand {
    @OptionGroup
    private final KvWriteOptions.VersionCondition versionCondition = new KvWriteOptions.VersionCondition();

    @Argument(index = 0, label = "KEY")
    private String key = "";

    @Argument(index = 1, label = "VALUE")
    private String value = "";

    KvPutCommand(CliContext context) {
        super(context);
    }

    @Override
    StoreOperation operation() {
        return write(key, value, versionCondition.expected());
    }
}
