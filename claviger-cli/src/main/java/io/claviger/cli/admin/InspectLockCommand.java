package io.claviger.cli.admin;

import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.command.LockNameValidator;
import io.claviger.cli.command.TableAdmin;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Report;
import java.util.List;
import java.util.Optional;

/** Base class of the commands that show one lock. Their JSON output is the same. */
abstract class InspectLockCommand extends AdminCommand {
    @OptionGroup
    private final JsonOption format = new JsonOption();

    @OptionGroup
    private final LiteralNameOption literal = new LiteralNameOption();

    @Argument(label = "NAME")
    private String lock = "";

    InspectLockCommand(CliContext context) {
        super(context);
    }

    /** Prints a lock that is in use. */
    abstract void print(Report report);

    /**
     * Prints a pool with taken items.
     *
     * @param queue the semaphore that keeps the callers in order; empty if the items have outlasted their callers
     */
    abstract void printPool(String name, List<PoolItemFinder.TakenItem> items, Optional<Report> queue);

    private void printFree() {
        Optional<String> pause = backend().pause(connectionSettings());
        out().println(TerminalText.of(lock
                + pause.map(text -> " has no holder, but cannot be granted yet: " + text)
                        .orElse(" is free")));
    }

    @Override
    protected final int run() {
        LockNameValidator.check(List.of(lock));
        if (backend().isTable()) {
            inspectTable();
            return 0;
        }
        try (RemoteAdmin admin = open()) {
            Optional<Report> report = admin.lock(lock);
            List<PoolItemFinder.TakenItem> items = PoolItemFinder.of(admin, lock);
            if (report.isEmpty() && items.isEmpty()) {
                literal.check(lock);
            }
            if (format.json) {
                JsonPrinter.print(
                        out(),
                        AdminJson.withItems(
                                report.map(AdminJson::report).orElseGet(() -> AdminJson.free(lock)), items));
            } else if (!items.isEmpty()) {
                printPool(lock, items, report);
            } else {
                report.ifPresentOrElse(this::print, this::printFree);
            }
            return 0;
        }
    }

    private void inspectTable() {
        try (TableAdmin admin = openTable()) {
            TableLockReport report = TableLockReport.read(admin, lock);
            if (report.locks().isEmpty()) {
                literal.check(lock);
            }
            if (format.json) {
                JsonPrinter.print(out(), report.json());
            } else {
                report.lines(serverOption()).forEach(out()::println);
            }
        }
    }
}
