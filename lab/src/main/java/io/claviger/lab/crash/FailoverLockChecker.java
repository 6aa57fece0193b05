package io.claviger.lab.crash;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmOptions;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Checks locks of the text protocol and of LDLM, with and without a lease, that are held during a fault. Another
 * client requests them all the time, also in later rounds, and must not get one on which its holder may rely (S17,
 * S18).
 *
 * <p>The holders connect to the leader. The end of a relaying follower would free their locks at once.
 */
final class FailoverLockChecker implements AutoCloseable {
    /** The names of all locks that may outlast their round begin with this. */
    static final String PREFIX = "bound-";

    /** How long a grant without a lease stays after a failover (S18). The leases have this length too. */
    static final Duration KEPT = Duration.ofSeconds(20);

    private final String prefix;
    private final Node node;
    private final long requestedNanos = System.nanoTime();
    private final List<Closeable> connections = new CopyOnWriteArrayList<>();
    private final List<HeldLock> locks = new CopyOnWriteArrayList<>();

    private record HeldLock(String name, String rule, BooleanSupplier isReliedOn) {}

    /** Prepares the locks of a round. {@link #acquire} takes them from the node. */
    FailoverLockChecker(int number, Node node) {
        prefix = PREFIX + number;
        this.node = node;
    }

    Node node() {
        return node;
    }

    /** Takes the locks. A single server gets none without a lease, because its restart frees them at once. */
    void acquire(ClusterUnderTest server) throws IOException, InterruptedException {
        lockWithText(server, prefix + "-text-lease", "S17", ",lease:" + KEPT.toSeconds());
        LdlmClient ldlm = server.connectLdlm(node);
        connections.add(ldlm::close);
        hold(ldlm.tryLock(prefix + "-ldlm-timeout", LdlmOptions.DEFAULT.withLockTimeout(KEPT)), "S17");
        if (server.setup().isCluster()) {
            lockWithText(server, prefix + "-text", "S18", "");
            hold(ldlm.tryLock(lastName()), "S18");
        }
    }

    /** Returns the name of the lock that its holder relies on for ever, unless it notices a silent server. */
    private String lastName() {
        return prefix + "-ldlm";
    }

    /** This holder never checks its connection, like the original clients. */
    private void lockWithText(ClusterUnderTest server, String name, String rule, String options) throws IOException {
        TextProtocolClient connection = server.connectText(node);
        connections.add(connection);
        connection.lock(name, options);
        locks.add(new HeldLock(name, rule, () -> !isOld()));
    }

    private void hold(LdlmLock lock, String rule) throws IOException {
        if (!lock.isLocked()) {
            throw new IOException("the free lock '" + lock.name() + "' was not granted");
        }
        locks.add(new HeldLock(lock.name(), rule, lock::isLocked));
    }

    /** Returns whether the time has passed for which the locks must outlast a failover. */
    boolean isOld() {
        return System.nanoTime() - requestedNanos >= KEPT.toNanos();
    }

    /** Requests each lock once, and reports the violations. */
    void contend(LockClient contender, Consumer<String> violations) {
        for (HeldLock held : List.copyOf(locks)) {
            Optional<Lease> taken = contender.lock(held.name()).tryAcquire();
            if (taken.isPresent()) {
                if (held.isReliedOn().getAsBoolean() && locks.contains(held)) {
                    violations.accept(held.rule() + ": '" + held.name()
                            + "' was granted to another client while its holder could rely on it");
                }
                locks.remove(held);
                taken.get().close();
            }
        }
    }

    /** Returns whether {@link #contend} has got LDLM's lock without a timeout. */
    boolean isTakenOver() {
        return locks.stream().noneMatch(held -> held.name().equals(lastName()));
    }

    @Override
    public void close() throws IOException {
        locks.clear();
        for (Closeable connection : connections) {
            connection.close();
        }
    }
}
