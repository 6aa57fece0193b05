package io.claviger.engine;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One pass over the elements that a filter accepts, in the order of their keys. It is made in steps, between which the engine may apply
 * commands. A step sorts and skips a limited number of elements. An element that exists during the whole pass is visited exactly once.
 */
final class Walk<K, E> {
    /** The budget of a step: about 15,000 locks with short names. */
    static final long STEP_BYTES = 2 << 20;

    /** Commands can undo the work of sorting. So that a pass ends even then, its budget doubles after the steps for a million locks. */
    static final int STEPS_PER_DOUBLING = 80;

    private static final int MAX_DOUBLINGS = 32;

    /** A leap takes about as long as reading this many elements. */
    private static final int ELEMENTS_PER_LEAP = 8;

    private final Ordered<K, E> order;
    private final KeyFilter<K> filter;
    private K position;
    private boolean inclusive;
    private int steps;
    private boolean isOver;

    Walk(Ordered<K, E> order, KeyFilter<K> filter, K from, boolean inclusive) {
        this.order = order;
        this.filter = filter;
        this.position = from;
        this.inclusive = inclusive;
    }

    /** Returns a pass over the names that have a prefix, and come after another name. */
    static <E> Walk<String, E> ofNames(Ordered<String, E> order, String prefix, String after, KeyFilter<String> names) {
        boolean within = order.compare(after, prefix) >= 0;
        return new Walk<>(order, new Prefixed(prefix, names), within ? after : prefix, !within);
    }

    /** A filter for a pass that begins at its prefix, or behind it. */
    private record Prefixed(String prefix, KeyFilter<String> names) implements KeyFilter<String> {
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

    Ordered<K, E> order() {
        return order;
    }

    /**
     * Makes a step. Returns whether the pass is over.
     *
     * @param visitor returns whether the pass goes on
     */
    boolean advance(Predicate<E> visitor) {
        Budget budget = new Budget(STEP_BYTES << Math.min(steps++ / STEPS_PER_DOUBLING, MAX_DOUBLINGS));
        Predicate<E> each = element -> visit(element, budget, visitor);
        while (!isOver && budget.isLeft()) {
            K next = filter.ceiling(position);
            if (next == null || order.visit(next, inclusive || !next.equals(position), budget, each)) {
                isOver = true;
            }
        }
        return isOver;
    }

    /** Makes all remaining steps. */
    void finish(Predicate<E> visitor) {
        while (!isOver) {
            advance(visitor);
        }
    }

    private boolean visit(E element, Budget budget, Predicate<E> visitor) {
        position = order.keyOf(element);
        inclusive = false;
        if (filter.test(position)) {
            isOver = !visitor.test(element);
            return !isOver;
        }
        boolean leaps = !position.equals(filter.ceiling(position));
        budget.spend(order.costOf(element) * (leaps ? ELEMENTS_PER_LEAP : 1));
        return !leaps && budget.isLeft();
    }
}
