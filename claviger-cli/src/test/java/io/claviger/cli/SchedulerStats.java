package io.claviger.cli;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** What Linux has counted for the threads of a process: how long each has run, and how long it has waited for a core. */
record SchedulerStats(Map<String, Times> threads) {
    private static final Times NONE = new Times(0, 0);

    record Times(long ranNanos, long waitedNanos) {}

    static SchedulerStats of(long pid) {
        Map<String, Times> threads = new HashMap<>();
        for (File thread : Objects.requireNonNullElse(new File("/proc/" + pid + "/task").listFiles(), new File[0])) {
            try {
                String[] fields =
                        Files.readString(thread.toPath().resolve("schedstat")).split(" ", -1);
                threads.put(thread.getName(), new Times(Long.parseLong(fields[0]), Long.parseLong(fields[1])));
            } catch (IOException ended) {
                // The thread has ended, or this kernel has no such file.
            }
        }
        return new SchedulerStats(threads);
    }

    /** Returns how long the busiest thread since an earlier reading has waited for a core; 0 if that is unknown. */
    long nanosSince(SchedulerStats earlier) {
        return threads.entrySet().stream()
                .map(thread -> {
                    Times before = earlier.threads.getOrDefault(thread.getKey(), NONE);
                    Times now = thread.getValue();
                    return new Times(now.ranNanos - before.ranNanos, now.waitedNanos - before.waitedNanos);
                })
                .max(Comparator.comparingLong(Times::ranNanos))
                .orElse(NONE)
                .waitedNanos();
    }
}
