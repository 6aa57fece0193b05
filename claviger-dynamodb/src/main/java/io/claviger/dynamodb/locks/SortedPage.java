package io.claviger.dynamodb.locks;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Collects the first page of a sorted listing from values that arrive in any order. Only that page stays in memory. Not
 * thread-safe.
 */
public final class SortedPage<T> {
    /** The memory of a page: an eighth of the heap. It is large, because each further page costs another scan. */
    public static final long MAX_BYTES = Runtime.getRuntime().maxMemory() / 8;

    /** The estimated size of the objects around a key and its value. */
    private static final int OVERHEAD_BYTES = 250;

    /** The order of UTF-8 is that of the code points (K7). */
    private final TreeMap<byte[], T> values = new TreeMap<>(Arrays::compareUnsigned);

    private final byte[] after;
    private final int limit;
    private final long maxBytes;
    private final ToIntFunction<T> size;
    private long bytes;

    /** The first key that was left out. No later key may enter, even if it fits: the next page would skip this one. */
    private byte @Nullable [] firstOmitted;

    /** @param after the last key of the previous page; empty for the first */
    public SortedPage(String after, int limit, long maxBytes, ToIntFunction<T> size) {
        this.after = after.getBytes(StandardCharsets.UTF_8);
        this.limit = limit;
        this.maxBytes = maxBytes;
        this.size = size;
    }

    public void offer(String name, T value) {
        byte[] key = name.getBytes(StandardCharsets.UTF_8);
        if (Arrays.compareUnsigned(key, after) <= 0
                || (firstOmitted != null && Arrays.compareUnsigned(key, firstOmitted) >= 0)) {
            return;
        }
        values.put(key, value);
        bytes += bytesOf(key, value);
        while (values.size() > limit || (bytes > maxBytes && values.size() > 1)) {
            Map.Entry<byte[], T> last = values.pollLastEntry();
            bytes -= bytesOf(last.getKey(), last.getValue());
            firstOmitted = last.getKey();
        }
    }

    private long bytesOf(byte[] key, T value) {
        return OVERHEAD_BYTES + 2L * key.length + size.applyAsInt(value);
    }

    public List<T> values() {
        return List.copyOf(values.values());
    }

    /** Returns the key after which the next page begins; empty = nothing was left out. */
    public Optional<String> next() {
        return firstOmitted == null
                ? Optional.empty()
                : Optional.of(new String(values.lastKey(), StandardCharsets.UTF_8));
    }
}
