package io.claviger.cli.options;

import io.claviger.cli.output.TerminalText;
import io.claviger.internal.StrayCharacters;
import io.claviger.internal.TypoSuggester;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Knows the environment variables of all options, and warns of unknown ones. */
public final class EnvVariableChecker {
    /**
     * Known variables that are not options. The launcher or the clients read them, or a command under a lock gets them.
     */
    private static final List<String> OTHERS = List.of(
            "CLAVIGER_JAVA_OPTS",
            "CLAVIGER_PERL",
            "CLAVIGER_WHICH_ARCHIVE",
            "CLAVIGER_LC_ALL",
            "CLAVIGER_URL",
            "CLAVIGER_LOCK",
            "CLAVIGER_TOKEN",
            "CLAVIGER_KEY",
            "CLAVIGER_ATTEMPT",
            "CLAVIGER_ONCE_KEY",
            "CLAVIGER_SLOT");

    /**
     * Matches the variables that Kubernetes sets in every container for a service whose name begins with "claviger".
     */
    private static final Pattern KUBERNETES = Pattern.compile("CLAVIGER_(\\w+_)?(SERVICE_(HOST|PORT|PORT_\\w+)"
            + "|PORT_\\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)=.*|CLAVIGER_(\\w+_)?PORT=(tcp|udp|sctp)://.*");

    private EnvVariableChecker() {}

    /**
     * Returns a warning for each variable that has the prefix but is unknown. Empty variables count as not set.
     *
     * @param options the variables of all options
     */
    public static List<String> warnings(Map<String, String> environment, List<String> options) {
        List<String> known = new ArrayList<>(options);
        known.addAll(OTHERS);
        return environment.entrySet().stream()
                .filter(variable -> StrayCharacters.trim(variable.getKey()).startsWith(OptionSources.PREFIX)
                        && !variable.getValue().isEmpty()
                        && !known.contains(variable.getKey())
                        && !KUBERNETES
                                .matcher(variable.getKey() + "=" + variable.getValue())
                                .matches())
                .map(variable -> "ignoring the unknown environment variable " + TerminalText.of(variable.getKey())
                        + suggestion(variable.getKey(), known))
                .sorted()
                .toList();
    }

    /** Returns a warning for each variable that would set an option of this command, but is not read. */
    public static List<String> ignored(Map<String, String> environment, CommandSpec command) {
        List<String> warnings = new ArrayList<>();
        for (OptionSpec option : command.options()) {
            if (OptionSources.isCommandLineOnly(option)
                    && option.originalStringValues().isEmpty()) {
                String variable = OptionSources.variable(option);
                // A backup warns of the server's variable only if its file names another directory.
                if (!OTHERS.contains(variable)
                        && !variable.equals(OptionSources.CONFIG_VARIABLE)
                        && !environment.getOrDefault(variable, "").isEmpty()) {
                    warnings.add("ignoring " + variable + ". Write " + option.longestName()
                            + " on the command line: a forgotten variable could do harm");
                }
            }
        }
        return warnings;
    }

    private static String suggestion(String name, List<String> known) {
        return TypoSuggester.nearest(known, name)
                .map(nearest -> ". Did you mean " + nearest + "?")
                .orElse("");
    }
}
