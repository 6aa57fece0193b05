package io.claviger.server.history;

import io.claviger.wire.HistoryEvent;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Two stores of events. Many locks are held for seconds. Their events must not displace the others, so they are kept
 * apart. Thread-safe; reading never waits.
 */
final class EventStores {
    private final EventStore releases;
    private final EventStore others;

    EventStores(long textBytes) {
        this.releases = new EventStore(textBytes / 2);
        this.others = new EventStore(textBytes / 2);
    }

    private EventStore of(HistoryEvent event) {
        return event.kind() == HistoryEvent.Kind.RELEASED ? releases : others;
    }

    void add(HistoryEvent event) {
        of(event).add(event);
    }

    boolean contains(HistoryEvent event) {
        return of(event).contains(event);
    }

    /** Returns the newest events that match, in no order, and more than the limit. */
    Stream<HistoryEvent> newest(Predicate<HistoryEvent> wanted, long before, int limit) {
        return Stream.concat(
                releases.newest(wanted, before, limit).stream(), others.newest(wanted, before, limit).stream());
    }

    /** Returns the events after the one with this number, in no order. */
    Stream<HistoryEvent> after(long number) {
        return Stream.concat(releases.after(number).stream(), others.after(number).stream());
    }
}
