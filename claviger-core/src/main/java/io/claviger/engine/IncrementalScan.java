package io.claviger.engine;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A scan of the elements that a filter accepts, in the order of their keys. It is made in steps, between which the
 * engine may apply commands. A step sorts and skips a limited number of elements. An element that exists during the
 * whole scan is visited exactly once.
 */
final class IncrementalScan<K, E> {
    /** The budget of a step: about 15,000 locks with short names. */
    static final long STEP_BYTES = 2 << 20;

    /**
     * Commands can undo the work of sorting. So that a scan ends even then, its budget doubles after the steps for a
     * million locks.
     */
    static final int STEPS_PER_DOUBLING = 80;

    private static final int MAX_DOUBLINGS = 32;

    /** A seek takes about as long as reading this many elements. */
    private static final int ELEMENTS_PER_SEEK = 8;

    private final SortedIndex<K, E> order;
    private final KeyFilter<K> filter;
    private K position;
    private boolean inclusive;
    private int steps;
    private boolean isFinished;

    IncrementalScan(SortedIndex<K, E> order, KeyFilter<K> filter, K from, boolean inclusive) {
        this.order = order;
        this.filter = filter;
        this.position = from;
        this.inclusive = inclusive;
    }

    /** Returns a scan of the names that have a prefix, and come after another name. */
    static <E> IncrementalScan<String, E> ofNames(
            SortedIndex<String, E> order, String prefix, String after, KeyFilter<String> names) {
        boolean within = order.compare(after, prefix) >= 0;
        return new IncrementalScan<>(order, new PrefixFilter(prefix, names), within ? after : prefix, !within);
    }

    /** A filter for a scan that begins at its prefix, or behind it. */
    private record PrefixFilter(String prefix, KeyFilter<String> names) implements KeyFilter<String> {
        @Override
        public boolean test(String name) {
            return name.startsWith(prefix) && names.test(name);
        }

        @Override
        public @Nullable String ceiling(String name) {
            String next = names.ceiling(name);
            return next != null && next.startsWith(prefix) ? next : null;
        }
    }

    SortedIndex<K, E> order() {
        return order;
    }

    /**
     * Makes a step. Returns whether the scan is finished.
     *
     * @param visitor returns whether the scan continues
     */
    boolean advance(Predicate<E> visitor) {
        QueryWorkBudget budget =
                new QueryWorkBudget(STEP_BYTES << Math.min(steps++ / STEPS_PER_DOUBLING, MAX_DOUBLINGS));
        Predicate<E> each = element -> visit(element, budget, visitor);
        while (!isFinished && budget.isLeft()) {
            K next = filter.ceiling(position);
            if (next == null || order.visit(next, inclusive || !next.equals(position), budget, each)) {
                isFinished = true;
            }
        }
        return isFinished;
    }

    /** Makes all remaining steps. */
    void finish(Predicate<E> visitor) {
        while (!isFinished) {
            advance(visitor);
        }
    }

    private boolean visit(E element, QueryWorkBudget budget, Predicate<E> visitor) {
        position = order.keyOf(element);
        inclusive = false;
        if (filter.test(position)) {
            isFinished = !visitor.test(element);
            return !isFinished;
        }
        boolean seeks = !position.equals(filter.ceiling(position));
        budget.spend(order.costOf(element) * (seeks ? ELEMENTS_PER_SEEK : 1));
        return !seeks && budget.isLeft();
    }
}
