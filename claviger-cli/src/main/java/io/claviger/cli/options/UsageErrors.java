package io.claviger.cli.options;

import io.claviger.internal.text.SecretMasker;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.OverwrittenOptionException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Describes a wrong option or argument in one line. Names the source of a value that is not on the command line. */
public final class UsageErrors {
    private final OptionSources sources;

    public UsageErrors(OptionSources sources) {
        this.sources = sources;
    }

    public String describe(BadOptionException wrong, CommandSpec command) {
        OptionSpec option = command.findOption(wrong.option());
        String problem = String.valueOf(wrong.getMessage());
        return option == null ? problem : line(option, problem);
    }

    /** Describes an error in a variable or a configuration file. */
    public String describe(ParameterException wrong) {
        return describe(wrong, List.of());
    }

    /** @param args the whole command line, which may show the cause */
    public String describe(ParameterException wrong, List<String> args) {
        CommandLine command = wrong.getCommandLine();
        if (wrong.getCause() instanceof BadOptionException bad) {
            return describe(bad, command.getCommandSpec());
        }
        if (wrong instanceof UnmatchedArgumentException unmatched) {
            CommandSpec spec = command.getCommandSpec();
            return new MisplacedArgumentDetector(spec, args)
                    .explain()
                    .orElseGet(() -> unmatched(unmatched.getUnmatched().get(0), spec, args));
        }
        if (wrong instanceof MissingParameterException missing) {
            // An argument that begins with a hyphen is missing because it looks like an option.
            CommandSpec spec = command.getCommandSpec();
            ArgSpec first = missing.getMissing().get(0);
            return new MisplacedArgumentDetector(spec, args)
                    .unknownOption()
                    .filter(word -> first.isPositional())
                    .map(word -> unmatched(word, spec, args))
                    .orElseGet(() -> missing(first, spec));
        }
        if (wrong instanceof OverwrittenOptionException twice && twice.getOverwritten() instanceof OptionSpec option) {
            return option.longestName() + " is given twice";
        }
        if (wrong.getArgSpec() != null && wrong.getCause() instanceof TypeConversionException bad) {
            return line(wrong.getArgSpec(), FileOptionResolver.problem(wrong.getArgSpec(), bad));
        }
        return String.valueOf(wrong.getMessage());
    }

    private String line(ArgSpec argument, String problem) {
        if (!(argument instanceof OptionSpec option)) {
            return argument.paramLabel() + " " + problem;
        }
        String source =
                sources.find(option).map(value -> " (" + value.source() + ")").orElse("");
        return option.longestName() + " " + problem + source + otherSources(option, problem);
    }

    /** Names the sources of the other options in a message, because the user cannot see them on the command line. */
    private String otherSources(OptionSpec wrong, String problem) {
        List<String> words = List.of(problem.split("[ ,.:]", -1));
        return wrong.command().options().stream()
                .filter(other -> !other.equals(wrong) && words.contains(other.longestName()))
                .flatMap(other ->
                        sources
                                .find(other)
                                .map(value -> ". " + other.longestName() + " is set by " + value.source())
                                .stream())
                .collect(Collectors.joining());
    }

    private static String missing(ArgSpec missing, CommandSpec command) {
        if (!(missing instanceof OptionSpec option)) {
            return missing.paramLabel() + " is missing: "
                    + command.usageMessage().customSynopsis()[0];
        }
        String name = option.longestName();
        return option.typeInfo().isBoolean()
                ? name + " can only be true or false"
                : name + " needs a value: " + name + " " + option.paramLabel();
    }

    private static String unmatched(String word, CommandSpec command, List<String> args) {
        // The value may be a password.
        String option = word.startsWith("-") ? word.split("[=\\h]", -1)[0] : "";
        if (!command.subcommands().isEmpty()) {
            return unknownCommand(word, option, command, args);
        }
        if (option.isEmpty()) {
            return "unexpected argument '" + SecretMasker.hideRandomWord(word) + "'"
                    + DidYouMeanSuggester.ofArgument(command);
        }
        String advice = DidYouMeanSuggester.ofOption(command, option);
        boolean mayBeArgument = !option.startsWith("--")
                && !command.positionalParameters().isEmpty()
                && !args.contains(ArgumentSplitter.SEPARATOR);
        return "unknown option " + option
                + (advice.isEmpty() && mayBeArgument
                        ? ". Write -- before an argument that begins with a hyphen"
                        : advice);
    }

    private static String unknownCommand(String word, String option, CommandSpec group, List<String> args) {
        // Before a command, an option takes the next word as its value, even if that is the command.
        for (int at = 1; at < args.size() && !args.get(at).equals(ArgumentSplitter.SEPARATOR); at++) {
            String before = args.get(at - 1).split("=", -1)[0];
            if (before.startsWith("-") && group.subcommands().containsKey(args.get(at))) {
                return "write " + before + " after the command: " + group.qualifiedName() + " " + args.get(at) + " "
                        + before;
            }
        }
        return option.isEmpty()
                ? "unknown command '" + SecretMasker.hideRandomWord(word) + "'"
                        + DidYouMeanSuggester.ofCommand(group, word)
                : "no command after " + option;
    }
}
