package io.claviger.cli.admin;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Report;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** {@code claviger show}: shows a lock with its holders and waiters. */
@CommandDefinition(
        name = "show",
        header = {"Show all holders of a lock with their tokens, and all waiters.", "", "  claviger show db/migrate", ""
        },
        usage = "claviger show [options] NAME")
public final class ShowLockCommand extends InspectLockCommand {
    private static final List<Column> HOLDERS = List.of(
            new Column("HOLDER", Align.CUT),
            new Column("HELD FOR", Align.RIGHT),
            new Column("LEASE LEFT", Align.RIGHT),
            new Column("TOKEN", Align.RIGHT));
    private static final List<Column> WAITERS =
            List.of(new Column("WAITER", Align.CUT), new Column("WAITING", Align.RIGHT));

    ShowLockCommand(CliContext context) {
        super(context);
    }

    @Override
    void print(Report report) {
        Lock lock = report.lock();
        out().println(TerminalText.of(lock.name()) + " is a " + LockFormatter.kind(lock));
        TablePrinter holders = new TablePrinter(HOLDERS, columns());
        lock.holders().forEach(holder -> holders.add(holderRow(lock, holder)));
        print(holders);
        LockFormatter.unlisted(lock).ifPresent(out()::println);
        printWaiters(report);
    }

    @Override
    void printPool(String name, List<PoolItemFinder.TakenItem> items, Optional<Report> queue) {
        out().println(LockFormatter.pool(name, items.size(), queue));
        TablePrinter holders = new TablePrinter(after(new Column("ITEM", Align.CUT), HOLDERS), columns());
        items.forEach(taken -> holders.add(after(taken.item(), holderRow(taken.lock(), taken.holder()))));
        print(holders);
        queue.ifPresent(this::printWaiters);
    }

    private static <T> List<T> after(T first, List<T> others) {
        return Stream.concat(Stream.of(first), others.stream()).toList();
    }

    private void printWaiters(Report report) {
        Lock lock = report.lock();
        TablePrinter waiters = new TablePrinter(WAITERS, columns());
        lock.waiters()
                .forEach(waiter ->
                        waiters.add(List.of(LockFormatter.who(lock, waiter), LockFormatter.age(waiter.age()))));
        print(waiters);
        int more = lock.waiting() - lock.waiters().size();
        if (more > 0) {
            out().println("… and " + LockFormatter.number(more) + " more");
        }
        LockFormatter.deadlock(report).ifPresent(line -> out().printf("%n%s%n", line));
    }

    private void print(TablePrinter table) {
        if (!table.isEmpty()) {
            out().println();
            table.finish(out());
        }
    }

    private static List<String> holderRow(Lock lock, Claim holder) {
        return List.of(
                LockFormatter.who(lock, holder) + LockFormatter.mark(holder),
                LockFormatter.age(holder.age()),
                holder.leaseLeft().map(LockFormatter::age).orElse("-"),
                holder.token().isPresent() ? Long.toString(holder.token().getAsLong()) : "-");
    }
}
