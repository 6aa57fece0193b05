package io.claviger.once;

import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The settings of a {@link Once}.
 *
 * @param attempts the number of attempts of all callers together
 * @param extraRun whether the caller makes an attempt regardless of the record (SPEC O23)
 * @param retriesOutages whether a call keeps trying during an outage (O21); empty if the kind of the job decides
 * @param keep how long a run with a key of the caller stays after its end (O29); empty for ever
 * @param recordsMessages whether the reason of a failure includes the message of its exception (O36)
 * @param commitsItself whether the work of the task is independent of the caller's transaction
 * @param log gets warnings, and the reason why a call does nothing
 */
record JobSettings(
        int attempts,
        Clock clock,
        boolean watched,
        boolean extraRun,
        Optional<Boolean> retriesOutages,
        Optional<Duration> keep,
        boolean recordsMessages,
        boolean commitsItself,
        BiConsumer<System.Logger.Level, String> log) {
    static JobSettings defaults() {
        return new JobSettings(
                Once.DEFAULT_ATTEMPTS,
                Clock.system(ZoneId.systemDefault()),
                true,
                false,
                Optional.empty(),
                Optional.empty(),
                false,
                false,
                (level, text) -> System.getLogger(Once.class.getName()).log(level, text));
    }

    JobSettings withAttempts(int limit) {
        return new JobSettings(
                limit, clock, watched, extraRun, retriesOutages, keep, recordsMessages, commitsItself, log);
    }

    JobSettings withClock(Clock other) {
        return new JobSettings(
                attempts, other, watched, extraRun, retriesOutages, keep, recordsMessages, commitsItself, log);
    }

    JobSettings withLog(BiConsumer<System.Logger.Level, String> other) {
        return new JobSettings(
                attempts, clock, watched, extraRun, retriesOutages, keep, recordsMessages, commitsItself, other);
    }

    JobSettings unwatched() {
        return new JobSettings(
                attempts, clock, false, extraRun, retriesOutages, keep, recordsMessages, commitsItself, log);
    }

    JobSettings asExtraRun() {
        return new JobSettings(
                attempts, clock, watched, true, retriesOutages, keep, recordsMessages, commitsItself, log);
    }

    JobSettings retryingOutages(boolean retries) {
        return new JobSettings(
                attempts, clock, watched, extraRun, Optional.of(retries), keep, recordsMessages, commitsItself, log);
    }

    JobSettings keptFor(Duration time) {
        return new JobSettings(
                attempts,
                clock,
                watched,
                extraRun,
                retriesOutages,
                Optional.of(time),
                recordsMessages,
                commitsItself,
                log);
    }

    JobSettings recordingMessages() {
        return new JobSettings(attempts, clock, watched, extraRun, retriesOutages, keep, true, commitsItself, log);
    }

    JobSettings committingItself() {
        return new JobSettings(attempts, clock, watched, extraRun, retriesOutages, keep, recordsMessages, true, log);
    }

    void warn(String text) {
        log.accept(System.Logger.Level.WARNING, text);
    }
}
