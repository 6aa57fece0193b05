package io.claviger.client;

import io.claviger.LockChange;
import io.claviger.LockClient;
import io.claviger.engine.ChangeLog;
import io.claviger.engine.LockView;
import io.claviger.engine.RecordView;
import io.claviger.kv.Entry;
import io.claviger.kv.RecordChange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Watches all locks and records, and compares the events with the engine's states, which it reads with queries. A state is a set of tokens or
 * of versions. On a server in memory, the rings have 4 entries, and a watcher must pass through every state between two snapshots.
 */
final class SimulatedWatchers {
    private final VirtualServer server;
    private final List<Set<Long>> lockStates = new ArrayList<>();
    private final List<Set<Long>> recordStates = new ArrayList<>();
    private final List<Watcher> watchers = new ArrayList<>();
    private final Consumer<String> violations;

    SimulatedWatchers(VirtualServer server, Consumer<String> violations) {
        this.server = server;
        this.violations = violations;
        if (server instanceof VolatileVirtualServer inMemory) {
            server.machine().keepChanges(4, ChangeLog.MAX_BYTES);
            inMemory.afterCommand(this::look);
        }
    }

    private void look() {
        addIfNew(
                lockStates,
                server.machine().locks("", "", 10, 0).stream()
                        .flatMap(lock -> lock.holders().stream())
                        .map(LockView.ClaimView::token));
        addIfNew(
                recordStates,
                server.machine().records("", "", 100, Long.MAX_VALUE).stream().map(RecordView::version));
    }

    private static void addIfNew(List<Set<Long>> states, Stream<Long> numbers) {
        Set<Long> state = numbers.collect(Collectors.toSet());
        if (states.isEmpty() || !states.get(states.size() - 1).equals(state)) {
            states.add(state);
        }
    }

    void watch(LockClient client) {
        Watcher locks = new Watcher(lockStates);
        Watcher records = new Watcher(recordStates);
        watchers.addAll(List.of(locks, records));
        client.watchPrefix("", change -> {
            if (change instanceof LockChange.Snapshot all) {
                locks.snapshot(all.holders().values().stream()
                        .flatMap(List::stream)
                        .map(holder -> holder.token().value()));
            } else if (change instanceof LockChange.Granted granted) {
                locks.added(granted.holder().token().value());
            } else if (change instanceof LockChange.Ended ended) {
                locks.changed(locks.state.remove(ended.holder().token().value()));
            }
        });
        client.keyValues().watchPrefix("", change -> {
            if (change instanceof RecordChange.Snapshot all) {
                records.snapshot(all.entries().stream().map(Entry::version));
            } else {
                records.added(((RecordChange.Put) change).entry().version());
            }
        });
    }

    /** Checks that each watcher has arrived at the current state. */
    void judge() {
        look();
        for (Watcher watcher : watchers) {
            int last = watcher.states.size() - 1;
            if (!watcher.state.equals(watcher.states.get(last))
                    || (server instanceof VolatileVirtualServer && !watcher.places.contains(last))) {
                violations.accept(
                        "S13, W3: a watcher has " + watcher.state + " at " + watcher.places + " of " + watcher.states);
            }
        }
    }

    private final class Watcher {
        final List<Set<Long>> states;
        final Set<Long> state = new HashSet<>();

        /** The numbers of the states at which the watcher may be. Equal states leave several. */
        List<Integer> places = List.of(0);

        long newest;

        Watcher(List<Set<Long>> states) {
            this.states = states;
        }

        void snapshot(Stream<Long> numbers) {
            int from = places.stream().filter(this::isAt).findFirst().orElse(states.size());
            state.clear();
            numbers.forEach(state::add);
            places = IntStream.range(from, states.size())
                    .boxed()
                    .filter(this::isAt)
                    .toList();
        }

        void added(long number) {
            changed(state.add(number) && number > newest);
            newest = number;
        }

        void changed(boolean fits) {
            if (!fits) {
                violations.accept("S13: a change is repeated or out of order, at " + state);
            }
            places = places.stream()
                    .map(place -> isAt(place + 1) ? place + 1 : place)
                    .toList();
        }

        private boolean isAt(int place) {
            return place < states.size() && states.get(place).equals(state);
        }
    }
}
