package io.claviger.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Capability;
import io.claviger.Lease;
import io.claviger.LockChange;
import io.claviger.RejectedException;
import io.claviger.Watch;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ListOptions;
import io.claviger.kv.PutOptions;
import io.claviger.kv.RecordChange;
import io.claviger.kv.Value;
import io.claviger.spi.ChangeFeed;
import io.claviger.spi.WatchRequest;
import io.claviger.watch.PollingChangeFeed;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

/** Tests for watches of locks and records. */
abstract class WatchContract extends ReentrantContract {
    private final List<LockChange> locks = new CopyOnWriteArrayList<>();
    private final List<RecordChange> records = new CopyOnWriteArrayList<>();

    @BeforeEach
    final void forgetEvents() {
        locks.clear();
        records.clear();
    }

    @Test
    final void W1_theEventsOfRecordsAppliedToAMapGiveTheListing() {
        assumeCapability(Capability.KEY_VALUE);
        KeyValueStore store = a.keyValues();
        store.put(name("in/old"), Value.text("1"));
        store.put(name("in/kept"), Value.text("2"));
        List<RecordChange> keyChanges = new CopyOnWriteArrayList<>();
        b.keyValues().watchPrefix(name("in/"), records::add);
        b.keyValues().watch(name("in/k"), keyChanges::add);
        soon("the snapshots come", () -> !records.isEmpty() && !keyChanges.isEmpty());
        assertThat(records)
                .containsExactly(new RecordChange.Snapshot(
                        store.list(name("in/"), ListOptions.DEFAULT).entries()));
        assertThat(keyChanges).containsExactly(new RecordChange.Snapshot(List.of()));

        store.put(name("in"), Value.text("outside"));
        store.delete(name("in/old"));
        store.put(name("in/kept"), Value.text("3"));
        store.put(name("in/k"), Value.text("4"));

        List<Entry> listed = store.list(name("in/"), ListOptions.DEFAULT).entries();
        soon(
                "the events give the listing",
                () -> applied(records).equals(listed) && applied(keyChanges).equals(listed.subList(0, 1)));
    }

    @Test
    final void W1_aWatchOfALockBeginsWithItsHoldersAndSeesItBecomeFree() {
        take(a.lock(name() + "-other"));
        assertSeesHolderAndRelease(() -> b.watch(name(), locks::add));
    }

    @Test
    final void W1_aWatchOfAPrefixSeesOnlyItsLocks() {
        take(a.lock(name("other")));
        take(a.lock(name("long ago"))).close();
        assertSeesHolderAndRelease(() -> b.watchPrefix(name("lo"), locks::add));
    }

    private void assertSeesHolderAndRelease(Supplier<Watch> start) {
        Lease lease = take(a.lock(name()));
        CompletableFuture<Void> ended = start.get().ended();
        soon("the snapshot comes", () -> !locks.isEmpty() || ended.isDone());
        if (ended.isDone() && failure(ended) instanceof UnsupportedOperationException lacking) {
            throw new TestAbortedException("skipped: " + lacking.getMessage());
        }
        assertThat(ended).isNotDone();
        assertThat(locks).containsExactly(new LockChange.Snapshot(Map.of(name(), c.holders(name()))));
        lease.close();
        soon("the release comes", () -> locks.size() == 2);
        assertThat(locks.get(1))
                .matches(last -> last instanceof LockChange.Ended end
                        ? end.free()
                        : last.equals(new LockChange.Snapshot(Map.of())));
    }

    @Test
    final void S13_eachGrantAndItsEndComeOnceAndInOrder() {
        assumePushes();
        c.watch(name(), locks::add);
        soon("the snapshot comes", () -> !locks.isEmpty());
        Lease first = take(a.lock(name()));
        CompletableFuture<Lease> waiting = queue(b.lock(name()));
        first.close();
        Lease second = await(waiting);
        b.close();

        soon("all changes come", () -> locks.size() == 5);
        assertThat(locks.subList(1, 5))
                .map(change -> change instanceof LockChange.Ended end
                        ? end.holder().token() + " " + end.cause() + " " + end.free()
                        : ((LockChange.Granted) change).holder().token() + " granted")
                .containsExactly(
                        first.token() + " granted",
                        first.token() + " RELEASED false",
                        second.token() + " granted",
                        second.token() + " SESSION_CLOSED true");
    }

    @Test
    final void S13_putsDeletionsAndExpiriesComeOnceAndInOrder() {
        assumePushes();
        assumeCapability(Capability.KEY_VALUE);
        assumeTimeControl();
        b.keyValues().watch(name(), records::add);
        soon("the snapshot comes", () -> !records.isEmpty());
        long first = a.keyValues().put(name(), Value.text("1")).version();
        a.keyValues().delete(name());
        long second = a.keyValues()
                .put(name(), Value.text("2"), new PutOptions(Optional.of(lease().dividedBy(10))))
                .version();
        advance(20);

        soon("all changes come", () -> records.size() == 5);
        assertThat(records.subList(1, 5))
                .<Object>map(change ->
                        change instanceof RecordChange.Put put ? put.entry().version() : change)
                .containsExactly(
                        first, new RecordChange.Removed(name(), false), second, new RecordChange.Removed(name(), true));
    }

    @Test
    final void W5_aWatchEndsWithItsHandleItsListenerOrItsClient() {
        IllegalStateException thrown = new IllegalStateException("thrown by a listener");
        assertThat(failure(a.watch(name(), change -> {
                            throw thrown;
                        })
                        .ended()))
                .isSameAs(thrown);

        Watch closed = b.watch(name(), locks::add);
        Watch orphan = c.watch(name(), locks::add);
        soon("the snapshots come", () -> locks.size() == 2);
        closed.close();
        closed.close();
        c.close();
        take(a.lock(name()));
        soon("the watch of a closed client ends", () -> orphan.ended().isDone());

        assertThat(closed.ended()).isCompleted();
        assertThat(failure(orphan.ended())).isInstanceOf(RejectedException.class);
        assertThat(locks).hasSize(2);
        assertThatThrownBy(() -> a.watch("", locks::add)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    final void W8_aWatchIsCurrentFromItsSnapshotUntilItsEnd() {
        Watch watch = b.watch(name(), locks::add);
        soon("the watch is current", watch::isCurrent);
        assertThat(locks).containsExactly(new LockChange.Snapshot(Map.of()));
        assertThat(watch.isPartial()).isFalse();
        watch.close();
        assertThat(watch.isCurrent()).isFalse();
    }

    /** A backend that was written before watches may declare all capabilities, and is polled nevertheless. */
    private void assumePushes() {
        assumeCapability(Capability.PUSHED_CHANGES);
        try (ChangeFeed<LockChange> feed = a.backend().watchLocks(new WatchRequest(name(), false))) {
            if (feed instanceof PollingChangeFeed) {
                throw new TestAbortedException("skipped: this backend does not override watchLocks");
            }
        }
    }

    /** Waits for a condition, and lets time pass for the next poll. */
    private void soon(String what, BooleanSupplier condition) {
        eventually(what, () -> {
            backend.settle();
            return condition.getAsBoolean() || (tryAdvance(1) && condition.getAsBoolean());
        });
    }

    private static List<Entry> applied(List<RecordChange> changes) {
        Map<String, Entry> state = new TreeMap<>();
        for (RecordChange change : changes) {
            if (change instanceof RecordChange.Snapshot all) {
                state.clear();
                all.entries().forEach(entry -> state.put(entry.key(), entry));
            } else if (change instanceof RecordChange.Put put) {
                state.put(put.entry().key(), put.entry());
            } else if (change instanceof RecordChange.Removed removed) {
                state.remove(removed.key());
            }
        }
        return List.copyOf(state.values());
    }
}
