package io.claviger.cli.admin;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.output.LimitUsage;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Report;
import io.claviger.internal.text.ShellWords;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code claviger why}: explains in sentences why a lock is not free. */
@CommandDefinition(
        name = "why",
        header = {"Say who holds a lock, for how long, and who waits for it.", "", "  claviger why db/migrate", ""},
        usage = "claviger why [options] NAME")
public final class WhyLockedCommand extends InspectLockCommand {
    private static final int MAX_LISTED = 10;

    WhyLockedCommand(CliContext context) {
        super(context);
    }

    @Override
    void print(Report report) {
        sentences(report, serverOption()).forEach(out()::println);
    }

    @Override
    void printPool(String name, List<PoolItemFinder.TakenItem> items, Optional<Report> queue) {
        out().println(LockFormatter.pool(name, items.size(), queue) + ".");
        for (PoolItemFinder.TakenItem taken : items) {
            Claim holder = taken.holder();
            out().println("  " + TerminalText.of(taken.item()) + ": " + LockFormatter.process(holder) + ", for "
                    + LockFormatter.age(holder.age()) + LockFormatter.mark(holder));
        }
        // A caller that has passed the queue and finds no free item waits for all items.
        int next =
                items.stream().mapToInt(taken -> taken.lock().waiting()).max().orElse(0);
        if (next > 0) {
            out().println(LockFormatter.counted(next, "client") + " will get the next free item"
                    + (next == 1 ? "." : "s."));
        }
        queue.map(Report::lock)
                .filter(lock -> next == 0 || lock.waiting() > 0)
                .ifPresent(lock -> out().println(waiters(lock)));
        queue.flatMap(LockFormatter::deadlock).ifPresent(out()::println);
        String unlock = "claviger unlock --all" + serverOption();
        ShellWords.command(unlock, items.get(0).lock().name())
                .ifPresent(command -> out().println("To take one item back: " + command));
        // An operator may keep a broken item out of the pool in this way.
        String kept =
                items.stream().anyMatch(taken -> taken.holder().kept()) ? ", also those that --at-least keeps" : "";
        ShellWords.command(unlock, name)
                .ifPresent(command -> out().println("To take all back" + kept + ": " + command));
    }

    /**
     * Explains the state of a lock.
     *
     * @param server the option {@code --url} for the command that revokes the lock, or nothing
     */
    public static List<String> sentences(Report report, String server) {
        Lock lock = report.lock();
        List<Claim> holders = lock.holders();
        List<String> lines = new ArrayList<>();
        Optional<String> limit =
                LimitUsage.of(lock).map(usage -> TerminalText.of(lock.name()) + " has " + usage.describe());
        if (holders.size() == 1) {
            limit.ifPresent(usage -> lines.add(usage + "."));
            lines.add(holder(lock, holders.get(0)) + " " + waiters(lock));
        } else {
            lines.add(limit.orElse((lock.unlistedPermits() > 0 ? "More than " : "") + holders.size() + " clients hold "
                            + TerminalText.of(lock.name()))
                    + (holders.isEmpty() ? ". " + waiters(lock) : ":"));
            holders.stream()
                    .limit(MAX_LISTED)
                    .forEach(holder -> lines.add("  " + LockFormatter.who(lock, holder) + ", for "
                            + LockFormatter.age(holder.age()) + LockFormatter.timeLeft(holder)));
            if (holders.size() > MAX_LISTED) {
                lines.add("  … and " + LockFormatter.number(holders.size() - MAX_LISTED) + " more");
            }
            LockFormatter.unlisted(lock).ifPresent(lines::add);
            lines.add(waiters(lock));
        }
        LockFormatter.deadlock(report).ifPresent(lines::add);
        boolean hasProcess = !holders.stream().allMatch(DetachedLockAdvice::isDetached);
        if (holders.stream().anyMatch(Claim::revoked)) {
            lines.add("An administrator has revoked it."
                    + (hasProcess ? " It is free when its holder confirms, or when its lease ends." : ""));
        } else if (hasProcess) {
            lines.add(ShellWords.command("claviger unlock --all" + server, lock.name())
                    .map(command -> "To take it back: " + command)
                    .orElse("No command can have this name as an argument. Revoke the lock in the console."));
        }
        lines.addAll(DetachedLockAdvice.lines(lock, holders, server));
        return lines;
    }

    private static String holder(Lock lock, Claim holder) {
        if (holder.kept()) {
            return LockFormatter.kept(holder, lock.name()) + ".";
        }
        return LockFormatter.who(lock, holder) + " has held " + TerminalText.of(lock.name()) + " for "
                + LockFormatter.age(holder.age()) + "."
                + LockFormatter.detachedLeaseLeft(holder)
                        .map(left -> " Its lease ends in " + LockFormatter.age(left) + ".")
                        .orElse("");
    }

    private static String waiters(Lock lock) {
        if (lock.waiters().isEmpty()) {
            return "No client waits.";
        }
        Claim first = lock.waiters().get(0);
        String waited = LockFormatter.who(lock, first) + ", has waited " + LockFormatter.age(first.age()) + ".";
        return lock.waiting() == 1
                ? "1 client waits: " + waited
                : LockFormatter.number(lock.waiting()) + " clients wait. The first, " + waited;
    }
}
