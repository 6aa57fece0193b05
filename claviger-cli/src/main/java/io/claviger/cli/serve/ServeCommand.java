package io.claviger.cli.serve;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.FileOptionResolver;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.options.OptionSources;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.failure.Reasons;
import io.claviger.internal.text.SecretMasker;
import io.claviger.server.ClavigerServer;
import io.claviger.server.FrontAddress;
import io.claviger.server.LdlmConfig;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import io.claviger.server.SocketConfig;
import io.claviger.server.net.ListenerProtocol;
import io.claviger.server.security.Security;
import io.claviger.tls.BadSecurityFileException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.OptionSpec;

/** {@code claviger serve}: runs a server until TERM, INT or HUP. Then the exit status is 0. */
@CommandDefinition(
        name = "serve",
        header = {
            "Run a server until Ctrl-C.",
            "",
            "  claviger serve                               for this host",
            "  claviger serve --print-config >server.yaml   write all options to a file",
            "  claviger serve --config server.yaml          read the options from it",
            ""
        },
        usage = "claviger serve [options]",
        description = {
            "Every option can also be a variable (CLAVIGER_TEXT_PORT=7000) or a line of the file (text-port: 7000).",
            "The command line comes first, then the variable, then the file."
        },
        footer = "Exit status: 0 stopped, 1 cannot start, 2 wrong setting, 70 halted (see log).")
public final class ServeCommand extends CliCommand {
    /** The usual name of the configuration file. */
    public static final String FILE = "server.yaml";

    /** The exit status if the server cannot start, for example because its port is in use. */
    private static final int CANNOT_START = 1;

    private static final String REMEDY =
            "--tls-cert and --tls-key, and --password-file, --access-file or --client-ca. Or allow it with --insecure";

    private static final Duration MIN_IDLE = Duration.ofSeconds(1);

    @OptionGroup
    private final ServeOptions.DataOptions data = new ServeOptions.DataOptions();

    @OptionGroup
    private final ServeOptions.PortOptions ports = new ServeOptions.PortOptions();

    @OptionGroup
    private final SecurityOptions security = new SecurityOptions();

    @OptionGroup
    private final ClusterOptions cluster = new ClusterOptions();

    @OptionGroup
    private final ServeOptions.AdvancedOptions advanced = new ServeOptions.AdvancedOptions();

    @OptionGroup
    private final LogOptions log = new LogOptions();

    @OptionGroup
    private final ServeOptions.ConfigFileOptions configuration = new ServeOptions.ConfigFileOptions();

    ServeCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        log.apply();
        Security settings = security.security();
        ServerConfig config = config(settings);
        if (configuration.print) {
            printConfiguration();
            return 0;
        }
        try {
            checkBeyondLoopback(settings);
        } catch (UnknownHostException e) {
            printError("cannot listen on " + TerminalText.of(ports.host) + ": unknown host");
            return CANNOT_START;
        }
        if (advanced.check) {
            return check(config);
        }
        try {
            ServerProcess.run(config, server -> announce(server, dataDirectory()), signal -> 0);
            return 0;
        } catch (ServerStartException e) {
            printError(e.getMessage() + hint(e));
            return e.reason() == ServerStartException.Reason.BAD_FILE ? ExitCodes.USAGE : CANNOT_START;
        }
    }

    /** Opens no port and no data, so it works beside a running server. */
    private int check(ServerConfig config) {
        try {
            ServerFileCheck.readAll(config);
            ServerFileCheck.expiringBefore(Instant.now(), config)
                    .forEach(expired -> printError("WARNING: " + TerminalText.escapeControls(expired)));
            Optional<Path> ofNode =
                    certificate().filter(file -> ServerFileCheck.nodeCa(config).isPresent());
            if (ofNode.isPresent()) {
                ServerFileCheck.requireUnexpired(ofNode.get());
            }
            return 0;
        } catch (BadSecurityFileException bad) {
            printError(TerminalText.escapeControls(String.valueOf(bad.getMessage())));
            return ExitCodes.USAGE;
        }
    }

    /**
     * Returns the settings of the server, without reading the files that they name.
     *
     * @throws BadOptionException if a value is invalid, or two options contradict each other
     * @throws UnknownHostException if the address to listen on is a name that does not exist
     */
    public ServerConfig config() throws UnknownHostException {
        Security settings = security.security();
        ServerConfig config = config(settings);
        checkBeyondLoopback(settings);
        return config;
    }

    /** Returns the file with the server's certificate; empty without TLS. */
    public Optional<Path> certificate() {
        return security.certificate;
    }

    /** Returns the files that only the server's user should be able to read. */
    public List<Path> secretFiles() {
        return Stream.concat(security.key.stream(), security.passwordFile.stream())
                .toList();
    }

    /** Prints a configuration file with the options in effect. The password is not shown. */
    private void printConfiguration() {
        OptionSources sources = (OptionSources) spec.defaultValueProvider();
        for (OptionSpec option : OptionSources.inFile(spec)) {
            String key = OptionSources.key(option);
            boolean secret = option.longestName().equals(SecurityOptions.PASSWORD);
            sources.textOf(option)
                    .ifPresent(text -> out().println(
                                    secret
                                            ? "# " + key + ": not shown"
                                            : SecretMasker.hideKeys(sources.line(option, text))));
        }
    }

    private static String hint(ServerStartException failed) {
        if (failed.reason() != ServerStartException.Reason.ADDRESS_IN_USE) {
            return "";
        }
        String option = Reasons.has(failed, ListenerProtocol.GRPC)
                ? "--grpc-port"
                : Reasons.has(failed, ListenerProtocol.HTTP) ? "--http-port" : "--text-port";
        return ". Is a server running already? To use another port: " + option;
    }

    private static void announce(ClavigerServer server, Optional<Path> dataDirectory) {
        System.out.println("data "
                + dataDirectory
                        .map(directory -> TerminalText.of(directory.toString()))
                        .orElse("in memory"));
        for (FrontAddress front : server.fronts()) {
            System.out.println(front.front().toLowerCase(Locale.ROOT) + " " + front.text());
        }
        server.socketFile()
                .ifPresent(file -> System.out.println("socket " + TerminalText.escapeControls(file.toString())));
        System.out.println("ready");
        System.out.flush();
    }

    /** @throws BadOptionException if a value is invalid, or two options contradict each other */
    private ServerConfig config(Security settings) {
        if (ports.text == ServerConfig.OFF && ports.grpc == ServerConfig.OFF && ports.http == ServerConfig.OFF) {
            throw new BadOptionException("--text-port", "cannot be off if the other ports are off too");
        }
        if (advanced.restSessionTimeout.compareTo(MIN_IDLE) < 0) {
            throw new BadOptionException("--rest-session-timeout", "is shorter than the minimum, 1s");
        }
        // An IPv6 address has at least two colons, and a port only after brackets.
        int colon = ports.host.indexOf(':');
        if (ports.host.contains("]:")
                || ports.host.contains("://")
                || (colon >= 0 && colon == ports.host.lastIndexOf(':'))) {
            throw new BadOptionException(
                    "--listen",
                    "'" + ports.host + "' is more than an address. Write only the address,"
                            + " such as 127.0.0.1 or 0.0.0.0, and set the port with --text-port, --grpc-port or --http-port");
        }
        ServerConfig.Builder config = ServerConfig.builder();
        dataDirectory().ifPresent(config::dataDirectory);
        cluster.cluster(security).ifPresent(config::cluster);
        Path socket = ports.socket.orElseGet(() -> SocketConfig.usualFile(context.environment()));
        if (!FileOptionResolver.isOff(socket.toString())) {
            config.socket(new SocketConfig(socket, false));
        }
        return config.listenHost(ports.host)
                .textPort(ports.text)
                .grpcPort(ports.grpc)
                .httpPort(ports.http)
                .ldlm(LdlmConfig.DEFAULT
                        .withKeepOnDisconnect(advanced.keepOnDisconnect)
                        .withRestSessionIdle(advanced.restSessionTimeout))
                .allowShutdown(advanced.allowShutdown)
                .security(settings)
                .build();
    }

    /** Returns the directory for the data; empty if the data stays in memory. */
    private Optional<Path> dataDirectory() {
        if (data.inMemory && data.directory.isPresent()) {
            throw new BadOptionException("--data-dir", "cannot be combined with --volatile");
        }
        return data.inMemory ? Optional.empty() : Optional.of(DataDirectoryResolver.of(spec, context.environment()));
    }

    private void checkBeyondLoopback(Security settings) throws UnknownHostException {
        if (ports.host.isBlank()) {
            throw new BadOptionException("--listen", "needs an address");
        }
        InetAddress[] addresses = InetAddress.getAllByName(ports.host);
        if (!settings.trustedProxies().isEmpty() && !settings.authenticates() && !security.insecure) {
            throw new BadOptionException(
                    "--trusted-proxy",
                    "would let every client of the proxy read and change everything. Add --password-file or"
                            + " --access-file. If the proxy authenticates its clients, add --insecure");
        }
        Optional<String> missing = settings.missingBeyondLoopback();
        if (missing.isEmpty() || Arrays.stream(addresses).allMatch(InetAddress::isLoopbackAddress)) {
            return;
        }
        String problem = "accepts other hosts without " + missing.get();
        if (!security.insecure) {
            throw new BadOptionException("--listen", "'" + ports.host + "' " + problem + ". Add " + REMEDY);
        }
        printError("WARNING: " + TerminalText.of(ports.host) + " " + problem + " (--insecure)");
    }
}
