package io.claviger.spring;

import io.claviger.CurrentLeases;
import io.claviger.backend.LeaseLossCheck;
import io.claviger.internal.holds.ThreadHolds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * The open transactions of the current thread, each with the locks with a time to live under which it has run. Such a
 * lock is no longer current when it has expired, but must still fail these transactions.
 */
final class OpenTransactions {
    private static final ThreadLocal<Map<Object, List<RegistryHold>>> OF_THREAD =
            ThreadLocal.withInitial(WeakHashMap::new);

    private OpenTransactions() {}

    static void begin(Object transaction) {
        List<RegistryHold> expiring =
                ThreadHolds.find(RegistryHold.class, hold -> hold.hasTimeToLive() && !hold.hasExpired());
        OF_THREAD.get().put(transaction, new ArrayList<>(expiring));
    }

    /** Records that the open transactions now also run under a lock with a time to live. */
    static void watch(RegistryHold hold) {
        for (List<RegistryHold> watched : OF_THREAD.get().values()) {
            watched.removeIf(earlier -> !earlier.guardsTransactions());
            watched.add(hold);
        }
    }

    /** Throws a {@link io.claviger.LeaseLostException} if a lock is lost under which a transaction has run. */
    static void throwIfLost(Object transaction) {
        CurrentLeases.get().forEach(LeaseLossCheck::throwIfLost);
        for (RegistryHold hold : OF_THREAD.get().getOrDefault(transaction, List.of())) {
            if (hold.guardsTransactions()) {
                hold.throwIfEnded();
            }
        }
    }

    static void end(Object transaction) {
        OF_THREAD.get().remove(transaction);
    }
}
