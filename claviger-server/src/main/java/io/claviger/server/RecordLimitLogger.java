package io.claviger.server;

import io.claviger.engine.LockMachine;
import io.claviger.server.net.FaultLogger;
import io.claviger.wire.RecordLimit;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs once when the records come near a limit, and once when they have recovered. Thread-safe.
 *
 * <p>It polls, so that a write pays nothing for it, and the replay of a log does not repeat old warnings. It has a thread
 * of its own, because a node's state is locked while a snapshot is loaded.
 */
final class RecordLimitLogger implements AutoCloseable {
    private static final long INTERVAL_SECONDS = 1;
    private static final Logger log = LoggerFactory.getLogger(RecordLimitLogger.class);

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("claviger-record-limits", true));

    private Set<Key> warned = Set.of();

    private record Key(RecordLimit.Kind kind, String identity) {}

    void start(ClientFacingService service, Function<LockMachine, List<RecordLimit>> limits) {
        var unused = thread.scheduleWithFixedDelay(
                FaultLogger.around(() -> poll(service, limits)), INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    /** An exception would end the polling in silence. */
    private void poll(ClientFacingService service, Function<LockMachine, List<RecordLimit>> limits) {
        try {
            service.peek(machine -> observe(limits.apply(machine)));
        } catch (RuntimeException failed) {
            if (!thread.isShutdown()) {
                log.warn("The limits of records could not be checked: {}", failed.toString());
            }
        }
    }

    synchronized void observe(List<RecordLimit> limits) {
        Set<Key> stillWarned = new HashSet<>();
        for (RecordLimit limit : limits) {
            Key key = new Key(limit.kind(), limit.identity());
            if (!warned.contains(key)) {
                if (limit.isNear()) {
                    log.warn("{}", limit.warning());
                    stillWarned.add(key);
                }
            } else if (limit.hasRecovered()) {
                log.info("{}. They have room again", limit.usage());
            } else {
                stillWarned.add(key);
            }
        }
        warned = stillWarned;
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
