package io.claviger.cli.argparse;

import io.claviger.cli.process.OneLineEscaper;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads a command line as Python's argparse does, because existing scripts rely on its rules. It accepts
 * {@code --opt value}, {@code --opt=value}, unambiguous abbreviations, {@code --} and {@code -h}. Options may stand
 * after the operands, but the operands must stand together. If an option is repeated, the last one counts.
 *
 * <p>Not thread-safe; one object reads one command line.
 */
public final class ArgParser {
    /** Matches text that argparse takes for a negative number, and so for an operand. */
    private static final Pattern NEGATIVE_NUMBER = Pattern.compile("-\\d+|-\\d*\\.\\d+");

    /** Matches an option with its value in one argument. */
    private static final Pattern ATTACHED_VALUE = Pattern.compile("(?:--[^=]*=|-h=|-h(?=.))(.*)", Pattern.DOTALL);

    private static final String HELP = "--help";
    private static final int MAX_PORT = 65_535;

    private final String program;
    private final String usage;
    private final String help;
    private final int maxOperands;

    /** Maps each option's name to whether the option takes a value, in the order of the help text. */
    private final Map<String, Boolean> known = new LinkedHashMap<>();

    private final Set<String> flags = new HashSet<>();
    private final Map<String, String> values = new HashMap<>();
    private final List<String> operands = new ArrayList<>();
    private final List<String> unrecognized = new ArrayList<>();
    private boolean operandsClosed;

    /** The parser of the whole program, which reports the unrecognized arguments of a sub-command too. */
    private ArgParser main = this;

    /**
     * Creates a parser that knows only the option {@code --help}.
     *
     * @param usage the usage lines, with a line end after the last one
     * @param help the part of the help text after the usage lines
     */
    public ArgParser(String program, String usage, String help, int maxOperands) {
        this.program = program;
        this.usage = usage;
        this.help = help;
        this.maxOperands = maxOperands;
        known.put(HELP, false);
    }

    /** Declares options without a value. Declare all options in the order of the help text. */
    public ArgParser flags(String... names) {
        for (String name : names) {
            known.put(name, false);
        }
        return this;
    }

    /** Declares options with a value. Declare all options in the order of the help text. */
    public ArgParser values(String... names) {
        for (String name : names) {
            known.put(name, true);
        }
        return this;
    }

    /**
     * Reads the arguments.
     *
     * @throws UsageException if the user asks for the help text, or an option is wrong
     */
    public ArgParser parse(String... args) {
        int i = 0;
        while (i < args.length) {
            String arg = args[i++];
            if (arg.equals("--")) {
                List.of(args).subList(i, args.length).forEach(this::operand);
                return this;
            }
            if (!looksLikeOption(arg)) {
                operand(arg);
                continue;
            }
            operandsClosed = !operands.isEmpty();
            Optional<String> name = resolve(arg);
            if (name.isEmpty()) {
                unrecognized.add(arg);
            } else if (known.getOrDefault(name.get(), false)) {
                i = value(name.get(), args, i);
            } else {
                flag(name.get(), arg);
            }
        }
        return this;
    }

    /**
     * Reads the flags before a sub-command.
     *
     * @return the remaining arguments, which begin with the name of the sub-command
     */
    public List<String> parseUpToSubcommand(String... args) {
        int end = 0;
        while (end < args.length && !args[end].equals("--") && looksLikeOption(args[end])) {
            end++;
        }
        parse(Arrays.copyOf(args, end));
        return List.of(args).subList(end, args.length);
    }

    /** Creates the parser for the arguments of a sub-command. */
    public ArgParser subcommand(String name, String usage, String help, int maxOperands) {
        ArgParser parser = new ArgParser(program + " " + name, usage, help, maxOperands);
        parser.main = this;
        parser.unrecognized.addAll(unrecognized);
        return parser;
    }

    /**
     * Returns the operands. Fails if there are none, or if there are unrecognized arguments.
     *
     * @param what the name of the operand in the error text
     */
    public List<String> operands(String what) {
        if (operands.isEmpty()) {
            throw error("the following arguments are required: " + what);
        }
        requireRecognized();
        return List.copyOf(operands);
    }

    public void requireRecognized() {
        if (!unrecognized.isEmpty()) {
            throw main.error("unrecognized arguments: " + OneLineEscaper.of(String.join(" ", unrecognized)));
        }
    }

    public boolean has(String flag) {
        return flags.contains(flag);
    }

    public Optional<String> value(String option) {
        return Optional.ofNullable(values.get(option));
    }

    /** Returns the whole number of an option, or the number in {@code fallback} if the option is absent. */
    public long number(String option, String fallback, long min) {
        String text = values.getOrDefault(option, fallback);
        long number;
        try {
            number = Long.parseLong(text.strip());
        } catch (NumberFormatException e) {
            throw error("argument " + option + ": invalid int value: '" + OneLineEscaper.of(text) + "'");
        }
        if (number < min) {
            throw error("argument " + option + ": " + number + " is an invalid positive int value");
        }
        return number;
    }

    public int port(String fallback) {
        long port = number("--port", fallback, 0);
        if (port > MAX_PORT) {
            throw error("argument --port: port must be 0-65535.");
        }
        return (int) port;
    }

    /** Creates an error with the usage lines before it, as argparse prints it. */
    public UsageException error(String message) {
        return UsageException.error(usage + program + ": error: " + message);
    }

    private void operand(String arg) {
        // argparse accepts only the first group of operands that stand together. It does not recognize later ones.
        if (operandsClosed || operands.size() >= maxOperands) {
            unrecognized.add(arg);
        } else {
            operands.add(arg);
        }
    }

    private int value(String name, String[] args, int next) {
        String arg = args[next - 1];
        int equals = arg.indexOf('=');
        if (equals >= 0) {
            values.put(name, arg.substring(equals + 1));
            return next;
        }
        if (next >= args.length || args[next].equals("--") || looksLikeOption(args[next])) {
            throw error("argument " + name + ": expected one argument");
        }
        values.put(name, args[next]);
        return next + 1;
    }

    private void flag(String name, String arg) {
        Matcher attached = ATTACHED_VALUE.matcher(arg);
        if (attached.matches()) {
            String shown = name.equals(HELP) ? "-h/--help" : name;
            throw error(
                    "argument " + shown + ": ignored explicit argument '" + OneLineEscaper.of(attached.group(1)) + "'");
        }
        if (name.equals(HELP)) {
            throw UsageException.help((usage + help).stripTrailing());
        }
        flags.add(name);
    }

    private boolean looksLikeOption(String arg) {
        if (arg.length() < 2 || arg.charAt(0) != '-') {
            return false;
        }
        if (resolve(arg).isPresent()) {
            return true;
        }
        return !NEGATIVE_NUMBER.matcher(arg).matches() && arg.indexOf(' ') < 0;
    }

    /** Returns the declared option that an argument names, in full or by an unambiguous prefix. */
    private Optional<String> resolve(String arg) {
        if (arg.startsWith("-h")) {
            return Optional.of(HELP);
        }
        int equals = arg.indexOf('=');
        String name = equals < 0 ? arg : arg.substring(0, equals);
        if (!name.startsWith("--") || name.length() < 3) {
            return Optional.empty();
        }
        if (known.containsKey(name)) {
            return Optional.of(name);
        }
        List<String> matches =
                known.keySet().stream().filter(o -> o.startsWith(name)).toList();
        if (matches.size() > 1) {
            throw error("ambiguous option: " + arg + " could match " + String.join(", ", matches));
        }
        return matches.stream().findFirst();
    }
}
