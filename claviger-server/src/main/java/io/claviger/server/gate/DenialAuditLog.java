package io.claviger.server.gate;

import io.claviger.server.access.Caller;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.net.LogSanitizer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records denials: each one in the log, and at most one a second for each identity in the history. Thread-safe. */
final class DenialAuditLog {
    private static final Logger log = LoggerFactory.getLogger(DenialAuditLog.class);
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LockEventHistory history;
    private final LongSupplier nanoClock;
    private final Map<String, Long> recordedNanos = new ConcurrentHashMap<>();

    DenialAuditLog(LockEventHistory history, LongSupplier nanoClock) {
        this.history = history;
        this.nanoClock = nanoClock;
    }

    void recordDenial(Caller caller, String denial) {
        log.atWarn().addKeyValue("identity", caller.name()).log("Refused: {}", LogSanitizer.of(denial));
        if (isDue(caller.name())) {
            history.denied(caller.name(), denial);
        }
    }

    private boolean isDue(String identity) {
        long now = nanoClock.getAsLong();
        Long last = recordedNanos.putIfAbsent(identity, now);
        return last == null || (now - last >= INTERVAL_NANOS && recordedNanos.replace(identity, last, now));
    }
}
