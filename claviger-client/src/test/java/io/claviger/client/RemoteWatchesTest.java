package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Capability;
import io.claviger.Lease;
import io.claviger.Watch;
import io.claviger.election.Leader;
import io.claviger.election.LeaderElection;
import io.claviger.engine.ChangeLog;
import io.claviger.engine.Limits;
import io.claviger.kv.RecordChange;
import io.claviger.kv.Value;
import io.claviger.spi.Callbacks;
import io.claviger.spi.WatchRequest;
import io.claviger.watch.FeedWatch;
import io.claviger.watch.PollingFeed;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RemoteWatchesTest extends VirtualFixture {
    private final List<String> seen = new CopyOnWriteArrayList<>();

    private void note(RecordChange change) {
        seen.add(
                change instanceof RecordChange.Snapshot all
                        ? all.entries().stream()
                                .map(entry -> entry.value().asText())
                                .toList()
                                .toString()
                        : ((RecordChange.Put) change).entry().value().asText());
    }

    private void put(String value) {
        b.locks.keyValues().put("key", Value.text(value));
        passSeconds(1);
    }

    @Test
    void W3_aWatchContinuesOverAReconnectAndANewSession_andBeginsAgainIfTheStateIsLost() {
        a.locks.keyValues().watch("key", this::note);
        network.settle();
        for (int awaySeconds : List.of(1, 30)) {
            a.refuse(true);
            a.cut();
            put("away " + awaySeconds);
            passSeconds(awaySeconds);
            a.refuse(false);
            passSeconds(2);
        }
        network.restart();
        passSeconds(2);
        assertThat(seen).containsExactly("[]", "away 1", "away 30", "[]");
    }

    @Test
    void W3_aWatchPollsWhileItsServerIsOlder() {
        a.locks.keyValues().watch("key", this::note);
        network.settle();
        put("1");
        network.lacksWatches = true;
        a.holdUp(true);
        a.cut();
        passSeconds(1);
        a.locks.watch("while the level is unknown", change -> {}).close();
        a.holdUp(false);
        passSeconds(1);
        put("2");
        assertThat(a.locks.capabilities()).doesNotContain(Capability.PUSHED_CHANGES);
        network.lacksWatches = false;
        a.cut();
        passSeconds(1);
        put("3");
        assertThat(seen).containsExactly("[]", "1", "[1]", "[2]", "[2]", "3");
        assertThat(a.unknownRequests).hasValue(0);
    }

    @Test
    void W4_W5_aListenerThatBlocksForAMinuteCostsNoLock_andThenGetsASnapshot() {
        network.look(machine -> machine.keepChanges(4, ChangeLog.MAX_BYTES));
        Lease lease = take(a, "lock");
        Semaphore entered = new Semaphore(0);
        Semaphore mayReturn = new Semaphore(0);
        FeedWatch.start(a.backend.watchRecords(new WatchRequest("key", false)), Callbacks.defaultExecutor(), change -> {
            note(change);
            entered.release();
            mayReturn.acquireUninterruptibly();
        });
        entered.acquireUninterruptibly();
        IntStream.rangeClosed(1, 60).forEach(i -> put(Integer.toString(i)));
        assertThat(lease.isValid()).isTrue();
        assertThat(seen).containsExactly("[]");
        mayReturn.release(2);
        entered.acquireUninterruptibly();
        assertThat(seen).containsExactly("[]", "[60]");
    }

    @Test
    void W4_aClientHasAThousandWatches() {
        List<Watch> watches = IntStream.rangeClosed(0, 1_000)
                .mapToObj(i -> a.locks.watch("lock", change -> {}))
                .toList();
        assertThat(failure(watches.get(1_000).ended())).hasMessageContaining("limit of 1,000 watches");
        assertThat(watches.get(999).ended()).isNotDone();
        List<Optional<Leader>> leaders = new CopyOnWriteArrayList<>();
        LeaderElection.of(a.locks, "office", "a").observe(leaders::add);
        network.settle();
        assertThat(leaders).as("an observer polls instead").containsExactly(Optional.empty());
        watches.get(0).close();
        a.locks.keyValues().watch("key", this::note);
        network.settle();
        assertThat(seen).containsExactly("[]");
    }

    @Test
    void aSnapshotBeyondTheLimitEndsTheWatch_alsoIfItPolls() {
        IntStream.range(0, 11)
                .forEach(i -> b.locks.keyValues().put("k" + i, Value.bytes(new byte[Limits.MAX_VALUE_BYTES])));
        assertThat(failure(a.locks.keyValues().watchPrefix("k", this::note).ended()))
                .hasMessageContaining("use a longer prefix");
        assertThat(failure(PollingFeed.ofRecords(a.backend, new WatchRequest("k", true))
                        .next()))
                .hasMessageContaining("use a longer prefix");
    }
}
