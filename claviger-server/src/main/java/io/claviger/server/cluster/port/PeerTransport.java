package io.claviger.server.cluster.port;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.claviger.ServerAddress;
import io.claviger.server.access.AccessRole;
import io.claviger.server.access.Caller;
import io.claviger.server.limits.LogRateLimiter;
import io.claviger.server.net.FaultLogger;
import io.claviger.server.security.LocalUsers;
import io.claviger.server.security.NodeTls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transport between the nodes of a cluster: this node's port for the others, and its connections to them. They
 * carry queries, and the calls of members of the same group. A member sends its calls on a connection of its own, and
 * receives the responses there.
 */
@SuppressWarnings("FutureReturnValueIgnored") // See PeerChannelFactory.
public final class PeerTransport {
    private static final int HELLO_PARTS = 3;

    /** How many connections may be open that no member uses. The next one replaces the oldest. */
    private static final int MAX_UNIDENTIFIED = 50;

    private static final long EXPIRE_INTERVAL_MILLIS = 100;

    /** A connection without calls is closed after 10 minutes. Its member may have left, or have another address. */
    private static final long IDLE_TIMEOUT_NANOS = 600_000_000_000L;

    private static final Logger log = LoggerFactory.getLogger(PeerTransport.class);

    private final Member self;
    private final Duration electionTimeout;
    private final LocalUsers users;
    private final LogRateLimiter userWarning = new LogRateLimiter();
    private final PeerChannelFactory channels;
    private final PeerQueryClient queryClient;
    private final Map<String, Member> redirected = new ConcurrentHashMap<>();
    private volatile String group = "";
    private volatile @Nullable BiFunction<String, Channel, ChannelHandler> streams;

    // Confined to the event loop.
    private final Queue<Channel> unidentified = new ArrayDeque<>();
    private final Map<Member, PeerRpcConnection> connections = new HashMap<>();

    /** Receives the calls of members, on the event loop. */
    public interface RpcReceiver {
        /** Handles a call from a member. Any thread may deliver the response. */
        void receive(String peer, byte[] request, Consumer<byte[]> response);

        /** A connection on which a member has called is closed. */
        void disconnected(String peer);
    }

    /**
     * Creates a port that does not listen yet.
     *
     * @param tls null for a port without TLS
     * @param users decides which users may act as a node: those with all roles
     */
    public PeerTransport(
            Member self, InetSocketAddress bound, @Nullable NodeTls tls, Duration electionTimeout, LocalUsers users) {
        this.users = users;
        this.self = self;
        this.electionTimeout = electionTimeout;
        this.channels = new PeerChannelFactory(self.address(), bound, tls, electionTimeout);
        this.queryClient = new PeerQueryClient(channels, tls != null);
    }

    /** Creates a port that will listen on the address that other nodes use. */
    public PeerTransport(Member self, @Nullable NodeTls tls, Duration electionTimeout) {
        this(
                self,
                new InetSocketAddress(self.address().host(), self.address().port()),
                tls,
                electionTimeout,
                LocalUsers.TRUSTED);
    }

    /** Returns the id of this node, and the address at which other nodes reach it. */
    public Member self() {
        return self;
    }

    /** Returns how long a leader may be silent. The other timeouts between nodes are derived from it. */
    public Duration electionTimeout() {
        return electionTimeout;
    }

    /**
     * Opens the port. <b>Blocks</b> until it is bound.
     *
     * @param queryHandler handles the queries of other nodes, on a thread of its own
     * @throws IOException if the port is in use
     */
    public void listen(UnaryOperator<String> queryHandler, RpcReceiver receiver) throws IOException {
        channels.listen(channel -> accept(channel, new InboundPeerHandler(queryHandler, receiver)));
        channels.loop.scheduleWithFixedDelay(
                FaultLogger.around(this::expire),
                EXPIRE_INTERVAL_MILLIS,
                EXPIRE_INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    /** Accepts the calls of this group from now on. */
    public void join(String joined) {
        group = joined;
    }

    /** Accepts the connections of {@link #openStream}. The function makes the handler from the name, on the event loop. */
    public void acceptStreams(BiFunction<String, Channel, ChannelHandler> handlers) {
        streams = handlers;
    }

    /** Opens a connection for plain bytes to a node. It reads only on demand, and each direction can end alone. */
    public CompletableFuture<Channel> openStream(
            ServerAddress node, String name, Function<Channel, ChannelHandler> handlers) {
        ChannelHandler none = new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable lost) {
                channels.closeAfterFailure(ctx.channel(), lost);
            }
        };
        return channels.connect(node, none)
                .thenCompose(PeerChannelFactory::secured)
                .thenApplyAsync(
                        channel -> {
                            PeerChannelFactory.write(channel, PeerChannelFactory.STREAM, name.getBytes(UTF_8));
                            PeerChannelFactory.unframe(channel, none, handlers.apply(channel));
                            return channel;
                        },
                        channels.loop);
    }

    // ------------------------------------------------------------------------------------------ accepted connections

    private ChannelHandler accept(Channel channel, InboundPeerHandler handler) {
        unidentified.add(channel);
        if (unidentified.size() > MAX_UNIDENTIFIED) {
            unidentified.remove().close();
        }
        channel.config().setAutoRead(false);
        users.of(channel.localAddress(), channel.remoteAddress()).thenAccept(user -> admit(channel, user.get()));
        return handler;
    }

    private void admit(Channel channel, Caller user) {
        if (!user.isLocalUser()) {
            channel.config().setAutoRead(true);
            return;
        }
        if (userWarning.isDue()) {
            log.warn("Refused: {} may not act as a node. {}", user, user.remedy(AccessRole.ADMIN.word()));
        }
        channel.close();
    }

    /** A connection that another node has opened. */
    private final class InboundPeerHandler extends SimpleChannelInboundHandler<ByteBuf> {
        private final UnaryOperator<String> queryHandler;
        private final RpcReceiver receiver;
        private String peer = "";

        InboundPeerHandler(UnaryOperator<String> queryHandler, RpcReceiver receiver) {
            this.queryHandler = queryHandler;
            this.receiver = receiver;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
            char kind = (char) frame.readByte();
            long number = kind == PeerChannelFactory.MESSAGE ? frame.readLong() : 0;
            byte[] content = ByteBufUtil.getBytes(frame);
            if (kind == PeerChannelFactory.QUERY) {
                String query = new String(content, UTF_8);
                channels.blockingExecutor.execute(() -> handleQuery(ctx.channel(), query));
            } else if (kind == PeerChannelFactory.STREAM && streams != null) {
                unidentified.remove(ctx.channel());
                PeerChannelFactory.unframe(
                        ctx.channel(),
                        this,
                        Objects.requireNonNull(streams).apply(new String(content, UTF_8), ctx.channel()));
            } else if (kind == PeerChannelFactory.HELLO && !group.isEmpty()) {
                handleHello(ctx, new String(content, UTF_8).split("\n", -1));
            } else if (kind == PeerChannelFactory.MESSAGE && !peer.isEmpty()) {
                receiver.receive(peer, content, response -> PeerChannelFactory.write(ctx.channel(), number, response));
            } else {
                ctx.close();
            }
        }

        private void handleQuery(Channel channel, String query) {
            try {
                PeerChannelFactory.write(
                        channel,
                        PeerChannelFactory.RESPONSE,
                        queryHandler.apply(query).getBytes(UTF_8));
            } catch (RuntimeException malformed) {
                log.debug("A query of another node failed", malformed);
                channel.close();
            }
        }

        /**
         * Accepts a member only if its hello is addressed to this node. It may be meant for the former node at this
         * address, which has lost its disk. If this node responded instead, lost entries would still count as stored
         * (S12).
         */
        private void handleHello(ChannelHandlerContext ctx, String[] hello) {
            if (hello.length == HELLO_PARTS && hello[0].equals(group) && hello[2].equals(self.peer())) {
                peer = hello[1];
                unidentified.remove(ctx.channel());
            } else {
                log.debug("Refused a node of another cluster, or one that expects another node at this address");
                ctx.close();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            unidentified.remove(ctx.channel());
            if (!peer.isEmpty()) {
                receiver.disconnected(peer);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable lost) {
            channels.closeAfterFailure(ctx.channel(), lost);
        }
    }

    // ------------------------------------------------------------------------------------------ connections to members

    /** Sends the calls for a member to this address from now on. */
    public void redirect(Member moved) {
        redirected.put(moved.peer(), moved);
    }

    /** Returns a member with the address to which its calls are sent. */
    public Member routed(Member member) {
        return redirected.getOrDefault(member.peer(), member);
    }

    /** Calls a member. Calls are sent in the order in which they are made. The result completes on the event loop. */
    public void call(Member to, byte[] request, long millis, CompletableFuture<byte[]> result) {
        PeerRpcConnection.PendingCall call = new PeerRpcConnection.PendingCall(
                request, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis), result);
        // Also on the event loop itself: otherwise this call could overtake one of another thread.
        channels.loop.execute(() ->
                connections.computeIfAbsent(routed(to), this::newConnection).send(call));
    }

    private PeerRpcConnection newConnection(Member to) {
        return new PeerRpcConnection(
                channels, to.address(), group + "\n" + self.peer() + "\n" + to.peer(), electionTimeout);
    }

    private void expire() {
        long now = System.nanoTime();
        queryClient.expire(now);
        connections.values().forEach(connection -> connection.expire(now));
        connections.values().removeIf(connection -> connection.closeIfUnusedSince(now - IDLE_TIMEOUT_NANOS));
    }

    // ------------------------------------------------------------------------------------------ queries

    /**
     * Sends a query to a node, whether it is a member or not. <b>Blocks</b> until it responds.
     *
     * @param seconds how long to wait for the response
     * @throws IOException if the node does not respond
     */
    public String query(ServerAddress node, String query, int seconds) throws IOException {
        return queryClient.query(node, query, seconds);
    }

    /** Closes the port and all connections. <b>Blocks</b> for a second at most. */
    public void close() {
        channels.close();
    }
}
