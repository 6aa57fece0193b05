package io.claviger.once;

import io.claviger.internal.DerivedNames;
import io.claviger.internal.FormFields;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Finds the newest run and the last success of one job in its records. Not thread-safe.
 *
 * <p>The job's <i>summary</i> is a record with a copy of these two, which outlasts the runs. It may lag behind them:
 * its write may fail, and clients of 0.1.0 do not know it. So the record of a run overrules its copy.
 *
 * <p>Internal; may change in any release.
 */
public final class JobHistory {
    private static final int SUMMARY_FORMAT = 1;
    private static final String NEWEST = "run";
    private static final String SUCCESS = "success";
    private static final String KEY = "_key";

    /** With this many runs in a row without a success, a running attempt no longer makes a job healthy. */
    private static final int FAILING_RUNS = 3;

    private final List<RunRecord> lastRuns = new ArrayList<>();
    private final String name;
    private final String prefix;
    private final String summaryKey;
    private final Instant now;
    private final boolean withAllRuns;
    private final Comparator<RunRecord> order;
    private Optional<RunRecord> newest = Optional.empty();
    private Optional<RunRecord> success = Optional.empty();

    /** The key of the last success in the summary. Earlier periods change nothing, so they are not parsed. */
    private String summarized = "";

    /** @param withAllRuns whether runs with a key of the caller's choice count too */
    JobHistory(String name, Instant now, boolean withAllRuns) {
        this.name = name;
        this.prefix = DerivedNames.onceRecord(name, "");
        this.summaryKey = DerivedNames.onceSummary(name);
        this.now = now;
        this.withAllRuns = withAllRuns;
        this.order = RunRecord.order(now);
    }

    /** Returns whether a key belongs to this job, or to one whose name continues this name after a slash. */
    boolean encloses(String recordKey) {
        return recordKey.startsWith(prefix);
    }

    boolean owns(String recordKey) {
        return encloses(recordKey) && recordKey.indexOf('/', prefix.length()) < 0;
    }

    /** Takes the next record in the order of the keys. Those of other jobs are ignored. */
    void add(Entry record) {
        if (record.key().equals(summaryKey)) {
            addSummary(record.value());
        } else if (owns(record.key()) && matters(record)) {
            RunRecord.of(record).ifPresent(this::addStored);
        }
    }

    private boolean matters(Entry record) {
        String key = record.key().substring(prefix.length());
        if (newest.isPresent() && newest.get().run().key().equals(key)) {
            return true;
        }
        return record.timeLeft().isEmpty()
                ? withAllRuns
                : key.length() != summarized.length() || key.compareTo(summarized) > 0;
    }

    private void addSummary(Value value) {
        try {
            FormFields fields = FormFields.read(value.asBytes(), SUMMARY_FORMAT);
            Optional<RunRecord> succeeded = copy(fields, SUCCESS);
            succeeded.ifPresent(this::addRun);
            copy(fields, NEWEST).ifPresent(this::addRun);
            summarized = succeeded
                    .filter(record -> record.end().isBefore(now))
                    .map(record -> record.run().key())
                    .orElse("");
        } catch (IllegalArgumentException foreign) {
            // The runs alone decide.
        }
    }

    private Optional<RunRecord> copy(FormFields fields, String field) {
        return fields.optional(field)
                .flatMap(text -> RunRecord.of(
                        new DerivedNames.Parts(name, fields.text(field + KEY)),
                        text.getBytes(StandardCharsets.UTF_8),
                        false));
    }

    /** The copy keeps its occurrence, which an older client or a repetition with {@code --once} does not record. */
    private void addStored(RunRecord stored) {
        Optional<Occurrence> occurrence =
                newest.filter(stored::hasKeyOf).flatMap(RunRecord::occurrence).or(stored::occurrence);
        addRun(new RunRecord(stored.run(), occurrence, stored.maxAttempts(), stored.deadline(), stored.watched()));
    }

    void addRun(RunRecord record) {
        if (record.occurrence().isPresent()) {
            lastRuns.removeIf(record::hasKeyOf);
            lastRuns.add(record);
            if (lastRuns.size() > FAILING_RUNS) {
                lastRuns.remove(Collections.min(lastRuns, order));
            }
        }
        // A run with a key of the caller's choice says nothing about the schedule.
        newest = later(
                newest,
                record,
                Comparator.comparing((RunRecord run) -> run.occurrence().isPresent())
                        .thenComparing(order));
        if (record.run().state() == JobRun.State.SUCCEEDED) {
            success = later(success, record, order);
        }
    }

    private static Optional<RunRecord> later(Optional<RunRecord> known, RunRecord other, Comparator<RunRecord> order) {
        return known.filter(run -> !run.hasKeyOf(other) && order.compare(run, other) > 0)
                .or(() -> Optional.of(other));
    }

    Optional<RunRecord> newest() {
        return newest;
    }

    Value summary() {
        FormFields fields = FormFields.ofFormat(SUMMARY_FORMAT);
        newest.ifPresent(record -> fields.add(NEWEST + KEY, record.run().key()).add(NEWEST, record.encoded()));
        success.filter(record -> !newest.equals(success))
                .ifPresent(
                        record -> fields.add(SUCCESS + KEY, record.run().key()).add(SUCCESS, record.encoded()));
        return Value.text(fields.encoded());
    }

    /** Returns whether a check without names covers the job. */
    public boolean isWatched() {
        return newest.filter(record -> record.watched() && record.occurrence().isPresent())
                .isPresent();
    }

    /** Returns the newest run if it has not reported its end. */
    public Optional<JobRun> unfinished() {
        return newest.map(RunRecord::run).filter(run -> run.state() == JobRun.State.RUNNING);
    }

    /**
     * Notes that the {@link #unfinished} attempt does not hold the lock.
     *
     * @param current its record, read after the lock: the attempt may have reported its end meanwhile
     */
    public void lostItsLock(Optional<Entry> current) {
        RunRecord known = newest.orElseThrow();
        addStored(current.flatMap(RunRecord::of)
                .filter(read -> !read.run().equals(known.run()))
                .orElseGet(() -> known.endedAs(known.run().abandoned())));
    }

    /** Like {@link #status}, but a job that is not watched is never overdue. */
    public JobStatus watchedStatus() {
        return isWatched() ? status() : new JobStatus(newest.orElseThrow(), success, Optional.empty(), false);
    }

    /** Returns the state of a job that has a run. */
    public JobStatus status() {
        RunRecord last = newest.orElseThrow();
        Optional<Instant> overdue = last.occurrence()
                .filter(own -> !now.isBefore(own.due()))
                .map(Occurrence::expected)
                .or(() -> last.deadline().filter(end -> unfinished().isPresent() && now.isAfter(end)));
        boolean keepsFailing = lastRuns.size() == FAILING_RUNS
                && lastRuns.stream().noneMatch(record -> record.run().state() == JobRun.State.SUCCEEDED);
        return new JobStatus(last, success, overdue, keepsFailing);
    }
}
