package io.claviger.spring.internal.advice;

import io.claviger.internal.holds.ThreadHold;
import io.claviger.internal.holds.ThreadHolds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Tracks the open transactions of the current thread. For each, it records the locks with a time to live under which it
 * has run. Such a lock is no longer current when it has expired, but must still fail these transactions.
 */
public final class OpenTransactionTracker {
    private static final ThreadLocal<Map<Object, List<RegistryLockHold>>> THREAD_TRANSACTIONS =
            ThreadLocal.withInitial(WeakHashMap::new);

    private static final ThreadLocal<Set<Object>> COMMITTING =
            ThreadLocal.withInitial(() -> Collections.newSetFromMap(new WeakHashMap<>()));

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
        ThreadHolds.find(ThreadHold.class, hold -> true)
                .forEach(hold -> hold.beforeCommit(LockTransactionBridge.isReadOnly()));
        for (RegistryLockHold hold : THREAD_TRANSACTIONS.get().getOrDefault(transaction, List.of())) {
            if (hold.guardsTransactions()) {
                hold.throwIfEnded();
            }
        }
    }

    public static void beginCommit(Object transaction) {
        COMMITTING.get().add(transaction);
    }

    /** Returns whether this thread's transactions only run their callbacks after the commit. Spring still calls them active. */
    public static boolean areCommitting() {
        Set<Object> open = THREAD_TRANSACTIONS.get().keySet();
        return !open.isEmpty() && COMMITTING.get().containsAll(open);
    }

    public static void end(Object transaction) {
        COMMITTING.get().remove(transaction);
        THREAD_TRANSACTIONS.get().remove(transaction);
    }
}
