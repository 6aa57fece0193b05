package io.claviger.lab.crash;

import io.claviger.Lease;
import io.claviger.LockClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * A failover during which no client writes (SPEC M3). A client of the future primary must not use the pause up, and a client of
 * the previous one must start it.
 */
final class IdleFailover {
    private final ReplicatedMySql pair;
    private final CrashWorkload load;
    private final int sessionSeconds;

    IdleFailover(ReplicatedMySql pair, CrashWorkload load, int sessionSeconds) {
        this.pair = pair;
        this.load = load;
        this.sessionSeconds = sessionSeconds;
    }

    /**
     * Promotes the replica, and returns whether the holder of a missing grant still acted then.
     *
     * @param hasIdleClient whether an application runs. Otherwise the next request starts the pause, as on hosts with only cron
     */
    boolean run(boolean hasIdleClient) throws IOException, InterruptedException {
        String name = "idle-" + load.round();
        MySqlServer future = pair.openReplica();
        try (SqlRelay moving = new SqlRelay(pair.writable());
                LockClient early = connect(future.address());
                LockClient idle = connect(hasIdleClient ? moving.address() : future.address());
                LockClient holder = connect(pair.writable().get(0).address())) {
            // A pause that the early client has started would be over after this.
            Thread.sleep(sessionSeconds * 1_000L);
            Lease missing = holder.lock(name).acquire();
            pair.failOver(moving);
            // A read makes the client reconnect now, instead of at its next sweep.
            Retrier.PLAIN.run("a read", () -> idle.holders(name));
            boolean hasStarted = future.sql("SELECT server_id = @@server_id FROM test.claviger_control")
                    .equals(List.of("1"));
            boolean overlapped = missing.isValid();
            Lease next = early.lock(name).acquire();
            if (missing.isValid()) {
                load.violation("M3: '" + name + "' had two holders after a failover with idle clients");
            } else if (hasStarted != hasIdleClient) {
                load.violation("M3: "
                        + (hasStarted
                                ? "a client that never reached the previous primary has started the pause"
                                : "an idle client of the previous primary has not started the pause"));
            }
            next.close();
            return overlapped;
        }
    }

    private LockClient connect(InetSocketAddress address) {
        return LockClient.connect(pair.writable().get(0).url(address) + "&session-ttl=" + sessionSeconds + "s");
    }
}
