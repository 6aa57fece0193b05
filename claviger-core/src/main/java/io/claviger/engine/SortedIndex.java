package io.claviger.engine;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** An index whose elements can be read in the order of their keys, between two commands. */
interface SortedIndex<K, E> {
    K keyOf(E element);

    /** Returns the cost of reading an element, for a {@link QueryWorkBudget}. */
    long costOf(E element);

    int compare(K one, K other);

    @Nullable
    E find(K key);

    /**
     * Visits the elements from a key on.
     *
     * @param budget limits the work of sorting
     * @param visitor returns whether the visit goes on
     * @return true at the end of all elements; false if the visitor or the budget has stopped the visit
     */
    boolean visit(K from, boolean inclusive, QueryWorkBudget budget, Predicate<E> visitor);
}
