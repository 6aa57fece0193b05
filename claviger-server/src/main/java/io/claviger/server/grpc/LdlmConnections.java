package io.claviger.server.grpc;

import io.claviger.server.FrontAddress;
import io.claviger.server.ldlm.LdlmSession;
import io.claviger.server.ldlm.LdlmSessions;
import io.claviger.server.security.Network;
import io.claviger.server.sequencer.MachineLoop;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Creates an LDLM session for each connection, and gives each call the session of its connection. Thread-safe. */
final class LdlmConnections extends ServerTransportFilter implements ServerInterceptor {
    private static final Attributes.Key<LdlmSession> OF_CONNECTION = Attributes.Key.create("ldlm-session");
    private static final Context.Key<LdlmSession> OF_CALL = Context.key("ldlm-session");

    private final MachineLoop loop;
    private final LdlmSessions sessions;
    private final ConnectionGate gate;

    LdlmConnections(MachineLoop loop, LdlmSessions sessions, ConnectionGate gate) {
        this.loop = loop;
        this.sessions = sessions;
        this.gate = gate;
    }

    /** Returns the session of the call that the current thread has begun to handle. */
    static LdlmSession current() {
        return OF_CALL.get();
    }

    @Override
    public Attributes transportReady(Attributes connection) {
        SocketAddress remote = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        gate.ready(remote);
        LdlmSession session = sessions.newSession(label(remote), Network.of(remote), () -> gate.disconnect(remote));
        return connection.toBuilder().set(OF_CONNECTION, session).build();
    }

    @Override
    public void transportTerminated(@Nullable Attributes connection) {
        // The attributes are null if the connection ended before it was ready.
        LdlmSession session = connection == null ? null : connection.get(OF_CONNECTION);
        if (session != null) {
            loop.run(() -> session.end(() -> {}));
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Optional<String> outage = sessions.outage();
        if (outage.isPresent()) {
            call.close(Status.UNAVAILABLE.withDescription(outage.get()), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        Context context =
                Context.current().withValue(OF_CALL, call.getAttributes().get(OF_CONNECTION));
        return Contexts.interceptCall(context, call, headers, next);
    }

    /** Describes the client by its numeric address, because a host name would need a DNS lookup. */
    private static String label(@Nullable SocketAddress remote) {
        if (remote instanceof InetSocketAddress internet && internet.getAddress() != null) {
            return "LDLM client " + FrontAddress.text(internet);
        }
        return "LDLM client";
    }
}
