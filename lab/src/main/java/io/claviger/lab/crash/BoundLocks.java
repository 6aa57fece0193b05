package io.claviger.lab.crash;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmOptions;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Locks of the text protocol and of LDLM, with and without a lease, that are held while the server is disturbed. Another
 * client asks for them all the time, also in later rounds, and must not get one on which its holder may rely (S17, S18).
 *
 * <p>The holders connect to the leader. The end of a relaying follower would free their locks at once.
 */
final class BoundLocks implements AutoCloseable {
    /** The names of all locks that may outlast their round begin with this. */
    static final String PREFIX = "bound-";

    /** How long a grant without a lease stays after a failover (S18). The leases have this length too. */
    static final Duration KEPT = Duration.ofSeconds(20);

    private final String prefix;
    private final long askedNanos = System.nanoTime();
    private final List<Closeable> connections = new CopyOnWriteArrayList<>();
    private final List<Held> locks = new CopyOnWriteArrayList<>();

    private record Held(String name, String rule, BooleanSupplier isReliedOn) {}

    /** Prepares the locks of a round. {@link #acquire} takes them. */
    BoundLocks(String round) {
        prefix = PREFIX + round;
    }

    /**
     * Takes the locks from the server with these ports.
     *
     * @param isCluster whether to take locks without a lease too. The restart of a single server frees them at once
     */
    void acquire(int textPort, int grpcPort, boolean isCluster) throws IOException, InterruptedException {
        lockWithText(textPort, prefix + "-text-lease", "S17", ",lease:" + KEPT.toSeconds());
        LdlmClient ldlm = LdlmClient.builder("127.0.0.1:" + grpcPort).retries(0).connect();
        connections.add(ldlm::close);
        hold(ldlm.tryLock(prefix + "-ldlm-timeout", LdlmOptions.DEFAULT.withLockTimeout(KEPT)), "S17");
        if (isCluster) {
            lockWithText(textPort, prefix + "-text", "S18", "");
            hold(ldlm.tryLock(lastName()), "S18");
        }
    }

    /** Returns the name of the lock that its holder relies on for ever, unless it notices a silent server. */
    private String lastName() {
        return prefix + "-ldlm";
    }

    /** This holder never looks at its connection, like the original clients. */
    private void lockWithText(int port, String name, String rule, String options) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        connections.add(socket);
        socket.setSoTimeout((int) KEPT.toMillis());
        BufferedReader answers =
                new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        String answer = ProtocolClients.ask(socket, answers, "lock,name:" + name + options);
        if (!answer.equals("ok")) {
            throw new IOException("the free lock '" + name + "' was answered with " + answer);
        }
        locks.add(new Held(name, rule, () -> !isOld()));
    }

    private void hold(LdlmLock lock, String rule) throws IOException {
        if (!lock.isLocked()) {
            throw new IOException("the free lock '" + lock.name() + "' was not granted");
        }
        locks.add(new Held(lock.name(), rule, lock::isLocked));
    }

    /** Returns whether the time has passed for which the locks must outlast a failover. */
    boolean isOld() {
        return System.nanoTime() - askedNanos >= KEPT.toNanos();
    }

    /** Asks for each lock once, and reports the violations. */
    void contend(LockClient contender, Consumer<String> violations) {
        for (Held held : List.copyOf(locks)) {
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
