package io.claviger.server.admin;

import io.claviger.engine.LockView;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.server.admin.PrometheusExporter.EngineCounts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The locks with waiters, as the engine's thread copies them.
 *
 * @param locks how many there are
 * @param top those with the most waiting time
 */
record LockContentionReport(EngineCounts state, int locks, List<ContendedLock> top) {
    /** How many waiters of a lock are shown in any case. */
    static final int FIRST_WAITERS = 5;

    /** Busy programs often wait for each other for a moment. Such short waits need no attention. */
    static final int LONG_SECONDS = 5;

    /**
     * A lock with waiters.
     *
     * @param waitedSeconds the sum of the times for which they have waited
     */
    record ContendedLock(LockView lock, long waitedSeconds) {}

    /** Describes the locks with the first waiters of each, and with all waiters that block others in turn. */
    List<Views.Lock> describe(SessionLabelFormat labelFormat) {
        Map<Long, List<String>> held = heldByWaiters();
        return top.stream()
                .map(blocked -> Views.Lock.of(
                        labelFormat,
                        blocked.lock(),
                        blocked.waitedSeconds(),
                        waiters(labelFormat, blocked.lock(), held)))
                .toList();
    }

    /**
     * Returns the locks that waiting clients hold, by their sessions. The threads of a program share its session, so
     * one of them may wait while another holds a lock and goes on. Only a session that waits for a single lock counts.
     */
    private Map<Long, List<String>> heldByWaiters() {
        Map<Long, Integer> waits = new HashMap<>();
        for (ContendedLock blocked : top) {
            blocked.lock().waiters().forEach(waiter -> waits.merge(waiter.session(), 1, Integer::sum));
        }
        Map<Long, List<String>> held = new HashMap<>();
        for (ContendedLock blocked : top) {
            for (ClaimView holder : blocked.lock().holders()) {
                if (waits.getOrDefault(holder.session(), 0) == 1) {
                    held.computeIfAbsent(holder.session(), session -> new ArrayList<>())
                            .add(blocked.lock().name());
                }
            }
        }
        return held;
    }

    private static List<Views.Claim> waiters(
            SessionLabelFormat labelFormat, LockView lock, Map<Long, List<String>> held) {
        List<Views.Claim> waiters = new ArrayList<>();
        for (int i = 0; i < lock.waiters().size(); i++) {
            ClaimView waiter = lock.waiters().get(i);
            List<String> others = waiter.seconds() < LONG_SECONDS
                    ? List.of()
                    : held.getOrDefault(waiter.session(), List.of()).stream()
                            .filter(name -> !name.equals(lock.name()))
                            .toList();
            if (i < FIRST_WAITERS || !others.isEmpty()) {
                waiters.add(Views.Claim.of(labelFormat, lock, waiter, others));
            }
        }
        return waiters;
    }
}
