package io.claviger.cli.lynk;

import io.claviger.cli.argparse.ArgParser;
import io.claviger.cli.argparse.UsageException;
import io.claviger.cli.process.OneLineEscaper;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads the command line of {@code lynk} as Python's argparse does for the original. It has a sub-command, and the name
 * of a table if the sub-command needs one. {@code -h} prints the help at either position.
 */
final class LynkArgumentParser {
    /** A sub-command. */
    enum Subcommand {
        CREATE_TABLE("create-table", true),
        DELETE_TABLE("delete-table", true),
        LIST_TABLES("list-tables", false);

        private final String word;
        private final boolean takesName;

        Subcommand(String word, boolean takesName) {
            this.word = word;
            this.takesName = takesName;
        }

        private String usage() {
            return "usage: lynk " + word + " [-h]" + (takesName ? " table_name" : "") + "\n";
        }

        private String help() {
            return (takesName ? "\npositional arguments:\n  table_name\n" : "")
                    + "\noptions:\n  -h, --help  show this help message and exit\n";
        }
    }

    private static final String CHOICES = "{create-table,delete-table,list-tables}";
    private static final String USAGE = "usage: lynk [-h] " + CHOICES + " ...\n";
    private static final String HELP = "\npositional arguments:\n  " + CHOICES
            + "\n\noptions:\n  -h, --help            show this help message and exit\n";

    private LynkArgumentParser() {}

    /** A sub-command to run. The table is empty for {@code list-tables}. */
    record Invocation(Subcommand verb, String table) {}

    /** @throws UsageException if the user asks for help, or the command line is wrong */
    static Invocation parse(String... args) {
        ArgParser main = new ArgParser("lynk", USAGE, HELP, 0);
        List<String> rest = main.parseUpToSubcommand(args);
        if (rest.isEmpty()) {
            // Without a sub-command, the original fails with a stack trace.
            main.requireRecognized();
            throw main.error("the following arguments are required: " + CHOICES);
        }
        Subcommand verb = Stream.of(Subcommand.values())
                .filter(each -> each.word.equals(rest.get(0)))
                .findFirst()
                .orElseThrow(
                        () -> main.error("argument " + CHOICES + ": invalid choice: '" + OneLineEscaper.of(rest.get(0))
                                + "' (choose from 'create-table', 'delete-table', 'list-tables')"));
        ArgParser parser = main.subcommand(verb.word, verb.usage(), verb.help(), verb.takesName ? 1 : 0)
                .parse(rest.stream().skip(1).toArray(String[]::new));
        if (verb.takesName) {
            return new Invocation(verb, parser.operands("table_name").get(0));
        }
        parser.requireRecognized();
        return new Invocation(verb, "");
    }
}
