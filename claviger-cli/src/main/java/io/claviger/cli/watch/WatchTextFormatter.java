package io.claviger.cli.watch;

import io.claviger.Holder;
import io.claviger.LockChange;
import io.claviger.cli.kv.KvRecordJson;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.kv.Entry;
import io.claviger.kv.RecordChange;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Describes the events of a watch for people.
 *
 * @param subject the watched name, or a prefix and {@code *}
 */
record WatchTextFormatter(String subject) {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());
    private static final int EVENT_COLUMNS = 8;
    private static final int MAX_VALUE_LENGTH = 60;

    List<String> of(LockChange change) {
        return switch (change) {
            case LockChange.Granted granted -> List.of(holder("granted", granted.name(), granted.holder()));
            case LockChange.Ended end ->
                List.of(line(
                        word(end.cause()), end.name(), who(end.holder()), "after " + LockFormatter.age(end.held())));
            case LockChange.Snapshot(var locks) -> snapshot(locks);
        };
    }

    private List<String> snapshot(Map<String, List<Holder>> locks) {
        int count = locks.values().stream().mapToInt(List::size).sum();
        List<String> lines = new ArrayList<>();
        lines.add(line("snapshot", subject, count == 0 ? "free" : LockFormatter.counted(count, "holder")));
        locks.forEach((name, holders) -> holders.forEach(holder -> lines.add(holder("held", name, holder))));
        return Collections.unmodifiableList(lines);
    }

    List<String> of(RecordChange change) {
        return switch (change) {
            case RecordChange.Put(var entry) -> List.of(entry("put", entry));
            case RecordChange.Removed removed ->
                List.of(line(removed.expired() ? "expired" : "deleted", removed.key()));
            case RecordChange.Snapshot(var entries) ->
                Stream.concat(
                                Stream.of(line("snapshot", subject, LockFormatter.counted(entries.size(), "record"))),
                                entries.stream().map(entry -> entry("record", entry)))
                        .toList();
        };
    }

    private static String word(LockChange.Cause cause) {
        return switch (cause) {
            case RELEASED, MINIMUM_TIME_ENDED -> "released";
            case HANDED_OFF -> "adopted";
            case SESSION_CLOSED -> "closed";
            case SESSION_EXPIRED, LEASE_EXPIRED -> "expired";
            case REVOKED -> "revoked";
        };
    }

    private static String holder(String event, String name, Holder holder) {
        return line(
                event,
                name,
                who(holder),
                holder.hasToken() ? "token " + holder.token().value() : "no token");
    }

    private static String who(Holder holder) {
        return holder.label().isEmpty() ? "-" : LockFormatter.process(holder.label());
    }

    private static String entry(String event, Entry entry) {
        String text = KvRecordJson.text(entry.value());
        return line(
                event,
                entry.key(),
                "version " + entry.version(),
                text == null ? "(binary)" : TerminalText.cut(text, MAX_VALUE_LENGTH));
    }

    private static String line(String event, String... details) {
        return TIME.format(Instant.now()) + "  " + TerminalText.padRight(event, EVENT_COLUMNS) + "  "
                + TerminalText.of(String.join("  ", details));
    }
}
