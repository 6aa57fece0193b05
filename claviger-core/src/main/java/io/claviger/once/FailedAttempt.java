package io.claviger.once;

import io.claviger.internal.text.UrlEncodedFields;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An attempt that {@code claviger run} has kept (SPEC O38). Its texts come from a record that any client of
 * the job can write. They have limited lengths, but any characters.
 *
 * <p>Internal; may change in any release.
 *
 * @param key the key of its run, truncated after 255 characters
 * @param time its end by the clock of its host, or its start if it has not reported an end
 * @param status empty if it has not reported its end; 0 for a success whose output could not be passed on, or whose work
 *     in the background was stopped
 * @param reason the lines that most likely name the cause; may be empty
 * @param isOpen whether it counts for a {@link HostWarning}, which ends at the latest when its host succeeds
 * @param runsSince the runs that have succeeded without its host since that host's last failure, while it had a warning
 */
public record FailedAttempt(
        String key,
        int number,
        String host,
        Instant time,
        OptionalInt status,
        String reason,
        Output output,
        boolean isOpen,
        int runsSince) {
    /** Begins the reason of such a success. A field of its own would be dropped when an older client rewrites the record. */
    private static final String STOPPED_WORK = "its work in the background was stopped by ";

    private static final int TIMED_OUT = 124;
    private static final int SIGNAL_BASE = 128;

    /**
     * The signals that kill jobs: HUP to TERM, and those of limits and of seccomp. Other high statuses are a program's
     * own, such as the 183 of ffmpeg. The console's {@code text.js} has the same list.
     */
    private static final Set<Integer> DEADLY_SIGNALS =
            Set.of(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 24, 25, 31);

    /** Why an attempt has no text, although it may have printed some. */
    public enum Gap {
        NOT_REQUESTED("no output is kept without --keep-output"),
        NOT_CAPTURED("the output was not captured, as at a terminal or in an unreadable file"),
        DISPLACED("the output has made room for newer attempts");

        private final String words;

        Gap(String words) {
            this.words = words;
        }

        /** Returns the explanation for people. */
        public String words() {
            return words;
        }

        private String stored() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The end of an attempt's output. */
    public record Output(String text, Optional<Gap> gap) {
        /** The limit of a text, in characters. */
        public static final int MAX_LENGTH = 4_096;

        public static final Output NONE = of("");

        /** The first line of a text that is not the whole output. As a part of the text, every reader shows it. */
        private static final String CUT = "(earlier output was cut)\n";

        /** Returns a text, or its end if it is too long. */
        public static Output of(String text) {
            return new Output(text, Optional.empty()).last(MAX_LENGTH);
        }

        /** Like {@link #of}, for a text whose beginning is missing. */
        public static Output ofEnd(String text) {
            return of(CUT + text);
        }

        public static Output missing(Gap gap) {
            return new Output("", Optional.of(gap));
        }

        /**
         * Returns at most this many characters. After the note of the cut, they begin with a whole line, unless that
         * would cost half of them.
         */
        Output last(int limit) {
            if (text.length() <= limit) {
                return this;
            }
            int length = limit - CUT.length();
            if (length <= 0) {
                return missing(Gap.DISPLACED);
            }
            int start = text.length() - length;
            int line = text.indexOf('\n', start - 1) + 1;
            if (line > 0 && line - start < length / 2) {
                start = line;
            } else if (start < text.length() && Character.isLowSurrogate(text.charAt(start))) {
                start++;
            }
            return new Output(CUT + text.substring(start), gap);
        }
    }

    /** Creates an attempt after which no run was counted. */
    public FailedAttempt(
            String key,
            int number,
            String host,
            Instant time,
            OptionalInt status,
            String reason,
            Output output,
            boolean isOpen) {
        this(key, number, host, time, status, reason, output, isOpen, 0);
    }

    /**
     * Returns an attempt of this host whose command has ended with 0, but whose work in the background was just stopped.
     *
     * @param cause what has stopped it, such as {@code --at-most}
     */
    public static FailedAttempt succeededInPart(Attempt attempt, Instant end, String cause, Output output) {
        return of(attempt, end, 0, STOPPED_WORK + cause, output);
    }

    /** Returns an attempt of this host that has just ended. */
    public static FailedAttempt of(Attempt attempt, Instant end, int status, String reason, Output output) {
        return of(attempt.run(), end, OptionalInt.of(status), reason, output);
    }

    /** Returns the last attempt of a run that has not reported its end. */
    public static FailedAttempt abandoned(JobRun run) {
        return of(run, run.started(), OptionalInt.empty(), "", Output.NONE);
    }

    /** Returns the attempt before one, if that has not reported its end. Only its successor can still name its host. */
    public static Optional<FailedAttempt> abandonedBefore(Attempt attempt) {
        return attempt.replacedRun()
                .filter(run -> run.state() == JobRun.State.RUNNING)
                .map(FailedAttempt::abandoned);
    }

    private static FailedAttempt of(JobRun run, Instant time, OptionalInt status, String reason, Output output) {
        return new FailedAttempt(
                truncated(run.key()), run.attempts(), run.host(), time, status, truncated(reason), output, true);
    }

    static String truncated(String text) {
        return JobRecordFields.truncate(text, JobRecordFields.MAX_TEXT_LENGTH);
    }

    /** Returns how the attempt has ended, in words. */
    public String ended() {
        if (status.isEmpty()) {
            return "lost its lock, or its host stopped";
        }
        int code = status.getAsInt();
        if (code == 0) {
            return hasStoppedWork() ? "succeeded in part" : "succeeded, but its output was lost";
        }
        if (code == TIMED_OUT) {
            return "reached its time limit (status " + code + ")";
        }
        return DEADLY_SIGNALS.contains(code - SIGNAL_BASE)
                ? "killed by signal " + (code - SIGNAL_BASE) + " (status " + code + ")"
                : "status " + code;
    }

    boolean hasSucceeded() {
        return status.equals(OptionalInt.of(0));
    }

    boolean hasStoppedWork() {
        return hasSucceeded() && reason.startsWith(STOPPED_WORK);
    }

    FailedAttempt withRunsSince(int runs) {
        return new FailedAttempt(key, number, host, time, status, reason, output, isOpen, runs);
    }

    FailedAttempt closed() {
        return new FailedAttempt(key, number, host, time, status, reason, output, false);
    }

    FailedAttempt withOutput(Output other) {
        return new FailedAttempt(key, number, host, time, status, reason, other, isOpen, runsSince);
    }

    FailedAttempt withReason(String other) {
        return new FailedAttempt(key, number, host, time, status, other, output, isOpen, runsSince);
    }

    /** Reads the fields whose names begin with a prefix. Throws an {@link IllegalArgumentException} if one is wrong. */
    static FailedAttempt read(UrlEncodedFields fields, String prefix) {
        Optional<String> gap = fields.optional(prefix + "gap");
        return new FailedAttempt(
                JobRecordFields.text(fields, prefix + "key"),
                // A client before 0.9.0 has this number for an extra attempt at a stopped run.
                Optional.of(Integer.parseInt(fields.text(prefix + "attempt")))
                        .filter(number -> number != JobRun.USED_UP)
                        .orElse(1),
                JobRecordFields.text(fields, prefix + "host"),
                JobRecordFields.time(fields.text(prefix + "time_ms")),
                fields.optional(prefix + "status").stream()
                        .mapToInt(Integer::parseInt)
                        .findFirst(),
                truncated(fields.optional(prefix + "reason").orElse("")),
                Stream.of(Gap.values())
                        .filter(known -> gap.equals(Optional.of(known.stored())))
                        .findFirst()
                        .map(Output::missing)
                        .orElseGet(() ->
                                Output.of(fields.optional(prefix + "output").orElse(""))),
                fields.all(prefix + "open").contains("true"),
                fields.optional(prefix + "runs_since").map(Integer::parseInt).orElse(0));
    }

    void addTo(UrlEncodedFields fields, String prefix) {
        fields.add(prefix + "key", key)
                .add(prefix + "attempt", number)
                .add(prefix + "host", host)
                .add(prefix + "time_ms", time.toEpochMilli());
        status.ifPresent(code -> fields.add(prefix + "status", code));
        if (!reason.isEmpty()) {
            fields.add(prefix + "reason", reason);
        }
        if (!output.text().isEmpty()) {
            fields.add(prefix + "output", output.text());
        }
        output.gap().ifPresent(gap -> fields.add(prefix + "gap", gap.stored()));
        if (isOpen) {
            fields.add(prefix + "open", true);
        }
        if (runsSince > 0) {
            fields.add(prefix + "runs_since", runsSince);
        }
    }
}
