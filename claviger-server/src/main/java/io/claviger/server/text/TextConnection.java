package io.claviger.server.text;

import static io.claviger.server.text.ResponseLineWriter.ascii;

import io.claviger.server.access.Caller;
import io.claviger.server.gate.Operation;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.claviger.server.limits.RefusedConnectionLimiter;
import io.claviger.server.security.TlsConnectionShutdown;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the bytes of one connection. Splits the input into lines, collects the responses and writes them once per
 * batch, and limits both directions. Closes the connection in a way that the last response arrives. The
 * {@link TextLineHandler} handles the content of the lines.
 *
 * <p>Everything runs on the connection's event loop. Only {@link #processLines} dispatches lines, and never while an
 * observer or a response of another connection is running. The reason is that all connections of an event loop share
 * one {@link ParsedRequestLine}.
 */
// Netty's futures need no check: a failed operation closes the channel, and channelInactive handles that.
@SuppressWarnings("FutureReturnValueIgnored")
final class TextConnection extends ChannelInboundHandlerAdapter {
    private static final Logger log = LoggerFactory.getLogger(TextConnection.class);
    private static final byte[] BAD_REQUEST = ascii("bad-request");
    private static final byte[] OUTCOME_UNKNOWN = ascii("err,outcome unknown");
    private static final byte[] TOO_MANY = ascii(RefusedConnectionLimiter.LINE);

    private final TextFront front;
    private final EventLoopScratch scratch;
    private final Channel channel;
    private final Backlog.ConnectionUsage bufferedBytes;
    private @Nullable Slot slot;
    private TextLineHandler lineHandler;

    /** If the server requires credentials, {@link PasswordLineHandler} replaces this before the first request. */
    private Caller caller = Caller.UNRESTRICTED;

    private @Nullable ByteBuf in;
    private @Nullable ByteBuf out;
    private int scanned;
    private int drained;
    private boolean firstByteReceived;
    private boolean inBatch;
    private boolean processingLines;
    private boolean flushScheduled;
    private boolean stalled;
    private boolean inputEnded;
    private boolean ending;
    private boolean responsesWritten;
    private boolean closed;
    private @Nullable Future<?> stallTimer;

    TextConnection(TextFront front, EventLoopScratch scratch, Channel channel) {
        this.front = front;
        this.scratch = scratch;
        this.channel = channel;
        this.bufferedBytes = front.backlog().of(channel);
        this.lineHandler = new SingleLockHandler(this);
    }

    TextFront front() {
        return front;
    }

    EventLoopScratch scratch() {
        return scratch;
    }

    InetSocketAddress peer() {
        return (InetSocketAddress) channel.remoteAddress();
    }

    /** Records the client's identity. Returns false if its identity has too many connections. */
    boolean identified(Caller authenticated) {
        caller = authenticated;
        return slot == null || slot.authenticateAs(authenticated);
    }

    Caller caller() {
        return caller;
    }

    /** Returns the suffix of a log line that names the client's identity; empty without an access file. */
    String identitySuffix() {
        return caller.isNamed() ? ", identity: " + caller.name() : "";
    }

    /** Returns whether the client may perform an operation on the whole server. Records a denial. */
    boolean isAllowed(Operation operation, String action) {
        return front.gate().denial(caller, operation, action).isEmpty();
    }

    void switchTo(TextLineHandler next) {
        lineHandler = next;
    }

    /** Runs an action on the connection's event loop: within this call if the caller is on that thread. */
    void onLoop(Runnable action) {
        if (channel.eventLoop().inEventLoop()) {
            guarded(action);
        } else {
            channel.eventLoop().execute(() -> guarded(action));
        }
    }

    Future<?> schedule(long delay, TimeUnit unit, Runnable action) {
        return channel.eventLoop().schedule(() -> guarded(action), delay, unit);
    }

    /** Begins a response line, which is sent soon after its end. The caller must not keep the writer. */
    ResponseLineWriter beginLine() {
        return scratch.writer().begin(out());
    }

    private ByteBuf out() {
        ByteBuf buffer = out;
        if (buffer == null) {
            buffer = channel.alloc().ioBuffer(1024);
            out = buffer;
            if (!inBatch) {
                scheduleFlush();
            }
        }
        return buffer;
    }

    void respond(byte[] line) {
        if (!ending) {
            beginLine().add(line).end();
        }
    }

    boolean isEnding() {
        return ending;
    }

    /** Continues with lines that arrived while the line handler was busy. */
    void resume() {
        if (!processingLines) {
            channel.eventLoop().execute(() -> guarded(this::processLinesAndFlush));
        }
    }

    void end() {
        end(() -> {});
    }

    /**
     * Ends the connection after the responses that are already buffered. The server closes its sending side, and reads
     * and discards input for a while. If it closed the socket with unread input, the connection would be reset, and the
     * last response could be lost.
     */
    void end(Runnable afterResponses) {
        if (ending) {
            return;
        }
        ending = true;
        lineHandler.connectionEnded();
        releaseInput();
        ByteBuf last = out();
        out = null;
        channel.writeAndFlush(last).addListener((ChannelFutureListener) written -> {
            responsesWritten = true;
            afterResponses.run();
            linger();
        });
    }

    /**
     * Notifies the client that its request may have taken effect. The end of the session then releases a possible grant
     * (S9).
     */
    void outcomeUnknown(String why) {
        if (!ending) {
            log.warn("Connection of {} ended, since the outcome of a request is unknown: {}", peer(), why);
            respond(OUTCOME_UNKNOWN);
            end();
        }
    }

    /** Closes the connection at once, without a response. */
    void drop(String reason) {
        if (channel.isOpen()) {
            log.warn("Connection of {} dropped: {}", peer(), reason);
        }
        channel.close();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        front.password().ifPresent(password -> lineHandler = new PasswordLineHandler(this, password, channel));
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        slot = front.tryAdmit(channel).orElse(null);
        if (slot == null) {
            if (front.tryBeginRefusal(channel)) {
                respond(TOO_MANY);
                end();
            } else {
                channel.close();
            }
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (!firstByteReceived && !ending && slot != null && bytes.isReadable()) {
            firstByteReceived = true;
            Optional<ChannelHandler> handler =
                    front.nativeHandler(bytes.getUnsignedByte(bytes.readerIndex()), channel, slot);
            if (handler.isPresent()) {
                replaceWith(handler.get(), ctx, bytes);
                return;
            }
        }
        if (ending) {
            drain(bytes);
            return;
        }
        inBatch = true;
        ByteBuf earlier = in;
        if (earlier == null) {
            in = bytes;
        } else {
            try {
                earlier.writeBytes(bytes);
            } finally {
                bytes.release();
            }
        }
        processLines();
        compact(earlier == null);
    }

    /** Replaces this handler, because the client speaks the native protocol. */
    private void replaceWith(ChannelHandler handler, ChannelHandlerContext ctx, ByteBuf bytes) {
        lineHandler.connectionEnded();
        ctx.pipeline().addLast(handler);
        ctx.fireChannelRead(bytes);
        ctx.pipeline().remove(this);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        inBatch = false;
        flush();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (TlsConnectionShutdown.isInputEnd(event)) {
            inputEnded = true;
            if (responsesWritten) {
                linger();
            } else if (!ending) {
                processLinesAndFlush();
                if (event == ChannelInputShutdownEvent.INSTANCE) {
                    HalfClosedSocketMonitor.watch(this, channel);
                }
            }
        }
    }

    /** Stops reading from a client that does not read its responses, and closes the connection if this continues. */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        stalled = !ctx.channel().isWritable();
        if (stallTimer != null) {
            stallTimer.cancel(false);
            stallTimer = null;
        }
        if (stalled) {
            stallTimer = schedule(
                    TextLimits.MAX_UNREAD_MILLIS, TimeUnit.MILLISECONDS, () -> drop("it does not read its responses"));
            ctx.channel().config().setAutoRead(false);
        } else if (!ending) {
            resume();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        closed = true;
        ending = true;
        if (stallTimer != null) {
            stallTimer.cancel(false);
        }
        lineHandler.connectionEnded();
        releaseInput();
        ReferenceCountUtil.release(out);
        out = null;
        bufferedBytes.set(0);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        failed(cause);
    }

    /**
     * Runs an action. A failure closes only this connection, and does not reach the caller, which may be a task of
     * another connection.
     */
    private void guarded(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException | Error broken) {
            failed(broken);
        }
    }

    private void failed(Throwable cause) {
        if (cause instanceof OutOfMemoryError) {
            // The memory for buffers is outside the heap. Unlike a full heap, a lack of it does not end the process.
            // Many connections may fail like this at once, so no stack trace is logged.
            drop("there is no memory for it");
            return;
        }
        if (TlsConnectionShutdown.isCausedByClient(cause)) {
            log.debug("Connection of {} broke: {}", peer(), cause.getMessage());
        } else {
            log.error("Connection of {} failed", peer(), cause);
        }
        channel.close();
    }

    private void processLinesAndFlush() {
        if (!closed) {
            processLines();
            ByteBuf rest = in;
            if (rest != null && !rest.isReadable()) {
                releaseInput();
            }
            flush();
        }
    }

    private void processLines() {
        processingLines = true;
        try {
            while (!ending && !stalled && !lineHandler.isBusy() && processLine()) {
                if (out != null && out.readableBytes() > TextLimits.BATCH_BYTES) {
                    flush();
                }
            }
        } finally {
            processingLines = false;
        }
        if (ending || stalled) {
            return;
        }
        boundInput();
        if (inputEnded && !ending && (!lineHandler.isBusy() || lineHandler.isWaiting())) {
            lineHandler.inputEnded();
        }
    }

    /** Handles one line if it is complete. Returns false if it is not. */
    private boolean processLine() {
        ByteBuf bytes = in;
        if (bytes == null) {
            return false;
        }
        int start = bytes.readerIndex();
        int end = bytes.indexOf(start + scanned, bytes.writerIndex(), (byte) '\n');
        if (end < 0) {
            scanned = bytes.readableBytes();
            return false;
        }
        scanned = 0;
        if (end - start > lineHandler.maxInput()) {
            refuseInput();
            return false;
        }
        scratch.request().read(bytes, start, end - start);
        bytes.readerIndex(end + 1);
        Optional<String> outage = front.sequencer().outage();
        if (outage.isPresent() && !(lineHandler instanceof PasswordLineHandler)) {
            respond(ascii("err," + outage.get()));
            end();
            return false;
        }
        lineHandler.handleLine(scratch.request());
        return true;
    }

    /** Limits the memory for an incomplete line, and for lines that were sent before a response. */
    private void boundInput() {
        int kept = in == null ? 0 : in.readableBytes();
        boolean tooMuch = kept > lineHandler.maxInput();
        if (tooMuch && (!lineHandler.isBusy() || lineHandler.isWaiting())) {
            refuseInput();
        } else {
            channel.config().setAutoRead(!tooMuch);
        }
    }

    private void refuseInput() {
        log.warn("Connection of {} ended: more than {} bytes without an end", peer(), lineHandler.maxInput());
        respond(BAD_REQUEST);
        end();
    }

    /** Moves the rest of a batch to a buffer of its own, so that an idle connection does not keep a large one. */
    private void compact(boolean received) {
        ByteBuf bytes = in;
        if (bytes == null) {
            return;
        }
        if (!bytes.isReadable()) {
            releaseInput();
        } else if (received) {
            in = channel.alloc().buffer(bytes.readableBytes()).writeBytes(bytes);
            bytes.release();
        } else {
            bytes.discardSomeReadBytes();
        }
    }

    private void releaseInput() {
        // The loop in processLines may be running. It checks `ending` before it uses the buffer again.
        ReferenceCountUtil.release(in);
        in = null;
        scanned = 0;
    }

    private void scheduleFlush() {
        if (!flushScheduled) {
            flushScheduled = true;
            channel.eventLoop().execute(() -> {
                flushScheduled = false;
                flush();
            });
        }
    }

    private void flush() {
        ByteBuf responses = out;
        if (responses != null) {
            out = null;
            channel.writeAndFlush(responses);
        }
        bufferedBytes.set((in == null ? 0 : in.capacity()) + lineHandler.retainedBytes(), channel);
    }

    private void linger() {
        if (closed) {
            return;
        }
        if (inputEnded) {
            channel.close();
            return;
        }
        if (channel instanceof DuplexChannel duplex && !duplex.isOutputShutdown()) {
            TlsConnectionShutdown.endOutput(channel, duplex);
            duplex.config().setAutoRead(true);
            schedule(TextLimits.LINGER_MILLIS, TimeUnit.MILLISECONDS, channel::close);
        }
    }

    private void drain(ByteBuf bytes) {
        drained += bytes.readableBytes();
        bytes.release();
        if (drained > TextLimits.LINGER_BYTES) {
            channel.close();
        }
    }
}
