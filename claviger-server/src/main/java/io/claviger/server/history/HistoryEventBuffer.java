package io.claviger.server.history;

import io.claviger.wire.HistoryEvent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

/**
 * Keeps the newest events in memory. The limit for each lock keeps a busy lock from displacing the events of all
 * others. Thread-safe; reading never waits.
 */
final class HistoryEventBuffer {
    static final int MAX_EVENTS = 10_000;

    /** How many events of one lock are kept. Events without a lock count together by their kind. */
    static final int MAX_EVENTS_PER_LOCK = 100;

    /** The limit for all texts in the events, because names can be long. */
    private final long maxCharacters;

    private final ConcurrentNavigableMap<Long, HistoryEvent> events = new ConcurrentSkipListMap<>();
    private final Map<String, TreeSet<Long>> byLock = new HashMap<>();
    private int count;
    private long characters;

    HistoryEventBuffer(long textBytes) {
        this.maxCharacters = textBytes / Character.BYTES;
    }

    /** Adds an event, unless there is one with its number. */
    synchronized void add(HistoryEvent event) {
        if (events.putIfAbsent(event.number(), event) != null) {
            return;
        }
        count++;
        characters += length(event);
        TreeSet<Long> numbersOfLock = byLock.computeIfAbsent(group(event), lock -> new TreeSet<>());
        numbersOfLock.add(event.number());
        if (numbersOfLock.size() > MAX_EVENTS_PER_LOCK) {
            remove(numbersOfLock.first());
        }
        while (count > MAX_EVENTS || characters > maxCharacters) {
            remove(events.firstKey());
        }
    }

    private void remove(long number) {
        HistoryEvent oldest = Objects.requireNonNull(events.remove(number));
        count--;
        characters -= length(oldest);
        byLock.computeIfPresent(group(oldest), (lock, numbersOfLock) -> {
            numbersOfLock.remove(number);
            return numbersOfLock.isEmpty() ? null : numbersOfLock;
        });
    }

    /** Returns the newest events that match, the newest first. */
    List<HistoryEvent> newest(Predicate<HistoryEvent> filter, long before, int limit) {
        return events.headMap(before, false).descendingMap().values().stream()
                .filter(filter)
                .limit(limit)
                .toList();
    }

    /** Returns the events after the one with this number, the oldest first. */
    List<HistoryEvent> after(long number) {
        return List.copyOf(events.tailMap(number, false).values());
    }

    boolean contains(HistoryEvent event) {
        return event.equals(events.get(event.number()));
    }

    private static String group(HistoryEvent event) {
        return event.lock().isEmpty() ? event.kind().name() : "/" + event.lock();
    }

    private static int length(HistoryEvent event) {
        return event.lock().length() + event.client().length() + event.detail().length();
    }
}
