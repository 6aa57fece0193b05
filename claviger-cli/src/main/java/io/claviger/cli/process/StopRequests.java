package io.claviger.cli.process;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** The processes that have just got INT or TERM with the process group. Thread-safe. */
final class StopRequests {
    /** A process that runs for longer may have taken the signal for something else, such as the end of one query. */
    private static final Duration MEMORY = Duration.ofSeconds(10);

    private final Map<ProcessHandle, Long> timesNanos = new HashMap<>();

    synchronized void add(ProcessHandle process) {
        forgetOld();
        timesNanos.put(process, System.nanoTime());
    }

    synchronized Set<ProcessHandle> recent() {
        forgetOld();
        return Set.copyOf(timesNanos.keySet());
    }

    private void forgetOld() {
        long now = System.nanoTime();
        timesNanos.values().removeIf(time -> now - time > MEMORY.toNanos());
    }
}
