package io.claviger.server.wire;

import io.claviger.engine.OwnerKey;
import io.claviger.server.admin.ServerStatus;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.HashSet;
import java.util.List;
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
public final class NativeSessions {
    private final AuthorizationGate gate;
    private final LongSupplier ids;
    private final Supplier<OwnerKey> secrets;
    private final Executor turns;
    private final Executor afterOthers;
    private final ServerStatus status;
    private final LongObjectMap<NativeStream> bySession = new LongObjectHashMap<>();
    private final Set<NativeStream> streams = new HashSet<>();

    /** Creates the sessions of a server whose thread has no sockets, so that it needs only one kind of turn. */
    public NativeSessions(
            AuthorizationGate gate, LongSupplier ids, Supplier<OwnerKey> secrets, Executor turns, ServerStatus status) {
        this(gate, ids, secrets, turns, turns, status);
    }

    /**
     * Creates the sessions of a server.
     *
     * @param gate its sequencer delivers replies and notices on the confining thread
     * @param ids generates session ids; each id is used once
     * @param secrets generates random secrets
     * @param turns runs a task on the confining thread, after the tasks that were submitted before
     * @param afterOthers does the same, but lets the thread read its sockets first
     * @param status the information for administrators that the engine does not have
     */
    public NativeSessions(
            AuthorizationGate gate,
            LongSupplier ids,
            Supplier<OwnerKey> secrets,
            Executor turns,
            Executor afterOthers,
            ServerStatus status) {
        this.gate = gate;
        this.ids = ids;
        this.secrets = secrets;
        this.turns = turns;
        this.afterOthers = afterOthers;
        this.status = status;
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

    /** Asks the cluster, which answers on a thread of its own. The stage completes on the confining thread. */
    CompletionStage<Response.Nodes> askCluster(Request.ManageNodes request) {
        return status.cluster().manageNodes(request).whenCompleteAsync((nodes, failure) -> {}, turns);
    }

    /** Makes the nodes compare their states. The stage completes on the confining thread. */
    CompletionStage<Response.Comparison> askCluster(Request.CompareStates request) {
        return status.cluster().compare(request).whenCompleteAsync((comparison, failure) -> {}, turns);
    }

    long nextId() {
        return ids.getAsLong();
    }

    OwnerKey nextSecret() {
        return secrets.get();
    }

    /** Runs a task on the confining thread, after this one. */
    void later(Runnable task) {
        turns.execute(task);
    }

    /** Completes on the confining thread, after the requests that have arrived meanwhile. */
    CompletionStage<Void> afterOthers() {
        return CompletableFuture.runAsync(() -> {}, afterOthers);
    }

    void opened(NativeStream stream) {
        streams.add(stream);
    }

    void closed(NativeStream stream) {
        streams.remove(stream);
    }

    /** Passes the notices of a session to a stream. Returns the stream that got them before; null if there was none. */
    @Nullable
    NativeStream attach(long session, AuthorizationGate.CommandSubmitter pass, NativeStream stream) {
        NativeStream older = bySession.put(session, stream);
        pass.subscribe(session, stream::notice);
        return older;
    }

    /** Stops the notices of a session to a stream, unless another stream gets them by now. */
    void detach(long session, NativeStream stream) {
        if (bySession.get(session) == stream) {
            bySession.remove(session);
            gate.unsubscribe(session);
        }
    }

    /** Ends all connections, because the server is closing. */
    public void close() {
        List.copyOf(streams).forEach(NativeStream::serverCloses);
    }
}
