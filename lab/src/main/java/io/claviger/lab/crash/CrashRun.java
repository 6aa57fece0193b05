package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.lab.Load;
import io.claviger.lab.NameValueArguments;
import io.claviger.ldlm.LdlmException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * Injects faults into a durable server or a cluster while clients use it, and checks that it keeps the rules of {@code
 * docs/SPEC.md}.
 */
public final class CrashRun {
    private static final String USAGE = "CrashRun " + CrashRunSetup.USAGE
            + " [rounds=0] [minutes=0] (0 = no limit) [seed=N] [only=KIND] [checker=FILE]"
            + " [release=COMMIT=FILE]";

    /** The better compiler and collector cost a short-lived process more than they save. */
    private static final String JAVA_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms64m -Xmx1g";

    /** The rounds with a fixed fault repeat after so many. */
    private static final int PERIOD = 50;

    private static final int ROLLING_UPGRADE = 1;
    private static final int CANCELLED_DOWNLOADS = 2;
    private static final int LONG_FREEZE = 3;
    private static final int DEPOSED_LEADER = 4;

    /** Among the other rounds of a cluster, this many interrupt snapshots in each pass through the faults. */
    private static final int SNAPSHOT_ROUNDS = 8;

    /**
     * Injects a fault into the server and returns a description. The server is running again afterwards, but may not be
     * ready.
     */
    private interface Fault {
        String inject(FaultRound round) throws IOException, InterruptedException;
    }

    private final CrashRunSetup setup;
    private final CrashRunLimits rounds;

    /** A kind of fault; empty = all kinds, and all fixed rounds. */
    private final String only;

    private final Optional<Path> checker;

    private final Optional<Release> lastRelease;
    private Optional<CrashTestCertificates> certificates = Optional.empty();
    private long clusters;
    private long grants;
    private long writes;

    private CrashRun(NameValueArguments given) {
        setup = CrashRunSetup.of(given);
        rounds = CrashRunLimits.of(given);
        only = given.text("only", "");
        checker = CrashRunSetup.path(given, "checker");
        lastRelease = Release.parse(given.text("release", ""));
        given.finish();
    }

    /** Runs the rounds. The exit status is 1 if a rule was broken, and 2 for wrong options. */
    public static void main(String[] args) {
        Load.main("CrashRun", USAGE, () -> new CrashRun(new NameValueArguments(args))::run);
    }

    private boolean run() throws IOException, InterruptedException {
        ShuffleBag<Fault> faults = new ShuffleBag<>(faults(), random(0).nextLong());
        Random thresholds = random(-1);
        ClusterUnderTest server = new ClusterUnderTest(
                setup,
                () -> JAVA_OPTIONS + " -Dclaviger.cluster.snapshot-bytes="
                        + FaultRound.SNAPSHOT_BYTES.get(thresholds.nextInt(FaultRound.SNAPSHOT_BYTES.size())));
        CrashTestClients clients = begin(server, 1);
        long began = System.nanoTime();
        int done = 0;
        try {
            while (rounds.shouldContinue(done, began) && !clients.load().isBroken(done)) {
                done++;
                if (done > 1 && upgradedRelease(done).isPresent()) {
                    clients.finish(name -> !name.startsWith(FailoverLockChecker.PREFIX));
                    if (!clients.load().violations().isEmpty()) {
                        break;
                    }
                    CrashWorkload finished = clients.load();
                    clients = begin(server, done);
                    grants += finished.grants();
                    writes += finished.writes();
                }
                play(new FaultRound(done, server, clients.load(), random(done)), clients, faults);
            }
            // After a violation, the remaining locks are not checked, and the data directories stay as they are.
            if (clients.load().violations().isEmpty()) {
                clients.finish(name -> true);
            }
        } catch (IOException | ClavigerException | LdlmException failed) {
            clients.load().violation("round " + done + " ended early: " + failed);
        }
        CrashWorkload load = clients.load();
        String options =
                (setup.isCluster() ? " --nodes " + setup.nodes() : "") + (only.isEmpty() ? "" : " --only " + only);
        return rounds.report(done, grants + load.grants(), writes + load.writes(), load.violations(), options);
    }

    /** Returns a generator of its own for each purpose, so that a repeated attempt changes no later round. */
    private Random random(int purpose) {
        return new Random(new SplittableRandom(rounds.seed() * 1_000_003 + purpose).nextLong());
    }

    /** Returns the faults that the seed chooses from, and prints what this machine cannot do. */
    private List<Fault> faults() throws IOException {
        boolean hasFaultyDisks = has(setup.diskLibrary().isPresent(), "slow and failing disks: there is no cc");
        has(checker.isPresent(), "the check for linearizability: there is no go");
        List<Fault> all = new ArrayList<>();
        if (includes("processes")) {
            all.addAll(processFaults());
        }
        if (includes("disks") && hasFaultyDisks) {
            all.addAll(List.of(DiskFaultInjector::slowDown, DiskFaultInjector::hang, DiskFaultInjector::fail));
        }
        if (includes("disks") && has(setup.hasSmallDisks(), "full disks: a small file system needs root")) {
            all.add(DiskFaultInjector::fill);
        }
        if (includes("members") && setup.isCluster()) {
            all.addAll(List.of(
                    MembershipFaultInjector::replaceDisk,
                    MembershipFaultInjector::exchange,
                    MembershipFaultInjector::move,
                    MembershipFaultInjector::lead));
        }
        if (includes("snapshots") && setup.isCluster() && hasFaultyDisks) {
            all.add(SnapshotFaultInjector::damage);
            all.addAll(Collections.nCopies(
                    SNAPSHOT_ROUNDS, new SnapshotFaultInjector(random(-2).nextLong())::interrupt));
        }
        if (all.isEmpty()) {
            throw new IOException("no accident of the kind '" + only + "' is possible");
        }
        return all;
    }

    private boolean includes(String kind) {
        return only.isEmpty() || only.equals(kind);
    }

    private List<Fault> processFaults() {
        List<Fault> all = new ArrayList<>(List.of(
                ProcessFaultInjector::kill,
                ProcessFaultInjector::killAndWait,
                ProcessFaultInjector::terminate,
                ProcessFaultInjector::pause,
                ProcessFaultInjector::loseClients));
        if (has(setup.timeLibrary().isPresent(), "jumps of the clock: libfaketime is not installed")) {
            all.add(ProcessFaultInjector::moveClock);
        }
        if (setup.isCluster()) {
            all.add(ProcessFaultInjector::killAll);
            if (has(setup.hasOwnNetwork(), "cuts of the network: this needs root and iptables")) {
                all.add(ProcessFaultInjector::cutNetwork);
            }
        }
        return all;
    }

    private static boolean has(boolean isPossible, String skipped) {
        if (!isPossible) {
            System.out.println("skip: " + skipped);
        }
        return isPossible;
    }

    /** Returns the release that a round upgrades. */
    private Optional<Release> upgradedRelease(int round) {
        return round % PERIOD == ROLLING_UPGRADE ? lastRelease : Optional.empty();
    }

    /** Starts a new server or cluster for a round, and its clients. Every second one has TLS. */
    private CrashTestClients begin(ClusterUnderTest server, int round) throws IOException, InterruptedException {
        boolean hasTls = (rounds.seed() + clusters++) % 2 == 1;
        if (hasTls && certificates.isEmpty()) {
            certificates = Optional.of(new CrashTestCertificates(setup));
        }
        Optional<Release> release = upgradedRelease(round);
        System.out.println("a new " + (setup.isCluster() ? "cluster" : "server")
                + release.map(old -> " of " + old.commit()).orElse("") + (hasTls ? " with TLS" : ""));
        server.reset(release.map(Release::launcher).orElse(setup.program()), certificates.filter(files -> hasTls));
        server.awaitAll();
        return new CrashTestClients(server, rounds.seed() + round, checker);
    }

    private void play(FaultRound round, CrashTestClients clients, ShuffleBag<Fault> faults)
            throws IOException, InterruptedException {
        long began = System.nanoTime();
        ClusterUnderTest server = round.server();
        server.begin(round.number());
        clients.protocols().begin(round.number());
        Fault fault = prepare(round, clients, faults);
        try (CrashTestClients.HoldingClient holder = clients.hold()) {
            System.out.print("round " + round.number() + ": ");
            System.out.print(fault.inject(round));
            round.awaitGrant("free");
            server.awaitAll();
            clients.check(holder);
            if (setup.isCluster()) {
                round.deleteFiller();
                ReplicaStateCheck.compare(server, round.load()::violation);
            }
            System.out.printf(
                    Locale.ROOT,
                    "; %.0f s, longest silence %.1f s",
                    (System.nanoTime() - began) / 1e9,
                    round.load().probe().maxSilenceMillisSince(began) / 1e3);
        } finally {
            System.out.println();
        }
    }

    /** Chooses the fault of a round, and takes the locks of the other protocols that must outlast it. */
    private Fault prepare(FaultRound round, CrashTestClients clients, ShuffleBag<Fault> faults)
            throws IOException, InterruptedException {
        int number = round.number();
        FailoverLockChecker bound = clients.protocols().acquireAtLeader();
        if (upgradedRelease(number).isPresent()) {
            return same -> RollingUpgrade.run(round, clients.job());
        }
        if (setup.isCluster() && only.isEmpty() && number % PERIOD == LONG_FREEZE) {
            return same -> ProcessFaultInjector.freezeLeader(round, bound);
        }
        if (setup.isCluster() && includes("processes") && number % PERIOD == DEPOSED_LEADER) {
            return StaleLeaderReadCheck::read;
        }
        boolean holdsSnapshots = setup.isCluster() && setup.diskLibrary().isPresent() && includes("snapshots");
        if (holdsSnapshots && number % PERIOD == CANCELLED_DOWNLOADS) {
            return SnapshotFaultInjector::cancelDownloads;
        }
        return faults.next();
    }
}
