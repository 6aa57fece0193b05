package io.claviger.cli.run;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.crontab.Cron;
import io.claviger.cli.crontab.CronZone;
import io.claviger.cli.crontab.CrontabJob;
import io.claviger.cli.crontab.CrontabLine;
import io.claviger.cli.crontab.Crontabs;
import io.claviger.cli.options.BadOptionException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The period or the schedules of a job, with their zone. It is the same for each start of a line (SPEC O51).
 *
 * @param environment variables with which {@code date} prints the time of that zone
 * @param marked present if the schedules are those of the marked line that has started this program
 */
record JobTiming(String text, Map<String, String> environment, Optional<Marked> marked) {
    /**
     * The facts about the cron of a marked line.
     *
     * @param isUnderCron whether a daemon is known to have started the line
     */
    record Marked(CronZone zone, Duration randomDelay, boolean isUnderCron) {}

    /**
     * Reads the schedules from the lines whose marks have a name. <b>Blocks</b> for {@code crontab -l}.
     *
     * @throws BadOptionException if there are none, or their zone is unclear
     */
    static JobTiming ofCrontab(String name, CliContext context) throws InterruptedException {
        Cron cron = Cron.ofStart(context);
        CrontabJob job = Crontabs.read(context, cron, name).job(name);
        Map<String, String> environment = context.environment();
        CronZone zone = cron.zoneOf(job.line(), environment);
        return new JobTiming(
                job.schedules(cron.kind()),
                zone.in(environment),
                CrontabLine.isRunning(environment)
                        ? Optional.of(new Marked(
                                zone,
                                cron.randomDelay(environment),
                                cron.process().isPresent()))
                        : Optional.empty());
    }

    /**
     * Takes a value of {@code --once-per}. A period follows the job's own calendar, whatever has started it.
     *
     * @throws BadOptionException if the zone is unclear
     */
    static JobTiming of(String text, CliContext context) {
        if (!JobPeriodParser.isSchedule(text)) {
            return new JobTiming(text, context.environment(), Optional.empty());
        }
        Cron cron = Cron.ofStart(context);
        // The cron that is installed need not be the scheduler of this command.
        boolean isOfCron = cron.process().isPresent() || context.environment().containsKey(Cron.KIND_VARIABLE);
        return new JobTiming(
                isOfCron
                        ? Stream.of(text.split(";", -1))
                                .map(cron.kind()::inStandardForm)
                                .collect(Collectors.joining(";"))
                        : text,
                cron.zoneOfCommand(context.environment()).in(context.environment()),
                Optional.empty());
    }
}
