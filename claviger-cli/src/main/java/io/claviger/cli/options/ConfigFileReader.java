package io.claviger.cli.options;

import io.claviger.cli.options.OptionSources.SourcedValue;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.StrayCharacters;
import io.claviger.internal.text.TypoSuggester;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Reads a configuration file: one YAML mapping of option keys to values. A value means the same as on the command line.
 */
public final class ConfigFileReader {
    /** Matches text that YAML reads unchanged without quotation marks. */
    private static final Pattern PLAIN_YAML = Pattern.compile("(?!null$)[A-Za-z0-9/][A-Za-z0-9/._-]*");

    /** The keys whose values are lists of addresses. */
    private static final Set<String> LISTS = Set.of("url", "cluster", "trusted-proxy");

    private ConfigFileReader() {}

    /**
     * Reads a file.
     *
     * @param keys the keys that the file may have
     * @return the values by key, in the order of the file
     * @throws BadOptionException if the file cannot be read, is not a flat mapping, or has an unknown or repeated key
     */
    public static Map<String, SourcedValue> read(String file, List<String> keys) {
        Map<String, SourcedValue> values = new LinkedHashMap<>();
        for (FlatYamlParser.Entry entry : FlatYamlParser.read(file, LISTS)) {
            if (!keys.contains(entry.key())) {
                throw bad(
                        file,
                        entry.line(),
                        "unknown key '" + TerminalText.of(entry.key()) + "'"
                                + TypoSuggester.nearest(keys, entry.key())
                                        .map(nearest -> ". Did you mean " + nearest + "?")
                                        .orElse("; known are " + String.join(", ", keys)));
            }
            values.put(entry.key(), new SourcedValue(entry.value(), file + line(entry.line()), folderOf(file)));
        }
        return values;
    }

    /** Reads a file with these options. */
    static Map<String, SourcedValue> readOptions(String file, List<OptionSpec> options) {
        return read(file, options.stream().map(OptionSources::key).toList());
    }

    private static Path folderOf(String file) {
        return Path.of(file).toAbsolutePath().resolveSibling("");
    }

    /** Returns a text as a YAML value, in quotation marks if it needs them. */
    public static String yaml(String text) {
        if (text.chars().anyMatch(ConfigFileReader::needsEscape)) {
            StringBuilder escaped = new StringBuilder("\"");
            for (int i = 0; i < text.length(); i++) {
                char c = text.charAt(i);
                escaped.append(needsEscape(c) || c == '"' || c == '\\' ? String.format("\\u%04x", (int) c) : c);
            }
            return escaped.append('"').toString();
        }
        return PLAIN_YAML.matcher(text).matches() ? text : "'" + text.replace("'", "''") + "'";
    }

    private static boolean needsEscape(int c) {
        return c != ' ' && StrayCharacters.isInvisible((char) c);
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
