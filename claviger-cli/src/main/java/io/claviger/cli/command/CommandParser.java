package io.claviger.cli.command;

import java.util.List;

/** Lets a command read the arguments of another one. The root of all commands implements it. */
public interface CommandParser {
    /**
     * Returns the command with its options, as it would be in another context. It does not run.
     *
     * @param arguments the words after {@code claviger}
     * @throws io.claviger.cli.options.BadOptionException if a word, a variable or a configuration file is wrong
     */
    Object parse(CliContext context, List<String> arguments);
}
