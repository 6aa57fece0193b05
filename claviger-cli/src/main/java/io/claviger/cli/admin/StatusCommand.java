package io.claviger.cli.admin;

import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.options.Command;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.Json;
import io.claviger.cli.output.LockWords;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.ServerStatus;
import io.claviger.wire.Shortage;
import java.io.PrintWriter;
import java.util.List;

/** {@code claviger status}: shows the version, the fronts and the counters of a server. */
@Command(
        name = "status",
        header = {"Show a server's version, ports, connections and memory.", ""},
        usage = "claviger status [options]")
public final class StatusCommand extends AdminCommand {
    @OptionGroup
    private final JsonOption format = new JsonOption();

    StatusCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        try (RemoteAdmin admin = open()) {
            ServerStatus status = admin.status();
            List<String> full = admin.fullResources();
            if (format.json) {
                Json.print(out(), AdminJson.status(admin.server().toString(), status, full));
            } else {
                line("server", admin.server().toString());
                full.forEach(resource -> line("problem", Shortage.messageOf(resource)));
                print(status);
            }
            return 0;
        }
    }

    private void print(ServerStatus status) {
        line("version", status.version());
        line("uptime", LockWords.age(status.uptime()));
        line(
                "durability",
                status.durability().equals("volatile") ? "volatile: a restart frees all locks" : status.durability());
        status.fronts()
                .forEach(front -> line(
                        "listener",
                        front.name() + " " + front.address() + ", "
                                + LockWords.counted(front.connections(), "connection")));
        line("locks", LockWords.number(status.locks()) + " in use");
        line("holders", LockWords.number(status.holders()));
        line("waiters", LockWords.number(status.waiters()));
        line("sessions", LockWords.number(status.sessions()));
        line("last index", Long.toString(status.lastIndex()));
        line("last token", Long.toString(status.lastToken()));
        line("heap", LockWords.mebibytes(status.heapUsed()) + " of " + LockWords.mebibytes(status.heapMax()));
    }

    private void line(String title, String value) {
        PrintWriter out = out();
        out.println(TerminalText.padRight(title, 12) + " " + TerminalText.of(value));
    }
}
