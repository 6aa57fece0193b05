package io.claviger.cli;

import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** {@code claviger completion}: prints a script with which a shell completes commands and options. */
@CommandDefinition(
        name = "completion",
        header = {
            "Print a completion script for bash, zsh or fish.",
            "",
            "  source <(claviger completion)        in bash and zsh",
            "  claviger completion fish | source    in fish",
            ""
        },
        usage = "claviger completion [SHELL]")
final class CompletionCommand implements Callable<Integer> {
    private static final String FISH_TYPED = "__fish_seen_subcommand_from ";

    @SuppressWarnings("NullAway.Init") // CommandSpecFactory sets this field.
    private CommandSpec spec;

    @Argument(label = "SHELL", optional = true)
    private String shell = "bash";

    @Override
    public Integer call() {
        CommandSpec root = spec.root();
        PrintWriter out = spec.commandLine().getOut();
        switch (shell) {
            case "bash", "zsh" -> out.print(AutoComplete.bash(root.name(), root.commandLine()));
            case "fish" -> fish(root, List.of(), out);
            default -> throw new BadOptionException("no completion for '" + shell + "'. Choose bash, zsh or fish");
        }
        out.flush();
        return 0;
    }

    /**
     * Prints the completions of a command and its sub-commands for fish.
     *
     * @param typed conditions that are true once the names of this command and its parent commands have been typed
     */
    private static void fish(CommandSpec command, List<String> typed, PrintWriter out) {
        List<String> conditions = new ArrayList<>(typed);
        if (!command.subcommands().isEmpty()) {
            conditions.add(
                    "not " + FISH_TYPED + String.join(" ", command.subcommands().keySet()));
        }
        String complete = "complete -c claviger -n '" + String.join("; and ", conditions) + "'";
        for (OptionSpec option : command.options()) {
            if (!option.hidden()) {
                boolean takesValue = !option.typeInfo().isBoolean();
                out.println(
                        complete + " -l " + option.longestName().substring("--".length()) + (takesValue ? " -r" : ""));
            }
        }
        command.subcommands().forEach((name, sub) -> {
            out.println(complete + " -f -a " + name);
            List<String> inner = new ArrayList<>(typed);
            inner.add(FISH_TYPED + name);
            fish(sub.getCommandSpec(), inner, out);
        });
    }
}
