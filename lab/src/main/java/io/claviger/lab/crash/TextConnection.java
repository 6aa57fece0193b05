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
final class TextConnection implements Closeable {
    private static final int TIMEOUT_MILLIS = 20_000;

    private final Socket plain = new Socket();
    private final OutputStream requests;
    private final BufferedReader answers;

    TextConnection(Node node, Optional<Certificates> tls) throws IOException {
        try {
            plain.setSoTimeout(TIMEOUT_MILLIS);
            plain.setTcpNoDelay(true);
            plain.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), node.textPort()), TIMEOUT_MILLIS);
            Socket socket = tls.isPresent() ? tls.get().over(plain) : plain;
            requests = socket.getOutputStream();
            answers = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        } catch (IOException failed) {
            plain.close();
            throw failed;
        }
    }

    /** Sends a line and returns the answer. */
    String ask(String line) throws IOException {
        requests.write((line + "\n").getBytes(StandardCharsets.UTF_8));
        String answer = answers.readLine();
        if (answer == null) {
            throw new IOException("the connection has ended");
        }
        return answer;
    }

    /** Acquires a free lock. */
    void lock(String name, String options) throws IOException {
        String answer = ask("lock,name:" + name + options);
        if (!answer.equals("ok")) {
            throw new IOException("the free lock '" + name + "' was answered with " + answer);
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
