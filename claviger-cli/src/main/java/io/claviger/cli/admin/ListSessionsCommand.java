package io.claviger.cli.admin;

import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.command.MySqlBackend;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Session;
import io.claviger.internal.text.SessionIdFormat;
import java.util.List;

/** {@code claviger sessions}: lists the sessions of clients that are connected or may reconnect. */
@CommandDefinition(
        name = "sessions",
        header = {"List the clients that are connected or may still reconnect.", ""},
        usage = "claviger sessions [options]",
        description =
                "The locks of a session end with it. CLAIMS counts its locks and waiting requests."
                        + " On MySQL and MariaDB, each request for a lock has a session of its own, and an idle client has none.")
public final class ListSessionsCommand extends AdminCommand {
    private static final List<Column> COLUMNS = List.of(
            new Column("ID", Align.LEFT),
            new Column("LABEL", Align.CUT),
            new Column("KIND", Align.LEFT),
            new Column("AGE", Align.RIGHT),
            new Column("ENDS IN", Align.RIGHT),
            new Column("CLAIMS", Align.RIGHT));

    @OptionGroup
    private final JsonOption format = new JsonOption();

    ListSessionsCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        try (RemoteAdmin admin = open()) {
            if (format.json) {
                JsonPrinter.printList(
                        out(),
                        "sessions",
                        list -> admin.forEachSession(session -> list.accept(AdminJson.session(session))));
                return 0;
            }
            TablePrinter table = new TablePrinter(COLUMNS, columns());
            admin.forEachSession(session -> table.add(out(), row(session)));
            if (!table.finish(out())) {
                printError(
                        backend() instanceof MySqlBackend
                                ? "no client holds a lock or waits for one"
                                : "no client is connected");
            }
            return 0;
        }
    }

    private static List<String> row(Session session) {
        return List.of(
                SessionIdFormat.format(session.id()),
                session.label(),
                AdminJson.kind(session),
                LockFormatter.age(session.age()),
                session.left().map(LockFormatter::age).orElse("-"),
                LockFormatter.number(session.claims()));
    }
}
