package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.client.RemoteAdmin;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import io.claviger.lab.crash.LinearizabilityWorkload.Site;
import io.claviger.mysql.MySqlConfig;
import io.claviger.mysql.MySqlSchema;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Injects faults into MariaDB or MySQL and its clients, and checks that they keep the rules of {@code docs/SPEC.md}. The sessions
 * are short, so that the rounds are too.
 */
public final class MySqlRun {
    private static final String USAGE = "MySqlRun folder=DIR database=mariadb|mysql|galera [rounds=0] [minutes=0]"
            + " (0 = no limit) [seed=N] [only=KIND] [unsafe=0] [shares=0] [checker=FILE]";

    /** The time to live of the load's sessions, and the pause after a failover or a restore. */
    private static final int SESSION_SECONDS = 2;

    /** The time to live of a session that outlasts a restart of the database. */
    private static final int RESTART_SESSION_SECONDS = 10;

    /** The time to live of the client that is paused or killed. */
    private static final int VICTIM_SESSION_SECONDS = 1;

    /** A cheap fault occurs this many times as often as a costly one. */
    private static final int CHEAP = 3;

    private static final int COSTLY = 1;
    private static final int CUTS = 8;

    /** Porcupine runs after this many rounds, before writes are lost, and at the end. */
    private static final int CHECK_INTERVAL = 5;

    /** Injects a fault and returns its description. */
    private interface Injector {
        String inject(Random details) throws IOException, InterruptedException;
    }

    private record Fault(String kind, int weight, Injector injector) {}

    /**
     * @param isUnsafe whether a trigger disables the pause, which must lead to two holders
     * @param shares whether the clients have enough threads to share their statements
     */
    private record Settings(
            Path folder, String database, String only, boolean isUnsafe, boolean shares, Optional<Path> checker) {
        String options() {
            return " --" + database + (only.isEmpty() ? "" : " --only " + only) + (isUnsafe ? " --unsafe" : "")
                    + (shares ? " --share-statements" : "");
        }
    }

    private final Settings settings;
    private final CrashRunLimits rounds;
    private final MySqlServers servers;
    private final SqlRelay relay;
    private final CrashWorkload load;
    private final Optional<LinearizabilityWorkload> records;
    private final ClientFaultInjector victim;
    private final RemoteAdmin admin;
    private final Map<String, Integer> counts = new TreeMap<>();

    /** The failovers and restores after which the holder of a missing grant still had a valid lease. */
    private int overlaps;

    private MySqlRun(Settings settings, CrashRunLimits rounds, MySqlServers servers, SqlRelay relay)
            throws IOException, InterruptedException {
        this.settings = settings;
        this.rounds = rounds;
        this.servers = servers;
        this.relay = relay;
        install();
        String url = url(relay, SESSION_SECONDS);
        load = CrashWorkload.started(url, rounds.seed());
        load.startLoneClient(url);
        if (settings.shares()) {
            load.startCrowds(url);
        }
        List<Site> sites = Stream.of("a", "b")
                .map(name -> new Site(name, () -> true, () -> LockClient.connect(url)))
                .toList();
        records = settings.checker()
                .map(checker -> new LinearizabilityWorkload(sites, load, Retrier.PLAIN, checker, settings.folder()));
        if (records.isEmpty()) {
            System.out.println("skip: the check for linearizability: there is no go");
        }
        admin = MySqlConfig.of(url).connectAdmin();
        victim = new ClientFaultInjector(load, url(relay, VICTIM_SESSION_SECONDS), url, rounds.seed());
    }

    /** Runs the rounds. The exit status is 1 if a rule was broken, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("MySqlRun", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            Settings settings = new Settings(
                    Path.of(given.text("folder")),
                    given.text("database"),
                    given.text("only", ""),
                    given.number("unsafe", 0, 0, 1) == 1,
                    given.number("shares", 0, 0, 1) == 1,
                    CrashRunSetup.path(given, "checker"));
            CrashRunLimits rounds = CrashRunLimits.of(given);
            given.finish();
            return () -> {
                MySqlServers servers = settings.database().equals("galera")
                        ? new GaleraCluster(settings.folder())
                        : new ReplicatedMySql(settings.folder(), settings.database());
                try (SqlRelay relay = new SqlRelay(servers.writable())) {
                    return new MySqlRun(settings, rounds, servers, relay).run();
                }
            };
        });
    }

    private void install() throws IOException, InterruptedException {
        System.out.println("the database is " + server().sql("SELECT VERSION()").get(0));
        List<String> statements = new ArrayList<>(List.of("CREATE DATABASE IF NOT EXISTS test", "USE test"));
        statements.addAll(MySqlSchema.statements());
        if (settings.isUnsafe()) {
            statements.add(
                    "CREATE TRIGGER no_pause BEFORE UPDATE ON claviger_control FOR EACH ROW SET NEW.pause_seconds = 0");
        }
        statements.add("UPDATE claviger_control SET synchronous = " + (servers instanceof GaleraCluster));
        server().sql(statements.toArray(String[]::new));
        for (MySqlServer server : servers.writable()) {
            Retrier.PLAIN.run("the tables", () -> server.sql("SELECT id FROM test.claviger_control"));
        }
    }

    private MySqlServer server() {
        return servers.writable().get(0);
    }

    private String url(SqlRelay via, long sessionSeconds) {
        return server().url(via.address()) + "&session-ttl=" + sessionSeconds + "s";
    }

    // ------------------------------------------------------------------------------------------ rounds

    private List<Fault> faults() {
        List<Fault> all = new ArrayList<>(List.of(
                new Fault("client-death", CHEAP, keepingLocks(details -> victim.kill(load.round()))),
                new Fault("client-pause", CHEAP, keepingLocks(victim::pause)),
                new Fault("cut", CHEAP, keepingLocks(this::cut)),
                new Fault("lost-response", CHEAP, keepingLocks(this::loseResponses))));
        if (servers instanceof ReplicatedMySql pair) {
            all.add(new Fault("crash", COSTLY, keepingLocks(this::crash)));
            all.add(new Fault("failover", COSTLY, details -> failOver(pair, details)));
            all.add(new Fault("idle-failover", COSTLY, details -> failOverWhileIdle(pair, details)));
            all.add(new Fault("restore", COSTLY, this::restore));
            all.add(new Fault("unflushed-crash", COSTLY, this::crashUnflushed));
        } else if (servers instanceof GaleraCluster cluster) {
            all.add(new Fault("node-cut-off", COSTLY, losingNode(cluster, cluster::cutOff, "was cut off")));
            all.add(new Fault("node-crash", COSTLY, losingNode(cluster, cluster::crash, "was killed")));
        }
        all.removeIf(fault -> !settings.only().isEmpty() && !fault.kind().equals(settings.only()));
        return all;
    }

    private boolean run() throws IOException, InterruptedException {
        Random random = new Random(rounds.seed());
        List<Fault> faults = faults();
        faults.forEach(fault -> counts.put(fault.kind(), 0));
        ShuffleBag<Fault> first = new ShuffleBag<>(faults, random.nextLong());
        ShuffleBag<Fault> later = new ShuffleBag<>(
                faults.stream()
                        .flatMap(fault -> Collections.nCopies(fault.weight(), fault).stream())
                        .toList(),
                random.nextLong());
        long began = System.nanoTime();
        int done = 0;
        try (victim) {
            while (rounds.shouldContinue(done, began) && !load.isBroken(done)) {
                done++;
                round(done, (done <= faults.size() ? first : later).next(), new Random(random.nextLong()));
            }
            checkHistory();
        } catch (IOException | ClavigerException failed) {
            load.violation("round " + done + " ended early: " + failed);
        }
        if (load.violations().isEmpty()) {
            load.stop();
            records.ifPresent(LinearizabilityWorkload::close);
            load.checkNoLocksStay(admin, name -> true);
        }
        if (settings.shares()) {
            System.out.println("writes that several calls shared: " + relay.sharedWrites());
            if (relay.sharedWrites() == 0) {
                load.violation("M10: the clients shared no write, so this run has not tested that");
            }
        }
        System.out.println("rounds of each kind: " + counts);
        if (servers instanceof ReplicatedMySql) {
            System.out.println("losses of writes while the holder of a missing grant still acted: " + overlaps);
        }
        return rounds.report(done, load.grants(), load.writes(), load.violations(), settings.options());
    }

    private void round(int number, Fault fault, Random details) throws IOException, InterruptedException {
        long began = System.nanoTime();
        load.begin(number);
        victim.awaitHolding();
        counts.merge(fault.kind(), 1, Integer::sum);
        String description = fault.injector().inject(details);
        if (number % CHECK_INTERVAL == 0) {
            checkHistory();
        }
        System.out.printf(
                Locale.ROOT, "round %d: %s; %.1f s%n", number, description, (System.nanoTime() - began) / 1e9);
    }

    private void checkHistory() throws IOException, InterruptedException {
        if (records.isPresent()) {
            Retrier.PLAIN.run("the history", () -> records.get().check(load.client()));
        }
    }

    /** Checks after a fault that a new client is granted a free lock and finds the records, and that all workers go on. */
    private void checkService() throws IOException, InterruptedException {
        FreeLockCheck.awaitGrant(url(relay, SESSION_SECONDS), "free-" + load.round(), Retrier.PLAIN);
        Retrier.PLAIN.run("the records", () -> load.checkRecords(load.client()));
        load.checkProgress();
    }

    // ------------------------------------------------------------------------------------------ faults that lose
    // nothing

    /** Surrounds a fault with a holder and its waiters, whose session outlasts any outage. They must keep their places. */
    private Injector keepingLocks(Injector fault) {
        return details -> {
            try (LockClient client = LockClient.connect(url(relay, Retrier.TIMEOUT_SECONDS))) {
                String name = "kept-" + load.round();
                HeldLockChecker kept = new HeldLockChecker(load, client, name, LockOptions.DEFAULT);
                kept.addWaiter(admin);
                kept.addWaiter(admin);
                String description = fault.inject(details);
                checkService();
                kept.check(load.client(), () -> true);
                // A short session may expire. But a grant that vanishes while it is valid looks like a revocation.
                List<String> losses = load.takeLosses().stream()
                        .filter(loss -> loss.startsWith(name + " ") || loss.contains(LossReason.REVOKED.toString()))
                        .toList();
                if (!losses.isEmpty()) {
                    load.violation("S6: clients lost locks although their sessions were alive: " + losses);
                }
                return description;
            }
        };
    }

    private String cut(Random details) throws IOException, InterruptedException {
        for (int i = 0; i < CUTS; i++) {
            List<MySqlServer> all = servers.writable();
            all.get(details.nextInt(all.size())).killConnection(details);
            Thread.sleep(details.nextInt(100));
        }
        relay.cutAll();
        return "the database killed " + CUTS + " connections, and then the network reset all";
    }

    private String loseResponses(Random details) throws IOException, InterruptedException {
        List<CompletableFuture<Void>> cuts = new ArrayList<>();
        for (int i = 0; i < CUTS; i++) {
            // A client retries after 250 ms, so a late write may come before or after its repetition.
            cuts.add(relay.cutNextWrite(i % 2 == 0 ? 0 : 1 + details.nextInt(600)));
            Thread.sleep(details.nextInt(100));
        }
        for (CompletableFuture<Void> cut : cuts) {
            await("a write to cut", cut);
        }
        return CUTS + " connections ended between a write and its response; half of these writes arrived late";
    }

    private String crash(Random details) throws IOException, InterruptedException {
        Thread.sleep(details.nextInt(300));
        server().crash();
        server().restart();
        return "kill -9 of the database";
    }

    /** The load balancer sends no new connection to the failed node. The clients must leave it by themselves. */
    private Injector losingNode(GaleraCluster cluster, Retrier.Step failure, String what) {
        Injector outage = keepingLocks(details -> {
            Thread.sleep(details.nextInt(300));
            failure.run();
            relay.route(cluster.writable());
            return "a node " + what + ", and joined again";
        });
        return details -> {
            String description = outage.inject(details);
            cluster.rejoin();
            // This spreads the clients over both nodes again.
            relay.route(cluster.writable());
            relay.cutAll();
            checkService();
            return description;
        };
    }

    // ------------------------------------------------------------------------------------------ faults that lose
    // grants

    private String failOver(ReplicatedMySql pair, Random details) throws IOException, InterruptedException {
        prepareLoss(SESSION_SECONDS);
        pair.makeLaggingReplica(100 + details.nextInt(300));
        String outcome = loseGrants(details, SESSION_SECONDS, () -> pair.failOver(relay));
        pair.restartFormerPrimary();
        return "kill -9 of the primary, and promotion of a lagging replica" + outcome;
    }

    /** The load is kept out meanwhile, because its first write would start the pause. */
    private String failOverWhileIdle(ReplicatedMySql pair, Random details) throws IOException, InterruptedException {
        prepareLoss(SESSION_SECONDS);
        pair.makeLaggingReplica(100 + details.nextInt(300));
        relay.keepOut();
        load.expectLostWrites();
        records.ifPresent(LinearizabilityWorkload::expectLostWrites);
        boolean overlapped =
                new IdleFailover(pair, load, SESSION_SECONDS).run(counts.getOrDefault("idle-failover", 0) % 2 == 1);
        overlaps += overlapped ? 1 : 0;
        relay.route(servers.writable());
        load.beginNewRecords();
        checkService();
        var unused = load.takeLosses();
        pair.restartFormerPrimary();
        return "a failover with idle clients, one of which had reached the new primary early";
    }

    private String restore(Random details) throws IOException, InterruptedException {
        Path dump = settings.folder().resolve("dump.sql");
        prepareLoss(SESSION_SECONDS);
        server().dump(dump);
        return "a restore of an older dump"
                + loseGrants(details, SESSION_SECONDS, () -> {
                    // No administrator starts the pause. In every other round, the clients even stay connected.
                    if (counts.getOrDefault("restore", 0) % 2 == 1) {
                        relay.keepOut();
                        server().awaitNoClients();
                    }
                    server().restore(dump);
                    relay.route(servers.writable());
                });
    }

    private String crashUnflushed(Random details) throws IOException, InterruptedException {
        prepareLoss(RESTART_SESSION_SECONDS);
        server().sql("SET GLOBAL innodb_flush_log_at_timeout = 2700, GLOBAL innodb_flush_log_at_trx_commit = 0");
        String outcome = loseGrants(details, RESTART_SESSION_SECONDS, () -> {
            relay.keepOut();
            server().crash();
            server().restart();
            server().sql("SET GLOBAL innodb_flush_log_at_trx_commit = 0");
            if (settings.database().equals("mysql")) {
                // MySQL soon hands its log to the operating system in any case, so only a power failure would lose it.
                server().sql("DELETE FROM test.claviger WHERE id = 'L" + missingName() + "'");
            }
            relay.route(servers.writable());
        });
        server().sql("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
        return "kill -9 of a database that does not flush each commit" + outcome;
    }

    /** Checks the writes that may be lost next. Shortens the pause, which the long sessions of earlier rounds have raised. */
    private void prepareLoss(int sessionSeconds) throws IOException, InterruptedException {
        checkHistory();
        server().sql("UPDATE test.claviger_control SET pause_seconds = " + sessionSeconds);
    }

    /**
     * Sets the database back, so that it lacks a grant for which another client waits. The holder cannot reach the database, and so
     * relies on its validity alone: otherwise it would learn of its loss at once. Returns the rest of the description.
     */
    private String loseGrants(Random details, int sessionSeconds, Retrier.Step dataLoss)
            throws IOException, InterruptedException {
        String name = missingName();
        try (SqlRelay lonely = new SqlRelay(servers.writable());
                LockClient holder = LockClient.connect(url(lonely, sessionSeconds))) {
            Thread.sleep(details.nextInt(300));
            Lease missing = holder.lock(name).acquire();
            CompletableFuture<Lease> next = load.client().lock(name).acquireAsync();
            CompletableFuture<Boolean> hadTwoHolders = next.thenApply(lease -> missing.isValid());
            Retrier.PLAIN.await(
                    "a waiter",
                    () -> next.isDone()
                            || admin.lock(name)
                                    .filter(report -> report.lock().waiting() > 0)
                                    .isPresent());
            lonely.keepOut();
            load.expectLostWrites();
            records.ifPresent(LinearizabilityWorkload::expectLostWrites);
            dataLoss.run();
            boolean hasRow = hasRow(name);
            boolean overlapped = missing.isValid();
            overlaps += overlapped ? 1 : 0;
            if (await("the grant of '" + name + "' (M3)", hadTwoHolders)) {
                load.violation("M3: '" + name + "' had two holders: it was granted after the database had lost writes,"
                        + " while its earlier holder had a valid lease");
            } else if (hasRow && overlapped) {
                throw new IOException(
                        "the database still had the grant of '" + name + "', so this round has shown nothing");
            }
            try (Lease lease = next.join()) {
                if (!lease.token().isNewerThan(missing.token())) {
                    load.violation("M1: the token " + lease.token() + " followed " + missing.token());
                }
            }
            load.beginNewRecords();
            checkService();
            var unused = load.takeLosses();
            return overlapped
                    ? ", while the holder of a missing grant still acted"
                    : ", but too slow for the holder of the missing grant";
        }
    }

    private String missingName() {
        return "missing-" + load.round();
    }

    private boolean hasRow(String lock) throws IOException {
        return !server().sql("SELECT 1 FROM test.claviger WHERE id = 'L" + lock + "'")
                .isEmpty();
    }

    private static <T> T await(String goal, CompletableFuture<T> future) throws IOException, InterruptedException {
        try {
            return future.get(Retrier.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException failed) {
            throw new IOException("waited in vain for " + goal + ": " + failed, failed);
        }
    }
}
