package io.claviger.server.wire;

import io.claviger.engine.ByteReader;
import io.claviger.engine.Command;
import io.claviger.engine.CorruptDataException;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.server.sequencer.BulkOwnerKeyGenerator;
import io.claviger.server.sequencer.CommandMemoryEstimator;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Request.Apply;
import io.claviger.wire.Response;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Implements the native protocol for one connection. Opens or continues a session, submits the client's commands in
 * order, serves its queries, and sends it the notices of its session. This class contains neither sockets nor threads.
 *
 * <p><b>Order.</b> Commands are submitted when they arrive, without waiting for the replies to earlier ones. A query
 * waits for the replies to all commands before it, and all requests after the query wait for its response. Responses
 * are sent in the order in which the engine caused them, at most once per iteration of the event loop. A ping waits for
 * nothing, so that the client can distinguish a slow disk from a frozen server (L7).
 *
 * <p>Confined to the thread of its {@link NativeSessionRegistry}. {@link #opened()} must be called first, and
 * {@link #inputEnded()} or {@link #connectionLost()} last.
 */
public final class NativeProtocolStream {
    /** How many commands may be pending. Above this, the server stops reading from the client. */
    private static final int MAX_PENDING_COMMANDS = 4_096;

    /** The approximate memory of a decoded frame, and of each of its requests, without their texts. */
    private static final int REQUEST_BYTES = 150;

    /**
     * How much memory waiting frames may take while the server continues to read, so that it sees the pings behind
     * them.
     */
    private static final int READ_AHEAD_BYTES = 16 * 1024;

    private final NativeSessionRegistry sessions;
    private final NativeFrameTransport transport;
    private final ResponseFrameQueue responses = new ResponseFrameQueue();
    private final Runnable flushTask = this::runScheduledFlush;
    private final Runnable deferFlushTask;
    private State state = State.NEW;

    /** The session that this connection has or wants to continue; 0 = none. */
    private long session;

    private int attachment;
    private boolean administers;

    /** Null until the client is identified. */
    private @Nullable NativeRequestHandler handler;

    /** Null until the first watch. */
    private @Nullable NativeWatchHandler watches;

    private boolean connectionBound;
    private boolean attached;
    private boolean sessionEnded;

    /** The frames whose requests are not all submitted yet, and the position of the next request in the first frame. */
    private final Queue<WaitingFrame> frames = new ConcurrentLinkedQueue<>();

    private int next;
    private long framesBytes;
    private boolean queryPending;
    private boolean reading = true;

    /** Whether the client sends pings, which are frames without requests. */
    private boolean pings;

    private boolean pingPending;

    /** The number of submitted commands and the number of completed ones. Replies come in the order of the commands. */
    private long submitted;

    private long completed;

    /** The memory of the pending commands. */
    private long pendingBytes;

    /**
     * Frames whose commands are all submitted, but not all completed. Both queues are linked, so that an idle
     * connection does not keep the memory of a burst.
     */
    private final Queue<PendingFrame> pending = new ConcurrentLinkedQueue<>();

    /** The number of the newest frame that arrived. */
    private long received;

    private final AppliedFrameTracker applied;
    private boolean flushScheduled;

    /** The progress of the connection. */
    private enum State {
        NEW,
        OPENING,
        OPEN,
        ENDED
    }

    /**
     * A frame with pending commands.
     *
     * @param number the number of the frame
     * @param submitted the total number of commands up to the last one of this frame. The frame counts as completed
     *     when this many commands are
     */
    private record PendingFrame(long number, long submitted) {}

    /** A decoded frame with its approximate memory. */
    private record WaitingFrame(ClientFrame frame, long bytes) {}

    /** Creates a stream for a new connection. */
    public NativeProtocolStream(NativeSessionRegistry sessions, NativeFrameTransport transport) {
        this.sessions = sessions;
        this.transport = transport;
        this.applied = new AppliedFrameTracker(sessions::later);
        this.deferFlushTask = () -> sessions.later(flushTask);
    }

    /** Called when the client has connected. */
    public void opened() {
        sessions.opened(this);
    }

    /** Handles the next frame of the client. The frame comes without its length, and the reader is not kept. */
    public void handleFrame(ByteReader in) {
        if (state == State.ENDED) {
            return;
        }
        try {
            int length = in.remaining();
            ClientFrame frame = ClientFrame.read(in, session, attachment);
            checkNumber(frame.number());
            if (state == State.NEW) {
                begin(frame);
            } else if (frame.requests().isEmpty()) {
                pings = true;
                pingPending = true;
            } else {
                // All requests of a frame are checked before one of them is submitted.
                frame.requests().forEach(request -> NativeRequestValidator.check(request, administers, session));
                // A byte of UTF-8 may take two bytes in a string.
                long bytes = 2L * length + REQUEST_BYTES * (frame.requests().size() + 1L);
                frames.add(new WaitingFrame(frame, bytes));
                framesBytes += bytes;
                advance();
                if (!frames.isEmpty()) {
                    reportMemory();
                }
            }
        } catch (CorruptDataException invalid) {
            finish(true, "the client sent what the protocol does not allow: " + invalid.getMessage());
            return;
        }
        flushLater();
    }

    /** Continues after the transport has become ready again. */
    public void ready() {
        responses.sendReady(transport);
        advance();
        flush();
    }

    /** Ends the stream, because the client has closed its sending side. */
    public void inputEnded() {
        connectionLost();
        transport.end();
    }

    /**
     * Ends the stream, because the connection is lost. A session that is bound to the connection ends at once (L3).
     * Other sessions continue until their time to live has passed.
     */
    public void connectionLost() {
        if (state != State.ENDED) {
            state = State.ENDED;
            responses.clear();
            releaseResources();
        }
    }

    void serverCloses() {
        finish(false, "the server is closing");
    }

    /** Sends a notice of the session to the client. */
    void notice(Event.Notice notice) {
        if (state == State.ENDED) {
            return;
        }
        sessionEnded |= notice instanceof Event.SessionEnded;
        add(new Response.EngineEvent(0, notice));
        if (notice instanceof Event.Dismissed && !connectionBound) {
            // An older client skips this notice. On its next connection, it repeats the request and gets the denial.
            sessions.later(() -> finish(false, "the roles of this identity have changed"));
        }
        flushLater();
    }

    // ------------------------------------------------------------------------------------------ opening

    private void checkNumber(long number) {
        boolean first = state == State.NEW;
        if (first ? number < 1 || number >= EngineLimits.MAX_NUMBER : number != received + 1) {
            throw new CorruptDataException(
                    "frame number " + number + " instead of " + (first ? "one from 1" : received + 1));
        }
        received = number;
    }

    private void begin(ClientFrame first) {
        Request.Opening opening = NativeRequestValidator.opening(first);
        applied.begin(first.number());
        state = State.OPENING;
        if (opening instanceof Request.Attach attach) {
            session = attach.session();
            attachment = attach.attachment();
        }
        administers = opening instanceof Request.Administer;
        // Read nothing more until the password is checked. Otherwise clients without the password could fill the
        // memory.
        reading = false;
        transport.setReading(false);
        transport.authenticate(opening.password(), () -> admitted(opening, first.number()));
    }

    private void admitted(Request.Opening opening, long frame) {
        if (state == State.ENDED) {
            return;
        }
        handler = new NativeRequestHandler(sessions, transport.caller(), opening, transport.isSameUser());
        Optional<String> outage = sessions.sequencer().outage();
        if (outage.isPresent()) {
            // Administrators are not accepted either, so that they try the other nodes.
            if (administers) {
                add(handler().nodes(outage.get()));
            }
            finish(false, outage.get());
            return;
        }
        switch (opening) {
            case Request.Open open -> open(open, frame);
            case Request.Attach attach -> attach(attach, frame);
            case Request.Administer _ -> finishOpening(new Response.Accepted(NativeProtocol.LEVEL));
        }
    }

    private void open(Request.Open open, long frame) {
        OwnerKey secret = sessions.nextSecret();
        session = sessions.nextId();
        attachment = 1;
        connectionBound = open.ttlNanos() == 0;
        SessionKind kind = connectionBound ? SessionKind.CONNECTION : SessionKind.TIMED;
        sessions.attach(session, handler().pass(), this);
        Command command = new Command.OpenSession(
                session, kind, open.ttlNanos(), BulkOwnerKeyGenerator.hash(secret), open.label(), transport.address());
        CommandSequencer.deliver(
                handler().submit(command),
                reply -> {
                    if (reply instanceof Event.Rejected rejected) {
                        refused(rejected);
                    } else if (state == State.ENDED) {
                        // The client has not received the secret, so it can never continue this session.
                        endSession();
                    } else {
                        attached = true;
                        applied.completed(frame);
                        finishOpening(new Response.Opened(NativeProtocol.LEVEL, session, secret));
                    }
                },
                this::failed);
    }

    private void attach(Request.Attach attach, long frame) {
        Command command = new Command.AttachSession(session, BulkOwnerKeyGenerator.hash(attach.secret()), attachment);
        CommandSequencer.deliver(
                handler().submit(command),
                reply -> {
                    if (reply instanceof Event.Rejected rejected) {
                        refused(rejected);
                    } else if (state != State.ENDED) {
                        attached = true;
                        NativeProtocolStream older =
                                sessions.attach(session, handler().pass(), this);
                        if (older != null) {
                            older.superseded();
                        }
                        applied.completed(frame);
                        finishOpening(new Response.Accepted(NativeProtocol.LEVEL));
                        handler().pass().resumed(session);
                    }
                },
                this::failed);
    }

    private void finishOpening(Response result) {
        state = State.OPEN;
        add(result);
        advance();
        flushLater();
    }

    private void refused(Event.Rejected rejection) {
        if (state != State.ENDED) {
            add(new Response.EngineEvent(0, rejection));
            finish(
                    false,
                    rejection.denial().isEmpty()
                            ? "the session was refused: " + rejection.reason()
                            : rejection.denial());
        }
    }

    /** Ends this connection, because another one continues the session (S4). */
    private void superseded() {
        if (state != State.ENDED) {
            responses.clear();
            finish(false, "another connection continues the session");
        }
    }

    // ------------------------------------------------------------------------------------------ requests

    /** Submits requests until one of them has to wait. */
    private void advance() {
        while (state == State.OPEN && !queryPending && !frames.isEmpty()) {
            ClientFrame frame = frames.element().frame();
            if (next == frame.requests().size()) {
                framesBytes -= frames.remove().bytes();
                next = 0;
                frameSubmitted(frame);
                continue;
            }
            if (!start(frame.requests().get(next), frame.number())) {
                break;
            }
        }
        boolean hasRoom = frames.isEmpty() || (pings && state == State.OPEN && framesBytes < READ_AHEAD_BYTES);
        boolean shouldRead = hasRoom && submitted - completed < MAX_PENDING_COMMANDS && transport.isReady();
        if (state != State.ENDED && shouldRead != reading) {
            reading = shouldRead;
            transport.setReading(shouldRead);
        }
    }

    /**
     * Returns whether a command has to wait for the replies to earlier ones. If there is no memory to keep its reply,
     * only the client can help. Its acknowledgements are behind this command, so the connection ends. On the next one,
     * the client repeats the command and acknowledges the earlier replies (S8).
     */
    private boolean mustWait(Command command, int bytes) {
        if (submitted > completed) {
            return pendingBytes + bytes > sessions.sequencer().allowanceBytes()
                    || !sessions.sequencer().hasRoomForReply(command);
        }
        if (sessions.sequencer().hasRoomForReply(command)) {
            return false;
        }
        finish(false, "the memory for unacknowledged answers is full. Reconnect, and acknowledge the answers");
        return true;
    }

    private void submit(Apply apply, int bytes, long frame) {
        // The callback must not keep the command, which the sequencer may reject and forget.
        long sequence = apply.sequence();
        submitted++;
        CompletableFuture<Event.Reply> stage = handler().submit(apply.command()).toCompletableFuture();
        if (stage.isDone() && !stage.isCompletedExceptionally()) {
            completed++;
            respond(sequence, frame, stage.join());
            return;
        }
        pendingBytes += bytes;
        CommandSequencer.deliver(
                stage,
                reply -> {
                    completed++;
                    pendingBytes -= bytes;
                    if (state == State.OPEN) {
                        respond(sequence, frame, reply);
                        while (!pending.isEmpty() && pending.element().submitted() <= completed) {
                            applied.completed(pending.remove().number());
                        }
                        advance();
                        flushLater();
                    }
                },
                this::failed);
    }

    private void respond(long sequence, long frame, Event.Reply reply) {
        sessionEnded |= reply instanceof Event.SessionEnded;
        add(
                reply instanceof Event.SessionRenewed
                        ? new Response.HeartbeatApplied(frame)
                        : new Response.EngineEvent(sequence, handler().visibleReply(reply)));
    }

    private void frameSubmitted(ClientFrame frame) {
        if (frame.requests().stream().noneMatch(Apply.class::isInstance)) {
            return;
        }
        if (submitted == completed) {
            applied.completed(frame.number());
        } else {
            pending.add(new PendingFrame(frame.number(), submitted));
        }
    }

    /** Starts the next request, and counts it. Returns false if it has to wait. */
    private boolean start(Request request, long frame) {
        switch (request) {
            case Apply apply -> {
                int bytes = CommandMemoryEstimator.of(apply.command());
                if (mustWait(apply.command(), bytes)) {
                    return false;
                }
                next++;
                submit(apply, bytes, frame);
            }
            case Request.ReportExit report -> {
                next++;
                handler().commandEnded(report);
            }
            case Request.OfWatch watch -> {
                next++;
                watches().handle(watch);
            }
            case Request.Query query -> {
                // A query waits while a full frame is unsent. So a client that does not read its responses cannot
                // cause more long ones.
                if (submitted > completed || responses.hasFullFrame()) {
                    return false;
                }
                next++;
                query(query);
            }
            case Request.Opening _ -> throw new IllegalStateException("only the first frame may open a connection");
        }
        return true;
    }

    private void query(Request.Query query) {
        queryPending = true;
        CompletionStage<? extends Response> response = query instanceof Request.OfDetached detached
                ? sessions.serveDetached(detached, transport.caller(), transport.address())
                : handler().query(query, session);
        CommandSequencer.deliver(
                response,
                result -> {
                    queryPending = false;
                    if (state == State.OPEN) {
                        add(result);
                        advance();
                        flushLater();
                    }
                },
                this::failed);
    }

    private NativeWatchHandler watches() {
        if (watches == null) {
            watches = new NativeWatchHandler(sessions, transport.caller(), new WatchResponseSink());
        }
        return watches;
    }

    private final class WatchResponseSink implements NativeWatchHandler.ResponseSink {
        @Override
        public boolean hasRoom() {
            return transport.isReady() && !responses.hasFullFrame();
        }

        @Override
        public void send(Response result) {
            add(result);
            flushLater();
        }

        @Override
        public void interrupt() {
            finish(false, "this server may no longer be the leader");
        }
    }

    private NativeRequestHandler handler() {
        return Objects.requireNonNull(handler, "the client is not identified yet");
    }

    // ------------------------------------------------------------------------------------------ responses

    private void add(Response response) {
        responses.add(applied.newest(), response);
        if (responses.hasFullFrame()) {
            responses.sendReady(transport);
            reportMemory();
        }
        if (responses.isOverfull()) {
            responses.clear();
            finish(
                    false,
                    "the client does not read: more than " + ResponseFrameQueue.MAX_WAITING_BYTES
                            + " bytes wait for it");
        }
    }

    /**
     * Sends the responses after the next iteration of the event loop. If several frames arrive together, the notices of
     * the later ones are delivered in that iteration. So everything leaves in one frame.
     */
    private void flushLater() {
        if (!flushScheduled && state != State.ENDED) {
            flushScheduled = true;
            sessions.later(deferFlushTask);
        }
    }

    private void runScheduledFlush() {
        flushScheduled = false;
        flush();
    }

    private void flush() {
        if (state == State.ENDED) {
            return;
        }
        if (pingPending && transport.isReady()) {
            pingPending = false;
            ResponseFrameQueue.sendEmpty(transport);
        }
        responses.sendReady(transport);
        reportMemory();
        if (watches != null) {
            watches.flushed();
        }
        if (sessionEnded && frames.isEmpty() && submitted == completed) {
            finish(false, "the session has ended");
        }
    }

    private void reportMemory() {
        transport.reportBuffered(responses.size() + framesBytes);
    }

    private void failed(Throwable failure) {
        // The session continues. The client repeats the commands without a reply, with the same numbers (S8).
        finish(false, "the outcome of a command is unknown: " + failure.getMessage());
    }

    /**
     * Ends the connection.
     *
     * @param refused whether the client should not reconnect, because a retry would fail too
     * @param reason the message for the client
     */
    void finish(boolean refused, String reason) {
        if (state == State.ENDED) {
            return;
        }
        state = State.ENDED;
        responses.add(applied.newest(), new Response.Closed(refused, reason));
        responses.sendAll(transport);
        releaseResources();
        transport.end();
    }

    private void releaseResources() {
        frames.clear();
        framesBytes = 0;
        pending.clear();
        if (watches != null) {
            watches.close();
        }
        sessions.closed(this);
        if (attached && connectionBound && !sessionEnded) {
            endSession();
        }
        if (session != 0) {
            sessions.detach(session, this);
        }
    }

    private void endSession() {
        handler().submit(new Command.EndSession(new Origin(session, attachment, 0, 0)));
    }
}
