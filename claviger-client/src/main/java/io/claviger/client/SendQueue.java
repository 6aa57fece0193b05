package io.claviger.client;

import io.claviger.engine.ByteWriter;
import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.SendTime;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Queues the requests of a session, keeps the sent ones until their responses arrive, and makes frames of them. A
 * request gets its number when it is first sent, and keeps it when it is sent again. Guarded by its owner's lock.
 *
 * <p>For its caller, a request that is {@linkplain FrameWindow early} counts as unsent. If the caller gives it up, its number stays in
 * flight, because the server needs each number.
 */
final class SendQueue {
    /** The command that renews a session. */
    static final Request HEARTBEAT = new Request.Apply(0, new Command.RenewSession(Origin.NONE));

    private static final int MAX_REQUESTS_PER_FRAME = 1_024;

    /** A frame ends after the request that exceeds this size. With the largest value, it still fits the limit of 1 MiB. */
    private static final int MAX_BYTES_PER_FRAME = 256 * 1024;

    /** A buffer larger than this is replaced after use. */
    private static final int KEPT_BYTES = 16 * 1024;

    /** Receives the number of each frame that carries a heartbeat. */
    interface HeartbeatSentListener {
        void sent(long frame, SendTime time);
    }

    /** The new requests that a frame may take. */
    private enum Room {
        NONE,
        EARLY,
        ANY
    }

    private final HeartbeatSentListener heartbeatSent;
    private final ArrayDeque<PendingRequest> unsent = new ArrayDeque<>();
    private final ArrayDeque<PendingRequest> resend = new ArrayDeque<>();
    private final ArrayDeque<Request> unnumbered = new ArrayDeque<>();
    private final InFlightRequestBuffer inFlight = new InFlightRequestBuffer();

    /** The times at which the newest frames were sent, by their numbers. The server's responses refer to these frames. */
    private final TreeMap<Long, SendTime> times = new TreeMap<>();

    private final ByteWriter out = new ByteWriter();

    private final FrameWindow window;
    private final RequestBatchingPolicy batching;

    private long frame;
    private boolean heldBack;

    /** The number of the first request that was not sent on an earlier connection. */
    private long firstOfConnection = 1;

    SendQueue(HeartbeatSentListener heartbeatSent, FrameWindow window, RequestBatchingPolicy batching) {
        this.batching = batching;
        this.window = window;
        this.heartbeatSent = heartbeatSent;
    }

    void add(PendingRequest request) {
        unsent.add(request);
        batching.onRequest();
    }

    void addUnnumbered(Request request) {
        unnumbered.add(request);
    }

    /** Sets whether requests that were never sent stay out of the next frames. */
    void holdBack(boolean hold) {
        heldBack = hold;
    }

    boolean holdsBack() {
        return heldBack;
    }

    /** Removes a request from the queue, or undoes an early request for a lock. Returns false for any other request. */
    boolean removeUnsent(PendingRequest request) {
        if (request.command instanceof Command.Acquire acquire && isEarly(request)) {
            Command withdraw = new Command.Withdraw(Origin.NONE, acquire.key());
            // If the request has not reached the server, a new connection must not make it.
            request.replaceBy(withdraw);
            // If it has, both commands come first, so that no later call of this client finds the lock taken by it.
            for (Command undo : List.of(new Command.Release(Origin.NONE, acquire.key(), true), withdraw)) {
                unsent.addFirst(new PendingRequest(undo, PendingRequest.IGNORED, request.submitted));
            }
            return true;
        }
        return request.sent == null && unsent.remove(request);
    }

    private boolean isEarly(PendingRequest request) {
        return inFlight.contains(request) && window.isEarly(request.sequence);
    }

    // ------------------------------------------------------------------------------------------ frames

    /** Makes the first frame of a connection. The buffer is valid until the next frame is made. */
    ByteBuffer opening(Request.Opening opening, SendTime now) {
        window.reconnected();
        int begin = begin();
        times.put(frame, now);
        ClientFrame.write(opening, out);
        return end(begin);
    }

    /**
     * Makes a frame without requests, to which the server responds at once. The buffer is valid until the next frame is
     * made.
     */
    ByteBuffer ping() {
        return end(begin());
    }

    private int begin() {
        out.clear(KEPT_BYTES);
        return ClientFrame.begin(++frame, inFlight.floor(), out);
    }

    private ByteBuffer end(int begin) {
        ClientFrame.end(begin, out);
        return out.asBuffer();
    }

    /**
     * Prepares the queue for a new connection: queries which grants are still held, and sends the pending requests
     * again.
     */
    void prepareResend(List<OwnerKey> held) {
        firstOfConnection = inFlight.nextNumber();
        resend.clear();
        unnumbered.clear();
        resend.addAll(inFlight.all());
        for (int from = 0; from < held.size(); from += NativeProtocol.MAX_VERIFIED_KEYS) {
            unnumbered.add(new Request.Verify(
                    List.copyOf(held.subList(from, Math.min(held.size(), from + NativeProtocol.MAX_VERIFIED_KEYS)))));
        }
    }

    /** Marks the requests first sent on a refused connection as not sent. The server has applied none of them. */
    void connectionRefused() {
        inFlight.all().stream()
                .filter(request -> request.sequence >= firstOfConnection)
                .forEach(request -> request.sent = null);
    }

    /** Returns whether a numbered request is unsent or in flight. */
    boolean hasRequests() {
        return !unsent.isEmpty() || inFlight.span() > 0;
    }

    /** Returns the requests in flight, except early ones. */
    List<PendingRequest> inFlight() {
        return inFlight.all().stream().filter(request -> !isEarly(request)).toList();
    }

    /** Returns the requests that are early or unsent, the oldest first. */
    List<PendingRequest> unsent() {
        return Stream.concat(early(), unsent.stream()).toList();
    }

    private Stream<PendingRequest> early() {
        return inFlight.all().stream().filter(this::isEarly);
    }

    boolean hasNext() {
        return !unnumbered.isEmpty() || !resend.isEmpty() || takesNext(room());
    }

    /** Returns whether the next frame should wait a moment for more requests. Heartbeats and repeated requests never wait. */
    boolean awaitsCallers() {
        return unnumbered.isEmpty() && resend.isEmpty() && batching.awaitsCallers();
    }

    private Room room() {
        if (heldBack || unsent.isEmpty() || (batching.isActive() && !window.isEmpty())) {
            return Room.NONE;
        }
        return window.hasRoom() ? Room.ANY : window.hasEarlyRoom() ? Room.EARLY : Room.NONE;
    }

    /** No request overtakes another, so a release stays behind the write that its lock guards. */
    private boolean takesNext(Room room) {
        PendingRequest next = unsent.peek();
        return next != null && !inFlight.isFull() && (room == Room.ANY || (room == Room.EARLY && next.maySendEarly()));
    }

    /** Makes the next frame. The buffer is valid until another frame is made. */
    ByteBuffer next(SendTime now) {
        Room room = room();
        long newest = inFlight.nextNumber() - 1;
        int begin = begin();
        boolean applies = false;
        for (int i = 0; i < MAX_REQUESTS_PER_FRAME && out.size() < MAX_BYTES_PER_FRAME; i++) {
            Request request = nextRequest(now, room);
            if (request == null) {
                break;
            }
            applies |= request instanceof Request.Apply;
            if (request == HEARTBEAT) {
                heartbeatSent.sent(frame, now);
            }
            ClientFrame.write(request, out);
        }
        if (applies) {
            // The server never names a frame that only has queries.
            times.put(frame, now);
        }
        if (inFlight.nextNumber() - 1 > newest) {
            window.sent(inFlight.nextNumber() - 1, now.nanos(), out.size(), room == Room.EARLY);
        }
        return end(begin);
    }

    private @Nullable Request nextRequest(SendTime now, Room room) {
        Request plain = unnumbered.poll();
        if (plain != null) {
            return plain;
        }
        PendingRequest retry = resend.poll();
        if (retry != null) {
            // A request of a refused connection counts as not sent. So its validity counts from now, not from the
            // response (S7).
            retry.sent = retry.sent == null ? now : retry.sent;
            return retry.request();
        }
        PendingRequest first = takesNext(room) ? unsent.poll() : null;
        if (first == null) {
            return null;
        }
        inFlight.add(first);
        first.sent = now;
        return first.request();
    }

    /** Makes the frame that ends the session. */
    ByteBuffer endSessionFrame() {
        int begin = begin();
        ClientFrame.write(new Request.Apply(inFlight.nextNumber(), new Command.EndSession(Origin.NONE)), out);
        return end(begin);
    }

    // ------------------------------------------------------------------------------------------ responses

    /** Removes the request that a response belongs to, and returns it. Returns null if it has already completed. */
    @Nullable
    PendingRequest complete(Response response) {
        PendingRequest request = inFlight.remove(response.sequence());
        window.completedUpTo(inFlight.floor());
        if (unsent.isEmpty()) {
            // Otherwise the room is for the next frame, whose requests may not be allowed to go early.
            window.admitEarly();
        }
        if (request != null && request.sent != null) {
            // The time of a repeated request includes an outage.
            if (request.command != null && request.sequence >= firstOfConnection) {
                window.commandCompleted(request.sent.nanos());
            }
            batching.onResponse(request.sent.nanos(), unsent.size() + inFlight.span());
        }
        return request;
    }

    /** Returns when a frame was sent. Returns null if the frame is forgotten. */
    @Nullable
    SendTime timeOf(long clientFrame) {
        return times.get(clientFrame);
    }

    /** Forgets the frames before this one, since the server does not refer to them any more. */
    void forgetTimesBefore(long clientFrame) {
        times.headMap(clientFrame).clear();
    }

    // ------------------------------------------------------------------------------------------ the end

    /**
     * Removes the requests that have waited too long to be sent, except early ones and those that must be kept.
     *
     * @param waits selects requests that neither leave nor fail
     * @return the requests to report as failed; kept requests may be among them
     */
    List<PendingRequest> takeStale(
            Predicate<PendingRequest> isStale, Predicate<PendingRequest> waits, Predicate<PendingRequest> isKept) {
        List<PendingRequest> stale = new ArrayList<>();
        early().filter(request -> !(request.command instanceof Command.Withdraw))
                .filter(isStale.and(waits.negate()))
                .forEach(stale::add);
        for (Iterator<PendingRequest> oldest = unsent.iterator(); oldest.hasNext(); ) {
            PendingRequest request = oldest.next();
            if (!isStale.test(request)) {
                break;
            }
            if (waits.test(request)) {
                continue;
            }
            boolean kept = isKept.test(request);
            if (!kept) {
                oldest.remove();
            }
            if (!kept || !(request.command instanceof Command.Withdraw)) {
                stale.add(request);
            }
        }
        return stale;
    }

    /** Removes all requests and starts the numbers at 1 again. Returns the pending requests, sent or not. */
    List<PendingRequest> clear() {
        List<PendingRequest> dropped = new ArrayList<>(inFlight.all());
        dropped.addAll(unsent);
        unsent.clear();
        resend.clear();
        unnumbered.clear();
        inFlight.clear();
        window.completedUpTo(Long.MAX_VALUE);
        batching.stop();
        times.clear();
        frame = 0;
        firstOfConnection = 1;
        return dropped;
    }
}
