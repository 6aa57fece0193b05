package io.claviger.server.admin;

import static io.claviger.server.admin.AdminConsoleService.PAGE_SIZE;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.PriorityQueue;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Searches, sorts and cuts the lists of the console. */
final class Listings {
    private Listings() {}

    static <T> Predicate<T> matches(String text, Function<T, String> searchedText) {
        String requested = text.toLowerCase(Locale.ROOT);
        return requested.isEmpty()
                ? all -> true
                : each -> searchedText.apply(each).toLowerCase(Locale.ROOT).contains(requested);
    }

    /** Returns the first elements in an order. Sorts only these, because there may be very many. */
    static <T> List<T> first(Stream<T> all, Comparator<T> order, int limit) {
        PriorityQueue<T> best = new PriorityQueue<>(order.reversed());
        all.forEach(each -> {
            if (best.size() < limit) {
                best.add(each);
            } else if (order.compare(each, best.element()) < 0) {
                best.remove();
                best.add(each);
            }
        });
        List<T> sorted = new ArrayList<>(best);
        sorted.sort(order);
        return sorted;
    }

    static <T> List<T> page(List<T> sorted, int page) {
        int from = Math.min(sorted.size(), (page - 1) * PAGE_SIZE);
        // A copy, because a view would keep all earlier pages.
        return List.copyOf(sorted.subList(from, Math.min(sorted.size(), from + PAGE_SIZE)));
    }
}
