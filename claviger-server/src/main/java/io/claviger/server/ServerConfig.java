package io.claviger.server;

import io.claviger.server.limits.ConnectionLimiter;
import io.claviger.server.security.Security;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a server. Immutable; {@link #builder()} starts with the defaults.
 *
 * @param text the address for clients of the text protocol and of the native protocol
 * @param nativeProtocol whether the text port and the gRPC port accept clients of the native protocol
 * @param grpc the address for clients of LDLM over gRPC, and of the native protocol
 * @param http the address for clients of LDLM over HTTP
 * @param console whether the server keeps a history, and the HTTP front also serves the console, its API, metrics and
 *     health
 * @param socket the socket for administration on the same machine; empty = none
 * @param dataDirectory the directory of the state; empty = in memory, so a restart releases all locks
 * @param cluster the cluster to which the server belongs, which needs a data directory; empty = none
 * @param allowShutdown whether {@code .server-shutdown} is accepted from a loopback address
 * @param ldlm the settings for clients of LDLM
 * @param maxConnections the limit of connections of all fronts together. It is lower if the process may not open so
 *     many files
 * @param eventLoops the number of threads that serve connections; the first one also runs the engine
 * @param security the settings for TLS and passwords
 */
public record ServerConfig(
        ListenAddress text,
        boolean nativeProtocol,
        ListenAddress grpc,
        ListenAddress http,
        boolean console,
        Optional<SocketConfig> socket,
        Optional<Path> dataDirectory,
        Optional<ClusterConfig> cluster,
        boolean allowShutdown,
        LdlmConfig ldlm,
        int maxConnections,
        int eventLoops,
        Security security) {
    /** The default address to listen on: only this machine can connect. */
    public static final String DEFAULT_LISTEN_HOST = "127.0.0.1";

    /** The default port of the text protocol and the native protocol. */
    public static final int DEFAULT_TEXT_PORT = 7654;

    /** The default port of the gRPC front. */
    public static final int DEFAULT_GRPC_PORT = 3144;

    /**
     * The usual port of the HTTP front. The HTTP front is closed by default, because few programs that embed a server
     * need it.
     */
    public static final int USUAL_HTTP_PORT = 3145;

    /** The default limit of connections of all fronts together. */
    public static final int DEFAULT_MAX_CONNECTIONS = ConnectionLimiter.DEFAULT_LIMIT;

    /**
     * The default number of event loops. With a single thread for connections and engine, no command changes threads.
     */
    public static final int DEFAULT_EVENT_LOOPS = 1;

    /** The port that means that a front is not opened. */
    public static final int OFF = -1;

    /**
     * Checks the values.
     *
     * @throws IllegalArgumentException if a number is out of range, or a node of a cluster has no data directory
     */
    public ServerConfig {
        if (cluster.isPresent() && dataDirectory.isEmpty()) {
            throw new IllegalArgumentException("a node of a cluster needs a data directory");
        }
        if (maxConnections < 1) {
            throw new IllegalArgumentException("the number of connections must be at least 1: " + maxConnections);
        }
        if (eventLoops < 1) {
            throw new IllegalArgumentException("the number of event loops must be at least 1: " + eventLoops);
        }
    }

    /** Returns a builder with all defaults. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the same settings with the ports that a server has chosen. */
    ServerConfig withPorts(int textPort, int grpcPort, int httpPort) {
        return new ServerConfig(
                new ListenAddress(text.host(), textPort),
                nativeProtocol,
                new ListenAddress(grpc.host(), grpcPort),
                new ListenAddress(http.host(), httpPort),
                console,
                socket,
                dataDirectory,
                cluster,
                allowShutdown,
                ldlm,
                maxConnections,
                eventLoops,
                security);
    }

    /** Builds a {@link ServerConfig}. Not thread-safe. */
    public static final class Builder {
        private String listenHost = DEFAULT_LISTEN_HOST;
        private @Nullable String grpcHost;
        private @Nullable String httpHost;
        private int textPort = DEFAULT_TEXT_PORT;
        private boolean nativeProtocol = true;
        private int grpcPort = DEFAULT_GRPC_PORT;
        private int httpPort = OFF;
        private boolean console = true;
        private Optional<SocketConfig> socket = Optional.empty();
        private Optional<Path> dataDirectory = Optional.empty();
        private Optional<ClusterConfig> cluster = Optional.empty();
        private boolean allowShutdown;
        private LdlmConfig ldlm = LdlmConfig.DEFAULT;
        private int maxConnections = DEFAULT_MAX_CONNECTIONS;
        private int eventLoops = DEFAULT_EVENT_LOOPS;
        private Security security = Security.none();

        private Builder() {}

        /**
         * Sets the host name or address for all fronts that have none of their own; empty or {@code 0.0.0.0} = all
         * interfaces.
         */
        public Builder listenHost(String host) {
            this.listenHost = host;
            return this;
        }

        /** Sets the host name or address of the gRPC front. */
        public Builder grpcHost(String host) {
            this.grpcHost = host;
            return this;
        }

        /** Sets the host name or address of the HTTP front. */
        public Builder httpHost(String host) {
            this.httpHost = host;
            return this;
        }

        /**
         * Sets whether the text port and the gRPC port accept clients of the native protocol. The socket always accepts
         * them.
         */
        public Builder nativeProtocol(boolean serve) {
            this.nativeProtocol = serve;
            return this;
        }

        /** Sets the port of the text protocol and the native protocol; 0 = any free port, negative = not opened. */
        public Builder textPort(int port) {
            this.textPort = port;
            return this;
        }

        /** Sets the port of the gRPC front; 0 = any free port, negative = not opened. */
        public Builder grpcPort(int port) {
            this.grpcPort = port;
            return this;
        }

        /** Sets the port of the HTTP front; 0 = any free port, negative = not opened, which is the default. */
        public Builder httpPort(int port) {
            this.httpPort = port;
            return this;
        }

        /**
         * Sets whether the server keeps a history, and the HTTP front also serves the console, its API, metrics and
         * health. The default is true.
         */
        public Builder console(boolean serve) {
            this.console = serve;
            return this;
        }

        /** Sets the socket for administration on the same machine; the default is no socket. */
        public Builder socket(SocketConfig file) {
            this.socket = Optional.of(file);
            return this;
        }

        /**
         * Keeps the state in a directory, which only one server can use at a time. By default the state is in memory.
         */
        public Builder dataDirectory(Path directory) {
            this.dataDirectory = Optional.of(directory);
            return this;
        }

        /** Makes the server a node of a cluster. It also needs a {@link #dataDirectory data directory}. */
        public Builder cluster(ClusterConfig node) {
            this.cluster = Optional.of(node);
            return this;
        }

        /** Sets whether {@code .server-shutdown} is accepted from a loopback address. */
        public Builder allowShutdown(boolean allow) {
            this.allowShutdown = allow;
            return this;
        }

        /** Sets the settings for clients of LDLM. */
        public Builder ldlm(LdlmConfig settings) {
            this.ldlm = settings;
            return this;
        }

        /** Sets the limit of connections of all fronts together. */
        public Builder maxConnections(int connections) {
            this.maxConnections = connections;
            return this;
        }

        /** Sets the number of threads that serve connections. */
        public Builder eventLoops(int loops) {
            this.eventLoops = loops;
            return this;
        }

        /** Sets TLS and passwords; the default is neither. */
        public Builder security(Security asked) {
            this.security = asked;
            return this;
        }

        /**
         * Returns the configuration.
         *
         * @throws IllegalArgumentException if a number is out of range
         */
        public ServerConfig build() {
            return new ServerConfig(
                    new ListenAddress(listenHost, textPort),
                    nativeProtocol,
                    new ListenAddress(grpcHost == null ? listenHost : grpcHost, grpcPort),
                    new ListenAddress(httpHost == null ? listenHost : httpHost, httpPort),
                    console,
                    socket,
                    dataDirectory,
                    cluster,
                    allowShutdown,
                    ldlm,
                    maxConnections,
                    eventLoops,
                    security);
        }
    }
}
