package io.claviger.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.LockView;
import io.claviger.engine.SessionView;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.Response.ServerState;
import io.claviger.wire.ServerFrame;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** A client of the native protocol with a blocking socket. It waits at most 20 s for a response. */
public final class TestConnection implements AutoCloseable {
    private static final int LIMIT_MILLIS = 20_000;

    private final Socket socket;
    private final DataInputStream in;
    private final ArrayDeque<Response> received = new ArrayDeque<>();
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private Response.@Nullable Opened opened;
    private long frames;
    private long numbers;
    private long acknowledged;

    /** Connects, and sends the byte and the version with which the protocol begins. */
    public TestConnection(InetSocketAddress server) {
        try {
            socket = new Socket(server.getAddress(), server.getPort());
            socket.setSoTimeout(LIMIT_MILLIS);
            socket.setTcpNoDelay(true);
            in = new DataInputStream(socket.getInputStream());
            write(new byte[] {(byte) NativeProtocol.FIRST_BYTE, NativeProtocol.VERSION});
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Connects as an administrator. */
    public static TestConnection administer(InetSocketAddress server, String password) {
        TestConnection connection = new TestConnection(server);
        connection.send(new Request.Administer(password, "test"));
        assertThat(connection.next()).isInstanceOf(Response.Accepted.class);
        return connection;
    }

    /** Opens a session; with a time to live of 0, the session ends with this connection. */
    public static TestConnection open(InetSocketAddress server, long ttlNanos) {
        return open(server, new Request.Open("", ttlNanos, "test"));
    }

    /** Opens a session with a password or a label. */
    public static TestConnection open(InetSocketAddress server, Request.Open request) {
        TestConnection connection = new TestConnection(server);
        connection.send(request);
        Response response = connection.next();
        assertThat(response).isInstanceOf(Response.Opened.class);
        connection.opened = (Response.Opened) response;
        return connection;
    }

    /** Returns the request that continues this connection's session on another one. */
    public Request.Attach attachment(String password) {
        Response.Opened session = Objects.requireNonNull(opened);
        return new Request.Attach(password, session.session(), session.secret(), 2);
    }

    /** Returns all frames that were received, with a character for each byte. */
    public String receivedBytes() {
        return bytes.toString(StandardCharsets.ISO_8859_1);
    }

    /** Sends a request with the next number, and returns the next response. */
    public Response ask(LongFunction<Request> form) {
        send(form.apply(++numbers));
        return next();
    }

    /** Sends requests in one frame. */
    public void send(Request... requests) {
        ByteWriter out = new ByteWriter();
        int begin = ClientFrame.begin(++frames, acknowledged, out);
        for (Request request : requests) {
            ClientFrame.write(request, out);
        }
        ClientFrame.end(begin, out);
        write(out.toByteArray());
    }

    /** Lets the next frame acknowledge all replies so far. */
    public void acknowledge() {
        acknowledged = numbers;
    }

    /** Sends bytes without changes. */
    public void write(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Returns the next response. */
    public Response next() {
        while (received.isEmpty()) {
            try {
                byte[] frame = new byte[in.readInt()];
                in.readFully(frame);
                bytes.writeBytes(frame);
                received.addAll(ServerFrame.read(new ByteReader(frame), 0).responses());
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }
        return received.remove();
    }

    /** Sends a command and returns the reply. */
    public Event apply(Command command) {
        send(new Request.Apply(++numbers, command));
        return ((Response.EngineEvent) next()).event();
    }

    /** Returns the state of the server. */
    public ServerState status() {
        send(new Request.ReadStatus(++numbers));
        return ((Response.Status) next()).state();
    }

    /** Returns the lock with this name; empty if the name is not in use. */
    public Optional<LockView> lock(String name) {
        send(new Request.ReadLock(++numbers, name, NativeProtocol.MAX_PAGE));
        return ((Response.Locks) next()).locks().stream().findFirst();
    }

    /** Returns the number of waiters for a name. */
    public int waiting(String name) {
        return lock(name).map(LockView::waiting).orElse(0);
    }

    /** Returns the live sessions. */
    public List<SessionView> sessions() {
        send(new Request.ListSessions(++numbers, 0, NativeProtocol.MAX_PAGE));
        return ((Response.Sessions) next()).sessions();
    }

    /** Revokes the grants of a name. */
    public void revoke(String name) {
        apply(new Command.Revoke(name, Optional.empty(), Command.Urgency.WHEN_SAFE));
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
