package io.claviger.server.history;

import io.claviger.wire.HistoryEvent;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Keeps history events in two buffers: one for releases, and one for all others. Many locks are held for seconds, and
 * their releases must not displace the other events. Thread-safe; reading never waits.
 */
final class PartitionedHistoryBuffer {
    private final HistoryEventBuffer releases;
    private final HistoryEventBuffer others;

    PartitionedHistoryBuffer(long textBytes) {
        this.releases = new HistoryEventBuffer(textBytes / 2);
        this.others = new HistoryEventBuffer(textBytes / 2);
    }

    private HistoryEventBuffer bufferFor(HistoryEvent event) {
        return event.kind() == HistoryEvent.Kind.RELEASED ? releases : others;
    }

    void add(HistoryEvent event) {
        bufferFor(event).add(event);
    }

    boolean contains(HistoryEvent event) {
        return bufferFor(event).contains(event);
    }

    /** Returns the newest events that match, in no order, and more than the limit. */
    Stream<HistoryEvent> newest(Predicate<HistoryEvent> filter, long before, int limit) {
        return Stream.concat(
                releases.newest(filter, before, limit).stream(), others.newest(filter, before, limit).stream());
    }

    /** Returns the events after the one with this number, in no order. */
    Stream<HistoryEvent> after(long number) {
        return Stream.concat(releases.after(number).stream(), others.after(number).stream());
    }
}
