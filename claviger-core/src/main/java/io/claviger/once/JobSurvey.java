package io.claviger.once;

import io.claviger.internal.JobAndPoolNames;
import io.claviger.kv.Entry;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Divides a listing of records among their jobs. It keeps only the jobs that can still get a record: the runs of
 * {@code a/b} may lie between those of {@code a}. Not thread-safe.
 *
 * <p>Internal; may change in any release.
 */
public final class JobSurvey {
    private final Deque<JobHistory> open = new ArrayDeque<>();
    private final Instant now;
    private final boolean withAllRuns;
    private final Predicate<JobHistory> wanted;
    private final int maxOpen;
    private final Consumer<JobHistory> found;

    /**
     * Creates a survey.
     *
     * @param withAllJobs whether it also finds the jobs that are not {@linkplain JobHistory#isWatched watched}
     * @param found gets each job after its last record
     */
    public JobSurvey(Instant now, boolean withAllJobs, Consumer<JobHistory> found) {
        this(now, withAllJobs, withAllJobs ? JobHistory::isKnown : JobHistory::isWatched, Integer.MAX_VALUE, found);
    }

    private JobSurvey(
            Instant now, boolean withAllRuns, Predicate<JobHistory> wanted, int maxOpen, Consumer<JobHistory> found) {
        this.now = now;
        this.withAllRuns = withAllRuns;
        this.wanted = wanted;
        this.maxOpen = maxOpen;
        this.found = found;
    }

    /**
     * Returns a survey in limited memory that finds watched and other jobs.
     *
     * @param withAllRuns whether runs with a key of the caller's choice count too
     * @param maxOpen how many jobs it keeps, each with a name that continues the one before it
     */
    public static JobSurvey ofAllJobs(Instant now, boolean withAllRuns, int maxOpen, Consumer<JobHistory> found) {
        return new JobSurvey(now, withAllRuns, JobHistory::isKnown, maxOpen, found);
    }

    /** Takes the next record in the order of the keys. Returns false if it cannot keep the record's job. */
    public boolean add(Entry record) {
        closeBefore(record.key());
        // The notes of a job lie below its name, where another job may be open.
        for (JobHistory job : open) {
            if (job.owns(record.key())) {
                job.add(record);
                return true;
            }
        }
        Optional<String> name = JobAndPoolNames.jobOfRecord(record.key());
        if (name.isPresent()) {
            if (open.size() == maxOpen) {
                return false;
            }
            open.push(new JobHistory(name.get(), now, withAllRuns));
            open.getFirst().add(record);
        }
        return true;
    }

    /** Ends the listing. */
    public void finish() {
        closeBefore("");
    }

    private void closeBefore(String key) {
        while (!open.isEmpty() && !open.getFirst().encloses(key)) {
            JobHistory job = open.pop();
            if (wanted.test(job)) {
                found.accept(job);
            }
        }
    }
}
