package io.claviger.server.text;

import io.claviger.engine.LockMachine;
import io.claviger.server.FrontAddress;
import io.claviger.server.ServerConfig;
import io.claviger.server.gate.AuthorizationGate;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.claviger.server.limits.RefusedConnectionLimiter;
import io.claviger.server.net.Front;
import io.claviger.server.security.ClientAuthenticator;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.SessionIdGenerator;
import io.claviger.server.sequencer.StateMachineLoop;
import io.claviger.server.wire.NativeConnection;
import io.claviger.server.wire.NativeSessionRegistry;
import io.claviger.wire.NativeProtocol;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the text protocol. Listens on a port, and creates a handler for each connection. The native protocol uses the
 * same port. Thread-safe.
 */
public final class TextFront implements Front {
    private static final Logger log = LoggerFactory.getLogger(TextFront.class);

    private final ServerConfig config;
    private final ConnectionSecurityGuard guard;
    private final AuthorizationGate gate;
    private final CommandSequencer sequencer;
    private final Runnable shutdown;
    private final @Nullable NativeSessionRegistry nativeSessions;
    private final StateMachineLoop machine;
    private final TextStats stats = new TextStats();
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    private final SessionIdGenerator sessions;
    private final FastThreadLocal<EventLoopScratch> scratch = new FastThreadLocal<>() {
        @Override
        protected EventLoopScratch initialValue() {
            return new EventLoopScratch();
        }
    };
    private @Nullable Channel listener;

    /**
     * Creates a front that does not listen yet.
     *
     * @param shutdown stops the server. Runs when a client requests a shutdown and may do so
     * @param nativeSessions the sessions of the native protocol; null = the native protocol is disabled
     */
    public TextFront(
            ServerConfig config,
            ConnectionSecurityGuard guard,
            AuthorizationGate gate,
            SessionIdGenerator sessions,
            Runnable shutdown,
            @Nullable NativeSessionRegistry nativeSessions,
            StateMachineLoop machine) {
        this.config = config;
        this.guard = guard;
        this.gate = gate;
        this.sequencer = gate.sequencer();
        this.sessions = sessions;
        this.shutdown = shutdown;
        this.nativeSessions = nativeSessions;
        this.machine = machine;
    }

    /**
     * Starts to listen.
     *
     * <p><b>Blocks</b> until the address is bound.
     *
     * @throws IOException if the address cannot be bound; then nothing listens
     */
    public void open(ServerBootstrap bootstrap, InetSocketAddress address) throws IOException {
        ChannelFuture bound = bootstrap
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(
                        ChannelOption.WRITE_BUFFER_WATER_MARK,
                        new WriteBufferWaterMark(TextLimits.LOW_WATER, TextLimits.HIGH_WATER))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        guard.encryptText(channel);
                        // This runs on the channel's event loop, so the connection gets the reusable objects of that
                        // loop.
                        channel.pipeline().addLast(new TextConnection(TextFront.this, scratch.get(), channel));
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        Throwable failure = bound.cause();
        if (failure != null) {
            throw failure instanceof IOException known ? known : new IOException(String.valueOf(failure), failure);
        }
        listener = bound.channel();
        log.info("Started server listening on {}", FrontAddress.text(address()));
    }

    @Override
    public String name() {
        return "text";
    }

    @Override
    public int connections() {
        return connections.size();
    }

    @Override
    public InetSocketAddress address() {
        Channel open = listener;
        if (open == null) {
            throw new IllegalStateException("the text listener is not open");
        }
        return (InetSocketAddress) open.localAddress();
    }

    @Override
    public void close(long stepMillis) {
        if (listener != null) {
            listener.close().awaitUninterruptibly(stepMillis);
        }
        connections.close().awaitUninterruptibly(stepMillis);
    }

    /** Returns the password check; empty if clients need no password. */
    Optional<ClientAuthenticator> password() {
        return guard.authenticator();
    }

    AuthorizationGate gate() {
        return gate;
    }

    CommandSequencer sequencer() {
        return sequencer;
    }

    TextStats stats() {
        return stats;
    }

    CompletionStage<String> statsLine() {
        return sequencer
                .query(LockMachine::lockCount)
                .thenApply(stats::json)
                .toCompletableFuture()
                .orTimeout(TextLimits.REPLY_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    boolean allowsShutdown() {
        return config.allowShutdown();
    }

    void shutDown() {
        shutdown.run();
    }

    long nextSession() {
        return sessions.next();
    }

    /** Counts a new connection and gives it a slot in the connection limit; empty if there is none. */
    Optional<Slot> tryAdmit(Channel channel) {
        stats.requests.increment();
        connections.add(channel);
        Optional<Slot> slot = guard.connections().tryAdmit(channel.remoteAddress(), channel::close);
        slot.ifPresent(taken -> channel.closeFuture().addListener(closed -> taken.release()));
        return slot;
    }

    /**
     * Counts a connection that is refused with an error message, which takes some time. Returns false if there are too
     * many of them.
     */
    boolean tryBeginRefusal(Channel channel) {
        RefusedConnectionLimiter refusals = guard.connections().refusedConnections();
        if (!refusals.tryAdmit()) {
            return false;
        }
        channel.closeFuture().addListener(closed -> refusals.release());
        return true;
    }

    Backlog backlog() {
        return guard.backlog();
    }

    /**
     * Returns the handler for a connection that begins with this byte; empty if the byte belongs to the text protocol.
     */
    Optional<ChannelHandler> nativeHandler(int firstByte, Channel channel, Slot slot) {
        return nativeSessions == null || firstByte != NativeProtocol.FIRST_BYTE
                ? Optional.empty()
                : Optional.of(new NativeConnection(nativeSessions, machine, guard, channel, slot));
    }
}
