package io.claviger.cli.once;

import com.google.gson.JsonObject;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.command.LockNames;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.Command;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.Json;
import io.claviger.cli.output.LockWords;
import io.claviger.cli.output.Table;
import io.claviger.cli.output.Table.Align;
import io.claviger.cli.output.Table.Column;
import io.claviger.internal.Durations;
import io.claviger.once.JobRun;
import io.claviger.once.JobRuns;
import io.claviger.once.JobStatus;
import io.claviger.once.Occurrence;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** {@code claviger once check}: says which jobs are overdue or have failed. */
@Command(
        name = "check",
        header = {
            "Say which jobs are overdue or have failed. Times are in UTC.",
            "",
            "  claviger once check                        all jobs with --once-per",
            "  claviger once check backup                 fails also if it has never run",
            "  claviger once check --within 26h export    also for a job with --once",
            ""
        },
        usage = "claviger once check [options] [NAME...]",
        footer = {
            "Exit status: 0 all jobs are ok or running, 1 one is not or none was found,",
            "123 refused, 125 no server."
        })
final class OnceCheckCommand extends RunsCommand {
    private static final String MISSING = "missing";
    private static final List<Column> COLUMNS = List.of(
            new Column("JOB", Align.LEFT),
            new Column("STATE", Align.LEFT),
            new Column("LAST SUCCESS", Align.LEFT),
            new Column("DETAILS", Align.LEFT));

    @Option(name = "--within", label = "26h", description = "also demand a success within this time")
    private Optional<Duration> within = Optional.empty();

    @Option(name = "--prometheus", description = "print metrics in the text format of Prometheus")
    private boolean prometheus;

    @OptionGroup
    private final JsonOption format = new JsonOption();

    @Argument(label = "NAME", optional = true)
    private List<String> names = List.of();

    /** A line of the result. A name without a run has no status. */
    private record Checked(String name, Optional<JobStatus> status, String details) {
        String state() {
            return status.map(job -> job.state().word()).orElse(MISSING);
        }
    }

    OnceCheckCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        names.forEach(name -> LockNames.check(List.of(name)));
        if (prometheus && format.json) {
            throw new BadOptionException("--prometheus", "cannot be combined with --json");
        }
        if (within.filter(Duration::isZero).isPresent()) {
            throw new BadOptionException("--within", "0 is too short. Write a time such as 26h");
        }
        return withRuns(runs -> {
            List<Checked> jobs = check(runs, Instant.now());
            try {
                print(jobs);
            } catch (Table.OutputClosedException closed) {
                // The status must tell the result, even if nothing reads the lines.
            }
            if (jobs.isEmpty()) {
                complain("no periodic job was found. Check the server's URL and your permissions, or name a job");
                return NOTHING;
            }
            return jobs.stream()
                            .allMatch(job ->
                                    job.status().filter(JobStatus::isHealthy).isPresent())
                    ? 0
                    : NOTHING;
        });
    }

    private List<Checked> check(JobRuns runs, Instant now) {
        if (names.isEmpty()) {
            return runs.check(now).stream().map(job -> checked(job, now)).toList();
        }
        return names.stream()
                .distinct()
                .map(name -> runs.check(name, now).map(job -> checked(job, now)).orElseGet(() -> {
                    literal.check(name);
                    return new Checked(name, Optional.empty(), "no run is recorded under this name");
                }))
                .toList();
    }

    private Checked checked(JobStatus job, Instant now) {
        JobStatus demanded = within.map(time -> job.within(time, now)).orElse(job);
        return new Checked(
                job.name(),
                Optional.of(demanded),
                demanded.state() == job.state()
                        ? details(job, now)
                        : "no success within " + Durations.format(within.orElseThrow()));
    }

    private static String details(JobStatus job, Instant now) {
        JobRun run = job.lastRun();
        String running = "attempt " + run.attempts() + " has run on " + run.host() + " for " + age(run.started(), now);
        return switch (job.state()) {
            case OK -> "";
            case RUNNING -> running;
            case FAILED ->
                run.state() == JobRun.State.RUNNING ? "the two previous runs failed; " + running : failure(job);
            case OVERDUE -> {
                Instant due = job.overdueSince().orElseThrow();
                String when = minute(due) + " UTC, " + age(due, now) + " ago";
                yield run.state() == JobRun.State.RUNNING
                        ? running + ", and should have ended by " + when
                        : "no run since it was due at " + when
                                + (run.state() == JobRun.State.SUCCEEDED ? "" : ". Before that, " + failure(job));
            }
        };
    }

    private static String age(Instant time, Instant now) {
        return LockWords.age(time.isAfter(now) ? Duration.ZERO : Duration.between(time, now));
    }

    private static String failure(JobStatus job) {
        JobRun run = job.lastRun();
        String count = job.maxAttempts().isPresent()
                ? run.attempts() + " of " + LockWords.counted(job.maxAttempts().getAsInt(), "attempt")
                : LockWords.counted(run.attempts(), "attempt");
        String how = run.state() == JobRun.State.ABANDONED
                ? ", which lost its lock"
                : run.exitStatus().isPresent()
                        ? ", with status " + run.exitStatus().getAsInt()
                        : "";
        return count + " failed; the last one on " + run.host() + how;
    }

    private void print(List<Checked> jobs) {
        if (prometheus) {
            JobMetricsText.print(
                    out(),
                    jobs.stream().flatMap(job -> job.status().stream()).toList(),
                    jobs.stream()
                            .filter(job -> job.status().isEmpty())
                            .map(Checked::name)
                            .toList());
        } else if (format.json) {
            Json.printList(out(), "jobs", list -> jobs.forEach(job -> list.accept(json(job))));
        } else {
            Table table = new Table(COLUMNS, columns());
            for (Checked job : jobs) {
                String success = job.status()
                        .flatMap(JobStatus::lastSuccess)
                        .map(RunsCommand::minute)
                        .orElse("-");
                table.add(out(), List.of(job.name(), job.state(), success, job.details()));
            }
            table.finish(out());
        }
    }

    /** Other programs rely on the names of the fields: add fields, but never rename them. */
    private static JsonObject json(Checked job) {
        Optional<Occurrence> occurrence = job.status().flatMap(JobStatus::occurrence);
        JsonObject json = new JsonObject();
        json.addProperty("name", job.name());
        json.addProperty("state", job.state());
        json.addProperty("details", job.details());
        json.addProperty("last_success", text(job.status().flatMap(JobStatus::lastSuccess)));
        json.addProperty("schedule", text(occurrence.map(Occurrence::schedule)));
        json.addProperty("zone", text(occurrence.map(Occurrence::zone)));
        json.addProperty("next", text(occurrence.map(Occurrence::next)));
        json.addProperty("due", text(occurrence.map(Occurrence::due)));
        json.add(
                "last_run",
                job.status().map(JobStatus::lastRun).map(OnceListCommand::json).orElse(null));
        return json;
    }

    private static @Nullable String text(Optional<?> value) {
        return value.map(Object::toString).filter(text -> !text.isEmpty()).orElse(null);
    }
}
