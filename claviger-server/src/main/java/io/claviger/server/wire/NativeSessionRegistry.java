package io.claviger.server.wire;

import io.claviger.engine.OwnerKey;
import io.claviger.server.access.Caller;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.requests.LockRequestService;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The native connections of a server, with the session of each.
 *
 * <p>Confined to one thread, on which the sequencer delivers notices. The streams are used on that thread too.
 */
public final class NativeSessionRegistry {
    private final AuthorizationGate gate;
    private final LongSupplier ids;
    private final Supplier<OwnerKey> secrets;
    private final Executor loop;
    private final Executor afterIo;
    private final ServerStatus status;
    private final Optional<NativeDetachedHandler> detached;
    private final LongObjectMap<NativeProtocolStream> bySession = new LongObjectHashMap<>();
    private final Set<NativeProtocolStream> streams = new HashSet<>();

    /** Creates the sessions of a server whose thread has no sockets, so that it needs only one executor. It has no detached locks. */
    public NativeSessionRegistry(
            AuthorizationGate gate, LongSupplier ids, Supplier<OwnerKey> secrets, Executor loop, ServerStatus status) {
        this(gate, ids, secrets, loop, loop, status, Optional.empty());
    }

    /**
     * Creates the sessions of a server.
     *
     * @param gate its sequencer delivers replies and notices on the confining thread
     * @param ids generates session ids; each id is used once
     * @param secrets generates random secrets
     * @param loop runs a task on the confining thread, after the tasks that were submitted before
     * @param afterIo does the same, but lets the thread read its sockets first
     * @param status the information for administrators that the engine does not have
     * @param lockRequests serves the detached locks
     */
    public NativeSessionRegistry(
            AuthorizationGate gate,
            LongSupplier ids,
            Supplier<OwnerKey> secrets,
            Executor loop,
            Executor afterIo,
            ServerStatus status,
            Optional<LockRequestService> lockRequests) {
        this.gate = gate;
        this.ids = ids;
        this.secrets = secrets;
        this.loop = loop;
        this.afterIo = afterIo;
        this.status = status;
        this.detached = lockRequests.map(NativeDetachedHandler::new);
    }

    AuthorizationGate gate() {
        return gate;
    }

    CommandSequencer sequencer() {
        return gate.sequencer();
    }

    ServerStatus status() {
        return status;
    }

    /**
     * Sends a request to the cluster, which responds on a thread of its own. The stage completes on the confining
     * thread.
     */
    CompletionStage<Response.Nodes> requestFromCluster(Request.ManageNodes request) {
        return status.cluster().manageNodes(request).whenCompleteAsync((nodes, failure) -> {}, loop);
    }

    /** Makes the nodes compare their states. The stage completes on the confining thread. */
    CompletionStage<Response.Comparison> requestFromCluster(Request.CompareStates request) {
        return status.cluster().compare(request).whenCompleteAsync((comparison, failure) -> {}, loop);
    }

    /** Serves a request about a detached lock. The stage completes on the confining thread. */
    CompletionStage<Response> serveDetached(Request.OfDetached request, Caller caller, String address) {
        return detached.orElseThrow()
                .handle(request, caller, address)
                .whenCompleteAsync((response, failure) -> {}, loop);
    }

    long nextId() {
        return ids.getAsLong();
    }

    OwnerKey nextSecret() {
        return secrets.get();
    }

    /** Runs a task on the confining thread, after this one. */
    void later(Runnable task) {
        loop.execute(task);
    }

    /** Completes on the confining thread, after the requests that have arrived meanwhile. */
    CompletionStage<Void> afterIo() {
        return CompletableFuture.runAsync(() -> {}, afterIo);
    }

    void opened(NativeProtocolStream stream) {
        streams.add(stream);
    }

    void closed(NativeProtocolStream stream) {
        streams.remove(stream);
    }

    /**
     * Forwards the notices of a session to a stream. Returns the stream that got them before; null if there was none.
     */
    @Nullable
    NativeProtocolStream attach(long session, AuthorizationGate.CommandSubmitter pass, NativeProtocolStream stream) {
        NativeProtocolStream older = bySession.put(session, stream);
        pass.subscribe(session, stream::notice);
        return older;
    }

    /** Stops the notices of a session to a stream, unless another stream gets them by now. */
    void detach(long session, NativeProtocolStream stream) {
        if (bySession.get(session) == stream) {
            bySession.remove(session);
            gate.unsubscribe(session);
        }
    }

    /** Ends all connections, because the server is closing. */
    public void close() {
        List.copyOf(streams).forEach(NativeProtocolStream::serverCloses);
    }
}
