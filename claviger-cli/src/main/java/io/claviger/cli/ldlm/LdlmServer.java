package io.claviger.cli.ldlm;

import ch.qos.logback.classic.Level;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.serve.ServerLogging;
import io.claviger.cli.serve.ServerProcess;
import io.claviger.internal.text.SecretMasker;
import io.claviger.server.ClavigerServer;
import io.claviger.server.FrontAddress;
import io.claviger.server.LdlmConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.claviger.server.SocketConfig;
import io.claviger.server.security.Security;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.ParameterException;

/**
 * {@code ldlm-server}: serves gRPC, REST with {@code -r}, and the Unix socket for {@code ldlm-lock}. Options, log lines
 * and exit statuses are those of the original program.
 *
 * <table>
 *   <caption>Exit status</caption>
 *   <tr><td>0<td>after INT, QUIT or TERM; after a text that an option requested
 *   <tr><td>1<td>wrong configuration, or the server cannot start
 *   <tr><td>2<td>wrong command line
 * </table>
 *
 * <p>A JVM always responds to QUIT with a list of its threads. So the launcher stays alive, handles QUIT and forwards
 * it as TERM. If the launcher is killed, its end of the standard input closes, and the server ends too.
 */
public final class LdlmServer {
    /** The system property that a launcher sets if it stays alive and holds the other end of the standard input. */
    static final String LAUNCHER_PROPERTY = "claviger.launcher.stays";

    private static final int CANNOT_START = 1;
    private static final int USAGE_ERROR = 2;

    private static final Pattern ADDRESS = Pattern.compile("([^:\\s]*|\\[\\S+]):([0-9]{1,5})");
    private static final int MAX_PORT = 65_535;

    /** The defaults of grpc-go, which apply if an option is 0. */
    private static final Duration NO_KEEPALIVE_INTERVAL = Duration.ofHours(2);

    private static final Duration NO_KEEPALIVE_TIMEOUT = Duration.ofSeconds(20);

    /** The shortest interval between pings in grpc-go. A shorter interval is raised to it. */
    private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

    private static final Duration MIN_TIMEOUT = Duration.ofMillis(1);

    private LdlmServer() {}

    /** Runs the server and returns the exit status. <b>Blocks</b> until the server ends. */
    public static int run(String[] args, Map<String, String> environment) {
        if (System.getProperty(LAUNCHER_PROPERTY) != null) {
            endWithLauncher();
        }
        try {
            LdlmServerOptions options = LdlmServerOptions.read(args, environment);
            Optional<String> text = options.requestedText();
            if (text.isPresent()) {
                System.out.print(SecretMasker.hideKeys(text.get()));
                return 0;
            }
            return serve(options);
        } catch (ParameterException wrong) {
            System.err.println("ldlm-server: " + LdlmServerOptions.problem(wrong));
            wrong.getCommandLine().usage(System.out);
            return USAGE_ERROR;
        } catch (BadOptionException | ServerStartException failed) {
            System.err.println("ldlm-server: " + SecretMasker.hideKeys(String.valueOf(failed.getMessage())));
            return CANNOT_START;
        }
    }

    private static int serve(LdlmServerOptions options) throws ServerStartException {
        ServerLogging.useJson(Level.convertAnSLF4JLevel(options.logLevel));
        Logger log = LoggerFactory.getLogger(LdlmServer.class);
        ServerConfig config = config(options);
        ServerProcess.run(
                config,
                server -> logStarted(server, config.security(), log),
                () -> log.warn("Shutting down..."),
                signal -> 0);
        return 0;
    }

    private static ServerConfig config(LdlmServerOptions options) {
        InetSocketAddress grpc = address("--listen_address", options.listenAddress);
        ServerConfig.Builder config = ServerConfig.builder()
                .textPort(ServerConfig.OFF)
                // Native clients can list and revoke all locks. LDLM allows that only over its socket.
                .nativeProtocol(false)
                .console(false)
                .grpcHost(grpc.getHostString())
                .grpcPort(grpc.getPort())
                .ldlm(new LdlmConfig(
                        options.noClearOnDisconnect,
                        true,
                        options.defaultLockTimeout,
                        options.restSessionTimeout,
                        keepAlive(options.keepaliveInterval, NO_KEEPALIVE_INTERVAL, MIN_INTERVAL),
                        keepAlive(options.keepaliveTimeout, NO_KEEPALIVE_TIMEOUT, MIN_TIMEOUT)))
                .security(security(options));
        if (!options.restListenAddress.isEmpty()) {
            InetSocketAddress rest = address("--rest_listen_address", options.restListenAddress);
            config.httpHost(rest.getHostString()).httpPort(rest.getPort());
        }
        if (options.stateFile != null) {
            config.dataDirectory(options.stateFile);
        }
        if (options.ipcSocketFile != null) {
            config.socket(new SocketConfig(options.ipcSocketFile, true));
        }
        return config.build();
    }

    private static Duration keepAlive(Duration requested, Duration none, Duration min) {
        if (requested.isZero()) {
            return none;
        }
        return requested.compareTo(min) < 0 ? min : requested;
    }

    /** Reads {@code host:port}, {@code :port} for all interfaces, or {@code [::1]:port}. */
    private static InetSocketAddress address(String option, String text) {
        Matcher address = ADDRESS.matcher(text);
        if (address.matches() && Integer.parseInt(address.group(2)) <= MAX_PORT) {
            return InetSocketAddress.createUnresolved(address.group(1), Integer.parseInt(address.group(2)));
        }
        throw new BadOptionException(
                option + ": '" + TerminalText.of(text) + "' is not an address such as localhost:3144 or :3144");
    }

    private static Security security(LdlmServerOptions options) {
        if ((options.tlsCert == null) != (options.tlsKey == null)) {
            throw new BadOptionException("--tls_cert and --tls_key need each other");
        }
        // Like the original, this server leaves its protection to the user.
        Security.Builder security = Security.builder().insecure(true);
        if (options.tlsCert != null && options.tlsKey != null) {
            security.tls(options.tlsCert, options.tlsKey);
        } else if (options.clientCertVerify || options.clientCa != null) {
            throw new BadOptionException("--client_cert_verify and --client_ca need --tls_cert and --tls_key");
        }
        if (options.clientCa != null) {
            security.clientCa(options.clientCa);
        } else if (options.clientCertVerify) {
            security.clientCertificatesOfSystem();
        }
        if (options.passwordFile != null) {
            security.passwordFile(options.passwordFile);
        } else if (!options.password.isEmpty()) {
            try {
                security.password(options.password);
            } catch (IllegalArgumentException bad) {
                // The message does not repeat the password.
                throw new BadOptionException("--password: " + bad.getMessage());
            }
        }
        return security.build();
    }

    private static void logStarted(ClavigerServer server, Security security, Logger log) {
        if (server.socketFile().isEmpty()) {
            log.warn("IPC server disabled because of empty socket file path");
        }
        if (security.encrypts()) {
            log.info("Loaded gRPC TLS configuration");
        }
        if (security.hasPassword()) {
            log.info("Loaded gRPC authentication configuration");
        }
        for (FrontAddress front : server.fronts()) {
            log.warn(
                    "{} server started. Listening on {}", front.front().equals("gRPC") ? "gRPC" : "REST", front.text());
        }
        // The original listens there as well, and container images start it this way.
        Optional<String> missing = security.missingBeyondLoopback();
        if (missing.isPresent()
                && server.fronts().stream()
                        .anyMatch(front -> !front.address().getAddress().isLoopbackAddress())) {
            log.warn(
                    "Listening beyond loopback without {}: anybody who reaches this server can take and break locks",
                    missing.get());
        }
    }

    private static void endWithLauncher() {
        Thread watch = new Thread(LdlmServer::awaitEndOfInput, "launcher");
        watch.setDaemon(true);
        watch.start();
    }

    private static void awaitEndOfInput() {
        try {
            // The launcher writes nothing. The input ends when the launcher ends.
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException broken) {
            // The launcher cannot be watched any more. The server continues.
            return;
        }
        System.exit(0);
    }
}
