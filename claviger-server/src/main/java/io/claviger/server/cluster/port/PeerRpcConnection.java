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

/**
 * The connection on which this node sends Raft's calls to one member, and receives the responses. Confined to the event
 * loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // See PeerChannelFactory.
final class PeerRpcConnection {
    /** A connection without a response for this long is replaced. The machine at the other end may have vanished. */
    private final long silenceTimeoutNanos;

    private final PeerChannelFactory channels;
    private final ServerAddress address;
    private final byte[] hello;
    private final Map<Long, PendingCall> pending = new LinkedHashMap<>();
    private @Nullable Channel channel;
    private CompletableFuture<Channel> handshake = new CompletableFuture<>();
    private boolean isConnecting;
    private long lastCallNumber;
    private long lastReceivedNanos;
    private long lastUsedNanos;

    /** A request, and the time at which it times out. */
    @SuppressWarnings("ArrayRecordComponent")
    record PendingCall(byte[] request, long deadlineNanos, CompletableFuture<byte[]> result) {}

    /**
     * Creates a connection that is opened at the first call.
     *
     * @param hello the first frame of each connection
     */
    PeerRpcConnection(PeerChannelFactory channels, ServerAddress address, String hello, Duration electionTimeout) {
        this.silenceTimeoutNanos = 2 * electionTimeout.toNanos();
        this.channels = channels;
        this.address = address;
        this.hello = hello.getBytes(UTF_8);
    }

    void send(PendingCall call) {
        Channel current = channel;
        lastUsedNanos = System.nanoTime();
        if (current != null && !current.isWritable()) {
            call.result.completeExceptionally(new IOException(address + " does not read"));
            return;
        }
        if (pending.isEmpty()) {
            lastReceivedNanos = lastUsedNanos;
        }
        pending.put(++lastCallNumber, call);
        if (current != null) {
            PeerChannelFactory.write(current, lastCallNumber, call.request);
        } else if (!isConnecting) {
            isConnecting = true;
            channels.connect(address, new ResponseHandler()).whenCompleteAsync(this::opened, channels.loop);
        }
    }

    private void opened(@Nullable Channel opened, @Nullable Throwable failure) {
        isConnecting = false;
        if (opened == null || !opened.isActive()) {
            failPendingCalls();
            return;
        }
        channel = opened;
        handshake = PeerChannelFactory.secured(opened);
        lastReceivedNanos = System.nanoTime();
        PeerChannelFactory.write(opened, PeerChannelFactory.HELLO, hello);
        // A copy, because a write that fails closes the connection.
        new LinkedHashMap<>(pending).forEach((number, call) -> PeerChannelFactory.write(opened, number, call.request));
    }

    private void failPendingCalls() {
        channel = null;
        List<PendingCall> pendingCalls = List.copyOf(pending.values());
        pending.clear();
        pendingCalls.forEach(call -> call.result.completeExceptionally(new IOException("no connection")));
    }

    /** Fails the calls that have timed out, and closes a silent connection. */
    void expire(long nowNanos) {
        if (!handshake.isDone()) {
            // Netty has its own timeout for a handshake. A new handshake would only make a slow node slower.
            lastReceivedNanos = nowNanos;
        }
        if (channel != null && !pending.isEmpty() && nowNanos - lastReceivedNanos > silenceTimeoutNanos) {
            channel.close();
        }
        List<PendingCall> timedOut = new ArrayList<>();
        pending.values().removeIf(call -> nowNanos - call.deadlineNanos > 0 && timedOut.add(call));
        timedOut.forEach(call -> call.result.completeExceptionally(new TimeoutException("no answer")));
    }

    /** Closes the connection if it has had no call since the given time. Returns whether it did. */
    boolean closeIfUnusedSince(long nanos) {
        if (isConnecting || !pending.isEmpty() || lastUsedNanos - nanos > 0) {
            return false;
        }
        if (channel != null) {
            channel.close();
        }
        return true;
    }

    private final class ResponseHandler extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
            lastReceivedNanos = System.nanoTime();
            PendingCall call = pending.remove(frame.skipBytes(1).readLong());
            if (call != null) {
                call.result.complete(ByteBufUtil.getBytes(frame));
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            if (ctx.channel().equals(channel)) {
                failPendingCalls();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable lost) {
            channels.closeAfterFailure(ctx.channel(), lost);
        }
    }
}
