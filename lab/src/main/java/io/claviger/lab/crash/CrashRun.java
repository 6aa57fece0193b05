package io.claviger.lab.crash;

import io.claviger.ClavigerException;
import io.claviger.lab.NameValueArguments;
import io.claviger.lab.Load;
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
import java.util.stream.IntStream;

/** Disturbs a durable server or a cluster while clients use it, and checks that it keeps the rules of {@code docs/SPEC.md}. */
public final class CrashRun {
    private static final String USAGE = "CrashRun " + Setup.USAGE
            + " [rounds=0] [minutes=0] (0 = no limit) [seed=N] [only=KIND] [checker=FILE]"
            + " [releases=COMMIT=FILE:...] [format1=COMMIT=FILE]";

    /** The better compiler and collector cost a short-lived process more than they save. */
    private static final String JAVA_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms64m -Xmx1g";

    /** The rounds with a fixed accident repeat after so many. */
    private static final int PERIOD = 50;

    private static final int CANCELLED_DOWNLOADS = 2;
    private static final int LONG_FREEZE = 3;
    private static final int DEPOSED_LEADER = 4;
    private static final int FORMAT_UPGRADE = 5;

    /** The first round of a run has this accident too. */
    private static final List<Integer> ROLLING_UPGRADES = List.of(7, 30);

    /** Among the other rounds of a cluster, so many in each turn of the accidents interrupt snapshots. */
    private static final int SNAPSHOT_ROUNDS = 8;

    /** Disturbs the server and returns a description. The server is running again afterwards, but may not be ready. */
    private interface Accident {
        String happen(Round round) throws IOException, InterruptedException;
    }

    private final Setup setup;
    private final Rounds rounds;

    /** A kind of accidents; empty = all kinds, and all fixed rounds. */
    private final String only;

    private final Optional<Path> checker;

    /** They take turns at the rolling upgrades. */
    private final List<Release> releases;

    private final Optional<Release> format1;
    private Optional<Certificates> certificates = Optional.empty();
    private long clusters;
    private long grants;
    private long writes;

    private CrashRun(NameValueArguments given) {
        setup = Setup.of(given);
        rounds = Rounds.of(given);
        only = given.text("only", "");
        checker = Setup.path(given, "checker");
        releases = Release.parse(given.text("releases", ""));
        format1 = Release.parse(given.text("format1", "")).stream().findFirst();
        given.finish();
    }

    /** Runs the rounds. The exit status is 1 if a rule was broken, and 2 for wrong options. */
    public static void main(String[] words) {
        Load.main("CrashRun", USAGE, () -> new CrashRun(new NameValueArguments(words))::run);
    }

    private boolean run() throws IOException, InterruptedException {
        Deck<Accident> accidents = new Deck<>(accidents(), random(0).nextLong());
        Random thresholds = random(-1);
        CrashServer server = new CrashServer(
                setup,
                () -> JAVA_OPTIONS + " -Dclaviger.cluster.snapshot-bytes="
                        + Round.SNAPSHOT_BYTES.get(thresholds.nextInt(Round.SNAPSHOT_BYTES.size())));
        Clients clients = begin(server, 1);
        long began = System.nanoTime();
        int done = 0;
        try {
            while (rounds.goOn(done, began) && !clients.load().isBroken(done)) {
                done++;
                if (done > 1 && upgradedRelease(done).isPresent()) {
                    clients.finish(name -> !name.startsWith(BoundLocks.PREFIX));
                    if (!clients.load().violations().isEmpty()) {
                        break;
                    }
                    CrashLoad finished = clients.load();
                    clients = begin(server, done);
                    grants += finished.grants();
                    writes += finished.writes();
                }
                play(new Round(done, server, clients.load(), random(done)), clients, accidents);
            }
            // After a violation, the remaining locks are not checked, and the data directories stay as they are.
            if (clients.load().violations().isEmpty()) {
                clients.finish(name -> true);
            }
        } catch (IOException | ClavigerException | LdlmException failed) {
            clients.load().violation("round " + done + " ended early: " + failed);
        }
        CrashLoad load = clients.load();
        String options =
                (setup.isCluster() ? " --nodes " + setup.nodes() : "") + (only.isEmpty() ? "" : " --only " + only);
        return rounds.report(done, grants + load.grants(), writes + load.writes(), load.violations(), options);
    }

    /** Returns a generator of its own for each purpose, so that a repeated attempt changes no later round. */
    private Random random(int purpose) {
        return new Random(new SplittableRandom(rounds.seed() * 1_000_003 + purpose).nextLong());
    }

    /** Returns the accidents that the seed chooses from, and prints what this machine cannot do. */
    private List<Accident> accidents() throws IOException {
        boolean hasFaultyDisks = has(setup.diskLibrary().isPresent(), "slow and failing disks: there is no cc");
        has(checker.isPresent(), "the check for linearizability: there is no go");
        List<Accident> all = new ArrayList<>();
        if (includes("processes")) {
            all.addAll(ofProcesses());
        }
        if (includes("disks") && hasFaultyDisks) {
            all.addAll(List.of(DiskAccidents::slowDown, DiskAccidents::hang, DiskAccidents::fail));
        }
        if (includes("disks") && has(setup.hasSmallDisks(), "full disks: a small file system needs root")) {
            all.add(DiskAccidents::fill);
        }
        if (includes("members") && setup.isCluster()) {
            all.addAll(List.of(
                    MemberAccidents::replaceDisk,
                    MemberAccidents::exchange,
                    MemberAccidents::move,
                    MemberAccidents::lead));
        }
        if (includes("snapshots") && setup.isCluster() && hasFaultyDisks) {
            all.add(SnapshotAccidents::damage);
            all.addAll(Collections.nCopies(
                    SNAPSHOT_ROUNDS, new SnapshotAccidents(random(-2).nextLong())::interrupt));
        }
        if (all.isEmpty()) {
            throw new IOException("no accident of the kind '" + only + "' is possible");
        }
        return all;
    }

    private boolean includes(String kind) {
        return only.isEmpty() || only.equals(kind);
    }

    private List<Accident> ofProcesses() {
        List<Accident> all = new ArrayList<>(List.of(
                ProcessAccidents::kill,
                ProcessAccidents::killAndWait,
                ProcessAccidents::terminate,
                ProcessAccidents::pause,
                ProcessAccidents::loseClients));
        if (has(setup.timeLibrary().isPresent(), "jumps of the clock: libfaketime is not installed")) {
            all.add(ProcessAccidents::moveClock);
        }
        if (setup.isCluster()) {
            all.add(ProcessAccidents::killAll);
            if (has(setup.hasOwnNetwork(), "cuts of the network: this needs root and iptables")) {
                all.add(ProcessAccidents::cutNetwork);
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
        if (isRollingUpgrade(round) && !releases.isEmpty()) {
            long earlier =
                    IntStream.range(1, round).filter(CrashRun::isRollingUpgrade).count();
            return Optional.of(releases.get((int) (earlier % releases.size())));
        }
        return round % PERIOD == FORMAT_UPGRADE ? format1 : Optional.empty();
    }

    private static boolean isRollingUpgrade(int round) {
        return round == 1 || ROLLING_UPGRADES.contains(round % PERIOD);
    }

    /** Starts a new server or cluster for a round, and its clients. Every second one has TLS. */
    private Clients begin(CrashServer server, int round) throws IOException, InterruptedException {
        boolean hasTls = (rounds.seed() + clusters++) % 2 == 1;
        if (hasTls && certificates.isEmpty()) {
            certificates = Optional.of(new Certificates(setup));
        }
        Optional<Release> release = upgradedRelease(round);
        System.out.println("a new " + (setup.isCluster() ? "cluster" : "server")
                + release.map(old -> " of " + old.commit()).orElse("") + (hasTls ? " with TLS" : ""));
        server.beginAgain(release.map(Release::launcher).orElse(setup.program()), certificates.filter(files -> hasTls));
        server.awaitAll();
        return new Clients(server, rounds.seed() + round, checker);
    }

    private void play(Round round, Clients clients, Deck<Accident> accidents) throws IOException, InterruptedException {
        long began = System.nanoTime();
        CrashServer server = round.server();
        server.begin(round.number());
        clients.protocols().begin(round.number());
        Accident accident = prepare(round, clients, accidents);
        try (Clients.Holder holder = clients.hold()) {
            System.out.print("round " + round.number() + ": ");
            System.out.print(accident.happen(round));
            round.awaitGrant("free");
            server.awaitAll();
            clients.check(holder);
            if (setup.isCluster()) {
                round.deleteFiller();
                NodeStates.compare(server, round.load()::violation);
            }
            System.out.printf(
                    Locale.ROOT,
                    "; %.0f s, longest silence %.1f s",
                    (System.nanoTime() - began) / 1e9,
                    round.load().pulse().longestMillisSince(began) / 1e3);
        } finally {
            System.out.println();
        }
    }

    /** Chooses the accident of a round, and takes the locks of the other protocols that must outlast it. */
    private Accident prepare(Round round, Clients clients, Deck<Accident> accidents)
            throws IOException, InterruptedException {
        int number = round.number();
        boolean upgrades = upgradedRelease(number).isPresent();
        if (upgrades && number % PERIOD == FORMAT_UPGRADE) {
            // That release does not keep the locks of the other protocols over a failover.
            FormatUpgrade upgrade =
                    new FormatUpgrade(round, format1.orElseThrow().launcher());
            return same -> (rounds.seed() / 2 + number / PERIOD) % 2 == 0 ? upgrade.nodeByNode() : upgrade.allAtOnce();
        }
        BoundLocks bound = clients.protocols().acquireAtLeader();
        if (upgrades) {
            return same -> RollingUpgrade.run(round, clients.job());
        }
        if (setup.isCluster() && only.isEmpty() && number % PERIOD == LONG_FREEZE) {
            return same -> ProcessAccidents.freezeLeader(round, bound);
        }
        if (setup.isCluster() && includes("processes") && number % PERIOD == DEPOSED_LEADER) {
            return DeposedLeader::read;
        }
        boolean holdsSnapshots = setup.isCluster() && setup.diskLibrary().isPresent() && includes("snapshots");
        if (holdsSnapshots && number % PERIOD == CANCELLED_DOWNLOADS) {
            return SnapshotAccidents::cancelDownloads;
        }
        return accidents.next();
    }
}
