package io.claviger.testkit;

import io.claviger.testkit.ProxyFaultState.ForwardingMode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Forwards one direction of a proxied connection. Bytes from the source wait here for their delay and then go to the
 * target, in order. Both channels and the proxy share one thread, so no locks are needed.
 */
final class ProxyByteForwarder extends ChannelInboundHandlerAdapter {
    private enum InputKind {
        BYTES,
        /** The source has closed its side in order. */
        END,
        /** The source's connection is lost. */
        ABORT
    }

    private record QueuedInput(InputKind kind, ByteBuf bytes, long dueNanos) {}

    private final ProxiedConnection connection;
    private final ProxyFaultState faults;
    private final Channel source;
    private final Channel target;
    private final Deque<QueuedInput> queue = new ArrayDeque<>();
    private long waitingBytes;
    private long lastDueNanos = System.nanoTime();
    private boolean timerIsSet;
    private boolean sourceLost;
    private boolean ended;

    ProxyByteForwarder(ProxiedConnection connection, ProxyFaultState faults, Channel source, Channel target) {
        this.connection = connection;
        this.faults = faults;
        this.source = source;
        this.target = target;
    }

    long waitingBytes() {
        return waitingBytes;
    }

    /** Returns the time since the last bytes were due. It is negative while bytes are delayed. */
    long idleNanos() {
        return System.nanoTime() - lastDueNanos;
    }

    /** Returns whether the end of the stream has been forwarded. */
    boolean ended() {
        return ended;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (connection.isStopped()) {
            bytes.release();
            return;
        }
        waitingBytes += bytes.readableBytes();
        enqueue(InputKind.BYTES, bytes);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent && !sourceLost) {
            enqueue(InputKind.END, Unpooled.EMPTY_BUFFER);
            connection.sourceEnded(source);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        // The channels allow half-closed connections. Without this method, a reset would look like the end of the
        // stream.
        abort();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        abort();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        connection.pump();
    }

    private void abort() {
        if (!sourceLost) {
            sourceLost = true;
            enqueue(InputKind.ABORT, Unpooled.EMPTY_BUFFER);
        }
    }

    private void enqueue(InputKind kind, ByteBuf bytes) {
        if (connection.isStopped()) {
            return;
        }
        // Later bytes must not overtake earlier ones when the delay becomes shorter.
        lastDueNanos = later(lastDueNanos, System.nanoTime() + faults.delayNanos);
        queue.add(new QueuedInput(kind, bytes, lastDueNanos));
        pump();
    }

    private static long later(long a, long b) {
        return a - b > 0 ? a : b;
    }

    /** Forwards the bytes whose delay has ended, as far as the target accepts them. */
    void pump() {
        while (!connection.isStopped() && !queue.isEmpty() && faults.mode != ForwardingMode.HELD) {
            long leftNanos = queue.element().dueNanos() - System.nanoTime();
            if (leftNanos > 0) {
                setTimer(leftNanos);
                break;
            }
            if (!target.isWritable() && target.isActive()) {
                break;
            }
            forward(queue.remove());
        }
        boolean full = waitingBytes >= FaultProxy.MAX_WAITING_BYTES;
        boolean mayRead =
                faults.mode != ForwardingMode.HELD && !full && (target.isWritable() || connection.isStopped());
        source.config().setAutoRead(mayRead || connection.isStopped());
    }

    private void setTimer(long nanos) {
        if (!timerIsSet) {
            timerIsSet = true;
            source.eventLoop()
                    .schedule(
                            () -> {
                                timerIsSet = false;
                                pump();
                            },
                            nanos,
                            TimeUnit.NANOSECONDS);
        }
    }

    private void forward(QueuedInput input) {
        waitingBytes -= input.bytes().readableBytes();
        if (faults.mode == ForwardingMode.BLACK_HOLE || connection.isForgotten()) {
            input.bytes().release();
            connection.markIncomplete();
            return;
        }
        switch (input.kind()) {
            case BYTES -> forward(input.bytes());
            case END -> {
                ended = true;
                connection.forwardEnd(target);
            }
            case ABORT -> connection.reset();
        }
    }

    private void forward(ByteBuf bytes) {
        int allowed = faults.forward(bytes.readableBytes());
        target.writeAndFlush(bytes.slice(bytes.readerIndex(), allowed));
        if (faults.takeCut()) {
            connection.cut(faults.ending());
        }
    }

    /** Drops all waiting bytes. */
    void drop() {
        queue.forEach(input -> input.bytes().release());
        queue.clear();
        waitingBytes = 0;
    }
}
