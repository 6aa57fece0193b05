package io.claviger.cli;

import io.claviger.engine.ByteWriter;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Clients that try to use up a server's memory, connections and time. They connect from their own address. */
final class HostileClients implements AutoCloseable {
    private static final InetSocketAddress SOURCE = new InetSocketAddress("127.0.0.3", 0);
    private static final int LONG_BODIES = 400;
    private static final int LONG_BODY_BYTES = 490_000;

    /** Lets the server read what one connection has sent. */
    private static final long PAUSE_MILLIS = 20;

    private final List<SocketChannel> open = new ArrayList<>();
    private final int textPort;
    private final int grpcPort;
    private final int httpPort;
    private @Nullable Socket rest;

    HostileClients(int textPort, int grpcPort, int httpPort) {
        this.textPort = textPort;
        this.grpcPort = grpcPort;
        this.httpPort = httpPort;
    }

    /** The kinds of attack. */
    enum Attack {
        SILENT_CONNECTIONS,
        LINES_WITHOUT_END,
        ANSWERS_THAT_NOBODY_READS,
        LONG_NAMES,
        MANY_NAMES,
        SESSIONS_WITH_LONG_LABELS,
        NATIVE_FRAMES_WITHOUT_END,
        REST_BODIES_WITHOUT_END,
        REST_NAMES_THAT_ARE_TOO_LONG,
        WAITING_CALLS_WITH_LONG_BODIES,
        REST_SESSIONS,
        GRPC_MESSAGES_WITHOUT_END,
        EMPTY_GRPC_FRAMES,
        WAITING_GRPC_CALLS_WITH_LONG_NAMES
    }

    void attack(Attack attack) throws IOException, InterruptedException {
        switch (attack) {
            case SILENT_CONNECTIONS -> send(2_000, textPort, new byte[0]);
            case LINES_WITHOUT_END -> send(600, textPort, ".".repeat(60_000).getBytes(StandardCharsets.US_ASCII));
            case ANSWERS_THAT_NOBODY_READS ->
                send(
                        300,
                        textPort,
                        (".session\n" + (".ping,id:" + "i".repeat(250) + "\n").repeat(4_000))
                                .getBytes(StandardCharsets.US_ASCII));
            case LONG_NAMES -> lock(600, "x".repeat(60_000));
            case MANY_NAMES -> lock(200_000, "many-");
            case SESSIONS_WITH_LONG_LABELS -> sessions(20_000);
            case NATIVE_FRAMES_WITHOUT_END -> send(100, textPort, unfinishedFrame());
            case REST_BODIES_WITHOUT_END -> restBodies("", 10_000);
            case REST_NAMES_THAT_ARE_TOO_LONG -> restBodies("\"}", 0);
            case WAITING_CALLS_WITH_LONG_BODIES -> waitingCalls();
            case REST_SESSIONS -> restSessions();
            case GRPC_MESSAGES_WITHOUT_END -> grpcMessages(1_000_000, 60);
            case EMPTY_GRPC_FRAMES -> grpcMessages(0, 200);
            case WAITING_GRPC_CALLS_WITH_LONG_NAMES -> waitingGrpcCalls();
        }
    }

    private SocketChannel connect(int port) throws IOException {
        SocketChannel channel = SocketChannel.open();
        open.add(channel);
        channel.bind(SOURCE);
        channel.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return channel;
    }

    /** Opens connections, and sends on each as many bytes as the server accepts. */
    private void send(int connections, int port, byte[] bytes) throws IOException {
        for (int i = 0; i < connections; i++) {
            SocketChannel channel = connect(port);
            channel.configureBlocking(false);
            ByteBuffer rest = ByteBuffer.wrap(bytes);
            for (int tries = 0; rest.hasRemaining() && tries < 100; tries++) {
                try {
                    channel.write(rest);
                } catch (IOException closed) {
                    break;
                }
                Thread.onSpinWait();
            }
        }
    }

    /** Takes many locks on one connection. */
    private void lock(int count, String prefix) throws IOException {
        try (Socket socket = new Socket()) {
            socket.bind(SOURCE);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), textPort));
            Thread reader = new Thread(() -> discard(socket), "answers");
            reader.setDaemon(true);
            reader.start();
            socket.getOutputStream().write(".session\n".getBytes(StandardCharsets.US_ASCII));
            for (int i = 0; i < count; i++) {
                socket.getOutputStream()
                        .write(("lock,name:" + prefix + i + ",id:" + i + "\n").getBytes(StandardCharsets.US_ASCII));
            }
        }
    }

    private static void discard(Socket socket) {
        try {
            socket.getInputStream().skip(Long.MAX_VALUE);
        } catch (IOException closed) {
            // The socket was closed at the end of the attack.
            return;
        }
    }

    /** Opens sessions that outlive their connections. */
    private void sessions(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            try (Socket socket = new Socket()) {
                socket.bind(SOURCE);
                socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), textPort));
                socket.getOutputStream().write(opening("l".repeat(1_000)));
                // The session is open when the server answers.
                socket.getInputStream().read();
            }
        }
    }

    /** Returns the first bytes of a connection that opens a session. */
    private static byte[] opening(String label) {
        ByteWriter first = new ByteWriter();
        int begin = ClientFrame.begin(1, 0, first);
        ClientFrame.write(new Request.Open("", 60_000_000_000L, label), first);
        ClientFrame.end(begin, first);
        return ByteBuffer.allocate(2 + first.size())
                .put((byte) NativeProtocol.FIRST_BYTE)
                .put((byte) NativeProtocol.VERSION)
                .put(first.toByteArray())
                .array();
    }

    private static byte[] unfinishedFrame() {
        byte[] opening = opening("hostile");
        return ByteBuffer.allocate(opening.length + NativeProtocol.LENGTH_BYTES + 1_000_000)
                .put(opening)
                .putInt(NativeProtocol.MAX_CLIENT_FRAME_BYTES)
                .array();
    }

    /** Sends long names, which the answers repeat. Together they are twice as large as the server's heap. */
    private void restBodies(String end, int missingBytes) throws IOException {
        String body = "{\"name\":\"" + "x".repeat(LONG_BODY_BYTES) + end;
        post(LONG_BODIES, "POST /v1/lock", "Cookie: " + session() + "\r\n", body, missingBytes);
    }

    /** Makes calls that wait for one lock. Each has arrived before the next one begins. */
    private void waitingCalls() throws IOException, InterruptedException {
        String body = " ".repeat(LONG_BODY_BYTES) + "{\"name\":\"wanted\",\"wait_seconds\":30}";
        for (int i = 0; i < LONG_BODIES; i++) {
            post(1, "PUT /api/v1/requests/" + UUID.randomUUID(), "", body, 0);
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    private void post(int connections, String route, String headers, String body, int missingBytes) throws IOException {
        String head =
                route + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + (body.length() + missingBytes) + "\r\n";
        send(connections, httpPort, (head + headers + "\r\n" + body).getBytes(StandardCharsets.US_ASCII));
    }

    private void restSessions() throws IOException {
        for (int i = 0; i < 10_100; i++) {
            session();
        }
    }

    /** Opens a session of the REST API, and returns its cookie. */
    private String session() throws IOException {
        if (rest == null) {
            rest = new Socket();
            rest.bind(SOURCE);
            rest.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), httpPort));
        }
        rest.getOutputStream()
                .write("POST /session HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n"
                        .getBytes(StandardCharsets.US_ASCII));
        byte[] response = new byte[4_096];
        int length = rest.getInputStream().read(response);
        String text = new String(response, 0, length, StandardCharsets.US_ASCII);
        int cookie = text.toLowerCase(Locale.ROOT).indexOf("set-cookie: ") + "set-cookie: ".length();
        return text.substring(cookie, text.indexOf(';', cookie));
    }

    /** Begins calls of the health service and never ends them. This service requires no password. */
    private void grpcMessages(int bytes, int frames) throws IOException {
        RawGrpc out = new RawGrpc();
        out.beginCall("/grpc.health.v1.Health/Check");
        if (bytes > 0) {
            out.beginMessage(bytes);
        }
        for (int i = 0; i < frames; i++) {
            out.data(new byte[Math.min(bytes, 1_000)]);
        }
        send(300, grpcPort, out.toByteArray());
    }

    /** Makes calls that wait for one lock, and ignores it if the server asks to end the connection. */
    private void waitingGrpcCalls() throws IOException, InterruptedException {
        byte[] request =
                LockRequest.newBuilder().setName("x".repeat(60_000)).build().toByteArray();
        RawGrpc out = new RawGrpc();
        for (int i = 0; i < 15; i++) {
            out.call("/ldlm.LDLM/Lock", request);
        }
        for (int i = 0; i < LONG_BODIES; i++) {
            SocketChannel channel = connect(grpcPort);
            try {
                channel.write(ByteBuffer.wrap(out.toByteArray()));
            } catch (IOException closed) {
                channel.close();
            }
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    @Override
    public void close() throws IOException {
        for (SocketChannel channel : open) {
            channel.close();
        }
        if (rest != null) {
            rest.close();
        }
    }
}
