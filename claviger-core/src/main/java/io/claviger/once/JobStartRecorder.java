package io.claviger.once;

import static io.claviger.internal.text.DurationMath.times;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.internal.text.ClientLabel;
import io.claviger.internal.text.Durations;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Records one start of a job, so that the check also knows the starts that leave no run (SPEC O19). It also explains
 * why a start does nothing (O20). It writes nothing for a job that is not watched, and only failures for one that is
 * not periodic. Thread-safe.
 *
 * <p>Its futures never fail, and have a timeout. Its writes happen in the order of the calls.
 *
 * <p>Internal; may change in any release.
 */
public final class JobStartRecorder {
    /** A start this much before the next scheduled time was probably meant for that time. */
    private static final Duration EARLY_START_WINDOW = Duration.ofMinutes(1);

    private final LockClient client;
    private final String name;
    private final String runKey;
    private final Optional<Occurrence> occurrence;
    private final Instant time;
    private final JobSettings settings;

    /** Guarded by this. */
    private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

    JobStartRecorder(
            LockClient client,
            String name,
            String runKey,
            Optional<Occurrence> occurrence,
            Instant time,
            JobSettings settings) {
        this.client = client;
        this.name = name;
        this.runKey = runKey;
        this.occurrence = occurrence;
        this.time = time;
        this.settings = settings;
    }

    /** Returns the recorder of a start that happens now. The job must have {@linkplain Once#withCurrentKey its key}. */
    public static JobStartRecorder of(Once job) {
        return job.start(job.settings().clock().instant());
    }

    /**
     * Makes a new job known to the check, before the job requests its lock. A denial is not reported, because the run
     * will make the job known too.
     */
    public CompletableFuture<Void> begun() {
        return writeIfPeriodic(
                false, own -> unlessKnown(() -> putFirst(client.keyValues(), JobAndPoolNames.onceStart(name), own)));
    }

    /** Like {@link #begun}, for a start that has not got the lock. No run follows, so the role {@code lock} suffices. */
    CompletableFuture<Void> gaveUp() {
        return writeIfPeriodic(
                false,
                own -> unlessKnown(() -> JobNoteWriter.write(
                        client,
                        name,
                        store -> putFirst(store, JobAndPoolNames.onceStart(name), own),
                        store -> putFirst(store, JobAndPoolNames.onceStartNote(name), own))));
    }

    /** Records that the job could not start. */
    public CompletableFuture<Void> failed(String why, int status) {
        if (occurrence.isEmpty()) {
            return inOrder(
                    true, () -> unlessRun(new KeyedStartFailureRecord(runKey, ClientLabel.host(), time, why, status)));
        }
        return writeIfPeriodic(
                true,
                own -> replace(new JobStartRecord(
                        own,
                        ClientLabel.host(),
                        time,
                        false,
                        Optional.of(why),
                        OptionalInt.of(status),
                        Optional.empty(),
                        false)));
    }

    /** Announces the schedule instead of a start, unless the check expects it already. The next time is then due. */
    public CompletableFuture<Void> declared() {
        return writeIfPeriodic(
                true,
                own -> readSummaryAndStarts()
                        .thenCompose(job -> isExpected(job, own)
                                ? CompletableFuture.completedFuture(null)
                                : replace(JobStartRecord.declaration(own, time, false))
                                        .thenRun(() -> {})));
    }

    /** A schedule that shares the runs of a period must keep its announcement; see {@link RunChooser}. */
    private static boolean isExpected(JobStatusEvaluator job, Occurrence own) {
        boolean isAnnounced = own.hasCronSchedule()
                && job.lastStart()
                        .filter(JobStartRecord::declared)
                        .map(JobStartRecord::occurrence)
                        .filter(known ->
                                !own.contradicts(known) && !known.next().isBefore(own.start()))
                        .isPresent();
        return isAnnounced
                || (job.isKnown()
                        && job.status()
                                .occurrence()
                                .filter(known -> !own.contradicts(known))
                                .isPresent());
    }

    private CompletableFuture<JobStatusEvaluator> readSummaryAndStarts() {
        List<CompletableFuture<Optional<Entry>>> reads = List.of(
                JobReads.getAsync(client, JobAndPoolNames.onceSummary(name)),
                JobReads.getAsync(client, JobAndPoolNames.onceStart(name)),
                JobReads.getAsync(client, JobAndPoolNames.onceStartNote(name)));
        return CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> {
                    JobStatusEvaluator job = new JobStatusEvaluator(name, time, false);
                    reads.forEach(read -> read.join().ifPresent(job::add));
                    return job;
                });
    }

    /**
     * Finds a success with another scheduled time and the same next one (O46). After a misfire, Quartz reports the current
     * time as the planned one, so a caller that names an old time makes up a run on purpose. Call it under the job's lock.
     */
    CompletableFuture<Optional<JobRun>> findSuccessOfSameGap() {
        Optional<Occurrence> recent = occurrence.filter(own -> own.schedule().isEmpty()
                && Duration.between(own.start(), time).abs().compareTo(Occurrence.MAX_DELAY) <= 0);
        if (recent.isEmpty() || settings.extraRun()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        AtomicReference<Optional<JobRun>> found = new AtomicReference<>(Optional.empty());
        return inOrder(
                        false,
                        () -> client.keyValues()
                                .getAsync(JobAndPoolNames.onceSummary(name))
                                .thenCompose(summary -> summary.flatMap(entry -> otherKeyOfGap(entry, recent.get()))
                                        // The summary has no result, and may be older than the runs.
                                        .map(key -> readSuccess(runKey)
                                                .thenAcceptBoth(
                                                        readSuccess(key),
                                                        (own, other) ->
                                                                found.set(own.isPresent() ? Optional.empty() : other)))
                                        .orElseGet(() -> CompletableFuture.completedFuture(null))))
                .thenApply(read -> found.get());
    }

    private Optional<String> otherKeyOfGap(Entry summary, Occurrence own) {
        JobStatusEvaluator job = new JobStatusEvaluator(name, time, false);
        job.add(summary);
        return job.lastSuccess()
                .flatMap(JobRunRecord::occurrence)
                .filter(other -> other.isScheduled() && other.next().equals(own.next()))
                .map(Occurrence::key)
                .filter(key -> !key.equals(runKey));
    }

    /** Explains why this start skips its run for the result of {@link #findSuccessOfSameGap}. */
    String whySameGap(JobRun success) {
        return Once.describe(name, success.key()) + " has succeeded on " + success.host() + ". This start for " + runKey
                + " has the same next time, so it counts as that run, as after a misfire of Quartz."
                + " For a run of its own, pass it to once(name, key), or add again()";
    }

    private CompletableFuture<Optional<JobRun>> readSuccess(String key) {
        return client.keyValues()
                .getAsync(JobAndPoolNames.onceRecord(name, key))
                .thenApply(record -> record.flatMap(JobRun::of).filter(run -> run.state() == JobRun.State.SUCCEEDED));
    }

    /**
     * Returns whether this start, which has found a success, does not fit its cron schedule: it is later than the
     * tolerance, and was not a stand-by of that run.
     */
    boolean isOffSchedule(JobRun success) {
        return occurrence
                .filter(Occurrence::hasCronSchedule)
                .filter(own -> time.isAfter(own.start().plus(own.tolerance())))
                .filter(own ->
                        time.isAfter(success.started().plus(success.duration().orElse(Duration.ZERO))))
                .isPresent();
    }

    /** Counts a start that {@linkplain #isOffSchedule is off its schedule}, under the job's lock. */
    CompletableFuture<Void> idled(Lease lease) {
        return writeIfPeriodic(false, own -> {
            KeyValueStore guarded = client.keyValues().ifHolding(lease);
            String key = JobAndPoolNames.onceStart(name);
            return guarded.getAsync(key).thenCompose(stored -> {
                int before = stored.flatMap(entry -> JobStartRecord.of(entry.value()))
                        .filter(start -> start.occurrence().key().equals(own.key()))
                        .flatMap(JobStartRecord::idle)
                        .map(idle -> Math.min(idle.count(), Integer.MAX_VALUE - 1))
                        .orElse(0);
                JobStatus.IdleStarts idle = new JobStatus.IdleStarts(before + 1, ClientLabel.host(), time);
                return guarded.putAsync(
                        key, JobStartRecord.begun(own, time, Optional.of(idle)).encoded(), retention(own));
            });
        });
    }

    /** Returns one or two sentences that explain why this start does nothing. They contain the text of a record. */
    String whyIdle(JobRun success) {
        String key = occurrence
                .filter(Occurrence::isScheduled)
                .map(own -> "for " + utc(own.start()))
                .orElse("with the key '" + success.key() + "'");
        String reason = "'" + name + "' has succeeded " + key + ", on " + success.host();
        if (!isOffSchedule(success)) {
            return reason;
        }
        Occurrence own = occurrence.orElseThrow();
        Duration early = Duration.ofSeconds(Duration.between(time, own.next()).toSeconds());
        boolean isNearlyNext = early.compareTo(EARLY_START_WINDOW) <= 0
                && Duration.between(own.start(), time).compareTo(times(EARLY_START_WINDOW, 2)) > 0;
        return reason + ". Its next time by " + own.describe() + " is " + utc(own.next())
                + (isNearlyNext
                        ? ", in " + Durations.format(early) + ": if this clock is behind, correct it or set a tolerance"
                        : "");
    }

    private static String utc(Instant time) {
        String pattern = time.getEpochSecond() % 60 == 0 ? "uuuu-MM-dd HH:mm 'UTC'" : "uuuu-MM-dd HH:mm:ss 'UTC'";
        return DateTimeFormatter.ofPattern(pattern, Locale.ROOT).format(time.atOffset(ZoneOffset.UTC));
    }

    private CompletableFuture<?> unlessKnown(Supplier<CompletableFuture<?>> write) {
        return client.keyValues()
                .existsAsync(JobAndPoolNames.onceSummary(name))
                .thenCompose(known -> known
                        ? CompletableFuture.completedFuture(null)
                        : write.get().thenRun(() -> {}));
    }

    private CompletableFuture<?> unlessRun(KeyedStartFailureRecord failed) {
        // If it outlasted the run that follows it, the failure would count again.
        PutOptions kept = PutOptions.timeToLive(
                Occurrence.min(JobSummaryWriter.RETENTION, settings.keep().orElse(JobSummaryWriter.RETENTION)));
        Function<KeyValueStore, CompletableFuture<?>> write =
                store -> store.putAsync(JobAndPoolNames.onceKeyedStart(name), failed.encoded(), kept);
        return JobReads.existsAsync(client, JobAndPoolNames.onceRecord(name, runKey))
                .thenCompose(hasRun -> hasRun
                        ? CompletableFuture.completedFuture(null)
                        : JobNoteWriter.write(client, name, write, write).thenRun(() -> {}));
    }

    private CompletableFuture<?> putFirst(KeyValueStore store, String key, Occurrence own) {
        return store.atomicPutAsync(
                key, JobStartRecord.begun(own, time, Optional.empty()).encoded(), KeyValueStore.ABSENT, retention(own));
    }

    private CompletableFuture<?> replace(JobStartRecord start) {
        PutOptions retention = retention(start.occurrence());
        return JobNoteWriter.write(
                client,
                name,
                store -> store.putAsync(JobAndPoolNames.onceStart(name), start.encoded(), retention),
                store -> store.putAsync(JobAndPoolNames.onceStartNote(name), start.encoded(), retention));
    }

    private PutOptions retention(Occurrence own) {
        return JobSummaryWriter.retention(own.due(), time);
    }

    private CompletableFuture<Void> writeIfPeriodic(boolean warns, Function<Occurrence, CompletableFuture<?>> write) {
        return occurrence
                .map(own -> inOrder(warns, () -> write.apply(own)))
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Void> inOrder(boolean warns, Supplier<CompletableFuture<?>> write) {
        if (!settings.watched()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> mine = new CompletableFuture<>();
        CompletableFuture<Void> before;
        synchronized (this) {
            before = last;
            last = mine;
        }
        before.thenCompose(done -> BestEffortTimeout.apply(
                        client.backend(),
                        write,
                        failure -> settings.log()
                                .accept(
                                        warns ? System.Logger.Level.WARNING : System.Logger.Level.TRACE,
                                        "the check of the job '" + name + "' does not know this start: "
                                                + failure.getMessage())))
                .whenComplete((done, never) -> mine.complete(null));
        return mine.copy();
    }
}
