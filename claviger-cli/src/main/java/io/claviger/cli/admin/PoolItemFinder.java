package io.claviger.cli.admin;

import io.claviger.Pool;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.internal.JobAndPoolNames;
import java.util.ArrayList;
import java.util.List;

/** Finds the taken items of a pool. Each item is a lock of its own, beside the semaphore with the pool's name. */
final class PoolItemFinder {
    private PoolItemFinder() {}

    /** An item with its lock and its holder. */
    record TakenItem(String item, Lock lock, Claim holder) {}

    /** Returns the taken items, in the order of their names; empty if the name is not that of a pool in use. */
    static List<TakenItem> of(RemoteAdmin admin, String name) {
        List<TakenItem> taken = new ArrayList<>();
        if (name.length() <= Pool.MAX_NAME_LENGTH) {
            admin.forEachLock(
                    JobAndPoolNames.itemLock(name, ""),
                    lock -> JobAndPoolNames.ofItemLock(lock.name())
                            .filter(parts -> parts.name().equals(name))
                            .ifPresent(parts -> lock.holders()
                                    .forEach(holder -> taken.add(new TakenItem(parts.part(), lock, holder)))));
        }
        return taken;
    }
}
