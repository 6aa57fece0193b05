package io.claviger.lab.bench.client;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * An HTTP/1.1 connection to a port on loopback, for bodies in ASCII and with one cookie. The JDK's clients would take more
 * CPU time than the servers that they measure. Not thread-safe.
 */
final class MinimalHttpConnection implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final String LENGTH = "content-length:";
    private static final String COOKIE = "set-cookie:";

    private final Socket socket;
    private final InputStream in;
    private String cookieHeader = "";

    record Response(int status, String body) {
        /** Returns the body, or fails if the status is another. */
        String expect(int expectedStatus) {
            if (status != expectedStatus) {
                throw new IllegalStateException(
                        "expected status " + expectedStatus + ", but got " + status + ": " + body);
            }
            return body;
        }
    }

    MinimalHttpConnection(int port) {
        try {
            socket = new Socket(InetAddress.getLoopbackAddress(), port);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            in = new BufferedInputStream(socket.getInputStream(), 1024);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    Response call(String method, String path, String body) {
        send(method, path, body);
        return receive();
    }

    void send(String method, String path, String body) {
        String request = method + " " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                + cookieHeader + "Content-Length: " + body.length() + "\r\n\r\n" + body;
        try {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    boolean hasResponse() throws IOException {
        return in.available() > 0;
    }

    Response receive() {
        try {
            int status = Integer.parseInt(line().split(" ", 3)[1]);
            int length = 0;
            boolean chunked = false;
            for (String header = line(); !header.isEmpty(); header = line()) {
                String lower = header.toLowerCase(Locale.ROOT);
                chunked |= lower.equals("transfer-encoding: chunked");
                if (lower.startsWith(LENGTH)) {
                    length = Integer.parseInt(lower.substring(LENGTH.length()).strip());
                } else if (lower.startsWith(COOKIE)) {
                    cookieHeader = "Cookie:" + header.substring(COOKIE.length()).split(";", 2)[0] + "\r\n";
                }
            }
            return new Response(status, chunked ? chunks() : text(length));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private String chunks() throws IOException {
        StringBuilder body = new StringBuilder();
        for (int size = Integer.parseInt(line(), 16); size > 0; size = Integer.parseInt(line(), 16)) {
            body.append(text(size));
            line();
        }
        String trailer = line();
        while (!trailer.isEmpty()) {
            trailer = line();
        }
        return body.toString();
    }

    private String text(int bytes) throws IOException {
        return new String(in.readNBytes(bytes), StandardCharsets.US_ASCII);
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException("the server has closed the connection");
            }
            line.append((char) next);
        }
        return line.toString().strip();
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
