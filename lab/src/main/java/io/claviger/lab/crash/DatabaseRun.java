package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.client.RemoteAdmin;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import io.claviger.postgresql.PostgresConfig;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import io.claviger.testkit.FaultProxy.Ending;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Injects faults into a PostgreSQL database and its clients, and checks that they keep the rules of {@code
 * docs/SPEC.md}.
 */
public final class DatabaseRun {
    private static final String USAGE = "DatabaseRun folder=DIR [rounds=0] [minutes=0] (0 = no limit) [seed=N]"
            + " [pause=N] (seconds after a fail-over) [release=COMMIT=FILE] python=FILE";

    /** The time to live of the sessions in this process. It is also the shortest safe pause after a fail-over. */
    private static final int SESSION_SECONDS = 9;

    /** The time to live of the client that is paused or killed. */
    private static final int VICTIM_SESSION_SECONDS = 3;

    /** A session survives an outage of this length. Its heartbeats are 3 s apart, and it needs time to reconnect. */
    private static final long HARMLESS_MILLIS = 4_000;

    private static final int MAX_PAUSE_SECONDS = 10;
    private static final int CUTS = 12;

    private enum DatabaseFault {
        CLIENT_DEATH,
        CLIENT_PAUSE,
        CUT,
        SILENCE,
        CRASH,
        FAIL_OVER,
        RESTORE,
        SYNCHRONOUS_FAIL_OVER
    }

    /** A fault that loses confirmed grants. */
    private interface DataLossFault {
        void inject() throws IOException, InterruptedException;
    }

    private final CrashablePostgres database;
    private final FaultProxy proxy;
    private final String interpreter;
    private final Random random;
    private final CrashWorkload load;
    private final ShuffleBag<DatabaseFault> faults;
    private final ShuffleBag<String> restores;
    private int absences;

    private final ClientFaultInjector victim;

    /** A client of an earlier release, which runs beside those of this build. */
    private final Optional<CrashClient> older;

    private DatabaseRun(
            CrashablePostgres database, FaultProxy proxy, long seed, Optional<Release> release, String interpreter)
            throws IOException {
        this.database = database;
        this.proxy = proxy;
        this.interpreter = interpreter;
        random = new Random(seed);
        faults = new ShuffleBag<>(List.of(DatabaseFault.values()), random.nextLong());
        restores = new ShuffleBag<>(
                List.of("--exit-on-error", "--single-transaction", "--jobs=3", "--data-only"), random.nextLong());
        load = CrashWorkload.started(uri(SESSION_SECONDS), seed);
        load.startLoneClient(uri(SESSION_SECONDS));
        victim = new ClientFaultInjector(load, uri(VICTIM_SESSION_SECONDS), uri(SESSION_SECONDS), seed);
        older = release.isEmpty()
                ? Optional.empty()
                : Optional.of(new CrashClient(load, uri(SESSION_SECONDS), "older", ~seed & Long.MAX_VALUE, release));
    }

    /** Runs the rounds. The exit status is 1 if a rule was broken, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("DatabaseRun", USAGE, () -> {
            NameValueArguments given = new NameValueArguments(args);
            Path folder = Path.of(given.text("folder"));
            CrashRunLimits rounds = CrashRunLimits.of(given);
            long pause = given.number("pause", SESSION_SECONDS, 0, MAX_PAUSE_SECONDS);
            Optional<Release> release = Release.parse(given.text("release", ""));
            String interpreter = given.text("python");
            given.finish();
            return () -> {
                CrashablePostgres database = new CrashablePostgres(folder, pause, release);
                try (FaultProxy proxy = FaultProxy.to(database.address())) {
                    String options = " --postgresql" + (pause == SESSION_SECONDS ? "" : " --pause " + pause);
                    return new DatabaseRun(database, proxy, rounds.seed(), release, interpreter).run(rounds, options);
                }
            };
        });
    }

    private String uri(int sessionSeconds) {
        return CrashablePostgres.uri(proxy.address()) + "&session-ttl=" + sessionSeconds + "s";
    }

    private boolean run(CrashRunLimits rounds, String options) throws IOException, InterruptedException {
        long began = System.nanoTime();
        int done = 0;
        try {
            if (older.isPresent()) {
                upgrade(older.get());
            }
            // Python needs the current schema, so it starts after the upgrade.
            try (ClientFaultInjector python = startPython(rounds.seed())) {
                while (rounds.shouldContinue(done, began) && !load.isBroken(done)) {
                    round(++done, python);
                }
            }
        } catch (IOException | ClavigerException failed) {
            load.violation("round " + done + " ended early: " + failed);
        } finally {
            victim.close();
            older.ifPresent(CrashClient::close);
        }
        if (load.violations().isEmpty()) {
            load.stop();
            try (RemoteAdmin admin = admin()) {
                load.checkNoLocksStay(admin, name -> true);
            }
        }
        return rounds.report(done, load.grants(), load.writes(), load.violations(), options);
    }

    private ClientFaultInjector startPython(long seed) throws IOException {
        return new ClientFaultInjector(
                load,
                uri(SESSION_SECONDS),
                round ->
                        CrashClient.ofPython(load, uri(SESSION_SECONDS), "python-" + round, seed + round, interpreter));
    }

    /** Upgrades the schema of the release while the clients of both builds work. */
    private void upgrade(CrashClient releaseClient) throws IOException, InterruptedException {
        releaseClient.awaitHolding();
        victim.awaitHolding();
        HeldLockChecker kept = new HeldLockChecker(load, load.client(), "kept-0", LockOptions.DEFAULT);
        database.upgrade();
        try (LockClient fresh = LockClient.connect(uri(SESSION_SECONDS))) {
            kept.check(fresh, () -> true);
        }
        releaseClient.awaitGrant();
        // A client finds the short routines when it connects.
        proxy.cut(Ending.FIN);
        database.awaitShortRoutine();
        System.out.println("the schema of a release was upgraded, and a client of that release keeps running");
    }

    private RemoteAdmin admin() {
        return PostgresConfig.of(uri(SESSION_SECONDS)).connectAdmin();
    }

    private void round(int number, ClientFaultInjector python) throws IOException, InterruptedException {
        DatabaseFault fault = faults.next();
        load.begin(number);
        victim.awaitHolding();
        python.awaitHolding();
        if (fault == DatabaseFault.FAIL_OVER) {
            // The standby gets nothing from here on: neither the following session, nor its grants.
            database.makeStandby();
        } else if (fault == DatabaseFault.RESTORE) {
            database.dump();
        } else if (fault == DatabaseFault.SYNCHRONOUS_FAIL_OVER) {
            database.makeSynchronousStandby();
        }
        try (LockClient client = LockClient.connect(uri(SESSION_SECONDS))) {
            HeldLockChecker alone = new HeldLockChecker(load, client, "kept-" + number, LockOptions.DEFAULT);
            HeldLockChecker awaited = new HeldLockChecker(load, client, "awaited-" + number, CrashWorkload.LEASE);
            try (RemoteAdmin admin = admin()) {
                awaited.addWaiter(admin);
                awaited.addWaiter(admin);
            }
            long began = System.nanoTime();
            String details = inject(fault, number, python);
            awaitGrant("free-" + number);
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
            System.out.printf(
                    Locale.ROOT, "round %d: %s; a free lock was granted after %.1f s%n", number, details, millis / 1e3);
            boolean harmless = switch (fault) {
                case CLIENT_DEATH, CLIENT_PAUSE -> true;
                case CUT, SILENCE, CRASH, SYNCHRONOUS_FAIL_OVER -> millis <= HARMLESS_MILLIS;
                case FAIL_OVER, RESTORE -> false;
            };
            try (LockClient fresh = LockClient.connect(uri(SESSION_SECONDS))) {
                load.checkRecords(fresh);
                alone.check(fresh, () -> harmless);
                awaited.check(fresh, () -> harmless);
            }
            load.checkProgress();
            database.awaitShortRoutine();
            python.awaitGrant();
            if (older.isPresent()) {
                older.get().awaitGrant();
            }
            List<String> losses = load.takeLosses();
            if (harmless && !losses.isEmpty()) {
                load.violation("S6: clients lost locks although the outage was short: " + losses);
            }
        }
    }

    /** Injects a fault and returns its description. The database is running afterwards, but may not be ready. */
    private String inject(DatabaseFault fault, int number, ClientFaultInjector python)
            throws IOException, InterruptedException {
        Random details = new Random(random.nextLong());
        return switch (fault) {
            case CLIENT_DEATH -> victim.kill(number) + ", and in Python " + python.kill(number);
            case CLIENT_PAUSE -> victim.pause(details) + ", and in Python " + python.pause(details);
            case CUT -> cut(details);
            case SILENCE -> silence(details);
            case CRASH -> database.crash(details);
            case FAIL_OVER -> {
                loseGrants(number, details, this::failOver);
                yield "a crash of the primary, and promotion of a standby that lacks the last grants";
            }
            case RESTORE -> {
                String option = restores.next();
                loseGrants(number, details, () -> database.restore(option));
                yield "pg_restore " + option + " of a dump that lacks the last grants";
            }
            case SYNCHRONOUS_FAIL_OVER -> failOverSynchronously(number, details);
        };
    }

    private String cut(Random details) throws InterruptedException {
        for (int i = 0; i < CUTS; i++) {
            Ending ending = details.nextBoolean() ? Ending.FIN : Ending.RST;
            if (details.nextInt(CUTS) == 0) {
                proxy.cut(ending);
            } else {
                proxy.cutAfter(direction(details), details.nextInt(3_000), ending);
            }
            Thread.sleep(details.nextInt(200));
        }
        proxy.heal();
        return CUTS + " cuts of connections, most of them in the middle of a call or of its answer";
    }

    private String silence(Random details) throws InterruptedException {
        Direction direction = direction(details);
        boolean drops = details.nextBoolean();
        // The longer ones outlast the session of the client process.
        int millis = 500 + details.nextInt(1_000 * VICTIM_SESSION_SECONDS + 500);
        if (drops) {
            proxy.blackHole(direction);
        } else {
            proxy.hold(direction);
        }
        Thread.sleep(millis);
        proxy.heal();
        return "the network " + (drops ? "dropped" : "held back") + " all bytes "
                + (direction == Direction.TO_SERVER ? "to" : "from") + " the database for " + millis + " ms";
    }

    private static Direction direction(Random details) {
        return details.nextBoolean() ? Direction.TO_SERVER : Direction.TO_CLIENT;
    }

    /**
     * Promotes a synchronous standby that was stopped. No confirmed write may be missing, although there is no pause.
     */
    private String failOverSynchronously(int number, Random details) throws IOException, InterruptedException {
        // Every third absence outlasts all sessions, so that the clients try to open new ones.
        boolean outlastsSessions = absences++ % 3 == 1;
        int millis = details.nextInt(1_500) + (outlastsSessions ? 1_000 * (SESSION_SECONDS + 3) : 0);
        int opening = database.failOverAfterAbsence(millis, !outlastsSessions);
        if (opening > 1) {
            load.violation("P8: " + opening + " new sessions waited for the standby");
        }
        awaitGrant("promoted-" + number);
        database.endSynchronousReplication();
        return "the synchronous standby was away for " + millis + " ms"
                + (outlastsSessions ? "" : " with cancelled commits") + ", and was promoted without a pause";
    }

    /**
     * Promotes the standby. The running clients stay away at first, because they would notify it of the missing
     * commits.
     */
    private void failOver() throws IOException, InterruptedException {
        proxy.refuse();
        database.failOver();
    }

    /** Sets the database back. One holder cannot reach it, and so relies on its validity alone: otherwise it would learn of its loss at once. */
    private void loseGrants(int number, Random details, DataLossFault dataLoss)
            throws IOException, InterruptedException {
        try (FaultProxy lonely = FaultProxy.to(database.address());
                LockClient holder = LockClient.connect(
                        CrashablePostgres.uri(lonely.address()) + "&session-ttl=" + SESSION_SECONDS + "s")) {
            Thread.sleep(details.nextInt(1_000));
            Lease unknown = holder.lock("unreplicated-" + number).acquire();
            lonely.blackHole(Direction.TO_SERVER);
            load.expectLostWrites();
            dataLoss.inject();
            long token = FreeLockCheck.awaitGrant(
                    CrashablePostgres.uri(database.address()) + "&session-ttl=" + SESSION_SECONDS + "s",
                    unknown.name(),
                    Retrier.PLAIN);
            if (unknown.isValid()) {
                load.violation(
                        "P3: '" + unknown.name() + "' was granted to another client after a fail-over or a restore,"
                                + " while its holder had a valid lease");
            }
            if (token <= unknown.token().value()) {
                load.violation("P1: the token " + token + " followed " + unknown.token());
            }
            lonely.heal();
            proxy.heal();
        }
        load.beginNewRecords();
    }

    /** Waits until a new client is granted a lock that no live client holds, and returns the token. */
    private long awaitGrant(String name) throws IOException, InterruptedException {
        return FreeLockCheck.awaitGrant(uri(SESSION_SECONDS), name, Retrier.PLAIN);
    }
}
