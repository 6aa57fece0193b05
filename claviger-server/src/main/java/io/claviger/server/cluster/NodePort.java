package io.claviger.server.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.claviger.ServerAddress;
import io.claviger.server.log.ExplainedException;
import io.claviger.server.net.Transport;
import io.claviger.server.security.RareMessage;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The port of a node for the other nodes, and its connections to them. They carry questions, and the messages of members
 * of the same group.
 *
 * <p>A frame consists of its length in 4 bytes, a letter, and its content. A member begins with {@value #HELLO}. It sends
 * its requests on a connection of its own, and gets the answers there.
 */
// Netty's futures need no check: a failed write closes the channel, and messages may get lost.
@SuppressWarnings("FutureReturnValueIgnored")
final class NodePort {
    /** The longest frame: enough for the events that two nodes exchange, and for the longest entry. */
    private static final int MAX_BYTES = 4 << 20;

    private static final int LENGTH_BYTES = 4;
    private static final char QUESTION = 'q';
    private static final char ANSWER = 'a';

    /** Nodes of the former format greet with 'h', so the two never exchange messages. */
    private static final char HELLO = 'H';

    private static final char MESSAGE = 'm';
    private static final int HELLO_PARTS = 3;

    /** How many connections may be open that no member uses. The next one replaces the oldest. */
    private static final int MAX_STRANGERS = 50;

    private static final int CONNECT_MILLIS = 1_000;
    private static final int CLOSE_MILLIS = 1_000;

    /** A connection without an answer for this long is replaced. The machine at the other end may have vanished. */
    private static final long SILENCE_NANOS = 3_000_000_000L;

    /** With more unsent bytes, calls fail. Netty's default is less than the longest entry. */
    private static final WriteBufferWaterMark BUFFERED = new WriteBufferWaterMark(MAX_BYTES / 2, MAX_BYTES);

    private static final Logger log = LoggerFactory.getLogger(NodePort.class);

    private final String self;
    private final EventLoopGroup loop;
    private final @Nullable NodeTls tls;
    private final UnaryOperator<String> answers;
    private final Receiver receiver;
    private final ExecutorService helpers =
            Executors.newCachedThreadPool(new DefaultThreadFactory("claviger-node", true));

    /** Does the calculations of TLS, so that they do not delay messages. */
    private final ExecutorService handshakes =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("claviger-node-tls", true));

    private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    private final RareMessage refusal = new RareMessage();
    private final Map<String, Member> moved = new ConcurrentHashMap<>();
    private volatile String group = "";

    // Confined to the event loop.
    private final Queue<Channel> strangers = new ArrayDeque<>();
    private final Map<Member, Link> links = new HashMap<>();
    private long calls;

    /** Gets the calls of members, on the event loop. Any thread may pass the answer on. */
    interface Receiver {
        void receive(String peer, byte[] request, Consumer<byte[]> answer);
    }

    /**
     * Opens the port. <b>Blocks</b> until it is bound.
     *
     * @param self the id of this member
     * @param loop one event loop, on which everything happens
     * @param tls the certificates; null = without TLS
     * @param answers answers the questions of other nodes, on a thread of its own
     * @param receiver gets the messages of members with their ids, on the event loop
     * @throws IOException if the port is in use
     */
    NodePort(
            String self,
            ServerAddress address,
            EventLoopGroup loop,
            @Nullable NodeTls tls,
            UnaryOperator<String> answers,
            Receiver receiver)
            throws IOException {
        this.self = self;
        this.loop = loop;
        this.tls = tls;
        this.answers = answers;
        this.receiver = receiver;
        ChannelFuture bound = Transport.bootstrap(loop)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator())
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        SslHandler security = tls == null ? null : tls.accept().newHandler(channel.alloc(), handshakes);
                        prepare(channel, security, new Accepted());
                        strangers.add(channel);
                        if (strangers.size() > MAX_STRANGERS) {
                            strangers.remove().close();
                        }
                    }
                })
                .bind(resolve(address))
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new ExplainedException(
                    "this node cannot listen for other nodes on " + address + ": " + reason(bound.cause()),
                    bound.cause());
        }
        channels.add(bound.channel());
        loop.scheduleWithFixedDelay(() -> links.values().forEach(Link::expire), 100, 100, TimeUnit.MILLISECONDS);
    }

    private static InetSocketAddress resolve(ServerAddress address) throws UnknownHostException {
        try {
            return new InetSocketAddress(InetAddress.getByName(address.host()), address.port());
        } catch (UnknownHostException unknown) {
            throw new UnknownHostException("the host '" + address.host() + "' is unknown");
        }
    }

    /** Accepts messages of this group from now on. */
    void join(String joined) {
        group = joined;
    }

    private void prepare(Channel channel, @Nullable SslHandler security, ChannelHandler handler) {
        channels.add(channel);
        if (security != null) {
            channel.pipeline().addLast(security);
        }
        channel.pipeline()
                .addLast(new LengthFieldBasedFrameDecoder(MAX_BYTES, 0, LENGTH_BYTES, 0, LENGTH_BYTES))
                .addLast(new LengthFieldPrepender(LENGTH_BYTES))
                .addLast(handler);
    }

    /** Connects to a node. Looks its name up on a thread of its own, because that can take seconds. */
    private CompletableFuture<Channel> connect(ServerAddress address, ChannelHandler handler) {
        CompletableFuture<Channel> connected = new CompletableFuture<>();
        Bootstrap bootstrap = Transport.connector(loop)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, BUFFERED)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        SslHandler security = tls == null
                                ? null
                                : tls.connect().newHandler(channel.alloc(), address.host(), address.port(), handshakes);
                        prepare(channel, security, handler);
                    }
                });
        helpers.execute(() -> {
            try {
                bootstrap.connect(resolve(address)).addListener((ChannelFutureListener) opened -> {
                    if (opened.isSuccess()) {
                        connected.complete(opened.channel());
                    } else {
                        connected.completeExceptionally(opened.cause());
                    }
                });
            } catch (UnknownHostException unknown) {
                connected.completeExceptionally(unknown);
            }
        });
        return connected;
    }

    private static void write(Channel channel, char kind, byte[] content) {
        channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {(byte) kind}, content));
    }

    private static void write(Channel channel, long number, byte[] content) {
        ByteBuf frame = channel.alloc().ioBuffer(1 + Long.BYTES + content.length);
        channel.writeAndFlush(frame.writeByte(MESSAGE).writeLong(number).writeBytes(content));
    }

    private static byte[] rest(ByteBuf frame) {
        return ByteBufUtil.getBytes(frame);
    }

    // ------------------------------------------------------------------------------------------ accepted connections

    /** A connection that another node has opened. */
    private final class Accepted extends SimpleChannelInboundHandler<ByteBuf> {
        private String peer = "";

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
            char kind = (char) frame.readByte();
            long number = kind == MESSAGE ? frame.readLong() : 0;
            byte[] content = rest(frame);
            if (kind == QUESTION) {
                String question = new String(content, UTF_8);
                helpers.execute(() -> answer(ctx.channel(), question));
            } else if (kind == HELLO && !group.isEmpty()) {
                greet(ctx, new String(content, UTF_8).split("\n", -1));
            } else if (kind == MESSAGE && !peer.isEmpty()) {
                receiver.receive(peer, content, answer -> write(ctx.channel(), number, answer));
            } else {
                ctx.close();
            }
        }

        private void answer(Channel channel, String question) {
            try {
                write(channel, ANSWER, answers.apply(question).getBytes(UTF_8));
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
            if (hello.length == HELLO_PARTS && hello[0].equals(group) && hello[2].equals(self)) {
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
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable lost) {
            ended(ctx.channel(), lost);
        }
    }

    private void ended(Channel channel, Throwable lost) {
        if (lost.getCause() instanceof SSLException && refusal.isDue()) {
            log.warn("No connection with the node at {}: {}", channel.remoteAddress(), reason(lost));
        } else {
            log.debug("Lost the connection with {}", channel.remoteAddress(), lost);
        }
        channel.close();
    }

    // ------------------------------------------------------------------------------------------ links to members

    /** Sends the calls for a member to its address from now on, whichever address the caller knows. */
    void redirect(Member member) {
        moved.put(member.peer(), member);
    }

    /** Returns a member with the address to which its calls are sent. */
    Member located(Member member) {
        return moved.getOrDefault(member.peer(), member);
    }

    /** Calls a member. Calls are sent in the order in which they are made. The result completes on the event loop. */
    void call(Member to, byte[] request, long millis, CompletableFuture<byte[]> result) {
        Call call = new Call(request, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis), result);
        // Also on the event loop itself: otherwise this call could overtake one of another thread.
        loop.execute(() -> links.computeIfAbsent(located(to), Link::new).send(call));
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Call(byte[] request, long endNanos, CompletableFuture<byte[]> result) {}

    /** The connection on which this node calls a member. */
    private final class Link {
        private final Member member;
        private final Map<Long, Call> open = new LinkedHashMap<>();
        private @Nullable Channel channel;
        private boolean isConnecting;
        private long heardNanos;

        Link(Member member) {
            this.member = member;
        }

        void send(Call call) {
            Channel current = channel;
            if (current != null && !current.isWritable()) {
                call.result.completeExceptionally(new IOException(member.node() + " does not read"));
                return;
            }
            if (open.isEmpty()) {
                heardNanos = System.nanoTime();
            }
            open.put(++calls, call);
            if (current != null) {
                write(current, calls, call.request);
            } else if (!isConnecting) {
                isConnecting = true;
                connect(member.address(), new Answers()).whenCompleteAsync(this::opened, loop);
            }
        }

        private void opened(@Nullable Channel opened, @Nullable Throwable failure) {
            isConnecting = false;
            if (opened == null || !opened.isActive()) {
                lost();
                return;
            }
            channel = opened;
            write(opened, HELLO, (group + "\n" + self + "\n" + member.peer()).getBytes(UTF_8));
            open.forEach((number, call) -> write(opened, number, call.request));
        }

        private void lost() {
            channel = null;
            List<Call> unanswered = List.copyOf(open.values());
            open.clear();
            unanswered.forEach(call -> call.result.completeExceptionally(new IOException("no connection")));
        }

        void expire() {
            long now = System.nanoTime();
            if (channel != null && !open.isEmpty() && now - heardNanos > SILENCE_NANOS) {
                channel.close();
            }
            List<Call> late = new ArrayList<>();
            open.values().removeIf(call -> now - call.endNanos > 0 && late.add(call));
            late.forEach(call -> call.result.completeExceptionally(new TimeoutException("no answer")));
        }

        private final class Answers extends SimpleChannelInboundHandler<ByteBuf> {
            @Override
            protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
                heardNanos = System.nanoTime();
                Call call = open.remove(frame.skipBytes(1).readLong());
                if (call != null) {
                    call.result.complete(rest(frame));
                }
            }

            @Override
            public void channelInactive(ChannelHandlerContext ctx) {
                if (ctx.channel().equals(channel)) {
                    lost();
                }
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable lost) {
                ended(ctx.channel(), lost);
            }
        }
    }

    // ------------------------------------------------------------------------------------------ questions

    /**
     * Asks a node a question, whether it is a member or not. <b>Blocks</b> until it answers.
     *
     * @param seconds how long to wait for the answer
     * @throws IOException if the node does not answer
     */
    String ask(ServerAddress node, String question, int seconds) throws IOException {
        CompletableFuture<String> answer = new CompletableFuture<>();
        CompletableFuture<Channel> connected = connect(node, new Asking(answer));
        connected.whenComplete((channel, failure) -> {
            if (channel != null) {
                write(channel, QUESTION, question.getBytes(UTF_8));
            } else {
                answer.completeExceptionally(failure);
            }
        });
        try {
            return answer.get(seconds, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw new IOException(node + " does not answer: " + reason(failed), failed);
        } catch (TimeoutException late) {
            throw new IOException(node + " does not answer within " + seconds + " s", late);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for " + node, interrupted);
        } finally {
            connected.thenAccept(Channel::close);
        }
    }

    /** Returns the first reason of a failure, without those that only pass it on. */
    static String reason(Throwable failure) {
        Throwable cause = failure.getCause();
        if (cause != null && !(failure instanceof SSLException)) {
            return reason(cause);
        }
        // Netty's messages begin with the name of the system call.
        return String.valueOf(failure.getMessage()).replaceFirst("^\\w+\\(.*\\) failed( with error\\(-\\d+\\))?: ", "");
    }

    /** Waits for the answer to one question. */
    private static final class Asking extends SimpleChannelInboundHandler<ByteBuf> {
        private final CompletableFuture<String> answer;

        Asking(CompletableFuture<String> answer) {
            this.answer = answer;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
            frame.skipBytes(1);
            answer.complete(frame.toString(UTF_8));
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            answer.completeExceptionally(new IOException("it has closed the connection"));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable lost) {
            answer.completeExceptionally(lost);
            ctx.close();
        }
    }

    /** Closes the port and all connections. <b>Blocks</b> for a second at most. */
    void close() {
        channels.close().awaitUninterruptibly(CLOSE_MILLIS);
        helpers.shutdown();
        handshakes.shutdown();
    }
}
