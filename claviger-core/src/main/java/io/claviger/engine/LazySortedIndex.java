package io.claviger.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A sorted index of a hash table's elements. It exists only while listings use it, and only where they have read.
 *
 * <p>A permanent index would cost each command a search and slow the restart, and sorting all elements at once would stall the engine. So
 * this is an incremental sample sort. The first visit puts all elements into one <i>bucket</i>. A visit that reaches a
 * large bucket divides it at some random keys, and sorts a small one. It can stop after any element, and the next visit
 * continues the work. The first page takes O(n) time, and all pages together O(n log n).
 *
 * <p>Commands never search the buckets. New elements wait in a small tree for the next visit. Removed ones stay where they are, as
 * garbage, until a visit finds enough of it in their bucket. The index is dropped when these two take too much memory
 * (L8), or after many changes without a visit. By then, the cost of rebuilding it is amortized over these changes.
 *
 * <p>Not a part of the state: no result depends on it.
 */
abstract class LazySortedIndex<K, E> implements SortedIndex<K, E> {
    /** The maximum number of elements that are sorted at once. */
    private static final int MAX_SORTED = 512;

    /** A bucket is divided into at most this many. */
    private static final int MAX_PARTS = 64;

    private static final int SAMPLES_PER_PART = 4;

    /** The memory that garbage and new elements may take, for each element of the table. */
    private static final int SPARE_BYTES = 12;

    /** A bucket is purged when its garbage takes this much for each of its elements. */
    private static final int PURGE_BYTES = SPARE_BYTES / 4;

    /** The budget for purging in one step, and what it costs to check an element. That is enough for about 9,000 removed locks. */
    private static final long PURGE_BUDGET = 8 << 20;

    private static final int CHECK_COST = 16;

    private static final int TREE_ENTRY_BYTES = 40;

    private final DenseHashTable<E> table;
    private final K minKey;
    private final KeyedHash hash;
    private final Comparator<E> byKey = (one, other) -> compare(keyOf(one), keyOf(other));
    private long draws;
    private @Nullable BucketIndex index;

    /** @param hash chooses the samples, so that clients cannot arrange uneven buckets */
    LazySortedIndex(DenseHashTable<E> table, K minKey, KeyedHash hash) {
        this.table = table;
        this.minKey = minKey;
        this.hash = hash;
    }

    /** Returns whether an element is still in the table. A removed one never returns. */
    abstract boolean isPresent(E element);

    /** Records that the table has got an element. */
    final void added(E element) {
        BucketIndex current = index;
        if (current != null) {
            current.additions.put(keyOf(element), element);
            changed(current);
        }
    }

    /** Records that the table has lost an element. */
    final void removed(E element) {
        BucketIndex current = index;
        if (current != null) {
            if (current.additions.remove(keyOf(element)) == null) {
                current.removals.add(new RemovedElement<>(keyOf(element), costOf(element)));
                current.garbageBytes += costOf(element);
            }
            changed(current);
        }
    }

    private void changed(BucketIndex current) {
        long spareBytes = current.garbageBytes + (long) TREE_ENTRY_BYTES * current.additions.size();
        if (++current.changesSinceVisit > table.size() || spareBytes > (long) SPARE_BYTES * table.size()) {
            index = null;
        }
    }

    @Override
    public final boolean visit(K from, boolean inclusive, QueryWorkBudget budget, Predicate<E> visitor) {
        if (index == null) {
            index = new BucketIndex();
        }
        return index.visit(from, inclusive, budget, visitor);
    }

    private record RemovedElement<K>(K key, long bytes) {}

    /** Each element of the table is in one location: in its bucket, among the unplaced ones, or among the additions. */
    private final class BucketIndex {
        /** By the smallest key that each may contain. */
        final TreeMap<K, Bucket> buckets = new TreeMap<>(LazySortedIndex.this::compare);

        /** The elements on their way into the buckets. No bucket is read before they are all there. */
        final Queue<Iterator<E>> unplaced = new ArrayDeque<>();

        /** The garbage that no bucket has counted yet. */
        final Queue<RemovedElement<K>> removals = new ArrayDeque<>();

        TreeMap<K, E> additions = new TreeMap<>(LazySortedIndex.this::compare);
        long garbageBytes;
        int changesSinceVisit;

        BucketIndex() {
            buckets.put(minKey, new Bucket(table.copy()));
        }

        boolean visit(K from, boolean inclusive, QueryWorkBudget budget, Predicate<E> visitor) {
            if (changesSinceVisit > 0) {
                changesSinceVisit = 0;
                purge();
            }
            if (!additions.isEmpty()) {
                unplaced.add(additions.values().iterator());
                additions = new TreeMap<>(LazySortedIndex.this::compare);
            }
            for (K key = from; key != null; key = buckets.higherKey(key)) {
                Bucket bucket = sortedBucketOf(key, budget);
                if (bucket == null || !bucket.visit(from, inclusive, visitor)) {
                    return false;
                }
            }
            return true;
        }

        /** Has a budget of its own, so that steady removals cannot keep a page waiting. */
        private void purge() {
            for (QueryWorkBudget budget = new QueryWorkBudget(PURGE_BUDGET); budget.isLeft() && !removals.isEmpty(); ) {
                RemovedElement<K> removal = removals.remove();
                Bucket bucket = entryOf(removal.key()).getValue();
                budget.spend(removal.bytes());
                bucket.garbageBytes += removal.bytes();
                if (bucket.garbageBytes > (long) PURGE_BYTES * bucket.elements.size()) {
                    budget.spend((long) CHECK_COST * bucket.elements.size());
                    bucket.elements.removeIf(element -> !isPresent(element));
                    bucket.elements.trimToSize();
                    garbageBytes -= bucket.garbageBytes;
                    bucket.garbageBytes = 0;
                }
            }
        }

        /** Returns null if the budget is used up first. */
        private @Nullable Bucket sortedBucketOf(K key, QueryWorkBudget budget) {
            while (place(budget)) {
                Map.Entry<K, Bucket> entry = entryOf(key);
                if (entry.getValue().elements.size() <= MAX_SORTED) {
                    entry.getValue().sort(budget);
                    return entry.getValue();
                }
                // The garbage is not placed again.
                garbageBytes -= entry.getValue().garbageBytes;
                divide(entry.getKey(), entry.getValue().elements);
            }
            return null;
        }

        private Map.Entry<K, Bucket> entryOf(K key) {
            return Objects.requireNonNull(buckets.floorEntry(key));
        }

        /** Puts unplaced elements into their buckets. Returns whether some of the budget is left. */
        private boolean place(QueryWorkBudget budget) {
            while (!unplaced.isEmpty() && budget.isLeft()) {
                Iterator<E> elements = unplaced.element();
                while (elements.hasNext() && budget.isLeft()) {
                    E element = elements.next();
                    budget.spend(costOf(element));
                    if (isPresent(element)) {
                        entryOf(keyOf(element)).getValue().add(element);
                    }
                }
                if (!elements.hasNext()) {
                    unplaced.remove();
                }
            }
            return budget.isLeft();
        }

        private void divide(K bucketKey, List<E> elements) {
            int parts = Math.min(MAX_PARTS, 2 * elements.size() / MAX_SORTED + 1);
            List<E> samples = new ArrayList<>();
            while (samples.size() < parts * SAMPLES_PER_PART) {
                samples.add(elements.get(Math.floorMod(hash.of(++draws), elements.size())));
            }
            samples.sort(byKey);
            for (int part = 0; part < parts; part++) {
                K key = part == 0 ? bucketKey : keyOf(samples.get(part * SAMPLES_PER_PART));
                buckets.put(key, new Bucket(new ArrayList<>()));
            }
            unplaced.add(elements.iterator());
        }
    }

    /** The elements of a range of keys. */
    @SuppressWarnings("NonApiType") // Only an ArrayList can be trimmed.
    private final class Bucket {
        final ArrayList<E> elements;
        long garbageBytes;
        private boolean isSorted;

        Bucket(ArrayList<E> elements) {
            this.elements = elements;
        }

        void add(E element) {
            elements.add(element);
            isSorted = false;
        }

        void sort(QueryWorkBudget budget) {
            if (!isSorted) {
                elements.forEach(element -> budget.spend(costOf(element)));
                elements.sort(byKey);
                elements.trimToSize();
                isSorted = true;
            }
        }

        /** Returns false if the visitor has stopped. */
        boolean visit(K from, boolean inclusive, Predicate<E> visitor) {
            for (int at = positionOf(from, inclusive); at < elements.size(); at++) {
                E element = elements.get(at);
                if (isPresent(element) && !visitor.test(element)) {
                    return false;
                }
            }
            return true;
        }

        /** Garbage may have the same key as an element, so this is not just any match of a binary search. */
        private int positionOf(K from, boolean inclusive) {
            int low = 0;
            for (int high = elements.size(); low < high; ) {
                int middle = (low + high) >>> 1;
                int order = compare(keyOf(elements.get(middle)), from);
                if (order > 0 || (order == 0 && inclusive)) {
                    high = middle;
                } else {
                    low = middle + 1;
                }
            }
            return low;
        }
    }
}
