package io.claviger.client;

import io.claviger.Capability;
import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.Lease;
import io.claviger.LockChange;
import io.claviger.RejectedException;
import io.claviger.backend.EncodedHandOff;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.PendingRequest.FailureCause;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.engine.Origin;
import io.claviger.engine.WatchSelection;
import io.claviger.kv.RecordChange;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.KeyValueBackend;
import io.claviger.spi.LockBackend;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import io.claviger.spi.WatchRequest;
import io.claviger.watch.ChangeEventTranslator;
import io.claviger.watch.PollingChangeFeed;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A client of a server, with one session, its waiting requests and its leases. */
final class RemoteBackend implements LockBackend {
    /** How long {@link #close()} waits for the server's confirmation. Without it, the grants end when the session expires. */
    private static final long CLOSE_TIMEOUT_NANOS = 2_000_000_000L;

    private final ClientSettings settings;
    private final TimeSource time;
    private final Connector connector;
    private final ClientClaimRegistry claims = new ClientClaimRegistry();
    private final ClientSession session;
    private final ClaimContext context;
    private final RemoteKeyValues keyValues;
    private final LockHolderLister holderLister;
    private final AtomicLong requests = new AtomicLong();

    RemoteBackend(ClientSettings settings, TimeSource time, Connector connector) {
        this.settings = settings;
        this.time = time;
        this.connector = connector;
        this.session = new ClientSession(settings, time, connector, claims);
        this.context = new ClaimContext(settings, this, connector, session, session.heartbeats(), claims);
        this.keyValues = new RemoteKeyValues(session);
        this.holderLister = new LockHolderLister(() -> RemoteAdmin.connect(settings, connector.another()));
    }

    /** Opens a client. <b>Blocks</b> until its session is open, unless the client connects on first use. */
    static RemoteBackend connect(ClientSettings settings, TimeSource time, Connector connector) {
        RemoteBackend backend = new RemoteBackend(settings, time, connector);
        try {
            UserCallbacks.join(backend.open());
            return backend;
        } catch (RuntimeException failed) {
            backend.close();
            throw failed;
        }
    }

    /** Opens the session. */
    CompletableFuture<Void> open() {
        return session.open();
    }

    @Override
    public Set<Capability> capabilities() {
        Set<Capability> features = EnumSet.copyOf(connector.capabilities());
        if (!session.watches().arePushed()) {
            features.remove(Capability.PUSHED_CHANGES);
        }
        return features;
    }

    @Override
    public Executor executor() {
        return settings.executor();
    }

    @Override
    public CompletableFuture<Optional<Lease>> acquire(AcquireRequest request) {
        RemoteLockRequest lockRequest = new RemoteLockRequest(context, requests.incrementAndGet(), request);
        lockRequest.start();
        return lockRequest.result();
    }

    @Override
    public CompletableFuture<Lease> adopt(String text) {
        EncodedHandOff handOff = EncodedHandOff.decode(text);
        // Placeholders: only the server knows the grant's permits and capacity.
        RemoteLockRequest lockRequest = new RemoteLockRequest(
                context,
                requests.incrementAndGet(),
                new AcquireRequest(handOff.name(), 1, 1, handOff.options(), Optional.empty()));
        lockRequest.adopt(handOff.ticket());
        return lockRequest.result().thenApply(Optional::orElseThrow);
    }

    @Override
    public CompletableFuture<List<Holder>> holders(String name) {
        return new PendingQuery<>(
                        session,
                        "who holds '" + name + "'",
                        number -> new Request.FindHolders(number, name),
                        response -> ((Response.Holders) response)
                                .grants().stream().map(RemoteBackend::holder).toList())
                .send();
    }

    @Override
    public CompletableFuture<Map<String, List<Holder>>> holdersByPrefix(String prefix, int holderLimit) {
        return claims.isClosed()
                ? CompletableFuture.failedFuture(new RejectedException("the client is closed"))
                : holderLister.holders(prefix, holderLimit);
    }

    @Override
    public boolean isClientClosed() {
        return claims.isClosed();
    }

    @Override
    public ChangeFeed<LockChange> watchLocks(WatchRequest request) {
        return session.watches()
                .feed(
                        new WatchSelection(true, request.name(), request.isPrefix()),
                        ChangeEventTranslator::ofLocks,
                        () -> PollingChangeFeed.ofLocks(this, request));
    }

    @Override
    public ChangeFeed<RecordChange> watchRecords(WatchRequest request) {
        return session.watches()
                .feed(
                        new WatchSelection(false, request.name(), request.isPrefix()),
                        ChangeEventTranslator::ofRecords,
                        () -> PollingChangeFeed.ofRecords(this, request));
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
        StackOverflowGuard.check();
        // Ends the leases first. The end of the session frees their locks for other clients, and no lease may be valid
        // then (S7).
        if (!claims.close()) {
            return;
        }
        CompletableFuture<Void> ended = session.newFuture();
        if (session.isOpenOrAttaching()) {
            session.submit(new Command.EndSession(Origin.NONE), new EndSessionReplyHandler(ended));
            awaitQuietly(ended);
        }
        session.end(FailureCause.CLOSED, "the client is closed");
        connector.close();
    }

    private void awaitQuietly(CompletableFuture<Void> ended) {
        if (connector.isOnLoop()) {
            return;
        }
        try {
            // Waits even in an interrupted thread. Otherwise the end of the session might never be sent.
            UserCallbacks.join(ended.orTimeout(CLOSE_TIMEOUT_NANOS, TimeUnit.NANOSECONDS));
        } catch (CompletionException unconfirmed) {
            // Without a confirmation, the session expires at the server.
            return;
        }
    }

    private record EndSessionReplyHandler(CompletableFuture<Void> ended) implements PendingRequest.ReplyHandler {
        @Override
        public void onResponse(Event event, SendTime sent) {
            ended.complete(null);
        }

        @Override
        public void onFailure(PendingRequest.Failure failure) {
            ended.complete(null);
        }
    }

    @Override
    public TimeSource time() {
        return time;
    }

    @Override
    public String toString() {
        return "servers " + settings.servers().stream().map(connector::describe).toList()
                + (claims.isClosed() ? ", closed" : "");
    }

    ClientSession session() {
        return session;
    }

    ClientClaimRegistry claims() {
        return claims;
    }
}
