package io.claviger.local;

import io.claviger.Capability;
import io.claviger.ClavigerException;
import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.LockChange;
import io.claviger.LossReason;
import io.claviger.RejectedException;
import io.claviger.backend.EncodedHandOff;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.LockView;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.RecordView;
import io.claviger.engine.SessionKind;
import io.claviger.engine.WatchSelection;
import io.claviger.kv.RecordChange;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import io.claviger.spi.WatchRequest;
import io.claviger.watch.ChangeEventTranslator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** A client of a {@link LocalLockSpace}, with its session, its pending requests and its leases. */
public final class LocalBackend implements LockBackend {
    private static final AtomicLong SESSIONS = new AtomicLong();

    private final LocalLockSpace space;
    private final Executor executor;
    private final Runnable onClose;
    private final Origin origin = Origin.unnumbered(SESSIONS.incrementAndGet());
    private final Map<OwnerKey, LocalGrant> leases = new ConcurrentHashMap<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final LocalKeyValueBackend keyValues;
    private final LocalWatchRegistry watches;

    /**
     * Opens a session in a space.
     *
     * @param space the space with the locks
     * @param executor the executor for the listeners and dependent stages of users
     * @param onClose called once, after this client has been closed
     */
    public LocalBackend(LocalLockSpace space, Executor executor, Runnable onClose) {
        this.space = space;
        this.executor = executor;
        this.onClose = onClose;
        this.keyValues = new LocalKeyValueBackend(this, space);
        this.watches = new LocalWatchRegistry(space);
        space.addObserver(origin.session(), this::observe);
        Event.Reply opened = space.submit(new Command.OpenSession(
                origin.session(), SessionKind.CONNECTION, 0, newKey(), "local client " + origin.session()));
        if (!(opened instanceof Event.SessionOpened)) {
            space.removeObserver(origin.session());
            throw new IllegalStateException("no session could be opened: " + opened);
        }
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.allOf(Capability.class);
    }

    @Override
    public Executor executor() {
        return executor;
    }

    @Override
    public CompletableFuture<Optional<Lease>> acquire(AcquireRequest request) {
        LocalGrant grant = new LocalGrant(this, newKey(), request);
        // Register the lease before the request: another thread may deliver the grant before the request returns.
        leases.put(grant.ownerKey(), grant);
        if (closed.get()) {
            grant.clientClosed();
        } else {
            grant.acquire();
        }
        return grant.outcome();
    }

    @Override
    public CompletableFuture<Lease> adopt(String text) {
        EncodedHandOff handOff = EncodedHandOff.decode(text);
        // The engine ignores these permits and this capacity: the adopted grant keeps its own.
        LocalGrant grant = new LocalGrant(
                this, newKey(), new AcquireRequest(handOff.name(), 1, 1, handOff.options(), Optional.empty()));
        leases.put(grant.ownerKey(), grant);
        if (closed.get()) {
            grant.clientClosed();
        } else {
            grant.adopt(handOff.ticket());
        }
        return grant.outcome().thenApply(Optional::orElseThrow);
    }

    @Override
    public CompletableFuture<List<Holder>> holders(String name) {
        return completed(() -> {
            requireOpen();
            return space.query(machine -> machine.holders(name, EngineLimits.MAX_HOLDERS_REPORTED)).stream()
                    .map(LocalBackend::holder)
                    .toList();
        });
    }

    @Override
    public KeyValueBackend keyValues() {
        return keyValues;
    }

    @Override
    public boolean isClientClosed() {
        return closed.get();
    }

    @Override
    public ChangeFeed<LockChange> watchLocks(WatchRequest request) {
        return watches.feed(
                new WatchSelection(true, request.name(), request.isPrefix()), ChangeEventTranslator::ofLocks);
    }

    @Override
    public ChangeFeed<RecordChange> watchRecords(WatchRequest request) {
        return watches.feed(
                new WatchSelection(false, request.name(), request.isPrefix()), ChangeEventTranslator::ofRecords);
    }

    /**
     * Checks that this client is open.
     *
     * @throws RejectedException if this client is closed
     */
    void requireOpen() {
        if (closed.get()) {
            throw new RejectedException("the client is closed");
        }
    }

    private static Holder holder(ClaimView grant) {
        Optional<String> actor = Optional.of(grant.actor()).filter(text -> !text.isEmpty());
        return new Holder(new FencingToken(grant.token()), grant.permits(), actor, grant.label());
    }

    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        // End the validity of the leases first: the end of the session grants their locks to other clients (S7).
        List.copyOf(leases.values()).forEach(LocalGrant::clientClosed);
        watches.close();
        space.submit(new Command.EndSession(origin));
        space.removeObserver(origin.session());
        onClose.run();
    }

    /**
     * Takes the grants of a name away from this client, for tests of code that must stop then. Its listeners are called
     * first, as with a real loss.
     *
     * @return whether this client held the name
     */
    public boolean lose(String name, LossReason reason) {
        List<OwnerKey> held = space.query(machine -> machine.holders(name, EngineLimits.MAX_HOLDERS_REPORTED)).stream()
                .map(ClaimView::key)
                .filter(leases::containsKey)
                .toList();
        for (OwnerKey key : held) {
            Optional.ofNullable(leases.get(key)).ifPresent(lease -> lease.lose(reason));
            submit(new Command.Release(origin, key));
        }
        return !held.isEmpty();
    }

    /**
     * Ends all grants, minimum hold times and hand-offs of the space, and deletes all its records. Waiting requests stay, and so are granted.
     * Tokens and versions keep increasing.
     */
    public void clearSpace() {
        List<LockView> locks = space.query(machine -> machine.locks("", "", Integer.MAX_VALUE, 0));
        long lastToken = space.query(LockMachine::lastToken);
        // The records go first, so that a waiter finds none.
        for (RecordView record : space.query(machine -> machine.records("", "", Integer.MAX_VALUE, Long.MAX_VALUE))) {
            submit(new Command.DeleteRecord(origin, record.key(), Command.ANY_VERSION, Optional.empty()));
        }
        for (LockView lock : locks) {
            lose(lock.name(), LossReason.REVOKED);
            submit(new Command.Revoke(lock.name(), Optional.empty(), 0, lastToken, Command.Urgency.NOW));
        }
    }

    @Override
    public TimeSource time() {
        return space.time();
    }

    @Override
    public String toString() {
        return "local, session " + origin.session() + ", only within this JVM" + (closed.get() ? ", closed" : "");
    }

    Origin origin() {
        return origin;
    }

    Event.Reply submit(Command command) {
        return space.submit(command);
    }

    void forget(LocalGrant grant) {
        leases.remove(grant.ownerKey());
    }

    /**
     * Runs an action and returns its result as a completed future. Within one process, there is no response to wait for.
     */
    static <T> CompletableFuture<T> completed(Supplier<T> action) {
        try {
            return CompletableFuture.completedFuture(action.get());
        } catch (ClavigerException | IllegalStateException failed) {
            return CompletableFuture.failedFuture(failed);
        }
    }

    private void observe(Event.Notice notice, long appliedNanos) {
        if (notice instanceof Event.Granted granted) {
            LocalGrant grant = leases.get(granted.key());
            if (grant != null) {
                grant.granted(granted, appliedNanos);
            }
        } else if (notice instanceof Event.Lost lost) {
            LocalGrant grant = leases.get(lost.key());
            if (grant != null) {
                grant.lose(reason(lost));
            }
        }
    }

    private static LossReason reason(Event.Lost lost) {
        return switch (lost.reason()) {
            case EXPIRED -> LossReason.EXPIRED;
            case REVOKED -> LossReason.REVOKED;
            case RELEASED -> LossReason.RELEASED;
        };
    }

    static OwnerKey newKey() {
        return OwnerKey.of(UUID.randomUUID());
    }
}
