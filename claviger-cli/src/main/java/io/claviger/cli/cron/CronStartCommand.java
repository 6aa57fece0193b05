package io.claviger.cli.cron;

import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.crontab.Cron;
import io.claviger.cli.crontab.CronKind;
import io.claviger.cli.crontab.CrontabLine;
import io.claviger.cli.crontab.Crontabs;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.process.Signals;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** {@code claviger cron start}: makes an extra run of a marked line, as cron would start it. */
@CommandDefinition(
        name = "start",
        header = {
            "Run a marked line now, with the variables, directory and input of cron.",
            "",
            "  claviger cron start backup    an extra run, as with claviger run --again",
            ""
        },
        usage = "claviger cron start NAME",
        footer = "Exit status: that of claviger run.")
final class CronStartCommand extends CliCommand {
    @Argument(label = "NAME")
    private String job = "";

    CronStartCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() throws InterruptedException {
        Crontabs crontabs = Crontabs.ofHost(context);
        CrontabLine line = crontabs.job(job).line();
        Crontabs.otherUserOf(line).ifPresent(user -> {
            throw new BadOptionException(
                    line.place() + " belongs to another user. Run: sudo -u " + user + " claviger cron start " + job);
        });
        if (line.command().contains("\uFFFD")) {
            throw new BadOptionException(line.place() + " is not UTF-8. Move its command into a script");
        }
        Cron cron = crontabs.cron();
        if (cron.kind() == CronKind.UNKNOWN
                && (line.command().contains("%") || line.command().contains("\\\\"))) {
            throw new BadOptionException(line.place()
                    + " has a % or two backslashes, which each cron reads in its own way, and " + Cron.NAME_THE_KIND);
        }
        MarkedShell shell = MarkedShell.of(line, cron.kind());
        ProcessBuilder builder = new ProcessBuilder(
                        shell.program(), "-c", shell.command().replaceFirst("\\)", " --again)"))
                .inheritIO()
                .redirectInput(ProcessBuilder.Redirect.PIPE);
        Map<String, String> variables = crontabs.environmentOf(line);
        // The daemon is not above this start, which therefore cannot ask it.
        variables.put(Cron.ZONE_VARIABLE, cron.zoneOf(line, variables).value());
        if (cron.kind() != CronKind.UNKNOWN) {
            variables.put(Cron.KIND_VARIABLE, cron.kind().name());
        }
        builder.environment().clear();
        builder.environment().putAll(variables);
        crontabs.directoryOf(variables).ifPresent(builder::directory);
        try {
            return await(builder.start(), shell.input());
        } catch (IOException failed) {
            throw new BadOptionException("cannot start " + line.place() + ": " + failed.getMessage());
        }
    }

    /** This process stays until the job has ended, also after a signal. */
    private int await(Process process, String input) throws InterruptedException {
        context.signals().accept(signal -> {
            // The terminal has sent Ctrl-C to the job too.
            if (signal != Signals.Kind.INT) {
                process.toHandle().destroy();
            }
        });
        try (OutputStream pipe = process.getOutputStream()) {
            pipe.write(input.getBytes(StandardCharsets.UTF_8));
        } catch (IOException unread) {
            // A command need not read its input.
        }
        return process.waitFor();
    }
}
