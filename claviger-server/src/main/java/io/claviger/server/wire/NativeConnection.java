package io.claviger.server.wire;

import io.claviger.engine.ByteReader;
import io.claviger.server.access.Caller;
import io.claviger.server.limits.Backlog;
import io.claviger.server.limits.ClientNetworkKey;
import io.claviger.server.limits.ConnectionLimiter.Slot;
import io.claviger.server.limits.RefusedConnectionLimiter;
import io.claviger.server.limits.RelayedClientRegistry;
import io.claviger.server.security.ClientAuthenticator;
import io.claviger.server.security.ClientAuthenticator.AuthResult;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.security.LocalUsers;
import io.claviger.server.security.TlsConnectionShutdown;
import io.claviger.server.sequencer.StateMachineLoop;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.ProtocolTexts.PasswordRefusal;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the bytes of one native connection. Splits the input into frames for its {@link NativeProtocolStream}, and writes the
 * frames that the stream sends.
 *
 * <p>The stream runs on the engine's thread. With one event loop, which is the default, this is also the connection's
 * thread, and frames are not copied.
 */
// Netty's futures need no check: a failed operation closes the channel, and channelInactive handles that.
@SuppressWarnings("FutureReturnValueIgnored")
public final class NativeConnection extends ByteToMessageDecoder implements NativeFrameTransport {
    private static final Logger log = LoggerFactory.getLogger(NativeConnection.class);

    /** How long a client may take to send its first frame. */
    private static final long FIRST_FRAME_SECONDS = 10;

    /** How long the server continues to read after its last frame, so that a reset does not destroy that frame. */
    private static final long LINGER_SECONDS = 2;

    /** A connection begins with a fixed byte and the version of the protocol. */
    private static final int PREFACE_BYTES = 2;

    /** How many bytes of frames may wait for the engine's thread before the server stops reading. */
    private static final int MAX_QUEUED_BYTES = 256 * 1024;

    /** The approximate memory of the task that passes a frame to the engine's thread. */
    private static final int TASK_BYTES = 100;

    private final StateMachineLoop machine;
    private final Optional<ClientAuthenticator> password;
    private final LocalUsers localUsers;
    private final boolean sameUser;
    private final Optional<Caller> peer;
    private volatile @Nullable Caller caller;
    private final Channel channel;
    private final Slot slot;
    private final Backlog.ConnectionUsage incoming;
    private final Backlog.ConnectionUsage outgoing;
    private final NativeProtocolStream stream;
    private boolean prefaceReceived;
    private boolean firstFrameReceived;
    private @Nullable Future<?> firstFrameTimeout;
    private volatile boolean ended;

    /** The memory of the frames that wait for the engine's thread. */
    private final AtomicLong queued = new AtomicLong();

    /** Whether the stream takes more frames. */
    private volatile boolean readRequested = true;

    /**
     * Creates the handler for a connection that begins with the native protocol.
     *
     * @param slot the connection's slot in the connection limit
     */
    public NativeConnection(
            NativeSessionRegistry sessions,
            StateMachineLoop machine,
            ConnectionSecurityGuard guard,
            Channel channel,
            Slot slot) {
        this(sessions, machine, guard, guard.authenticator(), false, Optional.empty(), channel, slot);
    }

    /**
     * @param password checks passwords; empty if clients need none
     * @param sameUser whether the client is a process of the same user on this machine
     * @param peer the client's identity if it sends no password, derived from its user on a Unix socket
     */
    NativeConnection(
            NativeSessionRegistry sessions,
            StateMachineLoop machine,
            ConnectionSecurityGuard guard,
            Optional<ClientAuthenticator> password,
            boolean sameUser,
            Optional<Caller> peer,
            Channel channel,
            Slot slot) {
        Backlog backlog = guard.backlog();
        this.localUsers = peer.isPresent() ? LocalUsers.TRUSTED : guard.localUsers();
        this.peer = peer;
        this.machine = machine;
        this.password = password;
        this.sameUser = sameUser;
        this.channel = channel;
        this.slot = slot;
        this.incoming = backlog.of(channel);
        this.stream = new NativeProtocolStream(sessions, this);
        this.outgoing = backlog.of(channel.remoteAddress(), () -> {
            // Free the memory at once. The channel reports its end only after all other channels have been read.
            machine.run(stream::connectionLost);
            channel.close();
        });
    }

    // ------------------------------------------------------------------------------------------ receiving

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        machine.run(stream::opened);
        firstFrameTimeout = channel.eventLoop()
                .schedule(
                        () -> fail("the client did not open a session within " + FIRST_FRAME_SECONDS + " s"),
                        FIRST_FRAME_SECONDS,
                        TimeUnit.SECONDS);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> messages) {
        if (ended) {
            in.skipBytes(in.readableBytes());
            return;
        }
        if (!prefaceReceived) {
            if (in.readableBytes() < PREFACE_BYTES) {
                return;
            }
            int version = in.skipBytes(1).readUnsignedByte();
            if (version != NativeProtocol.VERSION) {
                fail("the server speaks version " + NativeProtocol.VERSION + " of the protocol, not " + version);
                return;
            }
            prefaceReceived = true;
        }
        if (in.readableBytes() < NativeProtocol.LENGTH_BYTES) {
            return;
        }
        int length = in.getInt(in.readerIndex());
        int maxLength =
                firstFrameReceived ? NativeProtocol.MAX_CLIENT_FRAME_BYTES : NativeProtocol.MAX_FIRST_FRAME_BYTES;
        if (length < 0 || length > maxLength) {
            fail("a frame of " + Integer.toUnsignedString(length) + " bytes; at most " + maxLength
                    + " are allowed here");
        } else if (in.readableBytes() >= NativeProtocol.LENGTH_BYTES + length) {
            in.skipBytes(NativeProtocol.LENGTH_BYTES);
            dispatch(in.readSlice(length));
        }
    }

    /**
     * Does not call the superclass, which would continue to read although reading is stopped, since it has decoded no
     * message.
     */
    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        discardSomeReadBytes();
        reportMemory();
    }

    /** Counts the unfinished and the queued frames, and the bytes that the channel has not sent. */
    private void reportMemory() {
        incoming.set(internalBuffer().capacity() + queued.get(), channel);
    }

    private void dispatch(ByteBuf frame) {
        if (!firstFrameReceived) {
            firstFrameReceived = true;
            cancelFirstFrameTimeout();
        }
        if (machine.inEventLoop()) {
            stream.handleFrame(new ByteReader(frame.nioBuffer()));
            return;
        }
        byte[] copy = new byte[frame.readableBytes()];
        frame.readBytes(copy);
        int bytes = copy.length + TASK_BYTES;
        if (queued.addAndGet(bytes) > MAX_QUEUED_BYTES) {
            updateReading();
        }
        machine.run(() -> {
            stream.handleFrame(new ByteReader(copy));
            if (queued.getAndAdd(-bytes) > MAX_QUEUED_BYTES) {
                onLoop(this::updateReading);
            }
        });
    }

    private void updateReading() {
        channel.config().setAutoRead(ended || (readRequested && queued.get() <= MAX_QUEUED_BYTES));
        reportMemory();
    }

    private void onLoop(Runnable action) {
        if (channel.eventLoop().inEventLoop()) {
            action.run();
        } else {
            channel.eventLoop().execute(action);
        }
    }

    private void fail(String reason) {
        machine.run(() -> stream.finish(true, reason));
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (channel.isWritable()) {
            // In a later task, because a write of the stream itself may cause this event.
            channel.eventLoop().execute(() -> machine.run(stream::ready));
        }
    }

    /** Ends the stream when the client has closed its sending side. All earlier frames have been handled by then. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        super.userEventTriggered(ctx, event);
        if (TlsConnectionShutdown.isInputEnd(event)) {
            machine.run(stream::inputEnded);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
        cancelFirstFrameTimeout();
        super.channelInactive(ctx);
        incoming.set(0);
        machine.run(() -> {
            stream.connectionLost();
            outgoing.set(0);
        });
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (TlsConnectionShutdown.isCausedByClient(cause)) {
            log.debug("Connection of {} broke: {}", channel.remoteAddress(), cause.getMessage());
        } else {
            log.error("Connection of {} failed", channel.remoteAddress(), cause);
        }
        channel.close();
    }

    private void cancelFirstFrameTimeout() {
        if (firstFrameTimeout != null) {
            firstFrameTimeout.cancel(false);
        }
    }

    // ------------------------------------------------------------------------------------------ sending

    @Override
    public boolean isReady() {
        return channel.isWritable();
    }

    @Override
    public void send(ByteBuffer frame) {
        channel.writeAndFlush(channel.alloc().buffer(frame.remaining()).writeBytes(frame), channel.voidPromise());
        if (!channel.isWritable()) {
            channel.eventLoop().execute(this::reportMemory);
        }
    }

    @Override
    public void reportBuffered(long bytes) {
        outgoing.set(bytes);
    }

    @Override
    public void setReading(boolean enabled) {
        readRequested = enabled;
        onLoop(this::updateReading);
    }

    @Override
    public String address() {
        return ClientNetworkKey.of(channel.remoteAddress());
    }

    @Override
    public boolean isSameUser() {
        return sameUser;
    }

    @Override
    public void authenticate(String attempt, Runnable accepted) {
        if (password.isEmpty()) {
            localUsers
                    .of(channel.localAddress(), channel.remoteAddress())
                    .thenAccept(user -> machine.run(() -> accept(user.get(), accepted)));
            return;
        }
        Optional<Caller> known =
                attempt.isEmpty() ? peer.or(() -> password.get().byCertificate(channel)) : Optional.empty();
        if (known.isPresent()) {
            accept(known.get(), accepted);
            return;
        }
        AuthResult judgement =
                password.get().authenticate(channel.remoteAddress(), attempt.getBytes(StandardCharsets.UTF_8));
        Runnable verdict = () -> applyJudgement(judgement, attempt.isEmpty(), accepted);
        if (judgement.delayNanos() == 0) {
            verdict.run();
        } else {
            machine.executor().schedule(verdict, judgement.delayNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private void accept(Caller identified, Runnable accepted) {
        caller = identified;
        if (slot.authenticateAs(identified)) {
            accepted.run();
        } else {
            stream.finish(false, RefusedConnectionLimiter.IDENTITY_MESSAGE);
        }
    }

    @Override
    public Caller caller() {
        return Objects.requireNonNull(caller, "the client is not identified yet");
    }

    private void applyJudgement(AuthResult judgement, boolean missing, Runnable accepted) {
        switch (judgement.verdict()) {
            case RIGHT -> accept(judgement.caller(), accepted);
            case WRONG -> {
                log.warn(
                        "{} password from {}",
                        missing ? "No" : "Wrong",
                        RelayedClientRegistry.describe(channel.remoteAddress()));
                stream.finish(true, (missing ? PasswordRefusal.MISSING : PasswordRefusal.WRONG).text());
            }
            case TOO_MANY -> stream.finish(false, PasswordRefusal.TOO_MANY_ATTEMPTS.text());
        }
    }

    /**
     * Closes the sending side, and continues to read for a while. If the socket were closed with unread input, the
     * connection would be reset.
     */
    @Override
    public void end() {
        ended = true;
        channel.eventLoop().execute(() -> {
            if (!channel.isActive()) {
                return;
            }
            if (channel instanceof DuplexChannel duplex && !duplex.isInputShutdown()) {
                channel.config().setAutoRead(true);
                channel.writeAndFlush(channel.alloc().buffer(0)).addListener(written -> {
                    TlsConnectionShutdown.endOutput(channel, duplex);
                    channel.eventLoop().schedule(() -> channel.close(), LINGER_SECONDS, TimeUnit.SECONDS);
                });
            } else {
                channel.close();
            }
        });
    }
}
