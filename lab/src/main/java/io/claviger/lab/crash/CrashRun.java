package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.RejectedException;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.kv.Value;
import io.claviger.lab.Arguments;
import io.claviger.lab.HolderOptions;
import io.claviger.lab.Load;
import io.claviger.ldlm.LdlmException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Disturbs a durable server while clients use it, and checks that it keeps the rules of {@code docs/SPEC.md}. */
public final class CrashRun {
    /** The limit for a new grant of a free lock after a disturbance. A lease of a dead client ends within 15 s. */
    static final long LIMIT_SECONDS = 20;

    /** The same for a lock that a failover keeps for its former holder (S18). */
    private static final long KEPT_LIMIT_SECONDS = LIMIT_SECONDS + BoundLocks.KEPT.toSeconds();

    private static final int MAX_ATTEMPTS = 3;

    private static final String USAGE = "CrashRun program=FILE folder=DIR ports=N,N"
            + " [rounds=0] [minutes=0] (0 = no limit) [seed=N] [disk=DIR] [faketime=FILE] [network=0] (1 = its own) [release=FILE]";

    /** A lease of 15 s survives a pause of this length. The client renews it every 5 s, and its validity ends 0.3 s early. */
    private static final long HARMLESS_MILLIS = 9_000;

    /** Longer than all leases and sessions. They would expire if renewals were not confirmed while the disk is full. */
    private static final long FULL_DISK_MILLIS = 16_000;

    /** More data than the log can store on a full disk. */
    private static final int FLOOD_WRITES = 100;

    private static final int FLOOD_BYTES = 384 << 10;

    /** A cluster is replaced by one of the former release in the rounds 5, 30, 55 and so on, and is then upgraded. */
    private static final int UPGRADE_EVERY = 25;

    private static final int FIRST_UPGRADE = 5;

    /** The leader is frozen for over 20 s in the rounds 3, 53, 103 and so on. */
    private static final int LONG_FREEZE_EVERY = 50;

    private static final int FIRST_LONG_FREEZE = 3;

    /** So many writes make the former release store a snapshot. */
    private static final int SNAPSHOT_WRITES = 24;

    private enum Accident {
        KILL,
        KILL_AND_WAIT,
        KILL_ALL,
        TERMINATE,
        PAUSE,
        CLIENT_DEATH,
        FULL_DISK,
        SLOW_DISK,
        NEW_DISK,
        CUT,
        CLOCK,
        LONG_FREEZE,
        UPGRADE
    }

    private final CrashServer server;
    private final Rounds rounds;
    private final Random random;
    private final Optional<Path> release;

    /** The accidents that the seed chooses from. The others take long, and have fixed rounds. */
    private final Set<Accident> possible = EnumSet.range(Accident.KILL, Accident.CLOCK);

    /** When the present outage began, and the longest one of this round. */
    private long outageBeganNanos;

    private long outageMillis;
    private long grants;
    private long writes;

    private CrashRun(CrashServer server, Optional<Path> release, Rounds rounds) {
        this.server = server;
        this.release = release;
        this.rounds = rounds;
        random = new Random(rounds.seed());
    }

    /** Runs the rounds. The exit status is 1 if a rule was broken, and 2 for wrong options. */
    public static void main(String[] words) {
        Load.main("CrashRun", USAGE, () -> {
            Arguments given = new Arguments(words);
            CrashServer server = new CrashServer(
                    Path.of(given.text("program")),
                    Path.of(given.text("folder")),
                    Stream.of(given.text("ports").split(",", -1))
                            .map(Integer::valueOf)
                            .toList(),
                    path(given.text("disk", "")),
                    path(given.text("faketime", "")),
                    given.number("network", 0, 0, 1) == 1);
            CrashRun test = new CrashRun(server, path(given.text("release", "")), Rounds.of(given));
            given.finish();
            return test::run;
        });
    }

    private static Optional<Path> path(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(Path.of(text));
    }

    private boolean run() throws IOException, InterruptedException, ExecutionException, TimeoutException {
        skip(Accident.CLOCK, server.hasMovableClock(), "libfaketime is not installed");
        skip(Accident.SLOW_DISK, canTrace(), "strace is not installed");
        if (server.isCluster()) {
            possible.remove(Accident.FULL_DISK);
            skip(Accident.CUT, server.hasNetwork(), "the firewall cannot be changed (this needs root and iptables)");
            skip(Accident.UPGRADE, release.isPresent(), "the release d9fb36b6 cannot be built");
        } else {
            skip(Accident.FULL_DISK, server.hasSmallDisk(), "no small file system could be mounted (this needs root)");
            possible.removeAll(EnumSet.of(Accident.KILL_ALL, Accident.NEW_DISK, Accident.CUT));
        }
        server.preferShortStarts();
        server.start();
        awaitGrant("start");
        ProtocolClients clients = new ProtocolClients(server, CrashLoad.started(server.uri(), rounds.seed()));
        CrashLoad load = clients.load();
        long began = System.nanoTime();
        int done = 0;
        while (rounds.goOn(done, began) && !load.isBroken(done)) {
            done++;
            try {
                Accident accident = accident(done);
                if (accident == Accident.UPGRADE) {
                    finish(clients, name -> !name.startsWith(BoundLocks.PREFIX));
                    if (!load.violations().isEmpty()) {
                        break;
                    }
                    clients = beginWithRelease(load, done);
                    load = clients.load();
                }
                round(clients, accident, done);
            } catch (IOException | ExecutionException | TimeoutException | ClavigerException | LdlmException failed) {
                load.violation("round " + done + " ended early: " + failed);
            }
        }
        // After a violation, the remaining locks are not checked, and the data directory stays as it is.
        if (load.violations().isEmpty()) {
            finish(clients, name -> true);
        }
        String options = server.isCluster() ? " --nodes " + server.names().size() : "";
        return rounds.report(done, grants + load.grants(), writes + load.writes(), load.violations(), options);
    }

    private Accident accident(int round) {
        if (server.isCluster() && release.isPresent() && round % UPGRADE_EVERY == FIRST_UPGRADE) {
            return Accident.UPGRADE;
        }
        if (server.isCluster() && round % LONG_FREEZE_EVERY == FIRST_LONG_FREEZE) {
            return Accident.LONG_FREEZE;
        }
        List<Accident> choice = List.copyOf(possible);
        return choice.get(random.nextInt(choice.size()));
    }

    /** Replaces the cluster by a new one of the former release, with or without snapshots. Returns its clients. */
    private ProtocolClients beginWithRelease(CrashLoad finished, int round) throws IOException, InterruptedException {
        server.beginAgainWith(release.orElseThrow());
        server.awaitLeader(true, 2 * LIMIT_SECONDS);
        if (random.nextBoolean()) {
            try (LockClient client = LockClient.connect(server.uri())) {
                for (int i = 0; i < SNAPSHOT_WRITES; i++) {
                    client.keyValues().put("flood", Value.bytes(new byte[FLOOD_BYTES]));
                }
            }
        }
        ProtocolClients clients = new ProtocolClients(server, CrashLoad.started(server.uri(), rounds.seed() + round));
        grants += finished.grants();
        writes += finished.writes();
        // The load must have written something, and the nodes look for a due snapshot once a second.
        Thread.sleep(1_500);
        return clients;
    }

    private static boolean canTrace() throws InterruptedException {
        try {
            return new ProcessBuilder("strace", "-V")
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException missing) {
            return false;
        }
    }

    private void skip(Accident accident, boolean isPossible, String reason) {
        if (!isPossible) {
            possible.remove(accident);
            System.out.println("skip: the accident " + accident + ": " + reason);
        }
    }

    // ------------------------------------------------------------------------------------------ a round

    private void round(ProtocolClients clients, Accident accident, int number)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        CrashLoad load = clients.load();
        clients.begin(number);
        // The former release does not keep such locks over a failover.
        Optional<BoundLocks> bound =
                accident == Accident.UPGRADE ? Optional.empty() : Optional.of(acquireAtLeader(number));
        bound.ifPresent(clients::contendFor);
        try (LockClient client = LockClient.connect(server.uri())) {
            KeptLock alone = new KeptLock(load, client, "kept-" + number, LockOptions.DEFAULT);
            KeptLock awaited = new KeptLock(load, client, "awaited-" + number, CrashLoad.LEASE);
            try (RemoteAdmin admin = RemoteConfig.parse(server.uri()).connectAdmin()) {
                awaited.addWaiter(admin);
                awaited.addWaiter(admin);
            }
            outageBeganNanos = System.nanoTime();
            outageMillis = 0;
            String details = switch (accident) {
                case UPGRADE -> upgrade(number);
                case LONG_FREEZE -> freezeLeader(bound.orElseThrow(), number);
                default -> server.chooseVictim(random) + happen(accident, number);
            };
            awaitService(number);
            System.out.printf(
                    Locale.ROOT,
                    "round %d: %s; a free lock was granted after %.1f s%n",
                    number,
                    details,
                    outageMillis / 1e3);
            boolean harmless = outageMillis <= HARMLESS_MILLIS || !stopsTheServer(accident);
            try (LockClient fresh = LockClient.connect(server.uri())) {
                load.checkRecords(fresh);
                alone.check(fresh, harmless);
                awaited.check(fresh, harmless);
            }
            load.checkProgress();
            List<String> losses = load.takeLosses();
            if (harmless && !losses.isEmpty()) {
                load.violation("S6: clients lost locks although the outage was short: " + losses);
            }
        }
    }

    /** Takes locks of the text protocol and of LDLM from the leader, which is the chosen node afterwards. */
    private BoundLocks acquireAtLeader(int round) throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            String leader = server.awaitLeader(false, LIMIT_SECONDS);
            server.chooseVictim(leader);
            BoundLocks locks = new BoundLocks(round + "-" + attempt);
            try {
                locks.acquire(server.port(), server.grpcPort(), server.isCluster());
                if (leader.equals(server.awaitLeader(false, LIMIT_SECONDS))) {
                    return locks;
                }
            } catch (IOException | LdlmException failed) {
                // An election after the last accident ends these connections, and proves nothing.
                if (attempt >= MAX_ATTEMPTS) {
                    throw failed;
                }
            }
            locks.close();
        }
    }

    /** Waits until the present outage ends. */
    private void awaitService(int round) throws IOException, InterruptedException {
        awaitGrant("free-" + round);
        long now = System.nanoTime();
        outageMillis = Math.max(outageMillis, TimeUnit.NANOSECONDS.toMillis(now - outageBeganNanos));
        outageBeganNanos = now;
    }

    private String upgrade(int round) throws IOException, InterruptedException {
        Upgrade upgrade = new Upgrade(server, random.nextLong());
        return round / UPGRADE_EVERY % 2 == 0 ? upgrade.nodeByNode(() -> awaitService(round)) : upgrade.allAtOnce();
    }

    /** Freezes the leader until the other nodes have granted a lock of its clients to another client. */
    private String freezeLeader(BoundLocks bound, int round) throws IOException, InterruptedException {
        long began = System.nanoTime();
        server.freeze();
        try {
            awaitService(round);
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(KEPT_LIMIT_SECONDS);
            while (!bound.isTakenOver()) {
                if (System.nanoTime() - end > 0) {
                    throw new IOException(
                            "L3: a lock of a frozen leader's client stays for " + KEPT_LIMIT_SECONDS + " s");
                }
                Thread.sleep(50);
            }
        } finally {
            server.thaw();
        }
        outageBeganNanos = System.nanoTime();
        return "SIGSTOP of the leader for " + TimeUnit.NANOSECONDS.toMillis(outageBeganNanos - began)
                + " ms, until the locks of its clients were free";
    }

    private static boolean stopsTheServer(Accident accident) {
        return accident != Accident.CLIENT_DEATH && accident != Accident.FULL_DISK && accident != Accident.CLOCK;
    }

    /** Disturbs the server and returns a description. The server is running again afterwards, but may not be ready. */
    private String happen(Accident accident, int number)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        // The nodes of a cluster have decided about a failure after 2 s. A single server must outlast longer ones.
        int millis = random.nextInt(server.isCluster() ? 2_500 : 7_000);
        switch (accident) {
            case KILL, KILL_AND_WAIT -> {
                long down = accident == Accident.KILL ? 0 : 1_000 + millis % 4_000;
                server.kill();
                Thread.sleep(down);
                server.start();
                return "kill -9, started again after " + down + " ms";
            }
            case KILL_ALL -> {
                server.killAll();
                server.start();
                return "kill -9 of all nodes, started again at once";
            }
            case TERMINATE -> {
                server.terminate();
                server.start();
                return "SIGTERM, started again at once";
            }
            case PAUSE -> {
                server.freeze();
                Thread.sleep(1_000 + millis);
                server.thaw();
                return "SIGSTOP for " + (1_000 + millis) + " ms";
            }
            case CLIENT_DEATH -> {
                loseClients("dead-" + number);
                return "a client was killed, and a connection reset, while they held locks";
            }
            case FULL_DISK -> {
                return "full disk, "
                        + (fillDisk() ? "new locks and records were refused" : "not noticed by the server");
            }
            case SLOW_DISK -> {
                long delay = 20L + millis % 500;
                server.slowDisk(delay, 1_000 + millis);
                return "each write to the disk took " + delay + " ms longer for " + (1_000 + millis) + " ms";
            }
            case NEW_DISK -> {
                letIn(server.loseDisk());
                return "kill -9, started again with an empty data directory, and let in";
            }
            case CUT -> {
                return cutNetwork(millis, number);
            }
            case CLOCK -> {
                int hours = millis % 49 - 24;
                server.moveClock(hours);
                Thread.sleep(2_000);
                return "wall clock set to " + hours + " h from the real time";
            }
            default -> throw new AssertionError(accident);
        }
    }

    /** Lets a node back into the cluster that has lost its data. */
    private void letIn(String node) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
        while (true) {
            try (RemoteAdmin admin = RemoteConfig.parse(server.uri()).connectAdmin()) {
                admin.letIn(node, "");
                return;
            } catch (ClavigerException notYet) {
                if (System.nanoTime() - end > 0) {
                    throw new IOException("node " + node + " was not let in: " + notYet.getMessage(), notYet);
                }
            }
            Thread.sleep(100);
        }
    }

    /** Cuts a node off. The others must go on. */
    private String cutNetwork(int millis, int number)
            throws IOException, InterruptedException, ExecutionException, TimeoutException {
        List<NodeNetwork.Cut> cuts = List.of(NodeNetwork.Cut.values());
        NodeNetwork.Cut cut = cuts.get(millis % cuts.size());
        long began = System.nanoTime();
        server.cut(cut);
        try {
            awaitGrant("cut-" + number);
            long outage = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
            Thread.sleep(millis);
            return "network cut (" + cut.name().toLowerCase(Locale.ROOT) + ") for " + (outage + millis)
                    + " ms, a free lock was granted after " + outage + " ms";
        } finally {
            server.repairNetwork();
        }
    }

    /** Ends a Java process and a text connection that hold locks. Other clients must get these locks (L3). */
    private void loseClients(String name) throws IOException, InterruptedException {
        Process holder = new ProcessBuilder(new HolderOptions(server.uri() + "?session-ttl=3s", name, 0).command())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader says =
                        new BufferedReader(new InputStreamReader(holder.getInputStream(), StandardCharsets.UTF_8));
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
                BufferedReader answers =
                        new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))) {
            String held = says.readLine();
            String granted = ProtocolClients.ask(socket, answers, "lock,name:" + name + "-text");
            if (held == null || !granted.equals("ok")) {
                throw new IOException("the clients that should die got no locks: " + held + ", " + granted);
            }
            // With this setting, closing the socket resets the connection.
            socket.setSoLinger(true, 0);
        } finally {
            holder.destroyForcibly().waitFor();
        }
        awaitGrant(name + "-text", KEPT_LIMIT_SECONDS);
        awaitGrant(name);
    }

    /** Fills the disk, writes until the server refuses, and frees the disk. Returns whether the server refused. */
    private boolean fillDisk() throws IOException, InterruptedException, ExecutionException, TimeoutException {
        try (LockClient client = LockClient.connect(server.uri())) {
            server.fillDisk();
            Value value = Value.bytes(new byte[FLOOD_BYTES]);
            for (int i = 0; i < FLOOD_WRITES; i++) {
                client.keyValues().putAsync("flood", value).get(LIMIT_SECONDS, TimeUnit.SECONDS);
            }
            return false;
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof RejectedException) {
                Thread.sleep(FULL_DISK_MILLIS);
                return true;
            }
            throw failed;
        } finally {
            server.freeDisk();
        }
    }

    // ------------------------------------------------------------------------------------------ checks

    /** Waits until a new client is granted a lock that no live client holds (L1, L3). */
    private void awaitGrant(String name) throws IOException, InterruptedException {
        awaitGrant(name, LIMIT_SECONDS);
    }

    private void awaitGrant(String name, long seconds) throws IOException, InterruptedException {
        FreeLock.awaitGrant(server.uri(), name, seconds, server::isAlive);
    }

    /** Stops the load, and checks that no locks with certain names remain after all clients have closed (S9, L3). */
    private void finish(ProtocolClients clients, Predicate<String> names) throws IOException, InterruptedException {
        clients.stop();
        try (RemoteAdmin admin = RemoteConfig.parse(server.uri()).connectAdmin()) {
            clients.load().checkNoLocksStay(admin, names, KEPT_LIMIT_SECONDS);
        }
    }
}
