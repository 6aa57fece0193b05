package io.claviger.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * The search for one page of a listing. It is made in short steps, between which the engine may apply commands. Most pages take one
 * step. The page shows its elements as they are at the last step. An element that is added during the search may be missing.
 *
 * <p>Confined to the engine's thread.
 */
public final class PageSearch<V> {
    /** A page, and whether more elements follow. Only the last page can be empty. */
    public record Page<V>(List<V> elements, boolean more) {}

    private final PageCollector<?, ?, V> collector;

    <K, E> PageSearch(IncrementalScan<K, E> scan, int limit, Function<E, V> view) {
        this.collector = new PageCollector<>(scan, limit, view);
    }

    /**
     * Makes a step. Returns the page if the search is complete; it must not be continued then.
     *
     * @param maxBytes the page ends before the element with which it would be longer, but has at least one
     */
    public Optional<Page<V>> advance(ToLongFunction<V> bytesOf, long maxBytes) {
        return collector.advance() ? Optional.of(collector.page(bytesOf, maxBytes)) : Optional.empty();
    }

    /** Makes all steps at once. */
    public Page<V> finish(ToLongFunction<V> bytesOf, long maxBytes) {
        Optional<Page<V>> page = Optional.empty();
        while (page.isEmpty()) {
            page = advance(bytesOf, maxBytes);
        }
        return page.get();
    }

    /** Makes all steps at once, for a page of any length. */
    List<V> finish() {
        return finish(element -> 0, 0).elements();
    }

    private static final class PageCollector<K, E, V> {
        private final IncrementalScan<K, E> scan;
        private final int limit;
        private final Function<E, V> view;

        /** Has one element more than the page, if more follow. */
        private List<E> found = new ArrayList<>();

        PageCollector(IncrementalScan<K, E> scan, int limit, Function<E, V> view) {
            this.scan = scan;
            this.limit = limit;
            this.view = view;
        }

        boolean advance() {
            if (!found.isEmpty()) {
                // Commands may have removed or replaced what earlier steps have found.
                SortedIndex<K, E> order = scan.order();
                found = new ArrayList<>(found.stream()
                        .map(element -> order.find(order.keyOf(element)))
                        .filter(Objects::nonNull)
                        .toList());
            }
            return scan.advance(element -> found.add(element) && found.size() <= limit);
        }

        /** Makes no views beyond the page, because that of a lock is as long as its holders and waiters. */
        Page<V> page(ToLongFunction<V> bytesOf, long maxBytes) {
            List<V> page = new ArrayList<>();
            long bytes = 0;
            for (E element : found.subList(0, Math.min(limit, found.size()))) {
                V elementView = view.apply(element);
                bytes += bytesOf.applyAsLong(elementView);
                if (bytes > maxBytes && !page.isEmpty()) {
                    break;
                }
                page.add(elementView);
            }
            return new Page<>(page, page.size() < found.size());
        }
    }
}
