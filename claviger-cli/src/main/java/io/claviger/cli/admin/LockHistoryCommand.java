package io.claviger.cli.admin;

import com.google.gson.JsonObject;
import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.client.RemoteAdmin;
import io.claviger.wire.HistoryEvent;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** {@code claviger history}: lists what happened to the locks. */
@CommandDefinition(
        name = "history",
        header = {
            "List what happened to the locks, the newest event last.",
            "",
            "  claviger history              on the whole server",
            "  claviger history db/migrate   to one lock",
            ""
        },
        usage = "claviger history [options] [NAME]",
        description = "Shows losses, commands of claviger run, and other grants of a second or more.")
public final class LockHistoryCommand extends AdminCommand {
    private static final List<Column> COLUMNS = List.of(
            new Column("TIME", Align.LEFT),
            new Column("EVENT", Align.LEFT),
            new Column("LOCK", Align.CUT),
            new Column("CLIENT", Align.CUT),
            new Column("DETAILS", Align.CUT));

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());

    @OptionGroup
    private final JsonOption format = new JsonOption();

    @OptionGroup
    private final LiteralNameOption literal = new LiteralNameOption();

    @Argument(label = "NAME", optional = true)
    private String name = "";

    LockHistoryCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        refuseDatabase("See the holders with claviger ls, and run-once jobs with claviger once ls");
        try (RemoteAdmin admin = open()) {
            List<HistoryEvent> events =
                    new ArrayList<>(admin.history(name, 0, RemoteAdmin.MAX_PAGE).events());
            if (events.isEmpty()) {
                literal.check(name);
            }
            Collections.reverse(events);
            if (format.json) {
                JsonPrinter.printList(out(), "events", list -> events.forEach(event -> list.accept(json(event))));
                return 0;
            }
            TablePrinter table = new TablePrinter(COLUMNS, columns());
            events.forEach(event -> table.add(out(), row(event)));
            if (!table.finish(out())) {
                // The server leaves out the events of all names for which the caller lacks the role read.
                printError(
                        name.isEmpty()
                                ? "there is no event that this client may read"
                                : "nothing has happened yet to " + LockFormatter.quoted(name));
            }
            return 0;
        }
    }

    private static List<String> row(HistoryEvent event) {
        return List.of(
                TIME.format(Instant.ofEpochMilli(event.timeMillis())),
                event.title(),
                event.lock(),
                event.client().isEmpty() ? "" : LockFormatter.process(event.client()),
                details(event));
    }

    private static String details(HistoryEvent event) {
        List<String> details = new ArrayList<>();
        if (event.heldMillis() != HistoryEvent.NONE) {
            details.add("after " + LockFormatter.age(Duration.ofMillis(event.heldMillis())));
        }
        if (event.exitStatus() > 0) {
            details.add("exit status " + event.exitStatus());
        }
        if (!event.detail().isEmpty()) {
            details.add(event.detail());
        }
        return String.join(", ", details);
    }

    private static JsonObject json(HistoryEvent event) {
        JsonObject json = new JsonObject();
        json.addProperty("time", Instant.ofEpochMilli(event.timeMillis()).toString());
        json.addProperty("event", event.kind().name().toLowerCase(Locale.ROOT));
        json.addProperty("lock", emptyToNull(event.lock()));
        json.addProperty("client", emptyToNull(event.client()));
        json.addProperty("token", event.token());
        json.addProperty(
                "held_seconds",
                event.heldMillis() == HistoryEvent.NONE
                        ? null
                        : JsonPrinter.seconds(Duration.ofMillis(event.heldMillis())));
        json.addProperty("exit_status", event.exitStatus() == HistoryEvent.NONE ? null : event.exitStatus());
        json.addProperty("detail", emptyToNull(event.detail()));
        return json;
    }

    private static @Nullable String emptyToNull(String text) {
        return text.isEmpty() ? null : text;
    }
}
