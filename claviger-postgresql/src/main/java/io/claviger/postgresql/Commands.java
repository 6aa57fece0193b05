package io.claviger.postgresql;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.RecordWriteGuard;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.Rejection;
import io.claviger.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * Translates commands into values of the schema's type {@code command}, and values of its type {@code reply} into events. Users' text is
 * written in hexadecimal, and the whole array is one bound parameter.
 */
final class Commands {
    /** The key of a reply that concerns no claim. */
    static final OwnerKey NO_KEY = new OwnerKey(0, 0);

    /** The fields of the type {@code command}, in order. */
    private enum Field {
        SEQ,
        OP,
        KEY,
        NAME,
        PERMITS,
        CAPACITY,
        WAIT,
        LEASE,
        AUTOMATIC,
        MINIMUM,
        ACTOR,
        UNUSED,
        TICKET,
        RECORD,
        VALUE,
        EXPECTED,
        TOKEN
    }

    private static final List<Field> FIELDS = List.of(Field.values());

    /**
     * The answer to a command, or a notification.
     *
     * @param sequence 0 for a notification
     * @param number a token, a version or the length of a lease
     */
    record Reply(long sequence, String answer, OwnerKey key, long number) {
        Event toEvent() {
            return switch (answer) {
                case "granted" -> new Event.Granted(0, key, "", 1, number, 0);
                case "queued" -> new Event.Queued(0, key, "");
                case "not_granted" -> new Event.NotGranted(0, key, "");
                case "withdrawn" -> new Event.Withdrawn(0, key);
                case "released" -> new Event.Released(0, key, "", 0);
                case "renewed" -> new Event.Renewed(0, key, 0, number);
                case "handed_off" -> new Event.HandedOff(0, key);
                case "not_held", "lost" -> new Event.NotHeld(0, key);
                case "put" -> new Event.RecordPut(0, number);
                case "deleted" -> new Event.RecordDeleted(0, number);
                case "version_mismatch" -> new Event.VersionMismatch(0, number);
                default -> new Event.Rejected(0, Rejection.valueOf(answer));
            };
        }
    }

    private final Map<Field, Object> fields = new EnumMap<>(Field.class);

    private Commands() {}

    /** Reads replies such as {@code (7,granted,KEY,12) (,lost,KEY,)}. */
    static List<Reply> replies(String text) {
        List<Reply> replies = new ArrayList<>();
        for (String row : text.isEmpty() ? new String[0] : text.split(" ", -1)) {
            String[] field = row.substring(1, row.length() - 1).split(",", -1);
            replies.add(new Reply(
                    number(field[0]), field[1], OwnerKey.parse(field[2]).orElse(NO_KEY), number(field[3])));
        }
        return replies;
    }

    private static long number(String text) {
        return text.isEmpty() ? 0 : Long.parseLong(text);
    }

    static String keys(Collection<OwnerKey> keys) {
        StringJoiner array = new StringJoiner(",", "{", "}");
        keys.forEach(key -> array.add(key.text()));
        return array.toString();
    }

    /** Returns about how many bytes of users' data a command has. */
    static int size(Command command) {
        if (command instanceof Command.PutRecord put) {
            return put.value().length();
        }
        return command instanceof Command.Acquire acquire ? acquire.name().length() : 0;
    }

    static String array(List<Request.Apply> commands) {
        StringJoiner array = new StringJoiner(",", "{", "}");
        for (Request.Apply apply : commands) {
            Map<Field, Object> fields = of(apply.command()).with(Field.SEQ, apply.sequence()).fields;
            StringJoiner row = new StringJoiner(",", "\"(", ")\"");
            FIELDS.forEach(field -> row.add(fields.getOrDefault(field, "").toString()));
            array.add(row.toString());
        }
        return array.toString();
    }

    private static Commands of(Command command) {
        if (command instanceof Command.Acquire acquire) {
            return claim("acquire", acquire.key())
                    .text(Field.NAME, acquire.name())
                    .with(Field.PERMITS, acquire.permits())
                    .with(Field.CAPACITY, acquire.capacity())
                    .with(Field.WAIT, acquire.waiting() == Command.Waiting.QUEUE)
                    .nanos(Field.MINIMUM, acquire.minimumNanos())
                    .holding(acquire.leaseNanos(), acquire.renewing(), acquire.actor());
        } else if (command instanceof Command.Release release) {
            return claim("release", release.key()).with(Field.UNUSED, release.unused());
        } else if (command instanceof Command.Withdraw withdraw) {
            return claim("withdraw", withdraw.key());
        } else if (command instanceof Command.Renew renew) {
            return claim("renew", renew.key()).nanos(Field.LEASE, renew.leaseNanos());
        } else if (command instanceof Command.HandOff handOff) {
            return claim("hand_off", handOff.key())
                    .with(Field.TICKET, handOff.ticket().text())
                    .with(Field.LEASE, handOff.parkNanos());
        } else if (command instanceof Command.Adopt adopt) {
            return claim("adopt", adopt.key())
                    .with(Field.TICKET, adopt.ticket().text())
                    .holding(adopt.leaseNanos(), adopt.renewing(), adopt.actor());
        } else if (command instanceof Command.PutRecord put) {
            return write("put", put.key(), put.expected(), put.guard())
                    .bytes(Field.VALUE, put.value().toArray())
                    .nanos(Field.LEASE, put.ttlNanos());
        }
        Command.DeleteRecord delete = (Command.DeleteRecord) command;
        return write("delete", delete.key(), delete.expected(), delete.guard());
    }

    private static Commands claim(String op, OwnerKey key) {
        return new Commands().with(Field.OP, op).with(Field.KEY, key.text());
    }

    private static Commands write(String op, String key, long expected, Optional<RecordWriteGuard> guard) {
        Commands row = new Commands().with(Field.OP, op).text(Field.RECORD, key);
        guard.ifPresent(grant -> row.text(Field.NAME, grant.name()).with(Field.TOKEN, grant.token()));
        return expected == Command.ANY_VERSION ? row : row.with(Field.EXPECTED, expected);
    }

    private Commands holding(long leaseNanos, Command.Renewing renewing, String actor) {
        return nanos(Field.LEASE, leaseNanos)
                .with(Field.AUTOMATIC, renewing == Command.Renewing.BY_SESSION)
                .text(Field.ACTOR, actor);
    }

    private Commands nanos(Field field, long nanos) {
        return nanos == 0 ? this : with(field, nanos);
    }

    private Commands text(Field field, String text) {
        return bytes(field, text.getBytes(StandardCharsets.UTF_8));
    }

    /** The array and the row each remove half of the backslashes. */
    private Commands bytes(Field field, byte[] bytes) {
        return with(field, "\\\\\\\\x" + HexFormat.of().formatHex(bytes));
    }

    private Commands with(Field field, Object value) {
        fields.put(field, value);
        return this;
    }
}
