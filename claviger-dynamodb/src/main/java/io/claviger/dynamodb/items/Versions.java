package io.claviger.dynamodb.items;

import java.util.UUID;

/**
 * Stores facts about a grant in its version, because lynk's items have no attributes for them. Other clients only
 * compare versions.
 *
 * <p>A plain version is a random UUID (version 4), and contains no facts. A version with facts is a UUID of version 8.
 * Its first 64 bits are: the end of the lease (48), the number 8 (4), the mark of a token allocation (1), random bits (11).
 */
public final class Versions {
    private static final int END_SHIFT = 16;
    private static final long UUID_VERSION = 0xF000;
    private static final long HAS_FACTS = 0x8000;
    private static final long DRAWS_TOKEN = 0x0800;
    private static final long RANDOM = 0x07FF;

    private Versions() {}

    /** Marks a version as the first one of a grant whose client allocates a token next. */
    public static String drawingToken(String version) {
        return withFacts(version, facts(version) | DRAWS_TOKEN);
    }

    /** Returns whether a version has the mark of {@link #drawingToken}. */
    public static boolean drawsToken(String version) {
        return (facts(version) & DRAWS_TOKEN) != 0;
    }

    /** Returns a version that also contains the end of its lease. */
    static String endingAt(String version, long leaseEndsMillis) {
        return withFacts(version, leaseEndsMillis << END_SHIFT | (facts(version) & DRAWS_TOKEN));
    }

    /** Returns the end of the lease that a version contains; 0 = unknown. */
    static long leaseEndsMillis(String version) {
        return facts(version) >>> END_SHIFT;
    }

    private static String withFacts(String version, long facts) {
        UUID random = UUID.fromString(version);
        long high = facts | HAS_FACTS | (random.getMostSignificantBits() & RANDOM);
        return new UUID(high, random.getLeastSignificantBits()).toString();
    }

    private static long facts(String version) {
        try {
            long high = UUID.fromString(version).getMostSignificantBits();
            return (high & UUID_VERSION) == HAS_FACTS ? high & ~UUID_VERSION & ~RANDOM : 0;
        } catch (IllegalArgumentException anyText) {
            // lynk accepts any text as a version, and dynalock uses numbers.
            return 0;
        }
    }
}
