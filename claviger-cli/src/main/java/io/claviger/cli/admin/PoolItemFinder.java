package io.claviger.cli.admin;

import io.claviger.Pool;
import io.claviger.RejectedException;
import io.claviger.cli.command.TableAdmin;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.internal.text.JobAndPoolNames;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Finds the taken items of a pool. Each item is a lock of its own, beside the semaphore with the pool's name. */
final class PoolItemFinder {
    private PoolItemFinder() {}

    /** An item with its lock and its holder. */
    record TakenItem(String item, Lock lock, Claim holder) {}

    /** Returns the taken items, in the order of their names; empty if the name is not that of a pool in use. */
    static List<TakenItem> of(RemoteAdmin admin, String name) {
        return find(admin::forEachLock, name);
    }

    /**
     * Like the other method, but scans the table only for a name that is free or a pool. An item can be taken out before its
     * pool is ever used.
     */
    static List<TakenItem> of(TableAdmin table, String name, boolean isTaken) {
        if (table.isPool(name)) {
            return find(table::forEachLock, name);
        }
        try {
            return isTaken ? List.of() : find(table::forEachLock, name);
        } catch (RejectedException denied) {
            // A user of plain locks needs no permission to scan.
            return List.of();
        }
    }

    private static List<TakenItem> find(BiConsumer<String, Consumer<Lock>> forEachLock, String name) {
        List<TakenItem> taken = new ArrayList<>();
        if (name.length() <= Pool.MAX_NAME_LENGTH) {
            forEachLock.accept(
                    JobAndPoolNames.itemLock(name, ""),
                    lock -> JobAndPoolNames.ofItemLock(lock.name())
                            .filter(parts -> parts.name().equals(name))
                            .ifPresent(parts -> lock.holders()
                                    .forEach(holder -> taken.add(new TakenItem(parts.part(), lock, holder)))));
        }
        return taken;
    }
}
