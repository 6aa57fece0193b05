package io.claviger.cli.options;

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

    public String describe(ParameterException wrong) {
        CommandLine command = wrong.getCommandLine();
        if (wrong.getCause() instanceof BadOptionException bad) {
            return describe(bad, command.getCommandSpec());
        }
        if (wrong instanceof UnmatchedArgumentException unmatched) {
            return unmatched(unmatched, command);
        }
        if (wrong instanceof MissingParameterException missing) {
            return missing(missing.getMissing().get(0), command.getCommandSpec());
        }
        if (wrong instanceof OverwrittenOptionException twice && twice.getOverwritten() instanceof OptionSpec option) {
            return option.longestName() + " is given twice";
        }
        if (wrong.getArgSpec() != null && wrong.getCause() instanceof TypeConversionException bad) {
            return line(wrong.getArgSpec(), String.valueOf(bad.getMessage()));
        }
        return String.valueOf(wrong.getMessage());
    }

    private String line(ArgSpec argument, String problem) {
        return argument instanceof OptionSpec option
                ? option.longestName() + " " + problem
                        + sources.find(option)
                                .map(value -> " (" + value.source() + ")")
                                .orElse("")
                : argument.paramLabel() + " " + problem;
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

    private static String unmatched(UnmatchedArgumentException unmatched, CommandLine command) {
        String first = unmatched.getUnmatched().get(0);
        boolean isOption = first.startsWith("-");
        if (command.getSubcommands().isEmpty()) {
            return isOption
                    ? "unknown option " + first.replaceFirst("=.*", "") + suggestion(similarOption(unmatched, command))
                    : "unexpected argument '" + first + "'";
        }
        if (isOption) {
            return "no command after " + first;
        }
        if (first.equals("lock") && command.getParent() == null) {
            return "unknown command 'lock'. To run a command under a lock: claviger run NAME -- COMMAND."
                    + " To hold a lock: claviger hold NAME";
        }
        if (first.equals("version") && command.getParent() == null) {
            return "unknown command 'version'" + suggestion("--version");
        }
        return "unknown command '" + first + "'"
                + suggestion(
                        Typos.nearest(command.getSubcommands().keySet(), first).orElse(""));
    }

    private static String suggestion(String similar) {
        return similar.isEmpty() ? "" : ". Did you mean " + similar + "?";
    }

    /** Returns an option that is spelt similarly, or that ends like the unknown one: --text-port for --port. */
    private static String similarOption(UnmatchedArgumentException unmatched, CommandLine command) {
        if (!unmatched.getSuggestions().isEmpty()) {
            return unmatched.getSuggestions().get(0);
        }
        String ending =
                unmatched.getUnmatched().get(0).replaceFirst("^--?", "-").replaceFirst("=.*", "");
        return command.getCommandSpec().options().stream()
                .map(OptionSpec::longestName)
                .filter(name -> ending.length() > 2 && name.endsWith(ending))
                .findFirst()
                .orElse("");
    }
}
