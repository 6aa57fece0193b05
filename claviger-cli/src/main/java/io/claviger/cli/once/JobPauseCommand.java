package io.claviger.cli.once;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.LockNameValidator;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import java.util.List;
import java.util.Optional;

/** Base class of {@code once pause} and {@code once resume}, which select their jobs alike. */
abstract class JobPauseCommand extends JobRunsCommand {
    @Argument(label = "NAME", optional = true)
    private String job = "";

    @OptionGroup
    private final Scope scope = new Scope();

    /** A variable must not decide which jobs stand still. */
    @CommandLineOnly
    static final class Scope {
        @Option(name = "--prefix", label = "P", description = "all jobs of the check whose names begin so")
        Optional<String> prefix = Optional.empty();

        @Option(name = "--host", label = "H", description = "only on this host, as uname -n names it")
        Optional<String> host = Optional.empty();
    }

    JobPauseCommand(CliContext context) {
        super(context);
    }

    @Override
    final boolean onlyReads() {
        return false;
    }

    /** Returns the host; empty for all. */
    final String host() {
        return scope.host.orElse("");
    }

    /** Returns the name of the one job; empty if the command selects several. */
    final Optional<String> job() {
        return Optional.of(job).filter(name -> !name.isEmpty());
    }

    /** Returns the start of the names of several jobs. */
    final String prefix() {
        return scope.prefix.orElse("");
    }

    /** @throws BadOptionException unless the words select jobs in one way */
    final void checkSelection() {
        if (scope.host.filter(String::isBlank).isPresent()) {
            throw new BadOptionException("--host", "is empty. Write the name that uname -n prints on that host");
        }
        if (scope.prefix.filter(String::isBlank).isPresent()) {
            throw new BadOptionException("--prefix", "is empty. Write the start of the jobs' names, such as shop/");
        }
        if (job.isEmpty() ? scope.prefix.isEmpty() && scope.host.isEmpty() : scope.prefix.isPresent()) {
            throw new BadOptionException(
                    "name either a job or --prefix P. For one host, add --host H, or give it alone");
        }
        if (!job.isEmpty()) {
            LockNameValidator.check(List.of(job));
        }
    }
}
