package io.claviger.cli.kv;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.Terminal;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.failure.OsErrorCode;
import io.claviger.kv.Entry;
import java.io.IOException;

/** {@code claviger kv get}: prints the value of a record, byte for byte. */
@CommandDefinition(
        name = "get",
        header = {
            "Print the value of a record.",
            "",
            "  claviger kv get last-run",
            "  claviger kv get last-run --json    also its version, and when it expires",
            ""
        },
        usage = "claviger kv get [options] KEY",
        description = "The value is printed byte for byte. Only on a terminal, a line end follows.",
        footer = KvBaseCommand.EXIT_STATUS)
final class KvGetCommand extends KvBaseCommand {
    @OptionGroup
    private final JsonOption format = new JsonOption();

    @Argument(label = "KEY")
    private String key = "";

    KvGetCommand(CliContext context) {
        super(context);
    }

    @Override
    boolean onlyReads() {
        return true;
    }

    @Override
    StoreOperation operation() {
        KvArgumentValidator.key(key);
        return onKey(
                key,
                store -> store.get(key)
                        .map(entry -> format.json ? printJson(entry) : print(entry))
                        .orElseGet(() -> absent(key)));
    }

    private int printJson(Entry entry) {
        JsonPrinter.print(out(), KvRecordJson.entry(entry));
        return 0;
    }

    private int print(Entry entry) {
        try {
            byte[] value = entry.value().asBytes();
            context.out().write(value);
            boolean open = value.length == 0 || value[value.length - 1] != '\n';
            if (open && Terminal.size(context.environment()).isPresent()) {
                context.out().write('\n');
            }
            context.out().flush();
            return 0;
        } catch (IOException e) {
            if (OsErrorCode.of(e) == OsErrorCode.BROKEN_PIPE) {
                throw new TablePrinter.OutputClosedException();
            }
            printError("the value cannot be written to standard output: "
                    + TerminalText.of(String.valueOf(e.getMessage())));
            return ExitCodes.NO_SERVER;
        }
    }
}
