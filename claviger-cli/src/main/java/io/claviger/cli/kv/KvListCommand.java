package io.claviger.cli.kv;

import io.claviger.backend.ThrottledReads;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.cli.output.TerminalText;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ListOptions;
import io.claviger.spi.SystemTimeSource;
import java.util.List;

/** {@code claviger kv list}: lists the records in the order of their keys. */
@CommandDefinition(
        name = "list",
        header = {
            "List the records, sorted by their keys.",
            "",
            "  claviger kv list         all of them",
            "  claviger kv list app/    those whose keys begin with app/",
            ""
        },
        usage = "claviger kv list [options] [PREFIX]",
        footer = KvBaseCommand.EXIT_STATUS)
final class KvListCommand extends KvBaseCommand {
    private static final ListOptions PAGES = ListOptions.DEFAULT.withLimit(ListOptions.MAX_LIMIT);
    private static final int MAX_SHOWN_LENGTH = 60;
    private static final List<Column> COLUMNS = List.of(
            new Column("KEY", Align.CUT),
            new Column("VERSION", Align.RIGHT),
            new Column("BYTES", Align.RIGHT),
            new Column("ENDS IN", Align.RIGHT),
            new Column("VALUE", Align.CUT));

    @OptionGroup
    private final JsonOption format = new JsonOption();

    @Argument(label = "PREFIX", optional = true)
    private String prefix = "";

    KvListCommand(CliContext context) {
        super(context);
    }

    @Override
    boolean onlyReads() {
        return true;
    }

    @Override
    StoreOperation operation() {
        KvArgumentValidator.prefix(prefix);
        return store -> {
            literal.checkPrefix(
                    prefix, () -> retried(store.entries(prefix)).iterator().hasNext());
            return format.json ? printJson(store) : print(store);
        };
    }

    private static Iterable<Entry> retried(Iterable<Entry> listing) {
        return ThrottledReads.retryPages(SystemTimeSource.INSTANCE, listing);
    }

    private int printJson(KeyValueStore store) {
        JsonPrinter.printList(
                out(),
                "records",
                list -> retried(store.entries(prefix, PAGES)).forEach(entry -> list.accept(KvRecordJson.entry(entry))));
        return 0;
    }

    private int print(KeyValueStore store) {
        TablePrinter table = new TablePrinter(COLUMNS, columns());
        for (Entry entry : retried(store.entries(prefix, PAGES))) {
            table.add(out(), row(entry));
        }
        if (!table.finish(out())) {
            printError("there is no record"
                    + (prefix.isEmpty() ? "" : " whose key begins with " + LockFormatter.quoted(prefix)));
        }
        return 0;
    }

    private static List<String> row(Entry entry) {
        String text = KvRecordJson.text(entry.value());
        return List.of(
                entry.key(),
                Long.toString(entry.version()),
                LockFormatter.number(entry.value().length()),
                entry.timeLeft().map(LockFormatter::age).orElse("-"),
                text == null ? "(binary)" : TerminalText.cut(TerminalText.of(text), MAX_SHOWN_LENGTH));
    }
}
