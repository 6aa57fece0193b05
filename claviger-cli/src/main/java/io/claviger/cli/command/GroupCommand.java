package io.claviger.cli.command;

import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;

/** Base class of commands that only group other commands. Without a sub-command, they print their usage and fail. */
public abstract class GroupCommand implements Callable<Integer> {
    @SuppressWarnings("NullAway.Init") // CommandSpecFactory sets this field.
    private CommandSpec spec;

    @Override
    public final Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return ExitCodes.USAGE;
    }
}
