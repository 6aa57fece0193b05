package io.claviger.engine;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The records of the key-value store, in the order of the code points of their keys. This is also the order of their
 * UTF-8 bytes.
 */
final class RecordStore implements SortedIndex<String, RecordState> {
    private final TreeMap<String, RecordState> byKey = new TreeMap<>(RecordStore::compareKeys);
    private long bytes;

    /** The records under each prefix that {@link #under} was called for. Not a part of the state. */
    private final Map<String, RecordUsage> byPrefix = new TreeMap<>();

    private final Set<Integer> prefixLengths = new TreeSet<>();

    @Override
    public @Nullable RecordState find(String key) {
        return byKey.get(key);
    }

    /** Stores a record. Returns the record that it replaces; null if there was none. */
    @Nullable
    RecordState put(RecordState added) {
        RecordState replaced = byKey.put(added.key, added);
        count(added.key, replaced == null ? 1 : 0, added.size() - (replaced == null ? 0 : replaced.size()));
        return replaced;
    }

    void remove(RecordState removed) {
        byKey.remove(removed.key);
        count(removed.key, -1, -removed.size());
    }

    private void count(String key, int records, long more) {
        bytes += more;
        for (int length : prefixLengths) {
            if (length > key.length()) {
                return;
            }
            byPrefix.computeIfPresent(
                    key.substring(0, length), (prefix, before) -> before.plus(new RecordUsage(records, more)));
        }
    }

    /** Returns the number and the memory of the records with a prefix. Only the first call for a prefix reads them. */
    RecordUsage under(String prefix) {
        return byPrefix.computeIfAbsent(prefix, unknown -> {
            prefixLengths.add(prefix.length());
            return byKey.tailMap(prefix, true).values().stream()
                    .takeWhile(record -> record.key.startsWith(prefix))
                    .map(record -> new RecordUsage(1, record.size()))
                    .reduce(RecordUsage.NONE, RecordUsage::plus);
        });
    }

    void clearPrefixSums() {
        byPrefix.clear();
        prefixLengths.clear();
    }

    int size() {
        return byKey.size();
    }

    /** Returns the approximate memory of all records. */
    long bytes() {
        return bytes;
    }

    Collection<RecordState> all() {
        return byKey.values();
    }

    @Override
    public String keyOf(RecordState record) {
        return record.key;
    }

    @Override
    public long costOf(RecordState record) {
        return RecordState.size(record.key, Bytes.EMPTY);
    }

    @Override
    public int compare(String one, String other) {
        return compareKeys(one, other);
    }

    @Override
    public boolean visit(String from, boolean inclusive, QueryWorkBudget budget, Predicate<RecordState> visitor) {
        for (RecordState record : byKey.tailMap(from, inclusive).values()) {
            if (!visitor.test(record)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Compares two keys by code points. Surrogates are greater than all other code units, because they encode the
     * greatest code points.
     */
    static int compareKeys(String a, String b) {
        int length = Math.min(a.length(), b.length());
        for (int i = 0; i < length; i++) {
            char left = a.charAt(i);
            char right = b.charAt(i);
            if (left != right) {
                boolean leftIsLong = Character.isSurrogate(left);
                boolean rightIsLong = Character.isSurrogate(right);
                return leftIsLong == rightIsLong ? Character.compare(left, right) : leftIsLong ? 1 : -1;
            }
        }
        return Integer.compare(a.length(), b.length());
    }
}
