package io.claviger.once;

import io.claviger.internal.text.UrlEncodedFields;
import io.claviger.kv.Value;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The one record with the last failed attempts of a job, and its limits (SPEC O39). Immutable.
 *
 * <p>Internal; may change in any release.
 *
 * @param attempts the newest first
 * @param keep how long the record stays after its last write
 */
public record FailedAttemptsRecord(List<FailedAttempt> attempts, Duration keep) {
    /** The time to keep the record of a periodic job. */
    public static final Duration PERIODIC_KEEP = Duration.ofDays(35);

    /** The longest time to keep the record of any other job. There may be one such job for each invoice. */
    public static final Duration KEYED_KEEP = Duration.ofDays(7);

    static final int MAX_ATTEMPTS = 10;
    static final int MAX_PERIODIC_BYTES = 12 << 10;
    static final int MAX_KEYED_BYTES = 4 << 10;

    /** The warning about a host ends when so many runs have succeeded without it, because it may be retired. */
    static final int RUNS_UNTIL_LAPSE = 3;

    private static final int FORMAT = 1;

    private static final String KEEP = "keep_ms";

    /** Reads a record. Returns empty if it is damaged, or has a newer format. */
    public static Optional<FailedAttemptsRecord> of(Value value) {
        try {
            UrlEncodedFields fields = UrlEncodedFields.read(value.asBytes(), FORMAT);
            List<FailedAttempt> attempts = new ArrayList<>();
            for (int i = 0; i < MAX_ATTEMPTS && fields.optional(i + ".key").isPresent(); i++) {
                attempts.add(FailedAttempt.read(fields, i + "."));
            }
            Duration keep = Occurrence.min(JobRecordFields.nearestDuration(fields.text(KEEP)), PERIODIC_KEEP);
            return Optional.of(new FailedAttemptsRecord(List.copyOf(attempts), keep));
        } catch (IllegalArgumentException unreadable) {
            return Optional.empty();
        }
    }

    /** Returns this record with the time of its next writer. A repetition by key does not shrink that of a periodic job. */
    FailedAttemptsRecord keptFor(Duration time) {
        return isPeriodic() ? this : new FailedAttemptsRecord(attempts, time);
    }

    private boolean isPeriodic() {
        return keep.compareTo(KEYED_KEEP) > 0;
    }

    /** Adds the newest attempt, and makes room for it. */
    public FailedAttemptsRecord with(FailedAttempt newest) {
        if (newest.status().isEmpty() && attempts.stream().anyMatch(kept -> isEndOf(kept, newest))) {
            return this;
        }
        Instant oldest = newest.time().minus(keep);
        List<FailedAttempt> next =
                new ArrayList<>(newest.hasSucceeded() ? afterSuccessOn(newest.host()).attempts : attempts);
        next.removeIf(old -> old.time().isBefore(oldest));
        next.replaceAll(old -> old.host().equals(newest.host()) ? old.withRunsSince(0) : old);
        next.add(0, newest);
        if (next.size() > MAX_ATTEMPTS) {
            displaceOne(next);
        }
        return fitted(next);
    }

    /** Several hosts can find the same abandoned attempt, and its own host may have kept it although its run was not written. */
    private static boolean isEndOf(FailedAttempt kept, FailedAttempt abandoned) {
        return kept.key().equals(abandoned.key())
                && kept.number() == abandoned.number()
                && kept.host().equals(abandoned.host())
                && !kept.time().isBefore(abandoned.time());
    }

    /** Removes the oldest attempt of the host that has most, so that one host cannot displace the others. */
    private static void displaceOne(List<FailedAttempt> attempts) {
        Map<String, Long> counts =
                attempts.stream().collect(Collectors.groupingBy(FailedAttempt::host, Collectors.counting()));
        long most = counts.values().stream().reduce(0L, Math::max);
        int last = attempts.size() - 1;
        while (counts.getOrDefault(attempts.get(last).host(), 0L) < most) {
            last--;
        }
        attempts.remove(last);
    }

    /** Gives the newest text up to half of the record. Then older texts go, then older attempts, and last the reason. */
    private FailedAttemptsRecord fitted(List<FailedAttempt> all) {
        int maxBytes = isPeriodic() ? MAX_PERIODIC_BYTES : MAX_KEYED_BYTES;
        // The encoding can make one character nine bytes long.
        while (URLEncoder.encode(all.get(0).output().text(), StandardCharsets.UTF_8)
                        .length()
                > maxBytes / 2) {
            all.set(0, shortened(all.get(0)));
        }
        for (int i = all.size() - 1; i > 0 && encode(all).length() > maxBytes; i--) {
            if (!all.get(i).output().text().isEmpty()) {
                all.set(i, all.get(i).withOutput(FailedAttempt.Output.missing(FailedAttempt.Gap.DISPLACED)));
            }
        }
        while (all.size() > 1 && encode(all).length() > maxBytes) {
            displaceOne(all);
        }
        while (encode(all).length() > maxBytes && !shortened(all.get(0)).equals(all.get(0))) {
            all.set(0, shortened(all.get(0)));
        }
        return new FailedAttemptsRecord(List.copyOf(all), keep);
    }

    private static FailedAttempt shortened(FailedAttempt attempt) {
        int text = attempt.output().text().length();
        int reason = attempt.reason().length();
        return text > 0
                ? attempt.withOutput(attempt.output().last(text * 7 / 8))
                : attempt.withReason(reason < 2 ? "" : JobRecordFields.truncate(attempt.reason(), reason / 2));
    }

    /**
     * Notes a success. It ends the warning about its own host, and brings those about other hosts closer to their end.
     * All attempts stay.
     *
     * @param isPeriodic whether the key comes from a period or a schedule
     */
    FailedAttemptsRecord afterSuccess(String host, String key, boolean isPeriodic) {
        FailedAttemptsRecord own = afterSuccessOn(host);
        List<FailedAttempt> next = new ArrayList<>(own.attempts);
        next.replaceAll(old -> old.isOpen() ? own.afterSuccessElsewhere(old, key, isPeriodic || isPeriodic()) : old);
        return next.equals(own.attempts) ? own : fitted(next);
    }

    private FailedAttempt afterSuccessElsewhere(FailedAttempt attempt, String key, boolean isPeriodic) {
        List<FailedAttempt> open = attempts.stream()
                .filter(other -> other.isOpen() && other.host().equals(attempt.host()))
                .toList();
        if (!HostWarning.followsFrom(open)) {
            return attempt;
        }
        long ofThisRun = open.stream().filter(other -> other.key().equals(key)).count();
        if (ofThisRun > 0) {
            // A key may be the last one for months, and its hosts may be pods that no longer exist.
            return !isPeriodic && ofThisRun == open.size() ? attempt.closed() : attempt;
        }
        int before = open.get(0).runsSince();
        return before >= RUNS_UNTIL_LAPSE - 1 ? attempt.closed() : attempt.withRunsSince(before + 1);
    }

    /** Closes the attempts of a host. */
    FailedAttemptsRecord afterSuccessOn(String host) {
        return new FailedAttemptsRecord(
                attempts.stream()
                        .map(old -> old.host().equals(host) ? old.closed() : old)
                        .toList(),
                keep);
    }

    /** Returns the part that a check needs. A server evaluates many jobs at a time. */
    FailedAttemptsRecord withoutOutput() {
        return new FailedAttemptsRecord(
                attempts.stream()
                        .map(attempt -> attempt.withOutput(FailedAttempt.Output.NONE))
                        .toList(),
                keep);
    }

    FailedAttemptsRecord without(Predicate<FailedAttempt> isForgotten) {
        return new FailedAttemptsRecord(
                attempts.stream().filter(isForgotten.negate()).toList(), keep);
    }

    /** Returns the value as it is stored. */
    public Value encoded() {
        return Value.text(encode(attempts));
    }

    private String encode(List<FailedAttempt> all) {
        UrlEncodedFields fields = UrlEncodedFields.ofFormat(FORMAT).add(KEEP, keep.toMillis());
        for (int i = 0; i < all.size(); i++) {
            all.get(i).addTo(fields, i + ".");
        }
        return fields.encoded();
    }
}
