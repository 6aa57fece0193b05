package io.claviger.cli.process;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/** The processes that have just got INT or TERM with the process group. Thread-safe. */
final class StopRequests {
    /** A process that runs for longer may have taken the signal for something else, such as the end of one query. */
    private static final Duration MEMORY = Duration.ofSeconds(10);

    private record Request(ProcessHandle process, Signals.Kind signal) {}

    private final Map<Request, Long> timesNanos = new HashMap<>();

    synchronized void add(ProcessHandle process, Signals.Kind signal) {
        forgetOld();
        timesNanos.put(new Request(process, signal), System.nanoTime());
    }

    /** Returns the signal of each process. For a process that has got both, that is TERM. */
    synchronized Map<ProcessHandle, Signals.Kind> recent() {
        forgetOld();
        return timesNanos.keySet().stream()
                .collect(Collectors.toMap(Request::process, Request::signal, (one, other) -> Signals.Kind.TERM));
    }

    private void forgetOld() {
        long now = System.nanoTime();
        timesNanos.values().removeIf(time -> now - time > MEMORY.toNanos());
    }
}
