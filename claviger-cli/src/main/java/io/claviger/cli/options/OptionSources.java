package io.claviger.cli.options;

import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.BooleanParser;
import io.claviger.internal.text.FilePathParser;
import io.claviger.internal.text.PlaceholderDetector;
import io.claviger.internal.text.StrayCharacters;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Finds the options that are not on the command line. picocli requests them when it has read the command line. For the
 * option {@code --text-port}, the sources are:
 *
 * <ol>
 *   <li>the environment variable {@code CLAVIGER_TEXT_PORT}
 *   <li>the key {@code text-port} of the file that {@code --config} names; for the connection to a server, those of
 *       {@link ClientConfigFiles}
 * </ol>
 *
 * <p>An empty environment variable counts as not set, because many tools cannot unset a variable. So does one
 * with only stray characters, except for a password and a data directory.
 */
public final class OptionSources implements IDefaultValueProvider {
    public static final String PREFIX = "CLAVIGER_";

    /** The variable of a server's {@code --config}. */
    public static final String CONFIG_VARIABLE = PREFIX + "CONFIG";

    private static final String CONFIG = "--config";
    private static final String PASSWORD = "--password";
    private static final String URL = "--url";

    /** The options whose stray characters are left to their readers, even if there is nothing else. */
    private static final Set<String> EXACT = Set.of(PASSWORD, FileOptionResolver.DATA_DIRECTORY);

    /** Options that control the configuration. A configuration file cannot contain them. */
    private static final Set<String> NOT_IN_FILE = Set.of(CONFIG, "--print-config", "--check");

    private final Map<String, String> environment;
    private final ClientConfigFiles clientFiles;
    private final FileOptionResolver fileOptions;
    private final IdentityHashMap<OptionSpec, SourcedValue> found = new IdentityHashMap<>();
    private final Map<String, Map<String, SourcedValue>> files = new HashMap<>();

    /** @param folders the directories that may have a file {@value ClientConfigFiles#NAME}, the most important one first */
    public OptionSources(Map<String, String> environment, List<Path> folders) {
        this.environment = environment;
        this.clientFiles = new ClientConfigFiles(folders);
        this.fileOptions = new FileOptionResolver(environment);
    }

    /**
     * The text of an option.
     *
     * @param source the source as a user would name it, such as {@code environment variable CLAVIGER_LISTEN} or
     *     {@code claviger.yaml, line 3}
     * @param folder the start of a relative file name
     */
    public record SourcedValue(String text, String source, Path folder) {}

    @Override
    public @Nullable String defaultValue(ArgSpec argument) {
        if (!(argument instanceof OptionSpec option)
                || option.usageHelp()
                || option.versionHelp()
                || option.command().commandLine().isUsageHelpRequested()
                || option.command().commandLine().isVersionHelpRequested()
                || isCommandLineOnly(option)) {
            return null;
        }
        SourcedValue value = ofEnvironment(option).orElseGet(() -> ofFile(option));
        if (value == null) {
            found.remove(option);
            return null;
        }
        found.put(option, value);
        return text(option, value);
    }

    /** @throws BadOptionException if a command has read a client's file that hides one with the other ending */
    public void refuseConflicts() {
        clientFiles.refuseConflicts();
    }

    /** A template or a redirection that has failed leaves such a file. */
    private static boolean isBlank(Path file) {
        try {
            return Files.isRegularFile(file)
                    && StrayCharacters.remove(Files.readString(file)).isBlank();
        } catch (IOException notUtf8) {
            return false;
        }
    }

    /** Returns a warning for each password of a client that is a placeholder, from any source. Its arguments must be parsed. */
    public List<String> placeholderWarnings(CommandSpec command) {
        List<String> warnings = new ArrayList<>();
        OptionSpec url = command.findOption(URL);
        if (url == null) {
            return warnings;
        }
        OptionSpec password = command.findOption(PASSWORD);
        if (password != null && PlaceholderDetector.isWhole(textOf(password).orElse(""))) {
            warnings.add(placeholderWarning(password));
        }
        if (ConnectionUrls.hasPlaceholderAsPassword(textOf(url).orElse(""))) {
            warnings.add(placeholderWarning(url));
        }
        return warnings;
    }

    private String placeholderWarning(OptionSpec option) {
        String source = find(option)
                .filter(value -> option.originalStringValues().isEmpty())
                .map(SourcedValue::source)
                .orElse(option.longestName());
        return "the password (" + TerminalText.of(source) + ") looks like a placeholder. Claviger does not expand it,"
                + " so that very text is the password. Write the password itself, or use password-file";
    }

    private String text(OptionSpec option, SourcedValue value) {
        if (option.longestName().equals(URL) && !value.folder().equals(FilePathParser.WORKING_DIRECTORY)) {
            return ConnectionUrls.withFilesIn(value.folder(), value.text());
        }
        if (!FileOptionResolver.isFile(option)) {
            // The readers of texts decide for themselves. Passwords and the names of locks are such texts.
            boolean isText = option.typeInfo().getAuxiliaryTypes()[0] == String.class;
            return isText ? value.text() : StrayCharacters.remove(value.text());
        }
        if (value.folder().equals(FilePathParser.WORKING_DIRECTORY)) {
            return value.text();
        }
        boolean isOfServer = option.command().findOption(CONFIG) != null;
        Path start = isOfServer
                ? FileOptionResolver.startInServerFile(option, value.text(), value.folder())
                : value.folder();
        return fileOptions.absolute(option, value.text(), start);
    }

    /** Returns the value that an option has from the environment or from the file. */
    Optional<SourcedValue> find(OptionSpec option) {
        return Optional.ofNullable(found.get(option));
    }

    /** Returns the text of an option in effect, from any source; empty if it has no value and no default. */
    public Optional<String> textOf(OptionSpec option) {
        List<String> given = option.originalStringValues();
        if (!given.isEmpty()) {
            return Optional.of(given.get(0));
        }
        String declared = option.typeInfo().isBoolean() ? "false" : option.defaultValue();
        return find(option).map(value -> text(option, value)).or(() -> Optional.ofNullable(declared));
    }

    /** Returns the line of a configuration file that gives an option this text, wherever the file is. */
    public String line(OptionSpec option, String text) {
        String value = StrayCharacters.remove(text);
        Class<?> type = option.typeInfo().getAuxiliaryTypes()[0];
        if (FileOptionResolver.isFile(option)) {
            value = fileOptions.absolute(option, text, FilePathParser.WORKING_DIRECTORY);
        } else if (option.typeInfo().isBoolean()) {
            value = String.valueOf(BooleanParser.parse(text));
        } else if (type == int.class && FileOptionResolver.isOff(text)) {
            value = FileOptionResolver.OFF;
        }
        return key(option) + ": " + ConfigFileReader.yaml(value);
    }

    /** Returns the options that a configuration file may have, in the order of their declaration. */
    public static List<OptionSpec> inFile(CommandSpec command) {
        return command.options().stream()
                .filter(option ->
                        !option.usageHelp() && !option.versionHelp() && !NOT_IN_FILE.contains(option.longestName()))
                .toList();
    }

    /** Returns the name of an option in a configuration file. */
    public static String key(OptionSpec option) {
        return option.longestName().substring("--".length());
    }

    /** Returns the name of the environment variable of an option. */
    public static String variable(OptionSpec option) {
        return PREFIX + key(option).replace('-', '_').toUpperCase(Locale.ROOT);
    }

    private Optional<SourcedValue> ofEnvironment(OptionSpec option) {
        String variable = variable(option);
        return Optional.ofNullable(environment.get(variable))
                .filter(text -> !(EXACT.contains(option.longestName()) ? text : StrayCharacters.remove(text)).isEmpty())
                .map(text ->
                        new SourcedValue(text, "environment variable " + variable, FilePathParser.WORKING_DIRECTORY));
    }

    private @Nullable SourcedValue ofFile(OptionSpec option) {
        OptionSpec config = option.command().findOption(CONFIG);
        return config == null || isCommandLineOnly(config)
                ? clientFiles.find(option, this::given)
                // ConfigFileReader loads the YAML library, so it is used only if there is a file.
                : given(config)
                        .map(name -> files.computeIfAbsent(name, file -> readConfig(file, option.command())))
                        .map(file -> file.get(key(option)))
                        .orElse(null);
    }

    private Map<String, SourcedValue> readConfig(String name, CommandSpec command) {
        String file = configFile(name);
        if (isBlank(Path.of(file))) {
            throw new BadOptionException(
                    "the configuration file " + TerminalText.of(name) + " is empty, so the server"
                            + " would have no password, and another data directory. Restore the file, or write a comment into it");
        }
        return ConfigFileReader.readOptions(file, inFile(command));
    }

    private String configFile(String name) {
        try {
            return name.isEmpty()
                    ? name
                    : new FilePathParser(environment).file(name).toString();
        } catch (IllegalArgumentException wrong) {
            throw new BadOptionException(CONFIG, String.valueOf(wrong.getMessage()));
        }
    }

    /** Returns the text of an option on the command line or in the environment. */
    private Optional<String> given(OptionSpec option) {
        return option.originalStringValues().stream()
                .findFirst()
                .or(() -> ofEnvironment(option).map(SourcedValue::text));
    }

    /** Returns whether an option is never read from a variable or a file. */
    public static boolean isCommandLineOnly(OptionSpec option) {
        return option.userObject() instanceof Field field
                && field.getDeclaringClass().isAnnotationPresent(CommandLineOnly.class);
    }
}
