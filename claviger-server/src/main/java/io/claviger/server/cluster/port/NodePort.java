package io.claviger.server.cluster.port;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.claviger.ServerAddress;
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
 * The port of a node for the other nodes, and its connections to them. They carry questions, and the calls of members of
 * the same group. A member sends its calls on a connection of its own, and gets the answers there.
 */
@SuppressWarnings("FutureReturnValueIgnored") // See NodeChannels.
public final class NodePort {
    private static final int HELLO_PARTS = 3;

    /** How many connections may be open that no member uses. The next one replaces the oldest. */
    private static final int MAX_STRANGERS = 50;

    private static final long EXPIRE_MILLIS = 100;

    /** A link without calls is closed after 10 minutes. Its member may have left, or have another address. */
    private static final long UNUSED_NANOS = 600_000_000_000L;

    private static final Logger log = LoggerFactory.getLogger(NodePort.class);

    private final Member self;
    private final Duration electionTimeout;
    private final NodeChannels channels;
    private final OutgoingQuestions questions;
    private final Map<String, Member> redirected = new ConcurrentHashMap<>();
    private volatile String group = "";
    private volatile @Nullable BiFunction<String, Channel, ChannelHandler> streams;

    // Confined to the event loop.
    private final Queue<Channel> strangers = new ArrayDeque<>();
    private final Map<Member, MemberLink> links = new HashMap<>();

    /** Gets the calls of members, on the event loop. */
    public interface Receiver {
        /** A member calls. Any thread may pass the answer on. */
        void receive(String peer, byte[] request, Consumer<byte[]> answer);

        /** A connection on which a member has called is closed. */
        void disconnected(String peer);
    }

    /** Creates a port that does not listen yet. {@code tls} is null for a port without TLS. */
    public NodePort(Member self, InetSocketAddress bound, @Nullable NodeTls tls, Duration electionTimeout) {
        this.self = self;
        this.electionTimeout = electionTimeout;
        this.channels = new NodeChannels(self.address(), bound, tls, electionTimeout);
        this.questions = new OutgoingQuestions(channels, tls != null);
    }

    /** Creates a port that will listen on the address that other nodes use. */
    public NodePort(Member self, @Nullable NodeTls tls, Duration electionTimeout) {
        this(self, new InetSocketAddress(self.address().host(), self.address().port()), tls, electionTimeout);
    }

    /** Returns the id of this node, and the address at which other nodes reach it. */
    public Member self() {
        return self;
    }

    /** Returns how long a leader may be silent. The other limits on silence between nodes follow from it. */
    public Duration electionTimeout() {
        return electionTimeout;
    }

    /**
     * Opens the port. <b>Blocks</b> until it is bound.
     *
     * @param answers answers the questions of other nodes, on a thread of its own
     * @throws IOException if the port is in use
     */
    public void listen(UnaryOperator<String> answers, Receiver receiver) throws IOException {
        channels.listen(channel -> accept(channel, new Accepted(answers, receiver)));
        channels.loop.scheduleWithFixedDelay(this::expire, EXPIRE_MILLIS, EXPIRE_MILLIS, TimeUnit.MILLISECONDS);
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
                channels.ended(ctx.channel(), lost);
            }
        };
        return channels.connect(node, none)
                .thenCompose(NodeChannels::secured)
                .thenApplyAsync(
                        channel -> {
                            NodeChannels.write(channel, NodeChannels.STREAM, name.getBytes(UTF_8));
                            NodeChannels.unframe(channel, none, handlers.apply(channel));
                            return channel;
                        },
                        channels.loop);
    }

    // ------------------------------------------------------------------------------------------ accepted connections

    private ChannelHandler accept(Channel channel, Accepted handler) {
        strangers.add(channel);
        if (strangers.size() > MAX_STRANGERS) {
            strangers.remove().close();
        }
        return handler;
    }

    /** A connection that another node has opened. */
    private final class Accepted extends SimpleChannelInboundHandler<ByteBuf> {
        private final UnaryOperator<String> answers;
        private final Receiver receiver;
        private String peer = "";

        Accepted(UnaryOperator<String> answers, Receiver receiver) {
            this.answers = answers;
            this.receiver = receiver;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
            char kind = (char) frame.readByte();
            long number = kind == NodeChannels.MESSAGE ? frame.readLong() : 0;
            byte[] content = ByteBufUtil.getBytes(frame);
            if (kind == NodeChannels.QUESTION) {
                String question = new String(content, UTF_8);
                channels.helpers.execute(() -> answer(ctx.channel(), question));
            } else if (kind == NodeChannels.STREAM && streams != null) {
                strangers.remove(ctx.channel());
                NodeChannels.unframe(
                        ctx.channel(),
                        this,
                        Objects.requireNonNull(streams).apply(new String(content, UTF_8), ctx.channel()));
            } else if (kind == NodeChannels.HELLO && !group.isEmpty()) {
                greet(ctx, new String(content, UTF_8).split("\n", -1));
            } else if (kind == NodeChannels.MESSAGE && !peer.isEmpty()) {
                receiver.receive(peer, content, answer -> NodeChannels.write(ctx.channel(), number, answer));
            } else {
                ctx.close();
            }
        }

        private void answer(Channel channel, String question) {
            try {
                NodeChannels.write(
                        channel, NodeChannels.ANSWER, answers.apply(question).getBytes(UTF_8));
            } catch (RuntimeException malformed) {
                log.debug("A query of another node failed", malformed);
                channel.close();
            }
        }

        /**
         * Accepts a member that means this node. It may mean the former one at this address, which has lost its disk. If
         * this node answered for it, entries that are gone would still count as stored (S12).
         */
        private void greet(ChannelHandlerContext ctx, String[] hello) {
            if (hello.length == HELLO_PARTS && hello[0].equals(group) && hello[2].equals(self.peer())) {
                peer = hello[1];
                strangers.remove(ctx.channel());
            } else {
                log.debug("Refused a node of another cluster, or one that expects another node at this address");
                ctx.close();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            strangers.remove(ctx.channel());
            if (!peer.isEmpty()) {
                receiver.disconnected(peer);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable lost) {
            channels.ended(ctx.channel(), lost);
        }
    }

    // ------------------------------------------------------------------------------------------ links to members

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
        MemberLink.Call call =
                new MemberLink.Call(request, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis), result);
        // Also on the event loop itself: otherwise this call could overtake one of another thread.
        channels.loop.execute(
                () -> links.computeIfAbsent(routed(to), this::link).send(call));
    }

    private MemberLink link(Member to) {
        return new MemberLink(channels, to.address(), group + "\n" + self.peer() + "\n" + to.peer(), electionTimeout);
    }

    private void expire() {
        long now = System.nanoTime();
        questions.expire(now);
        links.values().forEach(link -> link.expire(now));
        links.values().removeIf(link -> link.closeIfUnusedSince(now - UNUSED_NANOS));
    }

    // ------------------------------------------------------------------------------------------ questions

    /**
     * Asks a node a question, whether it is a member or not. <b>Blocks</b> until it answers.
     *
     * @param seconds how long to wait for the answer
     * @throws IOException if the node does not answer
     */
    public String ask(ServerAddress node, String question, int seconds) throws IOException {
        return questions.ask(node, question, seconds);
    }

    /** Closes the port and all connections. <b>Blocks</b> for a second at most. */
    public void close() {
        channels.close();
    }
}
