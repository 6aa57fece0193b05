package io.claviger.lab.bench.scale;

import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;

/**
 * A session that sends commands in large frames. It keeps nothing about its locks, so the collector of this process does not disturb a
 * measurement. By default it lives for ten minutes, also without its connection.
 */
final class BulkCommandSession implements Closeable {
    /** The longest commands, the records of jobs, have 320 bytes. A frame has at most 1 MiB. */
    private static final int COMMANDS_PER_FRAME = 3_000;

    private final int port;
    private final Response.Opened opened;
    private Socket socket;
    private DataInputStream in;
    private long frames;
    private long sequence;

    BulkCommandSession(int port) throws IOException {
        this(port, "", () -> EngineLimits.MAX_SESSION_TTL_NANOS);
    }

    /** @param ttlNanos is called when the connection is open */
    BulkCommandSession(int port, String password, LongSupplier ttlNanos) throws IOException {
        this.port = port;
        socket = connect(port);
        in = input(socket);
        send(List.of(new Request.Open(password, ttlNanos.getAsLong(), "bulk")));
        opened = expect(Response.Opened.class, receive().get(0));
    }

    private static Socket connect(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.getOutputStream().write(new byte[] {(byte) NativeProtocol.FIRST_BYTE, NativeProtocol.VERSION});
        return socket;
    }

    private static DataInputStream input(Socket socket) throws IOException {
        return new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    /** Continues the session on a new connection. */
    void reconnect(int attachment) throws IOException {
        socket.close();
        socket = connect(port);
        in = input(socket);
        send(List.of(new Request.Attach("", opened.session(), opened.secret(), attachment)));
        expect(Response.Accepted.class, receive().get(0));
    }

    /** Sends commands, and checks that each gets the given kind of reply. */
    void apply(int count, IntFunction<Command> commands, Class<? extends Event> reply) throws IOException {
        for (int from = 0; from < count; from += COMMANDS_PER_FRAME) {
            List<Request> requests = new ArrayList<>();
            for (int i = from; i < Math.min(count, from + COMMANDS_PER_FRAME); i++) {
                requests.add(new Request.Apply(sequence + requests.size() + 1, commands.apply(i)));
            }
            send(requests);
            for (long last = sequence + requests.size(); sequence < last; ) {
                for (Response response : receive()) {
                    expect(reply, expect(Response.EngineEvent.class, response).event());
                    sequence++;
                }
            }
        }
    }

    private void send(List<Request> requests) throws IOException {
        ByteWriter out = new ByteWriter();
        int begin = ClientFrame.begin(++frames, sequence, out);
        requests.forEach(request -> ClientFrame.write(request, out));
        ClientFrame.end(begin, out);
        socket.getOutputStream().write(out.toByteArray());
    }

    private List<Response> receive() throws IOException {
        return ServerFrame.read(new ByteReader(in.readNBytes(in.readInt())), 1).responses();
    }

    private static <T> T expect(Class<T> kind, Object received) throws IOException {
        if (!kind.isInstance(received)) {
            throw new IOException("expected " + kind.getSimpleName() + ", but the server sent " + received);
        }
        return kind.cast(received);
    }

    /** Closes the connection. The session stays. */
    @Override
    public void close() throws IOException {
        socket.close();
    }
}
