package io.claviger.engine;

import java.util.Collection;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A filter that accepts some whole names, and all names with some prefixes. Each method takes logarithmic time.
 * Immutable.
 */
public final class NameRangeFilter implements KeyFilter<String> {
    /** No prefix begins with another. So only the last one that sorts before a name can be its prefix. */
    private final NavigableSet<String> prefixes;

    /** The whole names and the prefixes. */
    private final NavigableSet<String> starts;

    private NameRangeFilter(Collection<String> names, Collection<String> prefixes, Comparator<String> order) {
        this.prefixes = new TreeSet<>(order);
        prefixes.stream().sorted(order).forEachOrdered(prefix -> {
            if (!hasPrefixOf(prefix)) {
                this.prefixes.add(prefix);
            }
        });
        this.starts = new TreeSet<>(this.prefixes);
        starts.addAll(names);
    }

    /** Returns ranges in the order of locks. */
    public static NameRangeFilter ofLocks(Collection<String> names, Collection<String> prefixes) {
        return new NameRangeFilter(names, prefixes, String::compareTo);
    }

    /** Returns ranges in the order of records. */
    public static NameRangeFilter ofRecords(Collection<String> keys, Collection<String> prefixes) {
        return new NameRangeFilter(keys, prefixes, RecordStore::compareKeys);
    }

    @Override
    public boolean test(String name) {
        return hasPrefixOf(name) || starts.contains(name);
    }

    @Override
    public @Nullable String ceiling(String name) {
        return hasPrefixOf(name) ? name : starts.ceiling(name);
    }

    private boolean hasPrefixOf(String name) {
        String before = prefixes.floor(name);
        return before != null && name.startsWith(before);
    }
}
