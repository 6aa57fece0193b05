package io.claviger.lab.crash;

import io.claviger.LockClient;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Reads at a leader that does not know that the others have replaced it (K6). Usually it notices that within a moment. So it
 * gets a long election timeout, which has the effect of a slow clock.
 */
final class StaleLeaderReadCheck {
    private static final List<String> SLOW_CLOCK = List.of("--election-timeout", "1m");
    private static final int READS = 20;

    /** The time that the leader gets for a wrong response, before it is reconnected to the others. */
    private static final long RESPONSE_MILLIS = 1_500;

    private final FaultRound round;
    private final ClusterUnderTest server;
    private final Node leader;
    private final String key;

    private StaleLeaderReadCheck(FaultRound round, Node leader) {
        this.round = round;
        this.server = round.server();
        this.leader = leader;
        this.key = "deposed-" + round.number();
    }

    static String read(FaultRound round) throws IOException, InterruptedException {
        ClusterUnderTest server = round.server();
        Node node = round.otherThan(server.awaitAll());
        node.kill();
        server.start(node, SLOW_CLOCK);
        server.awaitAll();
        round.makeLeader(node);
        new StaleLeaderReadCheck(round, node).readWhileReplaced();
        node.kill();
        server.start();
        return "reads at the leader, " + node + ", after the others had replaced it";
    }

    private void readWhileReplaced() throws IOException, InterruptedException {
        // A heartbeat without a response would end the connection.
        String uri = server.withOption(server.uri(leader), "session-ttl=10m");
        try (LockClient client = round.retrier().get("a session at " + leader, () -> LockClient.connect(uri))) {
            write(leader, "old");
            isolate();
            long newest;
            List<CompletableFuture<Optional<Entry>>> reads;
            try {
                newest = write(round.otherThan(leader), "new");
                reads = Stream.generate(() -> client.keyValues().getAsync(key))
                        .limit(READS)
                        .toList();
                round.retrier().tryAwait(RESPONSE_MILLIS, reads.get(0)::isDone);
            } finally {
                reconnect();
            }
            round.retrier()
                    .tryAwait(
                            TimeUnit.SECONDS.toMillis(Retrier.TIMEOUT_SECONDS),
                            () -> reads.stream().allMatch(CompletableFuture::isDone));
            long stale = reads.stream()
                    .filter(read -> read.isDone() && !read.isCompletedExceptionally())
                    .filter(read -> read.join().map(Entry::version).orElse(0L) < newest)
                    .count();
            if (stale > 0) {
                round.load()
                        .violation("K6: " + leader + " has answered " + stale + " of " + READS
                                + " reads with a value that the next leader had replaced before");
            }
        }
    }

    /** Returns the new version. */
    private long write(Node at, String value) throws IOException, InterruptedException {
        return round.retrier().get("a write at " + at, () -> {
            try (LockClient client = LockClient.connect(server.withOption(server.uri(at), "connect-timeout=2s"))) {
                return client.keyValues().put(key, Value.text(value)).version();
            }
        });
    }

    /** A frozen leader finds the reads and the calls of its successor at once, so a wrong response is less certain. */
    private void isolate() throws IOException, InterruptedException {
        if (server.setup().hasOwnNetwork()) {
            NetworkPartitioner.cut(leader, server.members(), NetworkPartitioner.CutDirection.BOTH);
        } else {
            leader.freeze();
        }
    }

    private void reconnect() throws IOException, InterruptedException {
        if (server.setup().hasOwnNetwork()) {
            NetworkPartitioner.repair();
        } else {
            leader.thaw();
        }
    }
}
