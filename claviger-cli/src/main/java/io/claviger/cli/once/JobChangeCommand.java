package io.claviger.cli.once;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.LockNameValidator;
import io.claviger.cli.options.Argument;
import io.claviger.cli.output.LockFormatter;
import java.util.List;

/** Base class of the commands that change the records of one job. */
abstract class JobChangeCommand extends JobRunsCommand {
    @Argument(label = "NAME")
    private String jobName = "";

    JobChangeCommand(CliContext context) {
        super(context);
    }

    @Override
    final boolean onlyReads() {
        return false;
    }

    @Override
    protected final int run() {
        LockNameValidator.check(List.of(jobName));
        return change(jobName);
    }

    /** Changes the records of a job with a valid name, and returns the exit status. */
    abstract int change(String job);

    /** Reports a job without records, and returns the exit status. The job's name follows the start of the message. */
    final int noJob(String start, String job) {
        return notFound(start + LockFormatter.quoted(job) + ". To see the jobs: claviger once check", job);
    }
}
