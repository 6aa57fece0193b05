package io.claviger.dynamodb.items;

import java.util.UUID;

/**
 * Encodes metadata of a grant in its version, because lynk's items have no attributes for it. Other clients only
 * compare versions.
 *
 * <p>A plain version is a random UUID (version 4), and contains no metadata. A version with metadata is a UUID of
 * version 8. Its first 64 bits are: the end of the lease (48), the number 8 (4), the mark of a token allocation (1),
 * random bits (11).
 */
public final class GrantVersionCodec {
    private static final int END_SHIFT = 16;
    private static final long UUID_VERSION = 0xF000;
    private static final long HAS_METADATA = 0x8000;
    private static final long ALLOCATES_TOKEN = 0x0800;
    private static final long RANDOM = 0x07FF;

    private GrantVersionCodec() {}

    /** Marks a version as the first one of a grant whose client allocates a token next. */
    public static String withAllocationMark(String version) {
        return withMetadata(version, metadata(version) | ALLOCATES_TOKEN);
    }

    /** Returns whether a version has the mark of {@link #withAllocationMark}. */
    public static boolean hasAllocationMark(String version) {
        return (metadata(version) & ALLOCATES_TOKEN) != 0;
    }

    /** Returns a version that also contains the end of its lease. */
    static String endingAt(String version, long leaseEndsMillis) {
        return withMetadata(version, leaseEndsMillis << END_SHIFT | (metadata(version) & ALLOCATES_TOKEN));
    }

    /** Returns the end of the lease that a version contains; 0 = unknown. */
    static long leaseEndsMillis(String version) {
        return metadata(version) >>> END_SHIFT;
    }

    private static String withMetadata(String version, long metadata) {
        UUID random = UUID.fromString(version);
        long high = metadata | HAS_METADATA | (random.getMostSignificantBits() & RANDOM);
        return new UUID(high, random.getLeastSignificantBits()).toString();
    }

    private static long metadata(String version) {
        try {
            long high = UUID.fromString(version).getMostSignificantBits();
            return (high & UUID_VERSION) == HAS_METADATA ? high & ~UUID_VERSION & ~RANDOM : 0;
        } catch (IllegalArgumentException anyText) {
            // lynk accepts any text as a version, and dynalock uses numbers.
            return 0;
        }
    }
}
