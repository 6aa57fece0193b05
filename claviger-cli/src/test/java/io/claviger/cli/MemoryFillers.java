package io.claviger.cli;

import io.claviger.engine.ByteReader;
import io.claviger.engine.ByteWriter;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.NativeProtocol;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.ServerFrame;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Clients on several loopback addresses that fill each part of a {@link MemoryPlan}, and keep it full until they are closed. */
final class MemoryFillers implements AutoCloseable {
    private static final int HOSTS = 40;
    private static final int BATCH = 100;
    private static final int LONG_BYTES = 100_000;
    private static final long TTL_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** Takes two bytes in the heap, which is what the server counts for each character. */
    private static final String WIDE = "ж";

    private static final Pattern LENGTH = Pattern.compile("(?i)content-length: (\\d+)");

    private final MemoryPlan plan;
    private final int textPort;
    private final int httpPort;
    private final List<Peer> open = new ArrayList<>();
    private final List<Peer> idle = new ArrayList<>();
    private final Peer main;

    MemoryFillers(MemoryPlan plan, int textPort, int httpPort) throws IOException {
        this.plan = plan;
        this.textPort = textPort;
        this.httpPort = httpPort;
        this.main = new Peer(httpPort);
    }

    /** Returns the status and the body of the response to an HTTP call. */
    String call(String route, String body) throws IOException {
        main.send(request(route, body));
        return main.response();
    }

    /** Lets leases with long names expire. */
    void history() throws IOException {
        Peer peer = session();
        for (long bytes = 0; bytes < plan.history(); bytes += 2_000 * BATCH) {
            peer.acquire(BATCH, 1_000, 1);
        }
        peer.ask(List.of(new Request.Apply(++peer.sequence, new Command.EndSession(Origin.NONE))));
    }

    void endedRequests() throws IOException {
        for (long bytes = 0; bytes < plan.endedRequests(); bytes += 100 * BATCH) {
            main.send(Stream.generate(() -> request("DELETE " + newRequest(), ""))
                    .limit(BATCH)
                    .collect(Collectors.joining()));
            for (int i = 0; i < BATCH; i++) {
                main.response();
            }
        }
    }

    /** Returns the first refusal. */
    String records() throws IOException {
        String response;
        do {
            response = call("PUT /api/v1/record?key=" + UUID.randomUUID(), "x".repeat(LONG_BYTES));
        } while (response.startsWith("204"));
        return response;
    }

    /** Returns the first refusal. */
    String waitingCalls(String lock) throws IOException {
        String body = "{\"name\":\"" + lock + "\",\"wait_seconds\":";
        String probe = "PUT " + newRequest();
        String response;
        do {
            for (int i = 0; i < BATCH; i++) {
                new Peer(httpPort).send(request("PUT " + newRequest(), body + "30}"));
            }
            response = call(probe, body + "0.001}");
        } while (response.startsWith("429"));
        return response;
    }

    /** Takes locks. Then acknowledges no reply, until the server ends each connection. */
    void locksAndReplies() throws IOException {
        List<Peer> peers = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            peers.add(session());
        }
        long free = plan.state() - plan.records();
        for (Peer peer : peers) {
            for (long bytes = 0; bytes < free; bytes += 700 * BATCH) {
                peer.acquire(BATCH, 200, 0);
                peer.acknowledged = peer.sequence;
            }
            free /= 2;
        }
        for (Peer peer : peers) {
            boolean isOpen = true;
            while (isOpen && peer.sequence - peer.acknowledged < EngineLimits.MAX_UNACKNOWLEDGED - 2 * BATCH) {
                // Releases of unknown keys get into the log, and their replies are kept, even if the state is full.
                isOpen = peer.apply(BATCH, () -> new Command.Release(Origin.NONE, key()));
            }
        }
    }

    void connections() throws IOException {
        while (true) {
            Peer peer = new Peer(httpPort);
            peer.send(request("GET " + newRequest(), ""));
            if (peer.response().startsWith("503")) {
                return;
            }
            idle.add(peer);
        }
    }

    /** Sends long writes. Some never end, and the others wait for the disk together. */
    void backlogAndBodies() throws IOException {
        String write = request("PUT /api/v1/record?key=more", "x".repeat(LONG_BYTES));
        for (int i = 0; i < idle.size() && (long) i * LONG_BYTES < 4 * plan.backlog(); i++) {
            try {
                idle.get(i).send(i % 2 == 0 ? write : write.substring(0, write.length() - 1));
            } catch (SocketException refused) {
                idle.get(i).socket.close();
            }
        }
    }

    private Peer session() throws IOException {
        Peer peer = new Peer(textPort);
        peer.socket.getOutputStream().write(new byte[] {(byte) NativeProtocol.FIRST_BYTE, NativeProtocol.VERSION});
        peer.ask(List.of(new Request.Open("", TTL_NANOS, "filler")));
        return peer;
    }

    private static OwnerKey key() {
        return OwnerKey.of(UUID.randomUUID());
    }

    private static String newRequest() {
        return "/api/v1/requests/" + UUID.randomUUID();
    }

    private static String request(String route, String body) {
        return route + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }

    @Override
    public void close() throws IOException {
        for (Peer peer : open) {
            peer.socket.close();
        }
    }

    private final class Peer {
        final Socket socket = new Socket();
        final DataInputStream in;
        long frames;
        long sequence;
        long acknowledged;

        Peer(int port) throws IOException {
            socket.bind(new InetSocketAddress("127.0.0." + (2 + open.size() % HOSTS), 0));
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            open.add(this);
        }

        void send(String text) throws IOException {
            socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        }

        String response() throws IOException {
            StringBuilder head = new StringBuilder();
            while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
                head.append((char) in.readUnsignedByte());
            }
            Matcher length = LENGTH.matcher(head);
            byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
            return head.substring("HTTP/1.1 ".length(), head.indexOf("\r")) + new String(body, StandardCharsets.UTF_8);
        }

        boolean acquire(int count, int length, long leaseNanos) throws IOException {
            return apply(
                    count,
                    () -> new Command.Acquire(
                            Origin.NONE,
                            UUID.randomUUID() + WIDE.repeat(length),
                            key(),
                            1,
                            1,
                            leaseNanos,
                            Command.Waiting.NEVER));
        }

        boolean apply(int count, Supplier<Command> commands) throws IOException {
            return ask(IntStream.range(0, count)
                    .<Request>mapToObj(i -> new Request.Apply(++sequence, commands.get()))
                    .toList());
        }

        /** Waits for the last response. Returns false if the server ends the connection instead. */
        boolean ask(List<Request> requests) throws IOException {
            ByteWriter out = new ByteWriter();
            int begin = ClientFrame.begin(++frames, acknowledged, out);
            requests.forEach(request -> ClientFrame.write(request, out));
            ClientFrame.end(begin, out);
            socket.getOutputStream().write(out.toByteArray());
            while (true) {
                for (Response response : ServerFrame.read(new ByteReader(in.readNBytes(in.readInt())), 0)
                        .responses()) {
                    if (response instanceof Response.Closed || response.sequence() == sequence) {
                        return !(response instanceof Response.Closed);
                    }
                }
            }
        }
    }
}
