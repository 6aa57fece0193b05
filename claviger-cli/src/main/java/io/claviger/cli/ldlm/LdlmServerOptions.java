package io.claviger.cli.ldlm;

import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.ConfigFileReader;
import io.claviger.cli.options.FlagValuePreprocessor;
import io.claviger.cli.options.OptionConverters;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.BooleanParser;
import io.claviger.internal.text.Durations;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.server.SocketConfig;
import io.claviger.wire.Version;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/**
 * The options of {@code ldlm-server}, with the names of the original. They come from the command line, the environment,
 * a file and the defaults. The first source that has an option wins.
 *
 * <p>The environment and the file are translated into arguments that stand before those of the command line. So picocli
 * reads all sources in the same way, and the last argument wins.
 */
@Command(
        name = "ldlm-server",
        synopsisHeading = "Command usage:%n",
        abbreviateSynopsis = true,
        footer = {
            "",
            "Every option can also be given as an environment variable (LDLM_LISTEN_ADDRESS) or in the file"
                    + " (listen_address: ...). The command line comes first, then the environment, the file, the default."
                    + " An empty variable counts as unset.",
            "Durations are such as 1m30s. INT, QUIT and TERM stop the server.",
            "Exit status: 0 stopped, 1 wrong configuration or cannot start, 2 wrong command line."
        })
@SuppressWarnings({"NullAway.Init", "UnusedVariable", "unused"}) // picocli sets the fields by reflection.
final class LdlmServerOptions {
    /** A flag may have a value, so that the command line can switch off a flag of the environment. */
    private static final String FLAG_ARITY = "0..1";

    private static final String TRUE_OR_FALSE = "true|false";
    private static final String NO_EFFECT = "Accepted for compatibility, without effect (default: ${DEFAULT-VALUE}).";

    /** Matches an option without its value, and the first letter of a group of short options. */
    private static final Pattern OPTION_NAME = Pattern.compile("--[^=]*|-.");

    @Option(
            names = {"-c", "--config_file"},
            paramLabel = "FILE",
            description = "Read options from this YAML or JSON file.")
    @Nullable
    Path configFile;

    @Option(
            names = {"-v", "--log_level"},
            paramLabel = "LEVEL",
            defaultValue = "info",
            description = "Lowest level to log: debug, info, warn or error (default: ${DEFAULT-VALUE}).")
    Level logLevel;

    @Option(
            names = {"-l", "--listen_address"},
            paramLabel = "HOST:PORT",
            converter = OptionConverters.TrimmingConverter.class,
            defaultValue = "localhost:3144",
            description = "Address of gRPC (default: ${DEFAULT-VALUE}).")
    String listenAddress;

    @Option(
            names = {"-r", "--rest_listen_address"},
            paramLabel = "HOST:PORT",
            converter = OptionConverters.TrimmingConverter.class,
            defaultValue = "",
            description = "Address of REST (default: REST is off).")
    String restListenAddress;

    @Option(
            names = "--rest_session_timeout",
            paramLabel = "TIME",
            defaultValue = "10m",
            converter = MinOneSecondConverter.class,
            description = "A REST session ends after this time without a request (default: ${DEFAULT-VALUE}).")
    Duration restSessionTimeout;

    @Option(
            names = {"-k", "--keepalive_interval"},
            paramLabel = "TIME",
            defaultValue = "1m",
            description = "Ping a gRPC client after this time of silence (default: ${DEFAULT-VALUE}).")
    Duration keepaliveInterval;

    @Option(
            names = {"-t", "--keepalive_timeout"},
            paramLabel = "TIME",
            defaultValue = "10s",
            description =
                    "Close the connection if a ping has no response within this time (default: ${DEFAULT-VALUE}).")
    Duration keepaliveTimeout;

    @Option(
            names = {"-n", "--no_clear_on_disconnect"},
            arity = FLAG_ARITY,
            fallbackValue = "true",
            paramLabel = TRUE_OR_FALSE,
            preprocessor = FlagValuePreprocessor.class,
            description = "Keep the locks of a client when it disconnects.")
    boolean noClearOnDisconnect;

    @Option(
            names = {"-s", "--state_file"},
            paramLabel = "DIR",
            converter = StateDirectoryConverter.class,
            description = "Keep the locks in this directory over a restart (default: keep them in memory).")
    @Nullable
    Path stateFile;

    @Option(
            names = {"-d", "--default_lock_timeout"},
            paramLabel = "TIME",
            defaultValue = "10m",
            converter = MinOneSecondConverter.class,
            description = "Lock timeout after a restart, for locks without one (default: ${DEFAULT-VALUE}).")
    Duration defaultLockTimeout;

    @Option(
            names = "--ipc_socket_file",
            paramLabel = "FILE",
            defaultValue = LdlmLockCli.DEFAULT_SOCKET,
            description = "Unix socket for ldlm-lock, '' for none (default: ldlm-ipc.sock in TMPDIR or /tmp).")
    @Nullable
    Path ipcSocketFile;

    @Option(names = "--tls_cert", paramLabel = "FILE", description = "Encrypt with TLS: PEM file of the certificate.")
    @Nullable
    Path tlsCert;

    @Option(names = "--tls_key", paramLabel = "FILE", description = "PEM file of the certificate's private key.")
    @Nullable
    Path tlsKey;

    @Option(
            names = "--client_cert_verify",
            arity = FLAG_ARITY,
            fallbackValue = "true",
            paramLabel = TRUE_OR_FALSE,
            preprocessor = FlagValuePreprocessor.class,
            description = "Accept only clients with a certificate from a CA that this system trusts.")
    boolean clientCertVerify;

    @Option(
            names = "--client_ca",
            paramLabel = "FILE",
            description = "Accept only clients with a certificate from a CA in this PEM file.")
    @Nullable
    Path clientCa;

    @Option(
            names = "--password",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "Password that clients must send. The list of processes shows it; --password_file does not.")
    String password;

    @Option(names = "--password_file", paramLabel = "FILE", description = "Read the password from this file.")
    @Nullable
    Path passwordFile;

    @Option(names = "--shards", paramLabel = "N", defaultValue = "16", description = NO_EFFECT)
    private long shards;

    @Option(
            names = {"-g", "--lock_gc_interval"},
            paramLabel = "TIME",
            defaultValue = "30m",
            description = NO_EFFECT)
    private Duration lockGcInterval;

    @Option(
            names = {"-m", "--lock_gc_min_idle"},
            paramLabel = "TIME",
            defaultValue = "5m",
            description = NO_EFFECT)
    private Duration lockGcMinIdle;

    @Option(
            names = "--version",
            arity = FLAG_ARITY,
            fallbackValue = "true",
            paramLabel = TRUE_OR_FALSE,
            preprocessor = FlagValuePreprocessor.class,
            description = "Print the version and exit.")
    private boolean version;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Print this help and exit.")
    private boolean help;

    @Option(names = "--print_env_template", description = "Print all options as environment variables and exit.")
    private boolean printEnvTemplate;

    @Option(names = "--print_yaml_template", description = "Print all options as a configuration file and exit.")
    private boolean printYamlTemplate;

    private final CommandLine command;

    private LdlmServerOptions(Map<String, String> environment) {
        // A surplus argument is an error. The original ignores it, so "--no_clear_on_disconnect false" means true
        // there.
        FilePathParser names = new FilePathParser(environment);
        command = new CommandLine(this, new CommandLine.IFactory() {
            @Override
            public <K> K create(Class<K> type) throws Exception {
                return type == StateDirectoryConverter.class
                        ? type.cast(new StateDirectoryConverter(names))
                        : CommandLine.defaultFactory().create(type);
            }
        });
        command.setExpandAtFiles(false)
                .setOverwrittenOptionsAllowed(true)
                .setAllowOptionsAsOptionParameters(true)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .registerConverter(boolean.class, OptionConverters.of(BooleanParser::parse))
                .registerConverter(Duration.class, OptionConverters.of(LdlmServerOptions::duration))
                .registerConverter(Path.class, text -> path(text, environment));
    }

    /**
     * Reads all sources.
     *
     * @throws ParameterException if the command line is wrong
     * @throws BadOptionException if the environment or the file is wrong
     */
    static LdlmServerOptions read(String[] args, Map<String, String> environment) {
        LdlmServerOptions options = new LdlmServerOptions(environment);
        options.command.parseArgs(args);
        if (options.help) {
            return options;
        }
        List<String> all = options.ofEnvironment(environment);
        all.addAll(List.of(args));
        options.parse(all);
        if (options.configFile != null) {
            all.addAll(0, options.ofFile(options.configFile));
            options.parse(all);
        }
        if (!options.password.isEmpty() && options.passwordFile != null) {
            throw new ParameterException(options.command, "--password and --password_file exclude each other");
        }
        return options;
    }

    /** Returns the text that the user asked for instead of a running server; empty if there is none. */
    Optional<String> requestedText() {
        if (help) {
            return Optional.of(command.getUsageMessage());
        }
        if (printEnvTemplate) {
            return Optional.of(template(
                    settings(),
                    option -> variable(option) + "=\"" + text(option).replace("\"", "\\\"") + "\""));
        }
        if (printYamlTemplate) {
            return Optional.of(
                    template(fileSettings(), option -> key(option) + ": " + ConfigFileReader.yaml(text(option))));
        }
        return version
                ? Optional.of("Version: " + Version.number() + "\nCommit: none\nBuilt: unknown\n")
                : Optional.empty();
    }

    /** Describes a wrong command line in one line, without anything that may be a password. */
    static String problem(ParameterException wrong) {
        if (wrong.getArgSpec() instanceof OptionSpec option
                && key(option).equals("password_file")
                && wrong.getCause() instanceof TypeConversionException) {
            return "--password_file " + FilePathParser.BAD_PASSWORD_FILE;
        }
        if (!(wrong instanceof CommandLine.UnmatchedArgumentException unmatched)) {
            return TerminalText.of(String.valueOf(wrong.getMessage()));
        }
        return OPTION_NAME
                .matcher(unmatched.getUnmatched().get(0))
                .results()
                .findFirst()
                .map(name -> "unknown option " + TerminalText.of(name.group()))
                .orElse("unexpected argument; an option that is true or false takes its value as --option=value");
    }

    private void parse(List<String> args) {
        command.parseArgs(args.toArray(new String[0]));
    }

    private List<String> ofEnvironment(Map<String, String> environment) {
        List<String> args = new ArrayList<>();
        settings().forEach(option -> {
            String value = environment.getOrDefault(variable(option), "");
            if (!option.type().equals(String.class) && !option.type().equals(Path.class)) {
                value = StrayCharacters.remove(value);
            }
            if (!value.isEmpty()) {
                args.add(argument(key(option), value, "environment variable " + variable(option)));
            }
        });
        return args;
    }

    private List<String> ofFile(Path file) {
        List<String> keys = fileSettings().map(LdlmServerOptions::key).toList();
        return ConfigFileReader.read(file.toString(), keys).entrySet().stream()
                .map(entry -> argument(
                        entry.getKey(),
                        entry.getValue().text(),
                        entry.getValue().source()))
                .toList();
    }

    /** Returns a setting as an argument of the command line, after a check of its value. */
    private String argument(String key, String value, String source) {
        String argument = "--" + key + "=" + value;
        try {
            command.parseArgs(argument);
            return argument;
        } catch (ParameterException wrong) {
            throw new BadOptionException(source + ": " + problem(wrong));
        }
    }

    /** Returns the options that the environment may set, sorted by name. */
    private Stream<OptionSpec> settings() {
        return command.getCommandSpec().options().stream()
                .filter(option -> !option.usageHelp() && !key(option).startsWith("print_"))
                .sorted(Comparator.comparing(OptionSpec::longestName));
    }

    /** Returns the options that a file may set. It cannot name another file. */
    private Stream<OptionSpec> fileSettings() {
        return settings().filter(option -> !key(option).equals("config_file"));
    }

    private static String template(Stream<OptionSpec> options, Function<OptionSpec, String> line) {
        return options.map(option -> "# " + option.description()[0] + "\n" + line.apply(option) + "\n")
                .collect(Collectors.joining("\n"));
    }

    /** Returns the value in effect as it was given. Hides the password. */
    private static String text(OptionSpec option) {
        List<String> given = option.originalStringValues();
        if (key(option).equals("password")) {
            return "";
        }
        return given.isEmpty()
                ? Objects.toString(option.defaultValue(), Objects.toString(option.getValue(), ""))
                : given.get(given.size() - 1);
    }

    private static String key(OptionSpec option) {
        return option.longestName().substring("--".length());
    }

    private static String variable(OptionSpec option) {
        return "LDLM_" + key(option).toUpperCase(Locale.ROOT);
    }

    /** Reads a duration. As in Go, every number except 0 needs a unit. */
    private static Duration duration(String text) {
        return Durations.parse(text, null);
    }

    /** Returns null for an empty text, which disables an option. */
    private static @Nullable Path path(String text, Map<String, String> environment) throws Exception {
        String name = StrayCharacters.remove(text);
        if (name.equals(LdlmLockCli.DEFAULT_SOCKET)) {
            return SocketConfig.usualFile(environment);
        }
        return name.isEmpty()
                ? null
                : OptionConverters.<Path>of(new FilePathParser(environment)::file)
                        .convert(text);
    }

    /** Reads the data directory. Returns null for an empty text, which keeps the locks in memory. */
    private record StateDirectoryConverter(FilePathParser names) implements ITypeConverter<@Nullable Path> {
        @Override
        public @Nullable Path convert(String text) throws Exception {
            return text.isEmpty()
                    ? null
                    : OptionConverters.of(name -> names.dataDirectory(name, FilePathParser.WORKING_DIRECTORY))
                            .convert(text);
        }
    }

    /** Reads a duration that the server cannot use if it is shorter than a second. */
    private static final class MinOneSecondConverter implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) throws Exception {
            Duration duration = OptionConverters.of(LdlmServerOptions::duration).convert(text);
            if (duration.compareTo(Duration.ofSeconds(1)) < 0) {
                throw new TypeConversionException("'" + text + "' is shorter than 1s");
            }
            return duration;
        }
    }
}
