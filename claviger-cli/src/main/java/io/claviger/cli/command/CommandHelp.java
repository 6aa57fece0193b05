package io.claviger.cli.command;

import io.claviger.cli.options.HelpHeading;
import io.claviger.cli.output.TerminalText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Formats the help of a command: examples, usage, options in groups, exit status. A group is a class of options with a
 * {@link HelpHeading}. The page of {@value #ALL} also has the rarely used groups and the description.
 */
public final class CommandHelp extends Help {
    public static final String ALL = "--help-all";

    /** The headings of the groups that only the page of {@value #ALL} has. */
    public static final String MORE = "More options";

    public static final String CONNECTION = "Connection";

    private static final String OPTIONS = "Options";

    private static final List<String> ONLY_IN_ALL = List.of(MORE, CONNECTION);

    private static final int WIDTH = 80;

    /** The widest column of option names. A longer name has its description below. */
    private static final int MAX_NAMES = 26;

    private final boolean isAll;

    public CommandHelp(CommandSpec command, ColorScheme colors) {
        super(command, colors);
        ParseResult parsed = command.root().commandLine().getParseResult();
        // The page of the connection options has no other options.
        isAll = command.name().equals(ConnectionHelp.NAME)
                || (parsed != null && parsed.originalArgs().contains(ALL));
    }

    @Override
    public String optionList() {
        Map<String, List<OptionSpec>> groups = groups();
        StringBuilder page = new StringBuilder();
        groups.forEach((heading, options) -> {
            if (!ONLY_IN_ALL.contains(heading)) {
                page.append(group(heading, options));
            }
        });
        if (isAll) {
            ONLY_IN_ALL.forEach(heading -> page.append(group(heading, groups.getOrDefault(heading, List.of()))));
        }
        return page.toString();
    }

    private Map<String, List<OptionSpec>> groups() {
        Map<String, List<OptionSpec>> groups = new LinkedHashMap<>();
        addGroups(commandSpec(), groups);
        // A rare option of other commands belongs on the short page of a command whose usage requires it.
        List<String> usage = List.of(
                String.join(" ", commandSpec().usageMessage().customSynopsis()).split(" ", -1));
        for (OptionSpec option : List.copyOf(groups.getOrDefault(MORE, List.of()))) {
            if (usage.contains(option.longestName())) {
                groups.values().forEach(group -> group.remove(option));
                groups.computeIfAbsent(OPTIONS, none -> new ArrayList<>()).add(option);
            }
        }
        return groups;
    }

    /** Adds the options of the mixins, and then those of the class itself. */
    private static void addGroups(CommandSpec spec, Map<String, List<OptionSpec>> groups) {
        List<OptionSpec> own = new ArrayList<>(spec.options());
        own.removeIf(option -> option.usageHelp() || option.versionHelp() || option.hidden());
        for (CommandSpec mixin : spec.mixins().values()) {
            own.removeAll(mixin.options());
            addGroups(mixin, groups);
        }
        HelpHeading declared = spec.userObject().getClass().getAnnotation(HelpHeading.class);
        String heading = declared == null ? OPTIONS : declared.value();
        groups.computeIfAbsent(heading, none -> new ArrayList<>()).addAll(own);
    }

    private static String group(String heading, List<OptionSpec> options) {
        if (options.isEmpty()) {
            return "";
        }
        int column = options.stream()
                .mapToInt(option -> name(option).length())
                .filter(length -> length <= MAX_NAMES)
                .max()
                .orElse(MAX_NAMES);
        return options.stream()
                .map(option -> line(option, column))
                .collect(Collectors.joining("", "\n" + heading + "\n", ""));
    }

    private static String name(OptionSpec option) {
        return option.longestName() + (option.typeInfo().isBoolean() ? "" : " " + option.paramLabel());
    }

    /** Returns an option with its description. Further lines of the description begin in the same column. */
    private static String line(OptionSpec option, int column) {
        String indent = " ".repeat(column + 5);
        String first = "  " + name(option);
        String text = String.join("\n" + indent, TerminalText.wrap(option.description()[0], WIDTH - indent.length()));
        return first.length() < indent.length()
                ? first + indent.substring(first.length()) + text + "\n"
                : first + "\n" + indent + text + "\n";
    }

    @Override
    public String footer(Object... params) {
        String details = super.description(params);
        return Stream.of(isAll ? details : "", super.footer(params), isAll ? "" : otherPages(!details.isEmpty()))
                .filter(text -> !text.isEmpty())
                .map(text -> "\n" + text)
                .collect(Collectors.joining());
    }

    /** Returns how to get the pages with the options that this page leaves out. */
    private String otherPages(boolean hasDetails) {
        CommandSpec command = commandSpec();
        boolean hasMore = hasDetails || !Collections.disjoint(groups().keySet(), ONLY_IN_ALL);
        return (command.findOption("--url") == null ? "" : "Connection options: claviger help connection\n")
                + (hasMore ? "All options: " + command.qualifiedName() + " " + ALL + "\n" : "");
    }

    /** The footer has the description. */
    @Override
    public String description(Object... params) {
        return "";
    }

    /** The usage and the examples explain the parameters. */
    @Override
    public String parameterList() {
        return "";
    }

    @Override
    public String optionListHeading(Object... params) {
        return "";
    }
}
