package io.claviger.cli.crontab;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line of a crontab that starts a command. Immutable.
 *
 * @param place its file and its number
 * @param user empty in the crontab of a user
 * @param command the rest of the line, with its mark and any {@code %}
 * @param variables those that the crontab sets above it
 */
public record CrontabLine(
        String place, String schedule, Optional<String> user, String command, Map<String, String> variables) {
    /** The start of a mark. */
    public static final String MARK = "once(";

    /** {@code bin/claviger-sh} passes the command of a marked line in this variable. */
    private static final String COMMAND_VARIABLE = "_CLAVIGER_LINE";

    /** The position of the line's own shell in the command that reads that variable. Its {@code $0} comes just before. */
    private static final int SHELL_OF_LINE = 4;

    /** The longest command of a marked line. The system passes no argument of twice this length. */
    public static final int MAX_LENGTH = 64 * 1024;

    /** A word that may have quotes or a sum in it, but no backslash and no command. */
    private static final String WORD = "(?:[^ \\t;&|'\"\\\\`()]|'[^']*+'|\"[^\"\\\\`]*+\"|\\(\\([^()]*+\\)\\))++";

    /** Skips the functions of {@code bin/claviger-sh}, assignments, and commands such as {@code cd /srv &&}. */
    private static final Pattern FIRST_PROGRAM = Pattern.compile("(?:(?:echo|yes)\\(\\) \\{.*?; \\};){0,2}+"
            + "(?:[ \\t({]*+(?:(?:if[ \\t]++|then[ \\t]++)?+(?:cd|\\.|source|export|umask|set|test|\\[|sleep)(?:[ \\t]++"
            + WORD
            + "){0,20}+[ \\t]*+(?:&&|\\|\\||;)|\\w++=(?:" + WORD + ")?+[ \\t])){0,20}+"
            + "[ \\t({]*+(?:(?:exec|if|then)[ \\t]++)?+[\"']?+([\\w./~$-]++)[\"']?+(?=[ \\t;&|<>)]|$)");

    /** What {@code bin/claviger-sh} accepts. */
    private static final Pattern MARKED =
            Pattern.compile("(?s)once\\([ \\t]*+(?!-)([-\\w./:=@+, \\t]++)\\)[ \\t]*+(.+)");

    /**
     * The parts of a marked line.
     *
     * @param words the name of the job, and its options
     * @param rest the command after the mark
     */
    public record Mark(List<String> words, String rest) {
        /** Returns the name of the job. */
        public String name() {
            return words.get(0);
        }

        /** Returns whether an option begins with a text. */
        public boolean has(String start) {
            return words.stream().anyMatch(word -> word.startsWith(start));
        }
    }

    /** Returns whether a program with these variables was started for a marked line. */
    public static boolean isRunning(Map<String, String> environment) {
        return environment.containsKey(COMMAND_VARIABLE);
    }

    /** Returns the words after the {@code --} of {@code claviger run}, in a form that works without the variables of a mark. */
    public static List<String> standalone(List<String> command, Map<String, String> environment) {
        if (!isRunning(environment) || command.size() <= SHELL_OF_LINE) {
            return command;
        }
        List<String> words = new ArrayList<>(command.subList(SHELL_OF_LINE, command.size()));
        words.addAll(List.of("-c", environment.getOrDefault(COMMAND_VARIABLE, ""), command.get(SHELL_OF_LINE - 1)));
        return words;
    }

    /**
     * Returns the program of the marked line for which a program with these variables was started: its first command,
     * apart from one that prepares the shell. It is never an argument or the value of a variable, which may be a secret.
     */
    public static Optional<String> program(Map<String, String> environment) {
        return Optional.ofNullable(environment.get(COMMAND_VARIABLE))
                .map(FIRST_PROGRAM::matcher)
                .filter(Matcher::lookingAt)
                .map(found -> found.group(1));
    }

    /** Returns the file of the line. */
    public String file() {
        return place.substring(0, place.lastIndexOf(':'));
    }

    /** Returns empty unless the command begins with a well-formed mark. */
    public Optional<Mark> mark() {
        Matcher found = MARKED.matcher(command);
        return found.matches()
                ? Optional.of(new Mark(List.of(found.group(1).split("[ \\t]+", 0)), found.group(2)))
                : Optional.empty();
    }
}
