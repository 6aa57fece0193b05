package io.claviger.cli.lynk;

import io.claviger.cli.process.OneLineEscaper;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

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
            return usage() + (takesName ? "\npositional arguments:\n  table_name\n" : "")
                    + "\noptions:\n  -h, --help  show this help message and exit\n";
        }
    }

    private static final String CHOICES = "{create-table,delete-table,list-tables}";
    private static final String USAGE = "usage: lynk [-h] " + CHOICES + " ...\n";
    private static final String HELP = USAGE + "\npositional arguments:\n  " + CHOICES
            + "\n\noptions:\n  -h, --help            show this help message and exit\n";

    private LynkArgumentParser() {}

    /** The result of parsing a command line. */
    sealed interface ParsedCommandLine {}

    /** A sub-command to run. The table is empty for {@code list-tables}. */
    record Invocation(Subcommand verb, String table) implements ParsedCommandLine {}

    /** A text for standard output. The exit status is 0. */
    record HelpText(String text) implements ParsedCommandLine {}

    /** A text for standard error. The exit status is 2. */
    record UsageError(String text) implements ParsedCommandLine {}

    static ParsedCommandLine parse(String... args) {
        List<String> unknown = new ArrayList<>();
        for (int i = 0; i < args.length; i++) {
            Optional<ParsedCommandLine> help = help(args[i], HELP, USAGE, "lynk");
            if (help.isPresent()) {
                return help.get();
            }
            if (isOption(args[i]) && !args[i].equals("--")) {
                unknown.add(args[i]);
                continue;
            }
            for (Subcommand verb : Subcommand.values()) {
                if (verb.word.equals(args[i])) {
                    return parse(verb, List.of(args).subList(i + 1, args.length), unknown);
                }
            }
            return usageError(
                    USAGE,
                    "lynk",
                    "argument " + CHOICES + ": invalid choice: '" + OneLineEscaper.of(args[i])
                            + "' (choose from 'create-table', 'delete-table', 'list-tables')");
        }
        // Without a sub-command, the original fails with a stack trace.
        return unknown.isEmpty()
                ? usageError(USAGE, "lynk", "the following arguments are required: " + CHOICES)
                : unrecognized(unknown);
    }

    private static ParsedCommandLine parse(Subcommand verb, List<String> args, List<String> unknown) {
        List<String> operands = new ArrayList<>();
        boolean onlyOperands = false;
        for (String arg : args) {
            if (!onlyOperands && arg.equals("--")) {
                onlyOperands = true;
                continue;
            }
            if (!onlyOperands) {
                Optional<ParsedCommandLine> help = help(arg, verb.help(), verb.usage(), "lynk " + verb.word);
                if (help.isPresent()) {
                    return help.get();
                }
            }
            boolean fits = verb.takesName && operands.isEmpty();
            if (fits && (onlyOperands || !isOption(arg))) {
                operands.add(arg);
            } else {
                unknown.add(arg);
            }
        }
        if (verb.takesName && operands.isEmpty()) {
            return usageError(verb.usage(), "lynk " + verb.word, "the following arguments are required: table_name");
        }
        return unknown.isEmpty() ? new Invocation(verb, verb.takesName ? operands.get(0) : "") : unrecognized(unknown);
    }

    private static ParsedCommandLine unrecognized(List<String> unknown) {
        return usageError(USAGE, "lynk", "unrecognized arguments: " + OneLineEscaper.of(String.join(" ", unknown)));
    }

    private static Optional<ParsedCommandLine> help(String arg, String text, String usage, String program) {
        int equals = arg.indexOf('=');
        String name = equals < 0 ? arg : arg.substring(0, equals);
        boolean isLong = name.length() > 2 && "--help".startsWith(name);
        if (!isLong && !arg.startsWith("-h")) {
            return Optional.empty();
        }
        String attached = isLong ? (equals < 0 ? "" : arg.substring(equals + 1)) : arg.substring(2);
        if ((isLong && equals < 0) || arg.equals("-h")) {
            return Optional.of(new HelpText(text));
        }
        String shown = !isLong && attached.startsWith("=") ? attached.substring(1) : attached;
        return Optional.of(usageError(
                usage, program, "argument -h/--help: ignored explicit argument '" + OneLineEscaper.of(shown) + "'"));
    }

    private static boolean isOption(String arg) {
        return arg.length() > 1 && arg.charAt(0) == '-' && !arg.matches("-\\d+|-\\d*\\.\\d+") && arg.indexOf(' ') < 0;
    }

    private static ParsedCommandLine usageError(String usage, String program, String problem) {
        return new UsageError(usage + program + ": error: " + problem + "\n");
    }
}
