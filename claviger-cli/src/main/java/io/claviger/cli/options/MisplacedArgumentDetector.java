package io.claviger.cli.options;

import io.claviger.cli.options.ArgumentSplitter.ParsedWord;
import io.claviger.internal.text.BooleanParser;
import io.claviger.internal.text.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Finds the words of a command line that are mistakes because of their position: {@code m} in {@code --wait 10 m
 * nightly}, or {@code -h} in {@code run nightly ./backup.sh -h}. {@link SuspectNameDetector} finds those that are
 * mistakes because of their characters.
 */
public final class MisplacedArgumentDetector {
    /** The message for {@code run} without {@code --}. */
    public static final String NO_COMMAND = "no command. Write it after '--': claviger run NAME -- COMMAND";

    private static final String SHORT_HELP = "-h";

    /** The units that users type, but that no duration can have. */
    private static final Set<String> OTHER_UNITS = Set.of("month", "months", "year", "years");

    private final CommandSpec command;
    private final boolean hasSeparator;
    private final List<ParsedWord> words;

    MisplacedArgumentDetector(CommandSpec command, List<String> args) {
        this.command = command;
        this.hasSeparator = args.contains(ArgumentSplitter.SEPARATOR);
        this.words = ArgumentSplitter.of(command, args);
    }

    /**
     * Checks a command line that picocli has accepted.
     *
     * @throws BadOptionException if a word would be misread
     */
    public static void check(ParseResult parsed, CommandSpec command) {
        MisplacedArgumentDetector line = new MisplacedArgumentDetector(command, parsed.originalArgs());
        line.checkHelp();
        if (line.isRun() && !requestsHelp(parsed) && !line.hasSeparator) {
            throw new BadOptionException(line.missingCommand());
        }
    }

    /**
     * Checks the names of {@code run}. For the other commands, one word too many is an error anyway.
     *
     * @throws BadOptionException if a stray word would be one more lock
     */
    public static void checkNames(CommandSpec run) {
        MisplacedArgumentDetector line = of(run);
        for (int at = 0; at < line.words.size(); at++) {
            Optional<String> problem = line.strayWord(at);
            if (problem.isPresent()) {
                throw SuspectNameDetector.refusal(problem.get());
            }
        }
    }

    /** Returns the names of {@code run} without the stray words, and without the numbers or units that belong to those. */
    public static List<String> intendedNames(CommandSpec run) {
        MisplacedArgumentDetector line = of(run);
        List<String> names = new ArrayList<>();
        boolean isStray = false;
        for (int at = 0; at < line.words.size(); at++) {
            ParsedWord word = line.words.get(at);
            isStray = line.strayWord(at).isPresent()
                    || (isStray && (startsWithDigit(word.text()) || isUnit(word.text())));
            if (word.isArgument() && !isStray) {
                names.add(word.text());
            }
        }
        return names;
    }

    private static MisplacedArgumentDetector of(CommandSpec command) {
        return new MisplacedArgumentDetector(
                command, command.commandLine().getParseResult().originalArgs());
    }

    private static boolean requestsHelp(ParseResult parsed) {
        return parsed.isUsageHelpRequested()
                || parsed.isVersionHelpRequested()
                || (parsed.hasSubcommand() && requestsHelp(parsed.subcommand()));
    }

    /** Returns the first word that is neither an argument nor an option of the command. */
    Optional<String> unknownOption() {
        return words.stream()
                .filter(word -> word.option() == null && !word.isArgument())
                .map(ParsedWord::text)
                .findFirst();
    }

    /** Returns the cause of an error that picocli has found; empty if picocli's own description is right. */
    Optional<String> explain() {
        if (isRun() && !hasSeparator && arguments(words.size()) > 1) {
            return Optional.of(missingCommand());
        }
        for (int at = 0; at < words.size(); at++) {
            ParsedWord word = words.get(at);
            Optional<String> problem =
                    word.option() == null ? SuspectNameDetector.ofOption(word.text()) : Optional.empty();
            if (problem.isEmpty() && word.isArgument() && !isRun() && hasArgumentsToSpare()) {
                problem = partOfOption(at);
            }
            if (problem.isPresent()) {
                return problem;
            }
        }
        return Optional.empty();
    }

    private boolean isRun() {
        return command.name().equals("run");
    }

    private boolean hasArgumentsToSpare() {
        return arguments(words.size()) > command.positionalParameters().size();
    }

    /** Returns the number of arguments before a position. */
    private int arguments(int end) {
        int count = 0;
        for (ParsedWord word : words.subList(0, end)) {
            count += word.isArgument() ? 1 : 0;
        }
        return count;
    }

    /** The help ends with status 0, which would hide that the work was not done. */
    private void checkHelp() {
        for (int at = 0; at < words.size(); at++) {
            ParsedWord word = words.get(at);
            if (word.option() == null || !word.option().usageHelp()) {
                continue;
            }
            boolean isShort = word.text().equals(SHORT_HELP);
            if (isRun() && arguments(at) > (isShort ? 0 : 1)) {
                throw new BadOptionException(
                        hasSeparator
                                ? word.text()
                                        + " stands before '--', where it asks for help. Write the whole command after '--'"
                                : missingCommand());
            }
            if (isShort && command.positionalParameters().size() > 1 && arguments(at) > 0) {
                throw new BadOptionException("-h asks for help. Write -- before a value that begins with a hyphen");
            }
            if (isShort && at + 1 < words.size() && words.get(at + 1).isArgument()) {
                throw new BadOptionException("-h asks for help, and takes no value. To name the server: --url HOST");
            }
        }
    }

    /** Reports that {@code --} is missing, or names the word in its place. */
    private String missingCommand() {
        for (ParsedWord word : words) {
            if (word.option() == null) {
                Optional<String> problem =
                        word.isArgument() ? SuspectNameDetector.problem(word.text()) : Optional.empty();
                problem = problem.isPresent() ? problem : SuspectNameDetector.ofOption(word.text());
                if (problem.isPresent()) {
                    return NO_COMMAND + ". " + problem.get();
                }
            }
        }
        return NO_COMMAND;
    }

    /** Describes a word that would be one more lock. A single name is always meant as one. */
    private Optional<String> strayWord(int at) {
        boolean isLiteral = command.findOption(SuspectNameDetector.LITERAL).getValue();
        if (isLiteral || !words.get(at).isArgument() || arguments(words.size()) < 2) {
            return Optional.empty();
        }
        return optionWithoutHyphens(at).or(() -> partOfOption(at));
    }

    /**
     * Describes an argument such as {@code no-wait}, {@code wait=5} or the first of {@code wait 5}. A single word such as
     * {@code shared} is a likely name.
     */
    private Optional<String> optionWithoutHyphens(int at) {
        String text = words.get(at).text();
        if (text.equals("-")) {
            return Optional.of("'-' would be a lock. Write an option without a space after its hyphens");
        }
        if (text.equals("\\")) {
            return Optional.of("'\\' would be a lock. It continues a command only at the end of a line");
        }
        int equals = text.indexOf('=');
        String name = equals < 0 ? text : text.substring(0, equals);
        OptionSpec option =
                command.optionsMap().get("--" + name.replace('_', '-').toLowerCase(Locale.ROOT));
        if (option == null) {
            return Optional.empty();
        }
        boolean hasValue = !option.typeInfo().isBoolean()
                && at + 1 < words.size()
                && startsWithDigit(words.get(at + 1).text());
        return equals >= 0 || hasValue || option.longestName().lastIndexOf('-') > 1
                ? Optional.of("'" + name + "' looks like an option without its hyphens. Write " + option.longestName())
                : Optional.empty();
    }

    /** Describes an argument that continues the option directly before it: a unit of time, or the value of a flag. */
    private Optional<String> partOfOption(int at) {
        OptionSpec option = at == 0 ? null : words.get(at - 1).option();
        if (option == null) {
            return Optional.empty();
        }
        String text = words.get(at).text();
        String value = words.get(at - 1).value();
        String name = option.longestName();
        if (value == null
                && option.typeInfo().isBoolean()
                && (text.startsWith("=") || BooleanParser.find(text).isPresent())) {
            return Optional.of(
                    "'" + text + "' is not the value of " + name + ". Write " + name + " alone, or " + name + "=false");
        }
        if (value != null && startsWithDigit(value) && text.length() == 3 && text.matches("0[0-9]+")) {
            return Optional.of("'" + text + "' is not part of " + name + ". Write a number without spaces");
        }
        if (value == null || value.isEmpty() || option.typeInfo().getAuxiliaryTypes()[0] != Duration.class) {
            return Optional.empty();
        }
        String rest =
                Character.isDigit(value.charAt(value.length() - 1)) && isUnit(text) ? text : morePartsOfDuration(at);
        return rest.isEmpty()
                ? Optional.empty()
                : Optional.of("'" + text + "' is not part of " + name + ". Write a duration as one word: " + name + " "
                        + (Durations.isUnit(rest) || !Character.isDigit(value.charAt(value.length() - 1))
                                ? value + rest
                                : "1h30m"));
    }

    /** Returns the number with a unit that begins at a position, in one word or two; empty if there is none. */
    private String morePartsOfDuration(int at) {
        String text = words.get(at).text();
        if (!startsWithDigit(text)) {
            return "";
        }
        if (text.matches("[0-9.]+")) {
            if (at + 1 == words.size() || !Durations.isUnit(words.get(at + 1).text())) {
                return "";
            }
            text += words.get(at + 1).text();
        }
        try {
            Durations.parse(text, null);
            return text;
        } catch (IllegalArgumentException noDuration) {
            return "";
        }
    }

    private static boolean isUnit(String text) {
        return Durations.isUnit(text) || OTHER_UNITS.contains(text.toLowerCase(Locale.ROOT));
    }

    private static boolean startsWithDigit(String text) {
        return !text.isEmpty() && Character.isDigit(text.charAt(0));
    }
}
