package io.claviger.cli.once;

import com.google.gson.JsonObject;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.once.JobRun;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** {@code claviger once ls}: lists the last runs of each job. */
@CommandDefinition(
        name = "ls",
        header = {
            "List the last runs of each job, the newest first.",
            "",
            "  claviger once ls        all jobs",
            "  claviger once ls db/    those whose names begin with db/",
            ""
        },
        usage = "claviger once ls [options] [PREFIX]",
        footer = "Exit status: 0 done, 123 refused, 125 no server.")
final class OnceListCommand extends JobRunsCommand {
    private static final List<Column> COLUMNS = List.of(
            new Column("NAME", Align.CUT),
            new Column("KEY", Align.LEFT),
            new Column("STATE", Align.LEFT),
            new Column("HOST", Align.CUT),
            new Column("ATTEMPTS", Align.RIGHT),
            new Column("STARTED (UTC)", Align.LEFT),
            new Column("DURATION", Align.RIGHT));

    private record ListedRun(JobRun run, Optional<String> reason) {}

    @OptionGroup
    private final JsonOption format = new JsonOption();

    @Option(name = "--per-job", label = "5", description = "the number of runs of each job")
    private int last = 5;

    @Argument(label = "PREFIX", optional = true)
    private String prefix = "";

    OnceListCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() {
        return withRuns(runs -> {
            List<ListedRun> found = runs.last(prefix, last, ListedRun::new);
            literal.checkPrefix(prefix, () -> !found.isEmpty());
            if (format.json) {
                JsonPrinter.printList(
                        out(),
                        "runs",
                        list -> found.forEach(listed -> list.accept(json(listed.run(), listed.reason()))));
                return 0;
            }
            TablePrinter table = new TablePrinter(COLUMNS, columns());
            found.forEach(listed -> table.add(out(), row(listed.run())));
            if (!table.finish(out())) {
                printError("no run-once job has run"
                        + (prefix.isEmpty() ? "" : " whose name begins with " + LockFormatter.quoted(prefix)));
            }
            return 0;
        });
    }

    private static List<String> row(JobRun run) {
        int status = run.exitStatus().orElse(0);
        Optional<Duration> duration = run.state() == JobRun.State.RUNNING
                ? Optional.of(Duration.between(run.started(), Instant.now()))
                : run.duration();
        return List.of(
                run.name(),
                run.key(),
                run.state().word() + (status == 0 ? "" : " (" + status + ")"),
                run.host(),
                LockFormatter.number(run.attempts()),
                minute(run.started()),
                duration.map(LockFormatter::age).orElse("-"));
    }

    /** Other programs rely on the names of the fields: add fields, but never rename them. */
    static JsonObject json(JobRun run, Optional<String> reason) {
        JsonObject json = new JsonObject();
        json.addProperty("name", run.name());
        json.addProperty("key", run.key());
        json.addProperty("state", run.state().word());
        json.addProperty("host", run.host());
        json.addProperty("attempts", run.attempts());
        json.addProperty("started", run.started().toString());
        json.addProperty("duration_seconds", JsonPrinter.seconds(run.duration().orElse(null)));
        json.addProperty(
                "exit_status", run.exitStatus().isPresent() ? run.exitStatus().getAsInt() : null);
        json.addProperty("token", run.token());
        json.addProperty("reason", reason.orElse(null));
        return json;
    }
}
