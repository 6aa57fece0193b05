package io.claviger.server.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.engine.EndedGrant;
import io.claviger.engine.OwnerKey;
import io.claviger.wire.HistoryEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes that share their events through method calls. */
class HistoryReplicatorTest {
    private final Map<String, LockEventHistory> reachable = new ConcurrentHashMap<>();
    private final List<HistoryReplicator> running = new ArrayList<>();
    private volatile String leader = "a";

    private HistoryReplicator.ClusterPeers nodes(String self) {
        return new HistoryReplicator.ClusterPeers() {
            @Override
            public List<ServerAddress> others() {
                return Stream.of("a", "b", "c")
                        .filter(name -> !name.equals(self))
                        .map(name -> new ServerAddress(name, 1))
                        .toList();
            }

            @Override
            public String leader() {
                return leader;
            }

            @Override
            public String send(ServerAddress node, String message) throws IOException {
                LockEventHistory other = reachable.get(node.host());
                if (other == null || !reachable.containsKey(self)) {
                    throw new IOException("no answer");
                }
                return other.receive(message);
            }
        };
    }

    private LockEventHistory start(String name) {
        LockEventHistory history = new LockEventHistory();
        HistoryReplicator shared = new HistoryReplicator(history, nodes(name), events -> {});
        history.setReplicator(shared);
        reachable.put(name, history);
        running.add(shared);
        return history;
    }

    /** Lets two seconds pass. */
    private void exchange() {
        for (int second = 0; second < 2; second++) {
            running.forEach(node -> node.send().join());
        }
    }

    private static void lose(LockEventHistory history, String lock) {
        history.ended(new EndedGrant(lock, new OwnerKey(1, 2), 7, "backup", 0, EndedGrant.Cause.LEASE_EXPIRED));
        history.applied();
    }

    private static List<String> locks(LockEventHistory history) {
        return history.newest("", 0, Integer.MAX_VALUE).stream()
                .map(HistoryEvent::lock)
                .toList();
    }

    @Test
    void aNodeWithANewDiskGetsAllEvents_alsoThoseOfANodeThatIsGone() {
        LockEventHistory a = start("a");
        start("b");
        start("c");
        for (int i = 0; i < 6_000; i++) {
            lose(a, "order/" + i);
        }
        exchange();
        reachable.remove("a");
        running.remove(2);
        LockEventHistory c = start("c");
        exchange();
        assertThat(locks(c)).isEqualTo(locks(a)).hasSize(6_000);
    }

    @Test
    void aNewLeaderGetsTheEventsThatReachedOnlyAnotherNode() {
        LockEventHistory a = start("a");
        start("b");
        LockEventHistory c = start("c");
        exchange();
        reachable.remove("c");
        lose(a, "last");
        exchange();
        reachable.remove("a");
        reachable.put("c", c);
        leader = "c";
        exchange();
        assertThat(locks(c)).containsExactly("last");
    }

    @Test
    void theEventsOfOtherNodesAreStoredOnce_andAreThereAfterARestart(@TempDir Path folder) throws IOException {
        lose(start("a"), "nightly");
        for (int run = 0; run < 2; run++) {
            LockEventHistory b = new LockEventHistory();
            HistoryFlushTask task = HistoryFlushTask.start(b, Optional.of(folder), nodes("b"));
            assertThat(locks(b)).hasSize(run);
            reachable.put("b", b);
            leader = "leader " + run;
            exchange();
            task.close();
            assertThat(locks(b)).containsExactly("nightly");
            reachable.remove("b");
        }
        assertThat(Files.readAllLines(folder.resolve("history-of-others.jsonl")))
                .hasSize(1);
    }
}
