package io.claviger.cli.serve;

import io.claviger.cli.command.CommandHelp;
import io.claviger.cli.options.FileOptionResolver;
import io.claviger.cli.options.HelpHeading;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionConverters;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.server.ServerConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code claviger serve}, in the groups of the help. */
final class ServeOptions {
    private ServeOptions() {}

    @HelpHeading("Data")
    static final class DataOptions {
        @Option(
                name = "--data-dir",
                label = "DIR",
                description = "keep the data here (default: ~/.local/state/claviger)")
        Optional<Path> directory = Optional.empty();

        @Option(name = "--volatile", description = "keep the data in memory only. A restart frees all locks")
        boolean inMemory;
    }

    @HelpHeading("Ports (0 = any free port, off = none)")
    static final class PortOptions {
        @Option(
                name = "--listen",
                label = "127.0.0.1",
                defaultValue = "127.0.0.1",
                converter = OptionConverters.TrimmingConverter.class,
                description = "the address to listen on; 0.0.0.0 = all addresses")
        String host = "";

        @Option(
                name = "--text-port",
                label = "7654",
                defaultValue = "7654",
                converter = PortConverter.class,
                description = "the port of Claviger's clients and of tcpnetlock")
        int text;

        @Option(
                name = "--grpc-port",
                label = "3144",
                defaultValue = "3144",
                converter = PortConverter.class,
                description = "the port of LDLM's clients; also accepts Claviger's")
        int grpc;

        @Option(
                name = "--http-port",
                label = "3145",
                defaultValue = "3145",
                converter = PortConverter.class,
                description = "the port of the HTTP API, the console and LDLM over HTTP")
        int http;

        @Option(
                name = "--ipc-socket",
                label = "FILE",
                description = "the socket of ldlm-lock (default: /tmp/ldlm-ipc.sock)")
        Optional<Path> socket = Optional.empty();
    }

    @HelpHeading(CommandHelp.MORE)
    static final class AdvancedOptions {
        @Option(name = "--no-clear-on-disconnect", description = "LDLM's clients keep their locks when they disconnect")
        boolean keepOnDisconnect;

        @Option(
                name = "--rest-session-timeout",
                label = "10m",
                defaultValue = "10m",
                description = "a REST session ends after this time without a request")
        Duration restSessionTimeout = Duration.ZERO;

        @Option(name = "--allow-shutdown", description = "tcpnetlock's clients on this host may stop the server")
        boolean allowShutdown;

        @Option(name = "--check", description = "check the options and their files, and exit")
        boolean check;
    }

    @HelpHeading("Configuration")
    static final class ConfigFileOptions {
        @SuppressWarnings({"UnusedVariable", "unused"}) // OptionSources reads this option.
        @Option(name = "--config", label = "FILE", description = "read options from this file")
        private Optional<String> file = Optional.empty(); // OptionSources reads it.

        @Option(name = "--print-config", description = "print the options in effect as such a file, and exit")
        boolean print;
    }

    /** Reads a port. Returns {@link ServerConfig#OFF} for {@code off}. */
    private static final class PortConverter implements ITypeConverter<Integer> {
        private static final int MAX = 65_535;

        @Override
        public Integer convert(String given) {
            String text = StrayCharacters.remove(given);
            if (FileOptionResolver.isOff(text)) {
                return ServerConfig.OFF;
            }
            if (!text.matches("[0-9]{1,5}") || Integer.parseInt(text) > MAX) {
                throw new TypeConversionException("'" + text + "' is not a port from 0 to " + MAX + ", or off");
            }
            return Integer.parseInt(text);
        }
    }
}
