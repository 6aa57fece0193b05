package io.claviger.server.admin;

import io.claviger.engine.RecordView;
import io.claviger.once.JobRun;
import io.claviger.once.JobRunRecord;
import io.claviger.once.JobStatus;
import io.claviger.once.Occurrence;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** One search for the last 30 runs of a job, including those that were due and have no record. */
final class RecentJobRuns {
    /**
     * Schedules with equal intervals. For any other schedule, the server knows only the first missed time after a run.
     */
    private static final Pattern REGULAR =
            Pattern.compile("hour|day|week|(\\*(/\\d+)?|\\d+)( \\*){4}|\\d+ \\d+ \\* \\* [*\\d]");

    private final String name;
    private final Instant now = Instant.now();
    private final NavigableSet<JobRunRecord> last = new TreeSet<>(JobRunRecord.order(now));
    private int visited;

    RecentJobRuns(String name) {
        this.name = name;
    }

    /** Adds a record. Records that are not runs of the job are ignored. */
    void add(RecordView record) {
        if (++visited <= JobPageSearch.MAX_RECORDS) {
            JobRunRecord.of(RecordScanner.entry(record))
                    .filter(read -> read.run().name().equals(name))
                    .ifPresent(last::add);
        }
        if (last.size() > Occurrence.KEPT_RUNS) {
            last.pollFirst();
        }
    }

    /** Returns the runs, the newest first. Blocks. */
    List<JobPageSearch.Run> of(JobStatus job, RecordScanner.BlockingEngine engine) {
        if (last.isEmpty() && job.hasRun()) {
            last.add(new JobRunRecord(
                    job.lastRun(), job.occurrence(), 0, Optional.empty(), true, job.reason(), Optional.empty()));
        }
        List<JobPageSearch.Run> runs = new ArrayList<>();
        job.occurrence()
                .filter(own -> job.state() == JobStatus.State.OVERDUE && !now.isBefore(own.due()))
                .ifPresent(own -> runs.addAll(missed(own, Duration.between(own.due(), now))));
        Optional<Occurrence> later = Optional.empty();
        for (JobRunRecord record : last.descendingSet()) {
            Optional<Occurrence> own = record.occurrence().filter(any -> record.watched());
            if (own.isPresent() && later.isPresent()) {
                runs.addAll(missedBetween(own.get(), later.get()));
            }
            JobRun run = record.run();
            runs.add(JobPageSearch.Run.of(isAbandoned(run, job, engine) ? run.abandoned() : run, record.reason()));
            later = own.isPresent() ? own : later;
        }
        return runs.stream().limit(Occurrence.KEPT_RUNS).toList();
    }

    private static boolean isAbandoned(JobRun run, JobStatus job, RecordScanner.BlockingEngine engine) {
        return run.state() == JobRun.State.RUNNING
                && !run.equals(job.lastRun())
                && !engine.query(machine -> JobStatusScanner.holds(machine, run.name(), run.token()));
    }

    private List<JobPageSearch.Run> missedBetween(Occurrence earlier, Occurrence later) {
        if (!earlier.schedule().equals(later.schedule()) || later.start().isBefore(earlier.due())) {
            return List.of();
        }
        // Subtracting half an interval keeps daylight saving time from adding a run.
        return missed(
                earlier,
                Duration.between(earlier.next(), later.start())
                        .minus(gap(earlier).dividedBy(2)));
    }

    /** Returns the time that follows an occurrence, and the further ones within a span after it, the newest first. */
    private List<JobPageSearch.Run> missed(Occurrence after, Duration span) {
        Duration gap = gap(after);
        boolean isRegular = gap.toSeconds() > 0
                && REGULAR.matcher(after.schedule()).matches()
                && last.stream()
                        .flatMap(record -> record.occurrence().stream())
                        .allMatch(other -> gap(other).minus(gap).abs().compareTo(gap.dividedBy(10)) < 0);
        return LongStream.iterate(isRegular ? Math.max(0, span.dividedBy(gap)) : 0, gaps -> gaps >= 0, gaps -> gaps - 1)
                .limit(Occurrence.KEPT_RUNS)
                .mapToObj(gaps -> after.next().plus(gap.multipliedBy(gaps)))
                .map(time -> new JobPageSearch.Run("", "missed", "", 0, time.toEpochMilli(), null, null, null))
                .toList();
    }

    private static Duration gap(Occurrence occurrence) {
        return Duration.between(occurrence.start(), occurrence.next());
    }
}
