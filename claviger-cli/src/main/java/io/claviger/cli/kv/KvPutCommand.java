package io.claviger.cli.kv;

import io.claviger.cli.command.CliContext;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code claviger kv put}: writes a record. */
@Command(
        name = "put",
        header = {
            "Write a record, and print its new version.",
            "",
            "  claviger kv put last-run 2026-12-22",
            "  claviger kv put report - <report.txt    the value from standard input",
            ""
        },
        customSynopsis = "claviger kv put [options] KEY VALUE",
        description = "Write -- before a key or value that begins with a hyphen.",
        footer = StoreCommand.EXIT_STATUS)
final class KvPutCommand extends StoreWriteCommand {
    @Mixin
    private final StoreConditions.OnVersion onVersion = new StoreConditions.OnVersion();

    @Parameters(index = "0", paramLabel = "KEY")
    private String key = "";

    @Parameters(index = "1", paramLabel = "VALUE")
    private String value = "";

    KvPutCommand(CliContext context) {
        super(context);
    }

    @Override
    Work work() {
        return write(key, value, onVersion.expected());
    }
}
