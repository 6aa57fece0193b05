package io.claviger.once;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A host that keeps failing at a job, or whose last success has a flaw, while the job may be healthy (SPEC O40).
 *
 * <p>Internal; may change in any release.
 *
 * @param text a sentence that names the host and the cause
 */
public record HostWarning(String host, String text) {
    /** A single failure is what a stand-by is there for. */
    private static final int MIN_FAILURES = 2;

    /** Returns the warnings about a job, in the order of the hosts' names. */
    public static List<HostWarning> of(JobStatus job) {
        return job.hostWarnings();
    }

    /** Returns the one of these warnings about a host that has run the job during its pause. */
    public static Optional<HostWarning> ofIgnoredPause(JobStatus job) {
        return job.pauseWarning();
    }

    /** Returns the warning about a host that could not start the job. It makes no attempt, so {@link #of} lacks it. */
    public static Optional<HostWarning> ofFailedStart(JobStatus job) {
        return job.startWarning();
    }

    /**
     * @param success the job's last success, whose caller may not have noted it in the record
     * @param repeated a run whose host tries again, so that its failures may still pass
     */
    static List<HostWarning> of(
            FailedAttemptsRecord record, Optional<JobRun> success, Optional<JobRun> repeated, Instant now) {
        List<HostWarning> warnings = new ArrayList<>();
        record.attempts().stream()
                .filter(attempt -> attempt.isOpen() && attempt.time().isAfter(now.minus(record.keep())))
                .filter(attempt ->
                        success.filter(run -> isRepairedBy(attempt, run)).isEmpty())
                .filter(attempt -> repeated.filter(run ->
                                run.key().equals(attempt.key()) && run.host().equals(attempt.host()))
                        .isEmpty())
                .collect(Collectors.groupingBy(FailedAttempt::host, TreeMap::new, Collectors.toList()))
                .forEach((host, open) ->
                        describe(host, open).ifPresent(text -> warnings.add(new HostWarning(host, text))));
        return List.copyOf(warnings);
    }

    /** Returns whether the open attempts of one host cause a warning. */
    static boolean followsFrom(List<FailedAttempt> open) {
        return describe("", open).isPresent();
    }

    private static boolean isRepairedBy(FailedAttempt attempt, JobRun success) {
        return success.host().equals(attempt.host()) && success.started().isAfter(attempt.time());
    }

    private static Optional<String> describe(String host, List<FailedAttempt> open) {
        List<FailedAttempt> failures =
                open.stream().filter(attempt -> !attempt.hasSucceeded()).toList();
        if (failures.size() >= MIN_FAILURES) {
            FailedAttempt last = failures.get(0);
            return Optional.of("the last " + failures.size() + " attempts on " + host + " failed: "
                    + (last.reason().isEmpty() ? last.ended() : last.reason()));
        }
        return open.stream()
                .filter(FailedAttempt::hasSucceeded)
                .findFirst()
                .map(success -> success.hasStoppedWork()
                        ? "the last success on " + host + " is incomplete: " + success.reason()
                        : "the output of the last success on " + host + " was lost: " + success.reason());
    }
}
