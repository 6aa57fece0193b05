package io.claviger.server.admin;

import io.claviger.engine.LockMachine;
import io.claviger.engine.RecordView;
import io.claviger.internal.DerivedNames;
import io.claviger.once.JobHistory;
import io.claviger.once.JobRun;
import io.claviger.once.JobStatus;
import io.claviger.once.JobSurvey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** One pass over the records of jobs. It counts the jobs by state, and keeps the first ones, troubled before healthy. */
final class JobScan {
    /** The engine's thread looks up this many locks in one step. */
    private static final int STEP = 1_000;

    /**
     * The result of a scan.
     *
     * @param complete false if runs of jobs that are not periodic were left out
     */
    record Found(List<JobStatus> first, Map<JobStatus.State, Integer> counts, boolean complete) {
        int count(JobStatus.State state) {
            return counts.getOrDefault(state, 0);
        }

        int total() {
            return counts.values().stream().mapToInt(Integer::intValue).sum();
        }
    }

    private final RecordScan records;
    private final Predicate<String> names;
    private final int limit;
    private final NavigableSet<JobStatus> first = new TreeSet<>(JobStatus.TROUBLED_FIRST);
    private final Map<JobStatus.State, Integer> counts = new EnumMap<>(JobStatus.State.class);
    private final List<JobHistory> unfinished = new ArrayList<>();
    private int lastingRuns;

    private JobScan(RecordScan records, Predicate<String> names, int limit) {
        this.records = records;
        this.names = names;
        this.limit = limit;
    }

    /**
     * Finds the jobs whose names begin with a prefix.
     *
     * @param withAllJobs whether to find more than the jobs that {@code once check} covers
     */
    static CompletionStage<Found> find(RecordScan records, String prefix, boolean withAllJobs, int limit) {
        return new JobScan(records, name -> name.startsWith(prefix), limit).scan(prefix, withAllJobs);
    }

    static CompletionStage<Found> findOne(RecordScan records, String name) {
        return new JobScan(records, name::equals, 1).scan(name + "/", true);
    }

    static boolean holds(LockMachine machine, String name, long token) {
        return machine.holders(name, 1).stream().anyMatch(holder -> holder.token() == token);
    }

    private CompletionStage<Found> scan(String prefix, boolean withAllJobs) {
        JobSurvey survey = new JobSurvey(Instant.now(), withAllJobs, this::found);
        return records.visit(DerivedNames.ONCE_PREFIX + prefix, "", record -> {
                    if (!withAllJobs
                            || record.leftNanos() != Long.MAX_VALUE
                            || ++lastingRuns <= JobSearch.MAX_RECORDS) {
                        survey.add(RecordScan.entry(record));
                    }
                    return true;
                })
                .thenRun(survey::finish)
                .thenCompose(listed -> settle(0))
                .thenApply(settled -> new Found(List.copyOf(first), counts, lastingRuns <= JobSearch.MAX_RECORDS));
    }

    private void found(JobHistory job) {
        if (job.unfinished().isPresent()) {
            unfinished.add(job);
        } else {
            count(job);
        }
    }

    private void count(JobHistory job) {
        JobStatus status = job.watchedStatus();
        if (names.test(status.name())) {
            counts.merge(status.state(), 1, Integer::sum);
            first.add(status);
            if (first.size() > limit) {
                first.pollLast();
            }
        }
    }

    /** Tells running attempts from abandoned ones. */
    private CompletionStage<Void> settle(int from) {
        if (from >= unfinished.size()) {
            return CompletableFuture.completedFuture(null);
        }
        List<JobHistory> step = unfinished.subList(from, Math.min(unfinished.size(), from + STEP));
        return records.sequencer()
                .query(machine -> withoutLock(machine, step))
                .thenComposeAsync(
                        ended -> {
                            ended.forEach((job, record) -> job.lostItsLock(record.map(RecordScan::entry)));
                            step.forEach(this::count);
                            return settle(from + STEP);
                        },
                        records.threads());
    }

    /** Returns the jobs whose attempt does not hold its lock, each with the current record of its run. */
    private Map<JobHistory, Optional<RecordView>> withoutLock(LockMachine machine, List<JobHistory> jobs) {
        Map<JobHistory, Optional<RecordView>> ended = new HashMap<>();
        for (JobHistory job : jobs) {
            JobRun run = job.unfinished().orElseThrow();
            if (!holds(machine, run.name(), run.token())) {
                ended.put(
                        job,
                        machine.record(DerivedNames.onceRecord(run.name(), run.key()))
                                .filter(record -> records.caller().maySeeRecord(record.key())));
            }
        }
        return ended;
    }
}
