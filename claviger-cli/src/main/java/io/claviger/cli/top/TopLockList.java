package io.claviger.cli.top;

import io.claviger.cli.output.LockFormatter;
import io.claviger.client.RemoteAdmin.Claim;
import io.claviger.client.RemoteAdmin.Lock;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The locks in the table of {@code top}: their order, the filter, and the selected lock. */
final class TopLockList {
    private static final Comparator<Lock> BY_NAME = Comparator.comparing(Lock::name);
    private static final Comparator<Lock> BY_TIME =
            Comparator.comparing(TopLockList::maxHoldTime).reversed().thenComparing(BY_NAME);

    /** The orders of the locks. The key {@code s} selects the next one. */
    private static final List<SortOrder> ORDERS = List.of(
            new SortOrder(
                    "waiters", Comparator.comparingInt(Lock::waiting).reversed().thenComparing(BY_TIME)),
            new SortOrder("time", BY_TIME),
            new SortOrder("name", BY_NAME));

    private record SortOrder(String name, Comparator<Lock> comparator) {}

    private List<Lock> all = List.of();
    private List<Lock> shown = List.of();
    private int order;
    private String filter = "";
    private boolean typing;
    private int selected;

    void use(List<Lock> locks) {
        all = locks;
        arrange();
    }

    /** Returns the locks in their order, without those that the filter hides. */
    List<Lock> shown() {
        return shown;
    }

    /** Returns the index of the selected lock. */
    int selected() {
        return selected;
    }

    Optional<Lock> selectedLock() {
        return selected < shown.size() ? Optional.of(shown.get(selected)) : Optional.empty();
    }

    /** Returns whether keys change the filter now. */
    boolean isTyping() {
        return typing;
    }

    /** Returns the text that the names or holders of the shown locks contain; empty = all locks. */
    String filter() {
        return filter;
    }

    /** Returns the name of the order. */
    String order() {
        return ORDERS.get(order).name();
    }

    /** Handles a key that changes the list. Ignores other keys. */
    void press(int key) {
        if (typing) {
            type(key);
        } else if (key == TopKeyReader.UP || key == TopKeyReader.DOWN) {
            selected = Math.max(0, Math.min(shown.size() - 1, selected + (key == TopKeyReader.UP ? -1 : 1)));
            return;
        } else if (key == 's') {
            order = (order + 1) % ORDERS.size();
        } else if (key == '/') {
            typing = true;
        } else if (key == TopKeyReader.ESCAPE) {
            filter = "";
        }
        arrange();
    }

    private void type(int key) {
        if (key == TopKeyReader.ENTER || key == TopKeyReader.ESCAPE) {
            typing = false;
            filter = key == TopKeyReader.ENTER ? filter : "";
        } else if (key == TopKeyReader.DELETE || key == '\b') {
            filter = filter.isEmpty() ? "" : filter.substring(0, filter.offsetByCodePoints(filter.length(), -1));
        } else if (key >= ' ') {
            filter += (char) key;
        }
    }

    /** Sorts and filters the locks. The same lock stays selected if it is still there. */
    private void arrange() {
        String name = selectedLock().map(Lock::name).orElse("");
        shown = all.stream()
                .filter(lock -> lock.name().contains(filter)
                        || LockFormatter.holders(lock).contains(filter))
                .sorted(ORDERS.get(order).comparator())
                .toList();
        int same = shown.stream().map(Lock::name).toList().indexOf(name);
        selected = same >= 0 ? same : Math.max(0, Math.min(selected, shown.size() - 1));
    }

    private static Duration maxHoldTime(Lock lock) {
        return lock.holders().stream()
                .map(Claim::age)
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }
}
