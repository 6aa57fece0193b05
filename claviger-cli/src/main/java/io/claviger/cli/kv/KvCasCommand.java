package io.claviger.cli.kv;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import java.util.OptionalLong;

/**
 * {@code claviger kv cas}: writes a record if it still has the expected version. The version is an argument, so it
 * cannot be forgotten, unlike the option of {@code kv put --if-version}.
 */
@CommandDefinition(
        name = "cas",
        header = {
            "Write a record only if it still has this version (compare and set).",
            "",
            "  claviger kv get counter --json       prints the value and the version",
            "  claviger kv cas counter 1041 8       writes 8, if the version is still 1041",
            "  claviger kv cas counter 0 1          creates the record, if there is none",
            ""
        },
        usage = "claviger kv cas [options] KEY VERSION VALUE",
        footer = KvBaseCommand.EXIT_STATUS)
final class KvCasCommand extends KvWriteCommand {
    @Argument(index = 0, label = "KEY")
    private String key = "";

    @Argument(index = 1, label = "VERSION")
    private long version;

    @Argument(index = 2, label = "VALUE")
    private String value = "";

    KvCasCommand(CliContext context) {
        super(context);
    }

    @Override
    StoreOperation operation() {
        return write(key, value, OptionalLong.of(version));
    }
}
