package io.claviger.cli.options;

import io.claviger.cli.options.OptionSources.Value;
import io.claviger.cli.output.TerminalText;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Reads a configuration file: one YAML mapping of option keys to values. A value means the same as on the command line.
 */
public final class ConfigFile {
    /** Matches text that YAML reads unchanged without quotation marks. */
    private static final Pattern PLAIN_YAML = Pattern.compile("(?!null$)[A-Za-z0-9/][A-Za-z0-9/._-]*");

    /** The value of an option that stands for no port or no file. */
    public static final String OFF = "off";

    /** The server creates this directory if it is missing, and must find the same one from any working directory. */
    private static final String DATA_DIRECTORY = "data-dir";

    /** The server creates this file, so only its directory must exist. */
    private static final String SOCKET = "ipc-socket";

    private ConfigFile() {}

    /**
     * Reads a file.
     *
     * @param keys the keys that the file may have
     * @return the values by key, in the order of the file
     * @throws BadOptionException if the file cannot be read, is not a flat mapping, or has an unknown or repeated key
     */
    public static Map<String, Value> read(String file, List<String> keys) {
        Map<String, Value> values = new LinkedHashMap<>();
        for (FlatYaml.Entry entry : FlatYaml.read(file)) {
            if (!keys.contains(entry.key())) {
                throw bad(
                        file,
                        entry.line(),
                        "unknown key '" + TerminalText.of(entry.key()) + "'"
                                + Typos.nearest(keys, entry.key())
                                        .map(nearest -> ". Did you mean " + nearest + "?")
                                        .orElse("; known are " + String.join(", ", keys)));
            }
            values.put(entry.key(), new Value(entry.value(), file + line(entry.line())));
        }
        return values;
    }

    /** Reads a file with these options. A relative file name starts from the folder of the configuration file. */
    static Map<String, Value> readOptions(String file, List<OptionSpec> options) {
        return readOptions(file, options, (option, text) -> false);
    }

    /**
     * Reads the file of {@code --config}. A relative file name starts from the working directory if it is found only
     * there, and otherwise from the folder of the configuration file.
     */
    static Map<String, Value> readServerOptions(String file, List<OptionSpec> options) {
        return readOptions(file, options, (option, text) -> isOnlyInWorkingDirectory(option, text, folderOf(file)));
    }

    private static Map<String, Value> readOptions(
            String file, List<OptionSpec> options, BiPredicate<OptionSpec, String> inWorkingDirectory) {
        Map<String, Value> values =
                read(file, options.stream().map(OptionSources::key).toList());
        for (OptionSpec option : options) {
            values.computeIfPresent(OptionSources.key(option), (key, value) -> {
                Path start = inWorkingDirectory.test(option, value.text()) ? Path.of("") : folderOf(file);
                return new Value(absolute(option, value.text(), start), value.source());
            });
        }
        return values;
    }

    private static Path folderOf(String file) {
        return Path.of(file).toAbsolutePath().resolveSibling("");
    }

    private static boolean isOnlyInWorkingDirectory(OptionSpec option, String text, Path folder) {
        String key = OptionSources.key(option);
        if (key.equals(DATA_DIRECTORY)) {
            return false;
        }
        try {
            Path needed = key.equals(SOCKET) ? Path.of(text).resolveSibling("") : Path.of(text);
            return Files.notExists(folder.resolve(needed), LinkOption.NOFOLLOW_LINKS) && Files.exists(needed);
        } catch (InvalidPathException wrong) {
            // The option refuses it.
            return false;
        }
    }

    /** Returns the line of a configuration file that gives an option this text, wherever the file is. */
    public static String line(OptionSpec option, String text) {
        return OptionSources.key(option) + ": " + yaml(absolute(option, text, Path.of("")));
    }

    private static String absolute(OptionSpec option, String text, Path folder) {
        boolean isFile = List.of(option.typeInfo().getAuxiliaryTypes()).contains(Path.class);
        try {
            return isFile && !text.isEmpty() && !text.equals(OFF)
                    ? folder.toAbsolutePath().resolve(text).toString()
                    : text;
        } catch (InvalidPathException wrong) {
            // The option refuses it.
            return text;
        }
    }

    /** Returns a text as a YAML value, in quotation marks if it needs them. */
    public static String yaml(String text) {
        return PLAIN_YAML.matcher(text).matches() ? text : "'" + text.replace("'", "''") + "'";
    }

    /** @param line the wrong line, from 1; 0 if the problem is the whole file */
    static BadOptionException bad(String file, int line, String problem) {
        String shown = file.isEmpty() ? "''" : TerminalText.of(file);
        return new BadOptionException("configuration file " + shown + line(line) + ": " + problem);
    }

    private static String line(int line) {
        return line == 0 ? "" : ", line " + line;
    }
}
