package io.claviger.lab.crash;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** A connection of the text protocol. */
final class TextProtocolClient implements Closeable {
    private static final int TIMEOUT_MILLIS = 20_000;

    private final Socket plain = new Socket();
    private final OutputStream requests;
    private final BufferedReader responses;

    TextProtocolClient(Node node, Optional<CrashTestCertificates> tls) throws IOException {
        try {
            plain.setSoTimeout(TIMEOUT_MILLIS);
            plain.setTcpNoDelay(true);
            plain.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), node.textPort()), TIMEOUT_MILLIS);
            Socket socket = tls.isPresent() ? tls.get().wrap(plain) : plain;
            requests = socket.getOutputStream();
            responses = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        } catch (IOException failed) {
            plain.close();
            throw failed;
        }
    }

    /** Sends a line and returns the response. */
    String request(String line) throws IOException {
        requests.write((line + "\n").getBytes(StandardCharsets.UTF_8));
        String response = responses.readLine();
        if (response == null) {
            throw new IOException("the connection has ended");
        }
        return response;
    }

    /** Acquires a free lock. */
    void lock(String name, String options) throws IOException {
        String response = request("lock,name:" + name + options);
        if (!response.equals("ok")) {
            throw new IOException("the free lock '" + name + "' was answered with " + response);
        }
    }

    /** Lets {@link #close} reset the connection. */
    void resetOnClose() throws IOException {
        plain.setSoLinger(true, 0);
    }

    @Override
    public void close() throws IOException {
        plain.close();
    }
}
