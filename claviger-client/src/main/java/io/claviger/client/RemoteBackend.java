package io.claviger.client;

import io.claviger.Capability;
import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.LossReason;
import io.claviger.client.PendingRequest.Cause;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.local.SystemTime;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.Callbacks;
import io.claviger.spi.HandOffText;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A client of a server, with one session, its waiting requests and its leases. */
final class RemoteBackend implements LockBackend {
    /** How long {@link #close()} waits for the server's confirmation. Without it, the grants end when the session expires. */
    private static final long CLOSE_NANOS = 2_000_000_000L;

    private final RemoteConfig config;
    private final TimeSource time;
    private final Connector connector;
    private final ClientSession session;
    private final RemoteKeyValues keyValues;
    private final Map<OwnerKey, ClaimHandle> leases = new ConcurrentHashMap<>();
    private final AtomicLong requests = new AtomicLong();
    private final AtomicBoolean closed = new AtomicBoolean();

    RemoteBackend(RemoteConfig config, TimeSource time, Connector connector) {
        this.config = config;
        this.time = time;
        this.connector = connector;
        this.session = new ClientSession(config, time, connector, this);
        this.keyValues = new RemoteKeyValues(session);
    }

    /** Opens a client, as described at {@link RemoteConfig#connect}. */
    static RemoteBackend connect(RemoteConfig config) {
        RemoteBackend backend = new RemoteBackend(config, SystemTime.INSTANCE, new SocketConnector(config));
        try {
            Callbacks.join(backend.open());
            return backend;
        } catch (RuntimeException failed) {
            backend.close();
            throw failed;
        }
    }

    /** Opens the session. */
    CompletableFuture<Void> open() {
        return session.reconnection().open();
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.allOf(Capability.class);
    }

    @Override
    public Executor executor() {
        return config.executor();
    }

    @Override
    public CompletableFuture<Optional<Lease>> acquire(AcquireRequest request) {
        RemoteRequest asked = new RemoteRequest(this, requests.incrementAndGet(), request);
        asked.ask();
        return asked.outcome();
    }

    @Override
    public CompletableFuture<Lease> adopt(String text) {
        HandOffText handOff = HandOffText.decode(text);
        // Placeholders: only the server knows the grant's permits and capacity.
        RemoteRequest asked = new RemoteRequest(
                this,
                requests.incrementAndGet(),
                new AcquireRequest(handOff.name(), 1, 1, handOff.options(), Optional.empty()));
        asked.adopt(handOff.ticket());
        return asked.outcome().thenApply(Optional::orElseThrow);
    }

    @Override
    public CompletableFuture<List<Holder>> holders(String name) {
        return new PendingQuery<>(
                        session,
                        "who holds '" + name + "'",
                        number -> new Request.FindHolders(number, name),
                        response -> ((Response.Holders) response)
                                .grants().stream().map(RemoteBackend::holder).toList())
                .ask();
    }

    private static Holder holder(ClaimView grant) {
        Optional<String> actor = Optional.of(grant.actor()).filter(named -> !named.isEmpty());
        return new Holder(new FencingToken(grant.token()), grant.permits(), actor, grant.label());
    }

    @Override
    public KeyValueBackend keyValues() {
        return keyValues;
    }

    @Override
    public void close() {
        StackReserve.check();
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        // Ends the leases first. The end of the session frees their locks for other clients, and no lease may be valid
        // then (S7).
        byAge().forEach(ClaimHandle::clientClosed);
        CompletableFuture<Void> ended = session.newFuture();
        if (session.isReady()) {
            session.submit(new Command.EndSession(Origin.NONE), new Farewell(ended));
            awaitQuietly(ended);
        }
        session.end(Cause.CLOSED, "the client is closed");
        connector.close();
    }

    private void awaitQuietly(CompletableFuture<Void> ended) {
        if (connector.isOnLoop()) {
            return;
        }
        try {
            // Waits even in an interrupted thread. Otherwise the end of the session might never be sent.
            Callbacks.join(ended.orTimeout(CLOSE_NANOS, TimeUnit.NANOSECONDS));
        } catch (CompletionException unconfirmed) {
            // Without a confirmation, the session expires at the server.
            return;
        }
    }

    private record Farewell(CompletableFuture<Void> ended) implements PendingRequest.CommandAnswer {
        @Override
        public void answered(Event event, SendTime sent) {
            ended.complete(null);
        }

        @Override
        public void failed(PendingRequest.Failure failure) {
            ended.complete(null);
        }
    }

    // ------------------------------------------------------------------------------------------ for leases

    @Override
    public String toString() {
        return "servers " + config.servers() + (isClosed() ? ", closed" : "");
    }

    ClientSession session() {
        return session;
    }

    @Override
    public TimeSource time() {
        return time;
    }

    RemoteConfig config() {
        return config;
    }

    boolean isOnLoop() {
        return connector.isOnLoop();
    }

    boolean isClosed() {
        return closed.get();
    }

    void onLoop(Runnable task) {
        connector.execute(task);
    }

    void remember(OwnerKey key, ClaimHandle lease) {
        leases.put(key, lease);
    }

    void forget(OwnerKey key) {
        leases.remove(key);
    }

    /** Returns the owner keys of all requests and leases that have not ended. */
    Set<OwnerKey> known() {
        return Set.copyOf(leases.keySet());
    }

    // ------------------------------------------------------------------------------------------ events of the session
    // The session calls these methods on its loop and outside its lock.

    /** Returns the owner keys of all held grants. */
    List<OwnerKey> held() {
        List<OwnerKey> held = new ArrayList<>();
        leases.forEach((key, lease) -> {
            if (lease.isHeld()) {
                held.add(key);
            }
        });
        return held;
    }

    /**
     * Called when a new connection continues the session. Waiting requests must be sent again, because notices sent without a connection
     * are lost.
     */
    void attached() {
        byAge().forEach(ClaimHandle::askIfQueued);
    }

    /**
     * Called when a waiting request was granted.
     *
     * @param sent when the newest frame that the server applied before the grant was sent; null = unknown
     */
    void granted(OwnerKey key, long token, @Nullable SendTime sent) {
        ClaimHandle lease = leases.get(key);
        if (lease != null) {
            lease.granted(token, sent);
        } else {
            // The grant arrived after its request had ended, so it must be given back here.
            session.giveBack(key);
        }
    }

    /** Called when a grant is lost. */
    void lost(OwnerKey key, LossReason reason) {
        ClaimHandle lease = leases.get(key);
        if (lease != null) {
            lease.lose(reason);
        }
    }

    /** Called when the session and all its grants have ended. Waiting requests must be sent again, in the next session. */
    void sessionOver(LossReason reason) {
        byAge().forEach(lease -> lease.sessionOver(reason));
    }

    /** Called when no session could be opened for too long. All waiting requests fail. */
    void unreachable(PendingRequest.Failure failure) {
        byAge().forEach(lease -> lease.unreachable(failure));
    }

    private List<ClaimHandle> byAge() {
        List<ClaimHandle> all = new ArrayList<>(leases.values());
        all.sort(Comparator.comparingLong(ClaimHandle::number));
        return all;
    }
}
