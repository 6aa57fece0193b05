package io.claviger.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the elements of a hash table in the order of their keys, a page at a time.
 *
 * <p>A sorted index of all elements would cost memory and time for every lock, and sorting them all at once would stall the engine. So a
 * search through the table sorts only the next 64th of it, a <i>window</i>, from which the following pages are read. A whole listing
 * searches the table about 64 times, whatever its size. The windows follow the changes of the table, so a page is never out of date.
 * They are dropped after many changes, so they take at most 13 bytes for each element.
 *
 * <p>Not a part of the state: no result depends on the windows.
 */
final class SortedWindows<K, E> {
    private static final int WINDOWS_PER_TABLE = 64;

    /** So many listings can run at once before they take each other's windows away. */
    private static final int MAX_WINDOWS = 4;

    /** The windows are dropped when this part of the table has changed. */
    private static final int PART_OF_CHANGES = 16;

    private final DenseTable<E> table;
    private final Function<E, K> keyOf;
    private final Comparator<K> order;

    /** The window that was used last comes first. */
    private final ArrayDeque<Window> windows = new ArrayDeque<>();

    private int changes;

    SortedWindows(DenseTable<E> table, Function<E, K> keyOf, Comparator<K> order) {
        this.table = table;
        this.keyOf = keyOf;
        this.order = order;
    }

    /** All elements with keys from {@link #first} to {@link #last}. */
    private final class Window {
        final TreeMap<K, E> elements = new TreeMap<>(order);
        final K first;

        /** Null if the window reaches the end of the table. */
        @Nullable
        K last;

        Window(K first, long size) {
            this.first = first;
            table.forEach(element -> {
                K key = keyOf.apply(element);
                if (covers(key)) {
                    elements.put(key, element);
                    if (elements.size() > size) {
                        elements.pollLastEntry();
                        last = elements.lastKey();
                    }
                }
            });
        }

        boolean covers(K key) {
            return (last == null || order.compare(key, last) <= 0) && order.compare(key, first) >= 0;
        }

        /** Returns null if the page may continue behind this window. */
        @Nullable
        List<E> page(K from, boolean inclusive, Predicate<E> wanted, int limit) {
            List<E> page = new ArrayList<>();
            for (E element : elements.tailMap(from, inclusive).values()) {
                if (page.size() == limit || !wanted.test(element)) {
                    return page;
                }
                page.add(element);
            }
            return last == null ? page : null;
        }
    }

    /**
     * Returns the elements from a key on, in their order.
     *
     * @param wanted the page ends before the first element for which this is false
     */
    List<E> page(K from, boolean inclusive, Predicate<E> wanted, int limit) {
        for (Window window : windows) {
            if (window.covers(from)) {
                windows.remove(window);
                List<E> page = window.page(from, inclusive, wanted, limit);
                if (page == null) {
                    break;
                }
                windows.addFirst(window);
                return page;
            }
        }
        // One more element for the key itself, and one that shows the end of the page.
        long forOnePage = limit + 2L;
        Window window = new Window(from, Math.max(forOnePage, table.size() / WINDOWS_PER_TABLE));
        if (table.size() / WINDOWS_PER_TABLE > forOnePage) {
            keep(window);
        }
        return Objects.requireNonNull(window.page(from, inclusive, wanted, limit));
    }

    private void keep(Window window) {
        if (windows.size() == MAX_WINDOWS) {
            windows.removeLast();
        }
        windows.addFirst(window);
    }

    void added(E element) {
        if (!windows.isEmpty()) {
            K key = keyOf.apply(element);
            for (Window window : windows) {
                if (window.covers(key)) {
                    window.elements.put(key, element);
                }
            }
            countChange();
        }
    }

    void removed(E element) {
        if (!windows.isEmpty()) {
            K key = keyOf.apply(element);
            for (Window window : windows) {
                if (window.covers(key)) {
                    window.elements.remove(key);
                }
            }
            countChange();
        }
    }

    private void countChange() {
        if (++changes > table.size() / PART_OF_CHANGES) {
            windows.clear();
            changes = 0;
        }
    }
}
