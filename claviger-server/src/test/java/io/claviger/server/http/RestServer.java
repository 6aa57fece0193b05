package io.claviger.server.http;

import io.claviger.engine.LockView;
import io.claviger.fixtures.server.TestConnection;
import io.claviger.server.ClavigerServer;
import io.claviger.server.LdlmConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.claviger.server.TestWait;
import io.claviger.wire.Response;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A server with all fronts on free ports, normally without the console, and methods to check its state. All fronts have the same security settings.
 */
final class RestServer implements AutoCloseable {
    private final ClavigerServer server;
    private @Nullable TestConnection admin;
    private String password = "";

    RestServer() {
        this(ServerConfig.builder());
    }

    RestServer(LdlmConfig ldlm) {
        this(ServerConfig.builder().ldlm(ldlm));
    }

    RestServer(ServerConfig.Builder config) {
        this(config, false);
    }

    private RestServer(ServerConfig.Builder config, boolean console) {
        try {
            server = ClavigerServer.start(
                    config.textPort(0).grpcPort(0).httpPort(0).console(console).build());
        } catch (ServerStartException failed) {
            throw new IllegalStateException(failed);
        }
    }

    /** Starts a server that also has the console. */
    static RestServer withConsole(ServerConfig.Builder config) {
        return new RestServer(config, true);
    }

    static LdlmConfig idle(Duration idle) {
        return LdlmConfig.DEFAULT.withRestSessionIdle(idle);
    }

    ClavigerServer server() {
        return server;
    }

    InetSocketAddress address() {
        return server.fronts().get(2).address();
    }

    /** Returns the number of connections of the HTTP front. */
    int connections() {
        return admin().status().ports().stream()
                .filter(port -> port.protocol().equals("HTTP"))
                .mapToInt(Response.ListeningPort::connections)
                .sum();
    }

    URI uri() {
        return URI.create("http://127.0.0.1:" + address().getPort());
    }

    RestClient client() {
        return new RestClient(uri());
    }

    /** Returns a client with an open session. */
    RestClient session() {
        RestClient client = client();
        client.open();
        return client;
    }

    RawHttp raw() {
        return new RawHttp(connect(address()));
    }

    /** Returns the lock with its holders and waiters; empty if the name is not in use. */
    Optional<LockView> lock(String name) {
        return admin().lock(name);
    }

    /** Does the same as {@link #lock(String)}, for a server with a password. */
    Optional<LockView> lock(String name, String password) {
        this.password = password;
        return lock(name);
    }

    private TestConnection admin() {
        TestConnection known = admin;
        if (known == null) {
            known = TestConnection.administer(server.fronts().get(0).address(), password);
            admin = known;
        }
        return known;
    }

    /** Tries to lock the name over the text protocol, and returns the answer. A granted lock is released at once. */
    String tryByText(String name) {
        try (Socket socket = connect(server.fronts().get(0).address())) {
            socket.getOutputStream().write(("lock,name:" + name + "\n").getBytes(StandardCharsets.UTF_8));
            StringBuilder line = new StringBuilder();
            for (int c = socket.getInputStream().read();
                    c >= 0 && c != '\n';
                    c = socket.getInputStream().read()) {
                line.append((char) c);
            }
            return line.toString();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    void awaitFree(String name) {
        await(() -> tryByText(name).equals("ok"), name + " to be free");
    }

    /** Waits for a condition, with a time limit. */
    static void await(BooleanSupplier condition, String what) {
        TestWait.until(condition, what);
    }

    private static Socket connect(InetSocketAddress address) {
        try {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), address.getPort());
            socket.setSoTimeout(20_000);
            return socket;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Override
    public void close() {
        if (admin != null) {
            admin.close();
        }
        server.close();
    }
}
