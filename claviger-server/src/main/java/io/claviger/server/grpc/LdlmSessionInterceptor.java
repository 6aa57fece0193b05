package io.claviger.server.grpc;

import io.claviger.server.FrontAddress;
import io.claviger.server.access.Caller;
import io.claviger.server.ldlm.LdlmSession;
import io.claviger.server.ldlm.LdlmSessionRegistry;
import io.claviger.server.limits.ClientNetworkKey;
import io.claviger.server.security.GrpcAuthInterceptor;
import io.claviger.server.sequencer.StateMachineLoop;
import io.claviger.wire.ProtocolTexts;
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
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Creates an LDLM session for each connection, and gives each call the session of its connection. Thread-safe. */
final class LdlmSessionInterceptor extends ServerTransportFilter implements ServerInterceptor {
    private static final Attributes.Key<ConnectionSession> CONNECTION_KEY = Attributes.Key.create("ldlm-session");
    private static final Context.Key<LdlmSession> SESSION_KEY = Context.key("ldlm-session");

    private final StateMachineLoop loop;
    private final LdlmSessionRegistry sessions;
    private final GrpcConnectionAcceptor acceptor;

    LdlmSessionInterceptor(StateMachineLoop loop, LdlmSessionRegistry sessions, GrpcConnectionAcceptor acceptor) {
        this.loop = loop;
        this.sessions = sessions;
        this.acceptor = acceptor;
    }

    /** Returns the session of the call that the current thread has begun to handle. */
    static LdlmSession current() {
        return SESSION_KEY.get();
    }

    @Override
    public Attributes transportReady(Attributes connection) {
        SocketAddress remote = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        acceptor.ready(remote);
        return connection.toBuilder()
                .set(CONNECTION_KEY, new ConnectionSession(remote))
                .build();
    }

    @Override
    public void transportTerminated(@Nullable Attributes connection) {
        // The attributes are null if the connection ended before it was ready.
        ConnectionSession ended = connection == null ? null : connection.get(CONNECTION_KEY);
        if (ended != null) {
            // A call whose password check is delayed may still start. It then finds a session that has ended.
            LdlmSession session = ended.session(Caller.UNRESTRICTED);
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
        Caller caller = GrpcAuthInterceptor.caller();
        LdlmSession session =
                Objects.requireNonNull(call.getAttributes().get(CONNECTION_KEY)).session(caller);
        if (!session.accepts(caller)) {
            String denial = sessions.gate().denyOtherSession(caller).denial();
            call.close(Status.PERMISSION_DENIED.withDescription(denial), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return Contexts.interceptCall(Context.current().withValue(SESSION_KEY, session), call, headers, next);
    }

    /** A connection, whose session belongs to the identity of its first call (A2). */
    private final class ConnectionSession {
        private final SocketAddress remote;
        private @Nullable LdlmSession session;

        ConnectionSession(SocketAddress remote) {
            this.remote = remote;
        }

        synchronized LdlmSession session(Caller caller) {
            if (session == null) {
                session = sessions.newSession(
                        caller, label(remote), ClientNetworkKey.of(remote), () -> acceptor.disconnect(remote));
            }
            return session;
        }
    }

    /** Describes the client by its numeric address, because a host name would need a DNS lookup. */
    private static String label(@Nullable SocketAddress remote) {
        if (remote instanceof InetSocketAddress internet && internet.getAddress() != null) {
            return ProtocolTexts.ldlmLabel(FrontAddress.text(internet));
        }
        return ProtocolTexts.LDLM_CLIENT;
    }
}
