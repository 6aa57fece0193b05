package io.claviger.cli.cron;

import io.claviger.cli.command.GroupCommand;
import io.claviger.cli.options.CommandDefinition;

/** {@code claviger cron}: groups the commands for the marked lines of crontabs. */
@CommandDefinition(
        name = "cron",
        header = {
            "Check the marked lines of a crontab, or run one by hand.",
            "",
            "With these lines in the crontab of every host, one host makes the backup:",
            "  SHELL=/usr/bin/claviger-sh",
            "  0 3 * * *  once(backup --attempts 3) ./backup.sh",
            "The mark has the name of the job, and any options of claviger run.",
            ""
        },
        usage = "claviger cron COMMAND",
        subcommands = {CronCheckCommand.class, CronStartCommand.class})
public final class CronCommand extends GroupCommand {}
