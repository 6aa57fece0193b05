package io.claviger.server.admin;

import io.claviger.engine.RecordView;
import io.claviger.once.JobStatus;
import io.claviger.once.JobStatusEvaluator;
import io.claviger.once.JobTimeline;
import io.claviger.once.Occurrence;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/** One search for 30 runs of a job, including those that were due and have no record. It keeps no more than these. */
final class JobRunsPage {
    private static final Comparator<Position> ORDER =
            Comparator.comparingLong(Position::startedMillis).thenComparing(Position::key);

    /** The place of a run among those of its job. */
    record Position(long startedMillis, String key) {
        static final Position END = new Position(Long.MAX_VALUE, "");
    }

    private final String name;
    private final Position before;
    private final RecordScanner records;
    private final JobTimeline timeline = new JobTimeline(Instant.MIN, row -> row, this::add);
    private final NavigableSet<JobTimeline.Row> rows = new TreeSet<>(JobTimeline.ORDER);
    private boolean hasOlder;
    private boolean hasRecord;
    private int visited;

    JobRunsPage(String name, Position before, RecordScanner records) {
        this.name = name;
        this.before = before;
        this.records = records;
    }

    /** Adds a record. Records that are not runs of the job are ignored. */
    void add(RecordView record) {
        if (++visited <= JobPageSearch.MAX_RECORDS) {
            timeline.add(RecordScanner.entry(record));
        }
    }

    private void add(JobTimeline.Row row) {
        switch (row) {
            case JobTimeline.Run run -> {
                hasRecord |= run.name().equals(name);
                keep(run);
            }
            case JobTimeline.Missed missed when missed.runs().isEmpty() -> keep(missed);
            case JobTimeline.Missed missed ->
                missed.runs()
                        .forEach(due -> keep(new JobTimeline.Missed(
                                name,
                                due.time(),
                                List.of(due),
                                missed.isWhole() || !due.equals(missed.runs().getLast()))));
        }
    }

    private void keep(JobTimeline.Row row) {
        if (row.name().equals(name) && ORDER.compare(new Position(row.time().toEpochMilli(), row.key()), before) < 0) {
            rows.add(row);
        }
        if (rows.size() > Occurrence.KEPT_RUNS) {
            rows.removeFirst();
            hasOlder = true;
        }
    }

    /** Returns the runs, the newest first, after the job's last record. Blocks. */
    List<JobPageSearch.Run> finish(JobStatusEvaluator evaluator, JobStatus job) {
        timeline.add(evaluator);
        if (!hasRecord && job.hasRun()) {
            // The summary outlasts the runs.
            keep(new JobTimeline.Run(job.lastRun(), job.reason()));
        }
        return rows.reversed().stream()
                .map(row -> switch (row) {
                    case JobTimeline.Run run -> JobPageSearch.Run.of(JobStatusScanner.checked(records, run));
                    case JobTimeline.Missed missed -> JobPageSearch.Run.of(missed);
                })
                .toList();
    }

    /** Returns the position before which the next page begins; empty for the last page. */
    Optional<Position> older() {
        return hasOlder
                ? Optional.of(new Position(
                        rows.getFirst().time().toEpochMilli(), rows.getFirst().key()))
                : Optional.empty();
    }
}
