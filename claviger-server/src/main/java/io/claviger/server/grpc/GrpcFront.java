package io.claviger.server.grpc;

import io.claviger.server.FrontAddress;
import io.claviger.server.LdlmConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.ldlm.LdlmSessionRegistry;
import io.claviger.server.net.Front;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.StateMachineLoop;
import io.claviger.server.wire.NativeSessionRegistry;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves LDLM's gRPC API, with health checks and reflection. It runs on the event loops of the server. A call on the
 * engine's event loop does not change threads. The native protocol uses the same port. Thread-safe.
 */
public final class GrpcFront implements Front {
    private static final Logger log = LoggerFactory.getLogger(GrpcFront.class);

    /**
     * These loggers of the gRPC library write a stack trace for each client that disconnects or violates the protocol.
     * They are silenced, because the client gets an error anyway. The list keeps a reference to each logger, because a
     * logger that is garbage collected loses its level.
     */
    private static final List<java.util.logging.Logger> NOISY_LOGGERS = Stream.of(
                    "io.grpc.netty.NettyServerTransport.connections",
                    "io.grpc.netty.NettyServerStream",
                    "io.grpc.netty.NettyServerHandler")
            .map(java.util.logging.Logger::getLogger)
            .toList();

    /** How long pending calls may take to learn that the server is closing, before their connections are closed. */
    private static final long SHUTDOWN_GRACE_MILLIS = 500;

    private final ConnectionSecurityGuard guard;
    private final StateMachineLoop loop;
    private final OverLimitConnectionHandler refused;
    private final GrpcConnectionAcceptor acceptor;
    private final LdlmSessionInterceptor sessionInterceptor;
    private final LdlmGrpcEndpoint ldlmService;
    private final LdlmConfig ldlmConfig;
    private final HealthService health = new HealthService();
    private @Nullable Server server;
    private @Nullable InetSocketAddress address;

    /**
     * Creates a front that does not listen yet.
     *
     * @param guard protects the connections
     * @param loop the engine's thread
     * @param ldlm the sessions of LDLM; each connection becomes a session
     * @param nativeSessions the sessions of the native protocol; null = the native protocol is disabled
     */
    public GrpcFront(
            ServerConfig config,
            ConnectionSecurityGuard guard,
            StateMachineLoop loop,
            LdlmSessionRegistry ldlm,
            @Nullable NativeSessionRegistry nativeSessions) {
        this.guard = guard;
        this.loop = loop;
        this.refused = new OverLimitConnectionHandler(guard.connections().refusedConnections());
        this.acceptor = new GrpcConnectionAcceptor(guard, refused, loop, nativeSessions);
        this.sessionInterceptor = new LdlmSessionInterceptor(loop, ldlm, acceptor);
        this.ldlmService = new LdlmGrpcEndpoint(loop);
        this.ldlmConfig = config.ldlm();
        if (ldlm.outage().isPresent()) {
            health.close();
        }
    }

    /** Returns the handler that must see each connection first. */
    public ChannelHandler acceptor() {
        return acceptor;
    }

    /**
     * Starts to listen.
     *
     * <p><b>Blocks</b> until the address is bound.
     *
     * @param builder a builder with address, threads and socket options
     * @throws IOException if the address cannot be bound; then nothing listens
     */
    public void open(NettyServerBuilder builder) throws IOException {
        NOISY_LOGGERS.forEach(logger -> logger.setLevel(Level.SEVERE));
        guard.protect(builder, loop.executor(), acceptor::slotOf);
        Server built = withLimits(builder)
                .directExecutor()
                // The last interceptor runs first, so a refused client cannot try a password.
                .intercept(refused)
                .addService(ServerInterceptors.intercept(
                        MalformedMessageInterceptor.wrap(ldlmService.bindService()), sessionInterceptor))
                .addTransportFilter(sessionInterceptor)
                .addService(MalformedMessageInterceptor.wrap(health.bindService()))
                .addService(MalformedMessageInterceptor.wrap(
                        ProtoReflectionServiceV1.newInstance().bindService()))
                .build();
        try {
            built.start();
        } catch (IOException failed) {
            throw failed.getCause() instanceof IOException cause ? cause : failed;
        }
        server = built;
        address = (InetSocketAddress) built.getListenSockets().get(0);
        log.info("Started gRPC server listening on {}", FrontAddress.text(address()));
    }

    private NettyServerBuilder withLimits(NettyServerBuilder builder) {
        return builder.maxInboundMessageSize(GrpcLimits.MAX_INBOUND_BYTES)
                .maxInboundMetadataSize(GrpcLimits.MAX_HEADER_BYTES)
                .maxConcurrentCallsPerConnection(GrpcLimits.MAX_CALLS_PER_CONNECTION)
                .maxRstFramesPerWindow(GrpcLimits.MAX_RESETS, GrpcLimits.RESET_WINDOW_SECONDS)
                .handshakeTimeout(GrpcLimits.HANDSHAKE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTime(ldlmConfig.keepAliveEvery().toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(ldlmConfig.keepAliveWithin().toMillis(), TimeUnit.MILLISECONDS)
                .permitKeepAliveTime(GrpcLimits.CLIENT_KEEPALIVE_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true);
    }

    @Override
    public String name() {
        return "gRPC";
    }

    @Override
    public InetSocketAddress address() {
        InetSocketAddress bound = address;
        if (bound == null) {
            throw new IllegalStateException("the gRPC listener is not open");
        }
        return bound;
    }

    @Override
    public int connections() {
        return acceptor.connections();
    }

    @Override
    public void close(long stepMillis) {
        Server open = server;
        if (open == null) {
            return;
        }
        health.close();
        open.shutdown();
        acceptor.closeOutsideGrpc(stepMillis);
        try {
            if (!open.awaitTermination(Math.min(stepMillis, SHUTDOWN_GRACE_MILLIS), TimeUnit.MILLISECONDS)) {
                open.shutdownNow().awaitTermination(stepMillis, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
