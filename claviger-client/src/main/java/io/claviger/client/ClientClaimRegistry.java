package io.claviger.client;

import io.claviger.LossReason;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A registry of a client's waiting requests and grants, by their owner keys. Forwards the session's events to them.
 * Thread-safe.
 */
final class ClientClaimRegistry implements SessionListener {
    private final Map<OwnerKey, ClaimHandle> byKey = new ConcurrentHashMap<>();

    /** The grants of the current session that guard a pending write. Their leases may have ended. */
    private final Set<OwnerKey> guarding = ConcurrentHashMap.newKeySet();

    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicInteger grants = new AtomicInteger();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Registers a claim. The caller then checks {@link #isClosed}, because {@link #close} may have missed the claim. */
    void register(OwnerKey key, ClaimHandle claim) {
        count(claim, 1);
        count(byKey.put(key, claim), -1);
    }

    void unregister(OwnerKey key) {
        count(byKey.remove(key), -1);
    }

    private void count(@Nullable ClaimHandle claim, int change) {
        if (claim != null) {
            (claim.isRequest() ? requests : grants).addAndGet(change);
        }
    }

    @Override
    public boolean holds() {
        return grants.get() > 0;
    }

    @Override
    public boolean awaitsGrant() {
        return requests.get() > 0;
    }

    /** Keeps the session from freeing a grant before a write that it guards has ended. */
    void keepUntil(OwnerKey key, CompletionStage<?> write) {
        guarding.add(key);
        write.whenComplete((written, failure) -> guarding.remove(key));
    }

    @Override
    public boolean guardsWrite() {
        return !guarding.isEmpty();
    }

    /** Returns the owner keys of all requests and leases that have not ended. */
    Set<OwnerKey> keys() {
        return Set.copyOf(byKey.keySet());
    }

    /** Ends all claims, because the client is being closed. Returns false, and does nothing, if it was called before. */
    boolean close() {
        if (!closed.compareAndSet(false, true)) {
            return false;
        }
        byAge().forEach(ClaimHandle::clientClosed);
        return true;
    }

    boolean isClosed() {
        return closed.get();
    }

    @Override
    public List<OwnerKey> held() {
        List<OwnerKey> held = new ArrayList<>();
        byKey.forEach((key, claim) -> {
            if (claim.isHeld()) {
                held.add(key);
            }
        });
        return held;
    }

    @Override
    public void attached() {
        byAge().forEach(ClaimHandle::resendIfQueued);
    }

    @Override
    public boolean granted(OwnerKey key, long token, @Nullable SendTime sent) {
        ClaimHandle claim = byKey.get(key);
        if (claim == null) {
            return false;
        }
        claim.granted(token, sent);
        return true;
    }

    @Override
    public void dismissed(OwnerKey key, String denial) {
        ClaimHandle claim = byKey.get(key);
        if (claim != null) {
            claim.dismissed(denial);
        }
    }

    @Override
    public void lost(OwnerKey key, LossReason reason) {
        ClaimHandle claim = byKey.get(key);
        if (claim != null) {
            claim.lose(reason);
        }
    }

    @Override
    public void sessionEnded(LossReason reason) {
        guarding.clear();
        byAge().forEach(claim -> claim.sessionEnded(reason));
    }

    @Override
    public void unreachable(PendingRequest.Failure failure) {
        byAge().forEach(claim -> claim.unreachable(failure));
    }

    private List<ClaimHandle> byAge() {
        List<ClaimHandle> all = new ArrayList<>(byKey.values());
        all.sort(Comparator.comparingLong(ClaimHandle::number));
        return all;
    }
}
