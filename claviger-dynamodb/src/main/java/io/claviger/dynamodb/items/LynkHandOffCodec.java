package io.claviger.dynamodb.items;

import io.claviger.LockOptions;
import io.claviger.LockOptions.Renewal;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the text by which lynk hands a lock off. The format is exactly lynk's, including its spelling of
 * {@value #TECHNIQUE}. The text has the name and the version, but not the table, the lease or the token. For a lock
 * without automatic renewal it has one more key, which lynk ignores.
 */
public final class LynkHandOffCodec {
    static final String LOCK = "Lock.1";
    static final String TECHNIQUE = "VersionLeaseTechinque.1";

    private static final String EXTRA = "claviger";

    private LynkHandOffCodec() {}

    public static String write(String name, String version, LockOptions options) {
        String technique = "{\"__version\": " + quoted(TECHNIQUE) + ", \"versions\": {" + quoted(name) + ": "
                + quoted(version) + "}}";
        return "{\"__version\": " + quoted(LOCK) + ", \"name\": " + quoted(name) + ", \"technique\": "
                + quoted(technique) + extra(options) + "}";
    }

    private static String extra(LockOptions options) {
        if (options.renewal() == Renewal.AUTOMATIC) {
            return "";
        }
        String lease = options.lease()
                .map(length -> ", \"lease\": "
                        + SecondsConverter.ofNanos(length.toNanos()).toPlainString())
                .orElse("");
        return ", " + quoted(EXTRA) + ": {\"renewal\": \"manual\"" + lease + "}";
    }

    /** Writes a JSON string in ASCII, as Python does. */
    private static String quoted(String text) {
        StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            int escape = "\"\\\b\f\n\r\t".indexOf(c);
            if (escape >= 0) {
                quoted.append('\\').append("\"\\bfnrt".charAt(escape));
            } else if (c < ' ' || c > '~') {
                quoted.append(String.format("\\u%04x", (int) c));
            } else {
                quoted.append(c);
            }
        }
        return quoted.append('"').toString();
    }

    /**
     * Reads a hand-off text of lynk or Claviger. Any form of the same JSON is accepted.
     *
     * @throws IllegalArgumentException if the text is malformed; the message gives the reason
     */
    public static LockItemLayout.ParsedHandOff read(String text) {
        DynamoItem lock = object(text, "it is no JSON object");
        requireVersion(lock, LOCK);
        String name = lock.text("name");
        String inner = lock.text("technique");
        if (name == null || inner == null) {
            throw invalidText("it needs both 'name' and 'technique', as strings");
        }
        DynamoItem technique = object(inner, "its 'technique' is no JSON object written as a string");
        requireVersion(technique, TECHNIQUE);
        DynamoItem versions = technique.map("versions");
        String version = versions == null ? null : versions.text(name);
        if (version == null) {
            throw invalidText("it has no version of the lock '" + name + "'");
        }
        if (!isVersion(version)) {
            throw invalidText("the version of '" + name + "' is no UUID");
        }
        return new LockItemLayout.ParsedHandOff(name, version, options(lock.map(EXTRA)));
    }

    private static LockOptions options(@Nullable DynamoItem extra) {
        if (extra == null || !extra.text("renewal", "").equals("manual")) {
            return LockOptions.DEFAULT;
        }
        Optional<Duration> lease = Optional.ofNullable(extra.number("lease"))
                .map(seconds -> Duration.ofNanos(SecondsConverter.toNanos(seconds)));
        lease.ifPresent(DynamoLockClaim::checkLease);
        return new LockOptions(lease, Renewal.MANUAL, Optional.empty(), Optional.empty(), Optional.empty());
    }

    private static boolean isVersion(String version) {
        try {
            return UUID.fromString(version).toString().equalsIgnoreCase(version);
        } catch (IllegalArgumentException other) {
            return false;
        }
    }

    private static void requireVersion(DynamoItem object, String expected) {
        String found = object.text("__version");
        if (!expected.equals(found)) {
            throw invalidText(
                    found == null
                            ? "its '__version' is missing; " + expected + " is known"
                            : "its '__version' is " + found + ", but " + expected + " is known");
        }
    }

    private static DynamoItem object(String text, String otherwise) {
        try {
            if (ItemJsonCodec.read(text).value() instanceof DynamoItem object) {
                return object;
            }
        } catch (IllegalArgumentException malformed) {
            throw invalidText(otherwise + ": " + malformed.getMessage());
        }
        throw invalidText(otherwise);
    }

    private static IllegalArgumentException invalidText(String why) {
        return new IllegalArgumentException("this is no text of a handed-off lease in the layout lynk: " + why);
    }
}
