package io.claviger.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.server.TestConnection;
import io.claviger.server.access.AccessRules;
import io.claviger.server.access.ReloadingAccessFile;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.security.Security;
import io.claviger.wire.Request;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * A server with an access file, and with all fronts on free ports. Example:
 *
 * <pre>{@code
 * new AccessServer(directory, identity("billing", "billing/*=lock,write"), identity("ops", "*=admin"))
 * }</pre>
 */
public final class AccessServer implements AutoCloseable {
    private final Path file;
    private final ClavigerServer server;

    /** Starts a server whose state is in memory. */
    public AccessServer(Path directory, String... entries) {
        this(directory, Security.builder(), config -> config, entries);
    }

    /** Starts a server with further settings. */
    public AccessServer(
            Path directory, Security.Builder security, UnaryOperator<ServerConfig.Builder> more, String... entries) {
        this(directory, MemoryPlan.OF_PROCESS, security, more, entries);
    }

    /** Starts a server that uses only a part of the heap. */
    public AccessServer(
            Path directory,
            MemoryPlan memory,
            Security.Builder security,
            UnaryOperator<ServerConfig.Builder> more,
            String... entries) {
        file = directory.resolve("access.yaml");
        write(entries);
        ServerConfig.Builder config = ServerConfig.builder()
                .textPort(0)
                .grpcPort(0)
                .httpPort(0)
                .security(security.accessFile(file).build());
        try {
            server = ClavigerServer.start(more.apply(config).build(), memory);
        } catch (ServerStartException failed) {
            throw new IllegalStateException(failed);
        }
    }

    /** Returns the password of an {@link #identity}. */
    public static String password(String identity) {
        return "password-of-" + identity;
    }

    /**
     * Returns an entry of the file. Further fields can be appended, such as {@code "  limits: {claims: 2}\n"}.
     *
     * @param allowed each in the form {@code PATTERN=ROLE,ROLE}
     */
    public static String identity(String name, String... allowed) {
        return name + ":\n  passwords: ['" + AccessRules.hash(password(name)) + "']\n  allow: "
                + Arrays.stream(allowed)
                        .map(permission -> "'" + permission.replace("=", "': [") + "]")
                        .collect(Collectors.joining(", ", "{", "}\n"));
    }

    /** Replaces the file, and returns when the server uses it. Connections may close a little later. */
    public void change(String... entries) {
        ReloadingAccessFile access = server.guard().access().orElseThrow();
        AccessRules before = access.rules();
        write(entries);
        access.reloadIfChanged();
        access.reloadIfChanged();
        assertThat(access.rules()).as("the file is valid and new").isNotSameAs(before);
    }

    private void write(String... entries) {
        try {
            Files.writeString(file, String.join("", entries));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Opens a session of an identity, which ends with its connection. */
    public TestConnection open(String identity) {
        return TestConnection.open(text(), new Request.Open(password(identity), 0, "test"));
    }

    /** Connects an identity for administration. */
    public TestConnection administer(String identity) {
        return TestConnection.administer(text(), password(identity));
    }

    public Path file() {
        return file;
    }

    public ClavigerServer server() {
        return server;
    }

    /** Returns the address of the text protocol and the native protocol. */
    public InetSocketAddress text() {
        return address("text");
    }

    public InetSocketAddress grpc() {
        return address("gRPC");
    }

    public InetSocketAddress http() {
        return address("HTTP");
    }

    private InetSocketAddress address(String front) {
        return server.fronts().stream()
                .filter(open -> open.front().equals(front))
                .findFirst()
                .orElseThrow()
                .address();
    }

    @Override
    public void close() {
        server.close();
    }
}
