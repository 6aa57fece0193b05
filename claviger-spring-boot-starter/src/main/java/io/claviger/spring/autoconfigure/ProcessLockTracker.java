package io.claviger.spring.autoconfigure;

import io.claviger.Lease;
import io.claviger.LockListener;
import io.claviger.LossReason;
import io.claviger.spi.AcquireRequest;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** Remembers the locks that this process holds and waits for. */
public final class ProcessLockTracker implements LockListener {
    private final Map<Use, HeldLock> held = new ConcurrentHashMap<>();
    private final Queue<WaitingRequest> waiting = new ConcurrentLinkedQueue<>();

    /** A request that has no response yet. */
    public record WaitingRequest(String name, Instant since) {}

    /**
     * A lock that this process holds.
     *
     * @param name the name of the lock
     * @param token the fencing token; null if the locks have none
     * @param since the time of the grant
     */
    public record HeldLock(String name, @Nullable Long token, Instant since) {}

    public List<HeldLock> held() {
        return List.copyOf(held.values());
    }

    public List<WaitingRequest> waiting() {
        return List.copyOf(waiting);
    }

    @Override
    public Use requested(AcquireRequest request) {
        WaitingRequest entry = new WaitingRequest(request.name(), Instant.now());
        waiting.add(entry);
        return new Use() {
            @Override
            public void granted(Lease lease) {
                waiting.remove(entry);
                held.put(this, new HeldLock(lease.name(), token(lease), Instant.now()));
            }

            @Override
            public void notGranted() {
                waiting.remove(entry);
            }

            @Override
            public void failed(Throwable failure) {
                waiting.remove(entry);
            }

            @Override
            public void released() {
                held.remove(this);
            }

            @Override
            public void lost(LossReason reason) {
                held.remove(this);
            }
        };
    }

    private static @Nullable Long token(Lease lease) {
        try {
            return lease.token().value();
        } catch (UnsupportedOperationException withoutTokens) {
            return null;
        }
    }
}
