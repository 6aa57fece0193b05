package io.claviger.engine;

import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The secret key of a single request for a name. It has 128 bits, and is new for every request. Any client with the key
 * may release the grant. Therefore {@link #toString()} hides the key, and only {@link #text()} shows it.
 *
 * @param high the upper 64 bits
 * @param low the lower 64 bits
 */
public record OwnerKey(long high, long low) implements Comparable<OwnerKey> {

    /** Returns a key with the same bits as a UUID. */
    public static OwnerKey of(UUID uuid) {
        return new OwnerKey(uuid.getMostSignificantBits(), uuid.getLeastSignificantBits());
    }

    /**
     * Parses the form that {@link #text()} returns: 36 characters, in groups of 8-4-4-4-12 hexadecimal digits.
     *
     * @return the key; empty if the text has another form
     */
    public static Optional<OwnerKey> parse(String text) {
        if (text.length() != 36) {
            return Optional.empty();
        }
        try {
            OwnerKey key = of(UUID.fromString(text));
            return key.text().equalsIgnoreCase(text) ? Optional.of(key) : Optional.empty();
        } catch (IllegalArgumentException notAUuid) {
            return Optional.empty();
        }
    }

    /** Returns the key as 36 lower-case characters, in the form of a UUID. It is a secret, so never log it. */
    public String text() {
        return new UUID(high, low).toString();
    }

    // The generated equals and hashCode would be linked at their first call, which slows the start of commands.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof OwnerKey key && ((high ^ key.high) | (low ^ key.low)) == 0;
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(high) + Long.hashCode(low);
    }

    /** Keeps a {@link java.util.HashMap} fast even if a client chooses many keys with the same hash code. */
    @Override
    public int compareTo(OwnerKey other) {
        return high == other.high ? Long.compare(low, other.low) : Long.compare(high, other.high);
    }

    @Override
    public String toString() {
        return "OwnerKey[hidden]";
    }
}
