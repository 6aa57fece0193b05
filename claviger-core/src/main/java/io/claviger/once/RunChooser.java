package io.claviger.once;

import io.claviger.LockClient;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import java.time.Instant;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Chooses the run that a start of a periodic job belongs to, under the job's lock. That is the run with the start's own
 * key, with four exceptions.
 *
 * <p><b>Hosts with different settings share a run</b> (SPEC O9). They compute different keys, so the later start takes the
 * key of the earlier run. It then finds its success, or shares its attempts and its receipt. The job's summary shows the
 * candidates, and {@link Occurrence#isCoveredBy} decides.
 *
 * <p>That leaves one case open. A host with {@code day} has run at 01:00, and another one starts at 03:00 by its schedule.
 * This looks exactly like a deliberate change from the period to the schedule, which must skip no run. So the job runs, and
 * the second host announces its next time in the record of the start. If a period's run comes before that time again, both
 * settings are in use, and the run is shared from then on.
 *
 * <p><b>An extra run leaves the scheduler its run</b> (O23), so in a period that has none yet, it belongs to the previous
 * one. If the newest run is of a host with other settings, it repeats that.
 *
 * <p><b>A start may first make up a missed run</b> (O49). It never goes behind the newest run, or across a change of the
 * schedule. So the runs keep their order, however many hosts catch up.
 *
 * <p><b>A start by cron is due</b> (O52), so an earlier start of the same cron is no reason to skip it. If it fits no time
 * of its schedule, and this host has finished the latest one, it gets a run of its own. If another host has, the start fails,
 * because a second run may then be as wrong as none.
 */
final class RunChooser {
    /** A run, and its stored record. */
    record Choice(String key, Optional<Occurrence> occurrence, Optional<Entry> stored) {
        boolean hasSucceeded() {
            return stored.flatMap(JobRun::of)
                    .filter(run -> run.state() == JobRun.State.SUCCEEDED)
                    .isPresent();
        }

        /** A record that cannot be read has none. */
        boolean hasAttemptLeft(int limit) {
            return stored.isEmpty()
                    || stored.flatMap(JobRun::of)
                            .filter(run ->
                                    run.state() != JobRun.State.SUCCEEDED && !run.stopped() && run.attempts() < limit)
                            .isPresent();
        }
    }

    private final LockClient client;
    private final KeyValueStore guarded;
    private final String name;
    private final Occurrence own;
    private final JobSettings settings;
    private final StartFacts facts;
    private final Function<String, CompletableFuture<Optional<Entry>>> readRun;
    private final Instant now;
    private final JobStatusEvaluator summarized;

    /** @param readRun reads the record of the run with a key */
    RunChooser(
            LockClient client,
            KeyValueStore guarded,
            String name,
            Occurrence own,
            JobSettings settings,
            StartFacts facts,
            Function<String, CompletableFuture<Optional<Entry>>> readRun) {
        this.client = client;
        this.guarded = guarded;
        this.name = name;
        this.own = own;
        this.settings = settings;
        this.facts = facts;
        this.readRun = readRun;
        this.now = settings.clock().instant();
        this.summarized = new JobStatusEvaluator(name, now, false);
    }

    /**
     * Returns the run. The future fails with an {@link AmbiguousExtraRunException} or a
     * {@link StartFacts.OffScheduleException}, or if the record of a run cannot be read.
     *
     * @param summary the read of the summary. If it fails, the start keeps its own key (O12)
     */
    CompletableFuture<Choice> choose(CompletableFuture<Optional<Entry>> summary) {
        return read(own)
                .thenCombine(summary.exceptionally(unknown -> Optional.empty()), (mine, stored) -> {
                    stored.ifPresent(summarized::add);
                    return mine;
                })
                .thenCompose(mine -> mine.hasSucceeded()
                        ? CompletableFuture.completedFuture(mine)
                        : missedOr(
                                mine,
                                facts.earlier().stream().filter(this::isOpen).iterator()))
                .thenCompose(found -> facts.offSchedule()
                        .map(start -> offScheduleOr(found, start))
                        .orElseGet(() -> CompletableFuture.completedFuture(found)))
                .thenCompose(found -> settings.extraRun() && found.stored().isEmpty()
                        ? earlierRunOr(found)
                        : CompletableFuture.completedFuture(found));
    }

    /** Returns whether an occurrence follows the newest run, or is that run and has not succeeded. */
    private boolean isOpen(Occurrence earlier) {
        Optional<Occurrence> newest =
                summarized.newest().flatMap(JobRunRecord::occurrence).filter(its -> !own.competesWith(its));
        if (newest.isEmpty()) {
            return false;
        }
        Occurrence its = newest.get();
        if (own.contradicts(its)) {
            return earlier.followsRunOf(its);
        }
        boolean hasSucceeded = summarized.newest().orElseThrow().run().state() == JobRun.State.SUCCEEDED;
        return !earlier.start().isBefore(hasSucceeded ? its.next() : its.start());
    }

    private CompletableFuture<Choice> offScheduleOr(Choice found, StartFacts.OffSchedule start) {
        Optional<JobRun> finished = found.stored()
                .flatMap(JobRun::of)
                .filter(run -> !found.hasAttemptLeft(settings.attempts())
                        && run.started().isBefore(start.earliest()));
        if (finished.isEmpty()) {
            return CompletableFuture.completedFuture(found);
        }
        return read(start.own()).thenApply(extra -> {
            if (extra.stored().isEmpty() && !facts.isOfSameCron(finished.get())) {
                throw new StartFacts.OffScheduleException(finished.get());
            }
            return extra;
        });
    }

    private CompletableFuture<Choice> missedOr(Choice mine, Iterator<Occurrence> open) {
        if (!open.hasNext()) {
            return sharedOr(mine);
        }
        return read(open.next())
                .thenCompose(missed -> missed.hasAttemptLeft(settings.attempts())
                        ? CompletableFuture.completedFuture(missed)
                        : missedOr(mine, open));
    }

    private CompletableFuture<Choice> sharedOr(Choice mine) {
        boolean announces = settings.watched()
                && !settings.extraRun()
                && own.hasCronSchedule()
                && candidates().flatMap(run -> run.occurrence().stream()).anyMatch(own::differsHarmlesslyFrom);
        if (!announces) {
            return sharedOr(mine, Optional.empty());
        }
        return BestEffortTimeout.read(client.backend(), () -> guarded.getAsync(JobAndPoolNames.onceStart(name)))
                .handle((record, unknown) -> unknown == null
                        ? record.flatMap(entry -> JobStartRecord.of(entry.value()))
                        : Optional.<JobStartRecord>empty())
                .thenCompose(start -> sharedOr(mine, start)
                        .thenCompose(found -> announce(start, found).thenApply(written -> found)));
    }

    /** The summary has no results, and it still names a run that was forgotten. So the record of the run decides. */
    private CompletableFuture<Choice> sharedOr(Choice mine, Optional<JobStartRecord> start) {
        return candidates()
                .filter(run -> run.covers(own, now)
                        || start.filter(last -> comesBefore(run, last)).isPresent())
                .filter(run ->
                        run.occurrence().filter(own::hasScheduleOf).isEmpty() || !facts.isPreviousStart(run.run()))
                .findFirst()
                .flatMap(JobRunRecord::occurrence)
                .map(other -> read(other.withRetention(own.retention()))
                        .thenApply(its -> its.hasSucceeded()
                                        || (its.stored().isPresent()
                                                && mine.stored().isEmpty())
                                ? its
                                : mine))
                .orElseGet(() -> CompletableFuture.completedFuture(mine));
    }

    /** A run from a clock that is far ahead would cover every start until then. */
    private Stream<JobRunRecord> candidates() {
        return Stream.concat(summarized.lastSuccess().stream(), summarized.newest().stream())
                .filter(run -> run.run().started().isBefore(now.plus(JobRunRecord.MAX_CLOCK_DIFFERENCE)));
    }

    /** Returns whether the run of the current period has begun since this very time was announced. */
    private boolean comesBefore(JobRunRecord run, JobStartRecord start) {
        if (run.occurrence()
                        .filter(other -> !other.isScheduled() && own.start().isBefore(other.next()))
                        .isEmpty()
                || !own.hasScheduleOf(start.occurrence())) {
            return false;
        }
        // Another host with this schedule may have come first, and has announced the time after this one.
        return start.occurrence().key().equals(own.key())
                ? start.shared()
                : start.occurrence().next().equals(own.start())
                        && start.time().isBefore(run.run().started());
    }

    /** This also tells the check when the next run is due at the latest. The failure of a broken host must stay. */
    private CompletableFuture<Void> announce(Optional<JobStartRecord> last, Choice found) {
        if (last.filter(start -> start.error().isPresent()
                        && now.isBefore(start.occurrence().due()))
                .isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        JobStartRecord start = JobStartRecord.declaration(own, now, !found.key().equals(own.key()));
        return BestEffortTimeout.apply(
                client.backend(),
                () -> guarded.putAsync(
                        JobAndPoolNames.onceStart(name), start.encoded(), JobSummaryWriter.retention(own.due(), now)),
                failure -> settings.warn(
                        "the schedule of the job '" + name + "' was not recorded: " + failure.getMessage()));
    }

    /** If the scheduler has other settings, a new run of this caller could count as its next one. */
    private CompletableFuture<Choice> earlierRunOr(Choice mine) {
        return summarized
                .newest()
                .flatMap(JobRunRecord::occurrence)
                .filter(other -> own.differsHarmlesslyFrom(other) && (own.isScheduled() || other.isScheduled()))
                .map(other -> read(other.withRetention(own.retention())))
                .orElseGet(() -> previousPeriodOr(mine));
    }

    /** Only a job that has never run has no earlier period to repeat or to make up. */
    private CompletableFuture<Choice> previousPeriodOr(Choice mine) {
        return own.previousPeriod()
                .map(period -> read(period).thenApply(previous -> {
                    if (previous.hasSucceeded()) {
                        throw new AmbiguousExtraRunException(name, previous.key(), own.key());
                    }
                    if (previous.stored().isEmpty() && summarized.newest().isEmpty()) {
                        return mine;
                    }
                    settings.log()
                            .accept(
                                    System.Logger.Level.INFO,
                                    "this extra run repeats " + Once.describe(name, previous.key()));
                    return previous;
                }))
                .orElseGet(() -> CompletableFuture.completedFuture(mine));
    }

    private CompletableFuture<Choice> read(Occurrence occurrence) {
        return readRun.apply(occurrence.key())
                .thenApply(stored -> new Choice(occurrence.key(), Optional.of(occurrence), stored));
    }
}
