package io.claviger.cli.admin;

import com.google.gson.JsonObject;
import io.claviger.cli.command.TableAdmin;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Report;
import io.claviger.internal.text.ShellWords;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The state of a lock or pool in a DynamoDB table, which knows neither its waiters nor the times of its grants. */
record TableLockReport(String name, Optional<Lock> lock, List<PoolItemFinder.TakenItem> items) {
    static TableLockReport read(TableAdmin admin, String name) {
        Optional<Lock> lock = admin.lock(name);
        return new TableLockReport(name, lock, PoolItemFinder.of(admin, name, lock.isPresent()));
    }

    /** Returns the lock with this name if it is taken, and the locks of the taken items. */
    List<Lock> locks() {
        return Stream.concat(lock.stream(), items.stream().map(PoolItemFinder.TakenItem::lock))
                .toList();
    }

    private Optional<Report> report() {
        return lock.map(taken -> new Report(taken, List.of()));
    }

    JsonObject json() {
        return AdminJson.inTable(
                AdminJson.withItems(report().map(AdminJson::report).orElseGet(() -> AdminJson.free(name)), items));
    }

    /** @param server the option {@code --url} for the command that revokes the lock, or nothing */
    List<String> lines(String server) {
        if (locks().isEmpty()) {
            return List.of(TerminalText.of(name) + " is free");
        }
        List<String> lines = new ArrayList<>();
        String unlock = "claviger unlock --all" + server;
        if (items.isEmpty()) {
            Lock taken = lock.orElseThrow();
            lines.add(TerminalText.of(name) + " is a " + LockFormatter.kind(taken) + ". It is taken by:");
            taken.holders().forEach(holder -> lines.add("  " + describe(taken, holder)));
            if (!taken.holders().stream().allMatch(Claim::revoked)) {
                ShellWords.command(unlock, name).ifPresent(command -> lines.add("To take it back: " + command));
            }
        } else {
            lines.add(LockFormatter.pool(name, items.size(), report()) + ".");
            items.forEach(taken ->
                    lines.add("  " + TerminalText.of(taken.item()) + ": " + describe(taken.lock(), taken.holder())));
            ShellWords.command(unlock, items.get(0).lock().name())
                    .ifPresent(command -> lines.add("To take one item back: " + command));
        }
        return Collections.unmodifiableList(lines);
    }

    private static String describe(Lock lock, Claim holder) {
        String left = LockFormatter.age(holder.leaseLeft().orElseThrow());
        String start = LockFormatter.who(lock, holder) + LockFormatter.mark(holder) + ", token "
                + holder.token().orElseThrow();
        if (holder.kept()) {
            return start + ", for another " + left;
        }
        return start + ". Its lease ends within " + left + (holder.revoked() ? "" : " unless it is renewed");
    }
}
