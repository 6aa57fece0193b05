package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionHelp;
import io.claviger.cli.command.ConnectionOptions;
import io.claviger.cli.options.OptionSources;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Builds {@code docs/reference/commands.md} from the help pages, with each shared option described once. */
final class CommandsPage {
    private static final String INTRODUCTION = """
            # Commands

            These are the pages of `claviger COMMAND --help-all`, without their repetitions. An option is also a variable, unless its
            command lists it as an exception: `--no-wait` is `CLAVIGER_NO_WAIT=true`. [Configuration](configuration.md) has the order of the
            sources and the forms of values.

            A command's other options are named below its page. Many commands take the [connection options](#connection), and these:

            ```text
            %s
            ```
            """;

    private static final List<String> COMMON_OPTIONS =
            List.of("--json      print one JSON document", "--literal   accept names that look like mistakes");

    /** An option with its description, which can continue on further lines. */
    private static final Pattern OPTION = Pattern.compile("(?m)^  (--[\\w-]+).*\n(?: {3,}.*\n)*");

    /** The heading of a group of options. */
    private static final Pattern GROUP = Pattern.compile("\n(\\S.*)\n  --");

    private static final Pattern CATEGORY = Pattern.compile("\n(Commands .+)\n((?:  .*\n)+)");
    private static final Pattern VARIABLES = Pattern.compile("\nThe command finds these variables.*\n(  .*\n)+");
    private static final Pattern EXIT_STATUS = Pattern.compile("(?m)^Exit status: (?:.+\n)+");

    private final StringBuilder page = new StringBuilder(INTRODUCTION.formatted(String.join("\n", COMMON_OPTIONS)));

    /** The first command with each description of an option or of exit statuses. Later commands refer to it. */
    private final Map<String, String> firstUses = new HashMap<>();

    private CommandsPage() {}

    static String text() throws Exception {
        CliContext context = new CliContext(
                Map.of(),
                Path.of("/none"),
                unused -> LockClient.connect("local:"),
                unused -> {},
                System.in,
                System.out);
        CommandsPage commands = new CommandsPage();
        commands.add(ClavigerCommand.commandLine(context).getCommandSpec(), List.of());
        return commands.page.toString();
    }

    private void add(CommandSpec command, List<String> words) throws Exception {
        if (!words.isEmpty()) {
            page.append("\n%s %s\n".formatted("#".repeat(words.size() + 1), String.join(" ", words)));
        }
        String help = help(words);
        // The commands for tables have other options under the same heading.
        boolean hasSharedOptions = !command.name().equals(ConnectionHelp.NAME)
                && command.options().stream()
                        .anyMatch(option -> option.userObject() instanceof Field field
                                && field.getDeclaringClass() == ConnectionOptions.class);
        List<String> others = new ArrayList<>();
        if (hasSharedOptions) {
            help = help.replaceAll("\nConnection\n(  .*\n)+", "");
            others.add("[connection](#connection)");
        }
        // The sections of the subcommands follow, and the introduction explains the variables.
        help = help.replaceAll("\nCommands\n(  .*\n)+", "")
                .replace("\nMost options can be variables: --no-wait is CLAVIGER_NO_WAIT=true.\n", "");
        if (!command.name().equals(ConnectionHelp.NAME)) {
            help = withoutRepeatedOptions(String.join(" ", words), help, others);
        }
        String categories = categoriesOf(help);
        help = CATEGORY.matcher(help).replaceAll("");
        String variables = VARIABLES.matcher(help).find()
                ? "\nThe command finds [variables](jobs.md#what-the-job-inherits) in its environment.\n"
                : "";
        help = VARIABLES.matcher(help).replaceAll("");
        String statuses = "";
        Matcher status = EXIT_STATUS.matcher(help);
        if (status.find()) {
            String first = firstUses.putIfAbsent(status.group().strip(), String.join(" ", words));
            if (first != null) {
                help = status.replaceFirst("").stripTrailing() + "\n";
                statuses = "\nExit status: as for " + link(first) + ".\n";
            }
        }
        page.append("\n```text\n" + help + "```\n" + categories + variables + statuses);
        if (!others.isEmpty()) {
            page.append("\nOther options: " + String.join(", ", others).replace(", as for ", "; as for ") + ".\n");
        }
        List<String> withoutVariable = command.options().stream()
                .filter(option -> !option.hidden() && OptionSources.isCommandLineOnly(option))
                .map(option -> "`" + option.longestName() + "`")
                .toList();
        if (!withoutVariable.isEmpty()) {
            page.append("\nWithout a variable: " + String.join(", ", withoutVariable) + ".\n");
        }
        for (CommandLine sub : command.subcommands().values()) {
            if (!sub.getCommandName().equals("help")) {
                add(sub.getCommandSpec(), append(words, sub.getCommandName()));
            }
        }
    }

    /** Removes the options that the page has already described, and adds their names to {@code others}. */
    private String withoutRepeatedOptions(String command, String help, List<String> others) {
        Map<String, List<String>> namesByFirstUse = new LinkedHashMap<>();
        String own = help;
        for (MatchResult option : OPTION.matcher(help).results().toList()) {
            String described = withSingleSpaces(option.group());
            String name = "`" + option.group(1) + "`";
            if (COMMON_OPTIONS.stream().map(CommandsPage::withSingleSpaces).anyMatch(described::equals)) {
                others.add(name);
            } else {
                String first = firstUses.putIfAbsent(described, command);
                if (first == null) {
                    continue;
                }
                namesByFirstUse
                        .computeIfAbsent(first, unused -> new ArrayList<>())
                        .add(name);
            }
            own = own.replace(option.group(), "");
        }
        namesByFirstUse.forEach(
                (first, names) -> others.add("as for " + link(first) + ": " + String.join(", ", names)));
        return withoutEmptyGroups(own, help);
    }

    /** Removes each heading of options that is all that remains of its group. */
    private static String withoutEmptyGroups(String own, String help) {
        String rest = own;
        for (MatchResult group : GROUP.matcher(help).results().toList()) {
            rest = rest.replaceAll("\n" + Pattern.quote(group.group(1)) + "\n(?!  )", "");
        }
        return rest;
    }

    /** Turns the overview of the commands into links, because each section begins with the command's summary. */
    private static String categoriesOf(String help) {
        StringBuilder list = new StringBuilder();
        for (MatchResult category : CATEGORY.matcher(help).results().toList()) {
            List<String> commands = category.group(2)
                    .lines()
                    .map(line -> line.strip().split(" +", 2))
                    .map(row -> row[0].equals("help") ? "`help COMMAND`, which prints its page" : link(row[0]))
                    .toList();
            list.append("* " + category.group(1) + ": " + String.join(", ", commands) + "\n");
        }
        return list.isEmpty() ? "" : "\n" + list;
    }

    private static String link(String command) {
        return "[" + command + "](#" + command.replace(' ', '-') + ")";
    }

    private static String withSingleSpaces(String text) {
        return text.strip().replaceAll("\\s+", " ");
    }

    private static String help(List<String> words) throws Exception {
        InProcessCli run = InProcessCli.start(
                unused -> LockClient.connect("local:"),
                append(words, "--help-all").toArray(String[]::new));
        assertThat(run.status()).as(run.err()).isZero();
        return run.out();
    }

    private static List<String> append(List<String> words, String word) {
        List<String> longer = new ArrayList<>(words);
        longer.add(word);
        return longer;
    }
}
