package io.claviger.cli.admin;

import io.claviger.backend.UserCallbacks;
import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.command.TableAdmin;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.LockPage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** {@code claviger ls}: lists the locks in use. */
@CommandDefinition(
        name = "ls",
        header = {
            "List the locks in use, with their holders.",
            "",
            "  claviger ls        all of them",
            "  claviger ls db/    those whose names begin with db/",
            "  claviger ls gpus   a pool, and each taken item as gpus/.item/ITEM",
            ""
        },
        usage = "claviger ls [options] [PREFIX]")
public final class ListLocksCommand extends AdminCommand {
    private static final List<Column> COLUMNS = List.of(
            new Column("NAME", Align.CUT),
            new Column("HOLDER", Align.CUT_START),
            new Column("HELD FOR", Align.RIGHT),
            new Column("WAITERS", Align.RIGHT));

    @OptionGroup
    private final JsonOption format = new JsonOption();

    @OptionGroup
    private final LiteralNameOption literal = new LiteralNameOption();

    @Argument(label = "PREFIX", optional = true)
    private String prefix = "";

    ListLocksCommand(CliContext context) {
        super(context);
    }

    /** Returns an empty table of locks for a terminal with this many columns. */
    public static TablePrinter table(int columns) {
        return new TablePrinter(COLUMNS, columns);
    }

    /** Returns the row of a lock in {@link #table}. */
    public static List<String> row(Lock lock) {
        return List.of(
                lock.name(),
                LockFormatter.holders(lock),
                lock.holders().isEmpty()
                        ? ""
                        : LockFormatter.age(lock.holders().get(0).age()),
                lock.waiting() == 0 ? "" : LockFormatter.number(lock.waiting()));
    }

    private boolean hasLocks(RemoteAdmin admin) {
        return !admin.locks(prefix, "", 1).locks().isEmpty();
    }

    /** Reads the next page while it prints one, because both take about as long. */
    private void forEachLock(RemoteAdmin admin, Consumer<Lock> print) {
        LockPage page = admin.locks(prefix, "", RemoteAdmin.MAX_PAGE);
        while (page.more() && !page.locks().isEmpty()) {
            String last = page.locks().get(page.locks().size() - 1).name();
            CompletableFuture<LockPage> next =
                    CompletableFuture.supplyAsync(() -> admin.locks(prefix, last, RemoteAdmin.MAX_PAGE));
            page.locks().forEach(print);
            page = UserCallbacks.join(next);
        }
        page.locks().forEach(print);
    }

    @Override
    protected int run() {
        if (backend().isTable()) {
            listTable();
            return 0;
        }
        try (RemoteAdmin admin = open()) {
            literal.checkPrefix(prefix, () -> hasLocks(admin));
            if (format.json) {
                JsonPrinter.printList(
                        out(), "locks", list -> forEachLock(admin, lock -> list.accept(AdminJson.lock(lock))));
                return 0;
            }
            TablePrinter table = table(columns());
            forEachLock(admin, lock -> table.add(out(), row(lock)));
            finish(table);
            return 0;
        }
    }

    private void listTable() {
        try (TableAdmin admin = openTable()) {
            literal.checkPrefix(prefix, () -> {
                AtomicBoolean found = new AtomicBoolean();
                admin.forEachLock(prefix, lock -> found.set(true));
                return found.get();
            });
            if (format.json) {
                JsonPrinter.printList(
                        out(),
                        "locks",
                        list -> admin.forEachLock(
                                prefix, lock -> list.accept(AdminJson.inTable(AdminJson.lock(lock)))));
                return;
            }
            TablePrinter table = new TablePrinter(COLUMNS.subList(0, 2), columns());
            admin.forEachLock(prefix, lock -> table.add(out(), List.of(lock.name(), LockFormatter.holders(lock))));
            finish(table);
        }
    }

    private void finish(TablePrinter table) {
        if (!table.finish(out())) {
            printError("no lock is in use"
                    + (prefix.isEmpty() ? "" : " whose name begins with " + LockFormatter.quoted(prefix)));
        }
    }
}
