package io.claviger.cli.table;

import com.google.gson.JsonObject;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.dynamodb.DynamoTables;
import io.claviger.dynamodb.TableEntry;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** {@code claviger table list}: lists the DynamoDB tables that have a tag of Claviger or lynk. */
@CommandDefinition(
        name = "list",
        header = {"List the DynamoDB tables that have a tag of Claviger or lynk.", ""},
        usage = "claviger table list [options]",
        description = TableBaseCommand.CREDENTIALS,
        footer = TableBaseCommand.EXIT_STATUS)
final class TableListCommand extends TableBaseCommand {
    private static final List<Column> COLUMNS = List.of(
            new Column("TABLE", Align.CUT),
            new Column("LAYOUT", Align.LEFT),
            new Column("STATUS", Align.LEFT),
            new Column("PROTECTED", Align.LEFT),
            new Column("KEY", Align.CUT));

    @Option(name = "--all", description = "list all tables")
    private boolean all;

    @OptionGroup
    private final JsonOption format = new JsonOption();

    TableListCommand(CliContext context) {
        super(context);
    }

    /** Counts the tables that the listing leaves out. */
    private static final class OmittedTableCounts {
        private int untagged;
        private int unread;

        void count(TableEntry entry) {
            if (entry.tags() == TableEntry.Tags.READ) {
                untagged++;
            } else {
                unread++;
            }
        }
    }

    @Override
    protected int run() {
        OmittedTableCounts omitted = new OmittedTableCounts();
        try (DynamoTables tables = tables()) {
            if (format.json) {
                JsonPrinter.printList(
                        out(), "tables", list -> list(tables, entry -> list.accept(json(entry)), omitted));
            } else {
                TablePrinter table = new TablePrinter(COLUMNS, columns());
                list(tables, entry -> table.add(out(), row(entry)), omitted);
                if (!table.finish(out())) {
                    printError("there is no table" + (all ? "" : " with a tag of Claviger or lynk"));
                }
            }
        }
        printOmitted(omitted);
        return 0;
    }

    private void list(DynamoTables tables, Consumer<TableEntry> print, OmittedTableCounts omitted) {
        tables.forEach(entry -> {
            if (all || entry.layout().isPresent()) {
                print.accept(entry);
            } else {
                omitted.count(entry);
            }
        });
    }

    private void printOmitted(OmittedTableCounts omitted) {
        out().flush();
        if (omitted.unread > 0) {
            printError(LockFormatter.counted(omitted.unread, "table")
                    + " not shown, because the tags cannot be read. --all lists all tables");
        } else if (omitted.untagged > 0) {
            printError(LockFormatter.counted(omitted.untagged, "table")
                    + " without a tag not shown. --all lists all tables");
        }
    }

    private static List<String> row(TableEntry entry) {
        boolean hidden = entry.status().isEmpty();
        return List.of(
                entry.name(),
                shown(entry.layout()),
                hidden ? "-" : entry.status(),
                hidden ? "-" : entry.guarded() ? "yes" : "no",
                hidden ? "-" : entry.key());
    }

    /** Writes a table as JSON. Other programs rely on the names of the fields: add fields, but never rename them. */
    private static JsonObject json(TableEntry entry) {
        JsonObject json = new JsonObject();
        json.addProperty("name", entry.name());
        json.addProperty("layout", entry.layout().map(TableBaseCommand::word).orElse(null));
        json.addProperty("status", orNull(entry.status()));
        json.addProperty("deletion_protection", entry.guarded());
        json.addProperty("key", orNull(entry.key()));
        json.addProperty("tags_read", entry.tags() == TableEntry.Tags.READ);
        return json;
    }

    private static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }
}
