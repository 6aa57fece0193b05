package io.claviger.server.cluster.port;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.claviger.ServerAddress;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The connection on which this node calls a member, and gets the answers. Confined to the event loop. */
@SuppressWarnings("FutureReturnValueIgnored") // See NodeChannels.
final class MemberLink {
    /** A connection without an answer for this long is replaced. The machine at the other end may have vanished. */
    private final long silenceNanos;

    private final NodeChannels channels;
    private final ServerAddress address;
    private final byte[] hello;
    private final Map<Long, Call> open = new LinkedHashMap<>();
    private @Nullable Channel channel;
    private CompletableFuture<Channel> handshake = new CompletableFuture<>();
    private boolean isConnecting;
    private long calls;
    private long heardNanos;
    private long usedNanos;

    /** A request, and the time at which it fails without an answer. */
    @SuppressWarnings("ArrayRecordComponent")
    record Call(byte[] request, long endNanos, CompletableFuture<byte[]> result) {}

    /**
     * Creates a link that connects at the first call.
     *
     * @param hello the first frame of each connection
     */
    MemberLink(NodeChannels channels, ServerAddress address, String hello, Duration electionTimeout) {
        this.silenceNanos = 2 * electionTimeout.toNanos();
        this.channels = channels;
        this.address = address;
        this.hello = hello.getBytes(UTF_8);
    }

    void send(Call call) {
        Channel current = channel;
        usedNanos = System.nanoTime();
        if (current != null && !current.isWritable()) {
            call.result.completeExceptionally(new IOException(address + " does not read"));
            return;
        }
        if (open.isEmpty()) {
            heardNanos = usedNanos;
        }
        open.put(++calls, call);
        if (current != null) {
            NodeChannels.write(current, calls, call.request);
        } else if (!isConnecting) {
            isConnecting = true;
            channels.connect(address, new Answers()).whenCompleteAsync(this::opened, channels.loop);
        }
    }

    private void opened(@Nullable Channel opened, @Nullable Throwable failure) {
        isConnecting = false;
        if (opened == null || !opened.isActive()) {
            lost();
            return;
        }
        channel = opened;
        handshake = NodeChannels.secured(opened);
        heardNanos = System.nanoTime();
        NodeChannels.write(opened, NodeChannels.HELLO, hello);
        // A copy, because a write that fails closes the connection.
        new LinkedHashMap<>(open).forEach((number, call) -> NodeChannels.write(opened, number, call.request));
    }

    private void lost() {
        channel = null;
        List<Call> unanswered = List.copyOf(open.values());
        open.clear();
        unanswered.forEach(call -> call.result.completeExceptionally(new IOException("no connection")));
    }

    /** Fails the calls that have waited for too long, and closes a silent connection. */
    void expire(long nowNanos) {
        if (!handshake.isDone()) {
            // Netty limits a handshake. A new one would only make a slow node slower.
            heardNanos = nowNanos;
        }
        if (channel != null && !open.isEmpty() && nowNanos - heardNanos > silenceNanos) {
            channel.close();
        }
        List<Call> late = new ArrayList<>();
        open.values().removeIf(call -> nowNanos - call.endNanos > 0 && late.add(call));
        late.forEach(call -> call.result.completeExceptionally(new TimeoutException("no answer")));
    }

    /** Closes a link that has had no call since some time. Returns whether it did. */
    boolean closeIfUnusedSince(long nanos) {
        if (isConnecting || !open.isEmpty() || usedNanos - nanos > 0) {
            return false;
        }
        if (channel != null) {
            channel.close();
        }
        return true;
    }

    private final class Answers extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
            heardNanos = System.nanoTime();
            Call call = open.remove(frame.skipBytes(1).readLong());
            if (call != null) {
                call.result.complete(ByteBufUtil.getBytes(frame));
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
            channels.ended(ctx.channel(), lost);
        }
    }
}
