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
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Builds {@code docs/reference/commands.md} from the help pages. */
final class CommandsPage {
    private static final String INTRODUCTION = """
            # Commands

            These are the pages of `claviger COMMAND --help-all`. An option is also a variable, unless its command lists it as an
            exception: `--no-wait` is `CLAVIGER_NO_WAIT=true`. [Configuration](configuration.md) has the order of the sources and the
            forms of values.
            """;

    private CommandsPage() {}

    static String text() throws Exception {
        CliContext context = new CliContext(
                Map.of(),
                Path.of("/none"),
                unused -> LockClient.connect("local:"),
                unused -> {},
                System.in,
                System.out);
        StringBuilder page = new StringBuilder(INTRODUCTION);
        add(ClavigerCommand.commandLine(context).getCommandSpec(), List.of(), page);
        return page.toString();
    }

    private static void add(CommandSpec command, List<String> words, StringBuilder page) throws Exception {
        if (!words.isEmpty()) {
            page.append("\n%s %s\n".formatted("#".repeat(words.size() + 1), String.join(" ", words)));
        }
        String help = help(words);
        // The commands for tables have other options under the same heading.
        boolean hasSharedOptions = !command.name().equals(ConnectionHelp.NAME)
                && command.options().stream()
                        .anyMatch(option -> option.userObject() instanceof Field field
                                && field.getDeclaringClass() == ConnectionOptions.class);
        String own = hasSharedOptions ? help.replaceAll("\nConnection\n(  .*\n)+", "") : help;
        page.append("\n```text\n").append(own).append("```\n");
        if (!own.equals(help)) {
            page.append("\nIt also takes the [connection options](#connection).\n");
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
                add(sub.getCommandSpec(), append(words, sub.getCommandName()), page);
            }
        }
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
