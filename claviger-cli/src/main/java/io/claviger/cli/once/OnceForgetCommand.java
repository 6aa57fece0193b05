package io.claviger.cli.once;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.LockNames;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.Command;
import io.claviger.cli.output.LockWords;
import io.claviger.once.Once;
import java.util.List;

/** {@code claviger once forget}: deletes the record of a run. */
@Command(
        name = "forget",
        header = {
            "Let a job run again with a key, with all its attempts.",
            "",
            "  claviger once forget migrate v42",
            "  claviger once forget nightly 2026-03-29    the key is in: claviger once ls",
            ""
        },
        usage = "claviger once forget [options] NAME KEY",
        footer = "Exit status: 0 done, 1 no such run, 123 running or refused, 125 no server.")
final class OnceForgetCommand extends RunsCommand {
    @Argument(label = "NAME")
    private String job = "";

    @Argument(label = "KEY", index = 1)
    private String key = "";

    OnceForgetCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        LockNames.check(List.of(job));
        try {
            Once.check(job, key);
        } catch (IllegalArgumentException invalid) {
            throw new BadOptionException(String.valueOf(invalid.getMessage()));
        }
        return withRuns(runs -> {
            String run = LockWords.quoted(job) + " with the key " + LockWords.quoted(key);
            if (runs.forget(job, key)) {
                out().println("forgot " + run + ". It can run again");
                return 0;
            }
            literal.check(job);
            literal.check(key);
            complain("there is no run of " + run + ". To see the keys: claviger once ls");
            return NOTHING;
        });
    }
}
