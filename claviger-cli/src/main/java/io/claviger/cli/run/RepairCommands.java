package io.claviger.cli.run;

import io.claviger.cli.crontab.CrontabLine;
import io.claviger.cli.options.ConnectionUrls;
import io.claviger.cli.output.LockFormatter;
import io.claviger.internal.text.SecretMasker;
import io.claviger.internal.text.ShellWords;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the commands that let a run of a job happen again, for messages.
 *
 * @param url the value of {@code --url}, if it was on the command line
 * @param arguments the words after {@code claviger}
 */
record RepairCommands(RunOncePlan plan, Optional<String> url, List<String> arguments, Map<String, String> environment) {
    private static final List<String> OPTIONS_OF_PERIOD =
            List.of(JobPeriodParser.NAME, RunOnceOptions.TOLERANCE, RunOnceOptions.CATCH_UP);

    /** Returns the command that forgets a run of this job. */
    String forget(String key) {
        // The query can select the layout of a table, so only a password is left out.
        String server = url.map(ConnectionUrls::withoutPassword)
                .map(text -> " --url " + ShellWords.word(text))
                .orElse("");
        String separator = plan.name().startsWith("-") || key.startsWith("-") ? " -- " : " ";
        return "claviger once forget" + server + separator + ShellWords.word(plan.name()) + " " + ShellWords.word(key);
    }

    /** Explains an extra run that could mean the previous period or the current one, with the command for each. */
    String ofBothPeriods(String previousKey) {
        List<String> words = new ArrayList<>(List.of("claviger"));
        int separator = arguments.indexOf("--");
        arguments.subList(0, separator).stream()
                .filter(word -> !word.matches("--again(=.*)?"))
                .forEach(words::add);
        words.addAll(commandAfter(separator));
        return "could mean two runs: " + LockFormatter.quoted(previousKey) + " has succeeded, and "
                + LockFormatter.quoted(plan.key()) + " has no run yet. To repeat the first: " + runWithKey(previousKey)
                + ". To make the second now, in place of the scheduler's start: "
                + line(words).orElse("use the same command without --again");
    }

    /** Returns the command of this start, with a key in place of its period. */
    private String runWithKey(String key) {
        List<String> words = new ArrayList<>();
        Stream.of("CLAVIGER_ONCE_PER", "CLAVIGER_TOLERANCE")
                .filter(environment::containsKey)
                .forEach(variable -> words.addAll(List.of("env", "-u", variable)));
        words.add("claviger");
        int separator = arguments.indexOf("--");
        for (int at = 0; at < separator; at++) {
            String word = arguments.get(at);
            boolean isValue = at > 0 && OPTIONS_OF_PERIOD.contains(arguments.get(at - 1));
            if (!isValue && !OPTIONS_OF_PERIOD.contains(word.split("=", 2)[0])) {
                words.add(word);
            }
        }
        words.addAll(words.indexOf("run") + 1, List.of("--once", key));
        words.addAll(commandAfter(separator));
        return line(words)
                .orElse("use the same command with --once " + ShellWords.word(key)
                        + " in place of --once-per and --tolerance");
    }

    private List<String> commandAfter(int separator) {
        List<String> command = CrontabLine.standalone(arguments.subList(separator + 1, arguments.size()), environment);
        return Stream.concat(Stream.of("--"), command.stream()).toList();
    }

    /** Returns empty if a word has a secret, because a pasted command would run with the mask in its place. */
    private static Optional<String> line(List<String> words) {
        return words.stream().allMatch(word -> SecretMasker.hideAll(word).equals(word))
                ? Optional.of(words.stream().map(ShellWords::word).collect(Collectors.joining(" ")))
                : Optional.empty();
    }
}
