package io.claviger.client;

import io.claviger.ServerAddress;
import io.claviger.spi.TimeSource;
import java.util.Arrays;
import java.util.List;

/**
 * Chooses the server for the next connection: one after the other, except those that were silent just now. Guarded by
 * its owner's lock.
 */
final class ServerSelector {
    /** How long a silent server is skipped: 3 s, which is longer than an election. A frozen leader still accepts connections. */
    private static final long SKIP_NANOS = 3_000_000_000L;

    private final List<ServerAddress> servers;
    private final TimeSource time;
    private final long[] skippedUntilNanos;
    private final int[] silences;
    private int current = -1;

    ServerSelector(List<ServerAddress> servers, TimeSource time) {
        this.servers = servers;
        this.time = time;
        this.silences = new int[servers.size()];
        this.skippedUntilNanos = new long[servers.size()];
        Arrays.fill(skippedUntilNanos, time.nanoTime());
    }

    int size() {
        return servers.size();
    }

    ServerAddress next() {
        long now = time.nanoTime();
        int step = 1;
        while (step <= size() && skippedUntilNanos[(current + step) % size()] - now > 0) {
            step++;
        }
        current = (current + step) % size();
        return servers.get(current);
    }

    /** Records that the current server did not respond in time. */
    void silent() {
        silences[current]++;
        skippedUntilNanos[current] = time.nanoTime() + SKIP_NANOS;
    }

    /** Records that the current server has accepted the client. */
    void accepted() {
        Arrays.fill(silences, 0);
    }

    /** Returns how often the current server was silent since the client was last accepted. */
    int silences() {
        return silences[current];
    }

    /** Returns how often any server was silent in that time. */
    int allSilences() {
        return Arrays.stream(silences).sum();
    }
}
