package io.claviger.server.wire;

import io.claviger.LockOptions;
import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.spi.AcquireRequest;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The client's end of a connection, in memory. Lock keys are small numbers. */
final class FakeClient implements NativeFrameTransport {
    final List<ServerFrame> frames = new ArrayList<>();
    final NativeProtocolStream stream;
    boolean ready = true;
    boolean reading = true;
    boolean ended;
    long acknowledged;
    long unsent;

    private final Runnable turn;

    /**
     * Creates a client.
     *
     * @param turn runs the tasks of later turns; responses are sent at the end of a turn
     */
    FakeClient(NativeSessionRegistry sessions, Runnable turn) {
        stream = new NativeProtocolStream(sessions, this);
        stream.opened();
        this.turn = turn;
    }

    @Override
    public boolean isReady() {
        return ready;
    }

    @Override
    public void send(ByteBuffer frame) {
        if (ended) {
            throw new AssertionError("sent after the end");
        }
        byte[] body = new byte[frame.remaining() - NativeProtocol.LENGTH_BYTES];
        frame.position(frame.position() + NativeProtocol.LENGTH_BYTES).get(body);
        frames.add(ServerFrame.read(new ByteReader(body), 0));
    }

    @Override
    public void reportBuffered(long bytes) {
        unsent = bytes;
    }

    @Override
    public void setReading(boolean goOn) {
        reading = goOn;
    }

    @Override
    public void end() {
        if (ended) {
            throw new AssertionError("ended twice");
        }
        ended = true;
    }

    /** Opens a session with the first frame. */
    void open(long ttlNanos) {
        frame(1, new Request.Open("", ttlNanos, "test"));
    }

    void attach(long number, Response.Opened opened, int attachment) {
        frame(number, new Request.Attach("", opened.session(), opened.secret(), attachment));
    }

    void frame(long number, Request... requests) {
        frameInTurn(number, requests);
        turn.run();
    }

    /** Sends a frame without ending the turn. */
    void frameInTurn(long number, Request... requests) {
        ByteWriter out = new ByteWriter();
        int begin = ClientFrame.begin(number, acknowledged, out);
        for (Request request : requests) {
            ClientFrame.write(request, out);
        }
        ClientFrame.end(begin, out);
        bytes(out.asBuffer().position(NativeProtocol.LENGTH_BYTES));
    }

    void bytes(ByteBuffer body) {
        stream.handleFrame(new ByteReader(body));
    }

    /** Returns the responses since the last call. */
    List<Response> take() {
        List<Response> responses =
                frames.stream().flatMap(frame -> frame.responses().stream()).toList();
        frames.clear();
        return responses;
    }

    Response.Opened takeOpened() {
        return (Response.Opened) take().get(0);
    }

    /** Returns the events in the responses, both replies and notices. */
    List<Event> events() {
        return take().stream()
                .filter(Response.EngineEvent.class::isInstance)
                .map(response -> ((Response.EngineEvent) response).event())
                .toList();
    }

    /** Returns the kinds of the responses, each with its sequence number, if it has one. */
    List<String> kinds() {
        return take().stream()
                .map(response -> (response.sequence() == 0 ? "" : response.sequence() + " ") + kind(response))
                .toList();
    }

    private static String kind(Response response) {
        Object what = response instanceof Response.EngineEvent told ? told.event() : response;
        return what.getClass().getSimpleName();
    }

    static OwnerKey key(long low) {
        return new OwnerKey(77, low);
    }

    static Request acquire(long sequence, String name, long key) {
        return acquire(sequence, name, key, LockOptions.DEFAULT);
    }

    static Request acquire(long sequence, String name, long key, LockOptions options) {
        return apply(
                sequence, new AcquireRequest(name, 1, 1, options, Optional.empty()).toCommand(Origin.NONE, key(key)));
    }

    static Request apply(long sequence, Command command) {
        return new Request.Apply(sequence, command);
    }

    static Request release(long sequence, long key) {
        return apply(sequence, new Command.Release(Origin.NONE, key(key)));
    }

    static Request withdraw(long sequence, long key) {
        return apply(sequence, new Command.Withdraw(Origin.NONE, key(key)));
    }

    static Request verify(long... keys) {
        List<OwnerKey> asked = new ArrayList<>();
        for (long key : keys) {
            asked.add(key(key));
        }
        return new Request.Verify(asked);
    }

    static Request heartbeat() {
        return apply(0, new Command.RenewSession(Origin.NONE));
    }
}
