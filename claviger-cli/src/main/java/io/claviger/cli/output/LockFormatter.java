package io.claviger.cli.output;

import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import io.claviger.client.RemoteAdmin.Report;
import io.claviger.client.RemoteAdmin.Wait;
import io.claviger.engine.LimitShares;
import io.claviger.wire.DetachedSessionMarker;
import io.claviger.wire.ProtocolTexts.IdentifiedLabel;
import io.claviger.wire.ProtocolTexts.ProcessLabel;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Describes locks, holders and times in the words of the command line. Names and labels come from clients, so each text
 * that contains one is made printable here.
 */
public final class LockFormatter {
    private static final long KIB = 1_024;

    private static final String REVOKED = " (revoked)";

    /** The program and host of each label. A listing may have millions of locks, but most share their labels. */
    private static final Map<String, String> SHORT_FORMS = new ConcurrentHashMap<>();

    private static final int MAX_SHORT_FORMS = 10_000;

    private LockFormatter() {}

    public static boolean isReaderWriter(Lock lock) {
        return lock.capacity() == Lock.READER_WRITER_CAPACITY;
    }

    public static String kind(Lock lock) {
        if (isReaderWriter(lock)) {
            return "reader-writer lock";
        }
        Optional<LimitUsage> limit = LimitUsage.of(lock);
        if (limit.isPresent()) {
            return "lock with a limit: " + limit.get().describe();
        }
        return lock.capacity() == 1
                ? "lock"
                : "semaphore: " + number(lock.capacity() - lock.available()) + " of "
                        + counted(lock.capacity(), "permit") + " held";
    }

    /**
     * Describes how many items of a pool are taken.
     *
     * @param queue the semaphore of the pool, if it is in use
     */
    public static String pool(String name, int taken, Optional<Report> queue) {
        return TerminalText.of(name) + " is a pool: "
                + queue.map(report ->
                                number(taken) + " of " + counted(report.lock().capacity(), "item"))
                        .orElse(counted(taken, "item"))
                + " taken";
    }

    /** Returns the remark on a holder that is revoked or has ended; empty for any other. */
    public static String mark(Claim holder) {
        return holder.revoked() ? REVOKED : holder.kept() ? " (ended, --at-least)" : "";
    }

    /** Returns the program and host of the holder. If there are several holders, returns their number. */
    public static String holders(Lock lock) {
        List<Claim> holders = lock.holders();
        if (holders.isEmpty()) {
            return "";
        }
        int held = lock.capacity() - lock.available();
        Optional<String> limit = LimitUsage.of(lock).map(LimitUsage::describe);
        if (holders.size() > 1) {
            return (isReaderWriter(lock)
                            ? counted(held, "reader")
                            : limit.orElse(number(held) + " of " + counted(lock.capacity(), "permit")))
                    + (holders.stream().anyMatch(Claim::revoked) ? REVOKED : "");
        }
        Claim only = holders.get(0);
        String share = isReaderWriter(lock)
                ? isWriter(only) ? " (writer)" : " (reader)"
                : lock.capacity() == 1
                        ? ""
                        : " (" + limit.orElse(number(held) + " of " + number(lock.capacity())) + ")";
        return (only.parked() ? process(only) : shortForm(only.label()))
                + (only.kept() ? " (ended, --at-least)" : "")
                + share
                + timeLeft(only)
                + (only.revoked() ? REVOKED : "");
    }

    /** Returns the rest of the lease of a lock without a process. Other holders renew their leases all the time. */
    public static Optional<Duration> detachedLeaseLeft(Claim holder) {
        return holder.leaseLeft().filter(left -> !holder.kept() && DetachedSessionMarker.isMarked(holder.session()));
    }

    /** Returns the remark on a lock without a process; empty for any other. */
    public static String timeLeft(Claim holder) {
        return detachedLeaseLeft(holder)
                .map(left -> " (" + age(left) + " left)")
                .orElse("");
    }

    private static String shortForm(String label) {
        String known = SHORT_FORMS.get(label);
        if (known == null) {
            known = describe(label, false);
            if (SHORT_FORMS.size() >= MAX_SHORT_FORMS) {
                SHORT_FORMS.clear();
            }
            SHORT_FORMS.put(label, known);
        }
        return known;
    }

    /** Returns a sentence about the holders that the server has cut from its list; empty if the list is complete. */
    public static Optional<String> unlisted(Lock lock) {
        if (lock.unlistedPermits() == 0) {
            return Optional.empty();
        }
        String others = LimitUsage.of(lock).isPresent()
                ? ""
                : " Others hold " + counted(lock.unlistedPermits(), "more permit") + ".";
        return Optional.of("The server lists only the oldest "
                + counted(lock.holders().size(), "holder") + " of " + quoted(lock.name()) + "." + others);
    }

    private static boolean isWriter(Claim claim) {
        return claim.permits() == Lock.READER_WRITER_CAPACITY;
    }

    /** Describes a holder or waiter by its program, host and process id, its actor, and its share of the lock. */
    public static String who(Lock lock, Claim claim) {
        return process(claim)
                + claim.actor().map(actor -> " for " + quoted(actor)).orElse("")
                + share(lock, claim);
    }

    private static String share(Lock lock, Claim claim) {
        if (isReaderWriter(lock)) {
            return isWriter(claim) ? " as writer" : " as reader";
        }
        OptionalInt limit = LimitShares.limit(claim.permits(), lock.capacity());
        if (limit.isPresent()) {
            return " with limit " + number(limit.getAsInt());
        }
        return lock.capacity() == 1 ? "" : " with " + counted(claim.permits(), "permit");
    }

    /** Describes a holder or waiter by its program, host and process id. */
    public static String process(Claim claim) {
        return claim.parked() ? "a client that has not adopted it yet" : process(claim.label());
    }

    /** Returns the program, host and process id in a label. */
    public static String process(String label) {
        return describe(label, true);
    }

    private static String describe(String label, boolean withPid) {
        Optional<IdentifiedLabel> identified = IdentifiedLabel.parse(label);
        Optional<ProcessLabel> parsed =
                ProcessLabel.parse(identified.map(IdentifiedLabel::own).orElse(label));
        if (parsed.isEmpty()) {
            return label.isEmpty() ? "a client without a name" : TerminalText.of(label);
        }
        ProcessLabel process = parsed.get();
        String identity = identified.map(parts -> parts.identity() + ": ").orElse("");
        return TerminalText.of(identity + process.program() + " on " + process.host())
                + (withPid ? " (pid " + process.pid() + ")" : "");
    }

    /** Describes a holder that has ended before its minimum time. */
    public static String kept(Claim claim, String lock) {
        return process(claim.label()) + " has ended, but keeps " + TerminalText.of(lock) + " for another "
                + claim.leaseLeft().map(LockFormatter::age).orElse("moment") + " (--at-least)";
    }

    /** Returns a sentence about a suspected deadlock: a cycle of waiters that wait for each other. */
    public static Optional<String> deadlock(Report report) {
        if (report.suspectedCycle().isEmpty()) {
            return Optional.empty();
        }
        Wait first = report.suspectedCycle().get(0);
        if (report.suspectedCycle().size() == 1
                && first.name().equals(report.lock().name())) {
            return Optional.of(process(first.who()) + " holds " + quoted(first.name())
                    + " and also waits for it. That is normal for a program with several threads,"
                    + " but a deadlock if one thread does both.");
        }
        return Optional.of("This looks like a deadlock: "
                + report.suspectedCycle().stream()
                        .map(wait -> process(wait.who()) + " waits for " + quoted(wait.name()))
                        .collect(Collectors.joining("; "))
                + ".");
    }

    /**
     * Formats a length of time in its two largest units: {@code 42s}, {@code 3m 12s}, {@code 2h 05m}, {@code 3d 04h}.
     */
    public static String age(Duration age) {
        long seconds = Math.max(0, age.toSeconds());
        if (seconds < 60) {
            return seconds + "s";
        }
        if (seconds < 3_600) {
            return seconds / 60 + "m " + twoDigits(seconds % 60) + "s";
        }
        if (seconds < 86_400) {
            return seconds / 3_600 + "h " + twoDigits(seconds / 60 % 60) + "m";
        }
        return seconds / 86_400 + "d " + twoDigits(seconds / 3_600 % 24) + "h";
    }

    /** A formatter would take longer than all other work for the row of a listing. */
    private static String twoDigits(long number) {
        return number < 10 ? "0" + number : Long.toString(number);
    }

    /** Formats a number with its noun: {@code 1 reader}, {@code 12,000 readers}. */
    public static String counted(long number, String thing) {
        return number(number) + " " + thing + (number == 1 ? "" : "s");
    }

    public static String number(long number) {
        return number >= 0 && number < 1_000 ? Long.toString(number) : String.format(Locale.ROOT, "%,d", number);
    }

    public static String mebibytes(long bytes) {
        return number(bytes / KIB / KIB) + " MiB";
    }

    public static String quoted(String name) {
        return "'" + TerminalText.of(name) + "'";
    }
}
