package io.claviger.lab.crash;

import io.claviger.ldlm.LdlmClient;
import io.claviger.ldlm.LdlmLock;
import io.claviger.ldlm.LdlmOptions;
import io.claviger.testkit.HistoryChecker.Grant;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The part of the load that only a server takes: clients of the text protocol and of LDLM, and a contender for their locks. */
final class TextAndLdlmWorkload {
    private static final int CONTENDER_PAUSE_MILLIS = 100;

    /** The lease of text and LDLM clients. It is short, because their grants outlast a failover by this time (S17). */
    private static final int SHORT_LEASE_SECONDS = 1;

    private static final Pattern TEXT_GRANT = Pattern.compile("ok,token:(\\d+),key:.*");

    private final ClusterUnderTest server;
    private final CrashWorkload load;
    private final Queue<LdlmClient> idleLdlm = new ConcurrentLinkedQueue<>();
    private final Queue<FailoverLockChecker> bound = new ConcurrentLinkedQueue<>();
    private int acquisitions;

    /** Adds the workers to the load. */
    TextAndLdlmWorkload(ClusterUnderTest server, CrashWorkload load) {
        this.server = server;
        this.load = load;
        if (server.hasTls()) {
            // Each of its locks costs a handshake.
            load.start("text client", this::lockWithText);
        } else {
            load.startKind("text client", this::lockWithText);
        }
        load.startKind("LDLM client", this::lockWithLdlm);
        load.start("contender", this::contend);
    }

    private void lockWithText(Random random) throws IOException, InterruptedException {
        try (TextProtocolClient connection = server.connectText(server.anyMember(random))) {
            String name = load.mutex(random);
            String lease = name.startsWith(FailoverLockChecker.PREFIX) ? "" : ",lease:" + SHORT_LEASE_SECONDS;
            long requestedNanos = System.nanoTime();
            Matcher grant = TEXT_GRANT.matcher(connection.request("lock,name:" + name + lease + ",wait:0.5,info:1"));
            if (!grant.matches()) {
                return;
            }
            long granted = System.nanoTime();
            Thread.sleep(random.nextInt(CrashWorkload.MAX_HOLD_MILLIS));
            long releasing = System.nanoTime();
            long token = Long.parseLong(grant.group(1));
            boolean released = false;
            try {
                released = connection.request("release").equals("released");
            } finally {
                // Only the response to the release proves that the lock was held until then.
                load.add(
                        new Grant(name, 1, 1, token, requestedNanos, granted, granted, released ? releasing : granted));
            }
        }
    }

    /** A connection is used until a call fails. Then the next one goes to another node. */
    private void lockWithLdlm(Random random) throws InterruptedException {
        LdlmClient ldlm =
                Objects.requireNonNullElseGet(idleLdlm.poll(), () -> server.connectLdlm(server.anyMember(random)));
        try {
            lockWithLdlm(ldlm, random);
        } catch (RuntimeException failed) {
            ldlm.close();
            throw failed;
        }
        idleLdlm.add(ldlm);
    }

    private void lockWithLdlm(LdlmClient ldlm, Random random) throws InterruptedException {
        String name = load.mutex(random);
        LdlmOptions options = name.startsWith(FailoverLockChecker.PREFIX)
                ? LdlmOptions.DEFAULT
                : LdlmOptions.DEFAULT.withLockTimeout(Duration.ofSeconds(SHORT_LEASE_SECONDS));
        long requestedNanos = System.nanoTime();
        LdlmLock lock = ldlm.tryLock(name, options);
        if (!lock.isLocked()) {
            return;
        }
        long granted = System.nanoTime();
        Thread.sleep(random.nextInt(CrashWorkload.MAX_HOLD_MILLIS));
        long token = lock.fencingToken().orElseThrow();
        long end = granted;
        try {
            long unlocking = System.nanoTime();
            if (lock.isLocked()) {
                lock.unlock();
                end = unlocking;
            }
        } finally {
            load.add(new Grant(lock.name(), 1, 1, token, requestedNanos, granted, granted, end));
        }
    }

    private void contend(Random random) throws InterruptedException {
        bound.forEach(locks -> locks.contend(load.client(), load::violation));
        Thread.sleep(random.nextInt(2 * CONTENDER_PAUSE_MILLIS));
    }

    /** Begins a round, and gives up the locks of earlier rounds that have been checked for long enough. */
    void begin(int number) throws IOException {
        load.begin(number);
        while (!bound.isEmpty() && bound.element().isOld()) {
            bound.remove().close();
        }
    }

    /**
     * Takes locks from the leader, and lets a client request them until {@link #begin} or {@link #stop} gives them up.
     */
    FailoverLockChecker acquireAtLeader() throws IOException, InterruptedException {
        FailoverLockChecker taken = server.retrier().get("locks of the text protocol and of LDLM", () -> {
            FailoverLockChecker locks = new FailoverLockChecker(++acquisitions, server.awaitLeader());
            try {
                locks.acquire(server);
                if (!locks.node().equals(server.awaitLeader())) {
                    throw new IOException("the leader has changed");
                }
                return locks;
            } catch (IOException | RuntimeException failed) {
                locks.close();
                throw failed;
            }
        });
        bound.add(taken);
        return taken;
    }

    /** Ends the whole load, and closes the clients. */
    void stop() throws IOException, InterruptedException {
        load.stop();
        for (FailoverLockChecker locks : bound) {
            locks.close();
        }
        idleLdlm.forEach(LdlmClient::close);
    }
}
