package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Capability;
import io.claviger.Lease;
import io.claviger.LockChange;
import io.claviger.Watch;
import io.claviger.backend.UserCallbacks;
import io.claviger.client.VirtualNetwork.VirtualClient;
import io.claviger.election.Leader;
import io.claviger.election.LeaderElection;
import io.claviger.engine.ChangeLog;
import io.claviger.engine.EngineLimits;
import io.claviger.kv.RecordChange;
import io.claviger.kv.Value;
import io.claviger.spi.WatchRequest;
import io.claviger.watch.PollingChangeFeed;
import io.claviger.watch.WatchEventDispatcher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RemoteWatchesTest extends VirtualFixture {
    private final List<String> seen = new CopyOnWriteArrayList<>();

    private final List<LogRecord> logged = new CopyOnWriteArrayList<>();
    private final Logger logger = Logger.getLogger(Watch.class.getName());

    @BeforeEach
    void collectLog() {
        logger.setFilter(line -> !logged.add(line));
    }

    @AfterEach
    void restoreLog() {
        logger.setFilter(null);
    }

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
    void W3_aSnapshotOfAFormerStateIsNotShared() {
        var unused = take(b, "lock");
        a.locks.watchPrefix(
                "",
                change -> seen.add(
                        ((LockChange.Snapshot) change).holders().keySet().toString()));
        network.settle();

        network.restart();
        passSeconds(2);

        assertThat(seen).containsExactly("[lock]", "[]");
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
        Watch watch = WatchEventDispatcher.start(
                a.backend.watchRecords(new WatchRequest("key", false)),
                UserCallbacks.defaultExecutor(),
                a.backend.time(),
                change -> {
                    note(change);
                    entered.release();
                    mayReturn.acquireUninterruptibly();
                },
                failure -> seen.add(failure.toString()));
        entered.acquireUninterruptibly();
        IntStream.rangeClosed(1, 60).forEach(i -> put(Integer.toString(i)));
        assertThat(lease.isValid()).isTrue();
        assertThat(seen).containsExactly("[]");
        mayReturn.release();
        entered.acquireUninterruptibly();
        assertThat(seen).containsExactly("[]", "[60]");
        assertThat(watch.isCurrent()).isTrue();
        passSeconds(11);
        assertThat(watch.isCurrent()).as("the listener is late").isFalse();
        mayReturn.release();
    }

    @Test
    void W8_aWatchIsNotCurrentUntilItHasCaughtUp_andALongOutageIsLoggedOnce() {
        List<Watch> own = new ArrayList<>();
        List<Boolean> currentInListener = new CopyOnWriteArrayList<>();
        Watch watch = a.locks
                .keyValues()
                .watchPrefix("k", change -> own.forEach(it -> currentInListener.add(it.isCurrent())));
        Watch quiet = a.locks.watch("quiet", change -> {});
        network.settle();
        own.add(watch);
        put("live");
        assertThat(List.of(watch, quiet)).allMatch(Watch::isCurrent);

        a.refuse(true);
        a.cut();
        network.settle();
        assertThat(List.of(watch, quiet)).noneMatch(Watch::isCurrent);
        // These need two answers.
        IntStream.range(0, 3)
                .forEach(i -> b.locks.keyValues().put("k", Value.bytes(new byte[EngineLimits.MAX_VALUE_BYTES])));
        passSeconds(4);
        assertThat(logged).isEmpty();
        passSeconds(60);
        a.refuse(false);
        passSeconds(2);
        assertThat(List.of(watch, quiet)).allMatch(Watch::isCurrent);
        assertThat(currentInListener).containsExactly(true, false, false, false);
        assertThat(logged).map(LogRecord::getLevel).containsExactly(Level.WARNING, Level.INFO);
        watch.close();
        assertThat(watch.isCurrent()).isFalse();
    }

    @Test
    void W8_aSilentServerMakesAWatchNotCurrent_withEveryKindOfSession_andIfItPolls() {
        for (boolean polls : List.of(false, true)) {
            for (Duration ttl : List.of(TTL, Duration.ZERO)) {
                network.lacksWatches = polls;
                VirtualClient client = network.client(RemoteConfig.builder().sessionTtl(ttl));
                Watch watch = client.locks.watch("lock", change -> {});
                passSeconds(1);
                assertThat(watch.isCurrent()).isTrue();
                client.holdUp(true);
                IntStream.range(0, 60).forEach(tick -> passSeconds(0.25));
                assertThat(watch.isCurrent()).as("%s %s", polls, ttl).isFalse();
                client.holdUp(false);
                IntStream.range(0, 20).forEach(tick -> passSeconds(1));
                assertThat(watch.isCurrent()).as("%s %s", polls, ttl).isTrue();
                client.locks.close();
            }
        }
    }

    @Test
    void W8_aFailureIsLogged_butNotTheEndOfTheClient() {
        IllegalStateException thrown = new IllegalStateException("thrown by a listener");
        a.locks.keyValues().watchPrefix("config/", change -> {
            throw thrown;
        });
        Watch orphan = b.locks.watch("lock", change -> {});
        network.settle();
        b.locks.close();
        assertThat(failure(orphan.ended())).hasMessage("the client is closed");
        assertThat(logged).singleElement().satisfies(line -> {
            assertThat(line.getMessage()).startsWith("the watch of the records 'config/*' has ended");
            assertThat(line.getThrown()).isSameAs(thrown);
        });
    }

    @Test
    void W8_aPrefixThatOutgrowsASnapshotGetsOneWarning() {
        a.locks.keyValues().watchPrefix("k", change -> {});
        network.settle();
        for (String key : "0 1 2 3 4 5 6 7 8 9 9 9 a b".split(" ", -1)) {
            b.locks.keyValues().put("k" + key, Value.bytes(new byte[EngineLimits.MAX_VALUE_BYTES]));
            network.settle();
            assertThat(logged).as(key).hasSize(Character.isDigit(key.charAt(0)) ? 0 : 1);
        }
        assertThat(logged.get(0).getMessage()).contains("'k*' has grown beyond");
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
                .forEach(i -> b.locks.keyValues().put("k" + i, Value.bytes(new byte[EngineLimits.MAX_VALUE_BYTES])));
        assertThat(failure(a.locks.keyValues().watchPrefix("k", this::note).ended()))
                .hasMessageContaining("use a longer prefix");
        assertThat(failure(PollingChangeFeed.ofRecords(a.backend, new WatchRequest("k", true))
                        .next()))
                .hasMessageContaining("use a longer prefix");
    }
}
