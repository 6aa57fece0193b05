package io.claviger.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** A relay on loopback. A round trip begins whenever a client sends after its server has, or for the first time. */
final class RoundTripCounter implements AutoCloseable {
    private static final Pattern DYNAMODB_WRITE = Pattern.compile("DynamoDB_\\d+\\.(Put|Update|Delete|TransactWrite)");

    final AtomicLong begun = new AtomicLong();
    final AtomicLong answered = new AtomicLong();
    final AtomicLong dynamoWrites = new AtomicLong();
    private final ServerSocket listener = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    private interface Task {
        void run() throws IOException;
    }

    private interface Observer {
        void sees(String bytes);
    }

    RoundTripCounter(int serverPort) throws IOException {
        start(() -> {
            while (true) {
                relay(listener.accept(), new Socket(InetAddress.getLoopbackAddress(), serverPort));
            }
        });
    }

    int port() {
        return listener.getLocalPort();
    }

    private void relay(Socket client, Socket server) {
        sockets.addAll(List.of(client, server));
        AtomicBoolean waits = new AtomicBoolean();
        start(() -> copy(client, server, bytes -> {
            begun.addAndGet(waits.getAndSet(true) ? 0 : 1);
            dynamoWrites.addAndGet(DYNAMODB_WRITE.matcher(bytes).results().count());
        }));
        start(() -> copy(server, client, bytes -> answered.addAndGet(waits.getAndSet(false) ? 1 : 0)));
    }

    private static void copy(Socket from, Socket to, Observer observer) throws IOException {
        byte[] buffer = new byte[1 << 16];
        try (from;
                to) {
            to.setTcpNoDelay(true);
            for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
                observer.sees(new String(buffer, 0, length, ISO_8859_1));
                to.getOutputStream().write(buffer, 0, length);
            }
        }
    }

    private static void start(Task task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException closed) {
                // One side has closed its connection.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
