package io.claviger.spring.internal.advice;

import io.claviger.CurrentLeases;
import io.claviger.backend.LeaseLossCheck;
import io.claviger.internal.holds.ThreadHolds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Tracks the open transactions of the current thread. For each, it records the locks with a time to live under which it
 * has run. Such a lock is no longer current when it has expired, but must still fail these transactions.
 */
public final class OpenTransactionTracker {
    private static final ThreadLocal<Map<Object, List<RegistryLockHold>>> THREAD_TRANSACTIONS =
            ThreadLocal.withInitial(WeakHashMap::new);

    private OpenTransactionTracker() {}

    public static void begin(Object transaction) {
        List<RegistryLockHold> expiring =
                ThreadHolds.find(RegistryLockHold.class, hold -> hold.hasTimeToLive() && !hold.hasExpired());
        THREAD_TRANSACTIONS.get().put(transaction, new ArrayList<>(expiring));
    }

    /** Records that the open transactions now also run under a lock with a time to live. */
    static void watch(RegistryLockHold hold) {
        for (List<RegistryLockHold> watched : THREAD_TRANSACTIONS.get().values()) {
            watched.removeIf(earlier -> !earlier.guardsTransactions());
            watched.add(hold);
        }
    }

    /** Throws a {@link io.claviger.LeaseLostException} if a lock is lost under which a transaction has run. */
    public static void throwIfLost(Object transaction) {
        CurrentLeases.get().forEach(LeaseLossCheck::throwIfLost);
        for (RegistryLockHold hold : THREAD_TRANSACTIONS.get().getOrDefault(transaction, List.of())) {
            if (hold.guardsTransactions()) {
                hold.throwIfEnded();
            }
        }
    }

    public static void end(Object transaction) {
        THREAD_TRANSACTIONS.get().remove(transaction);
    }
}
