package io.claviger.cli.bench;

import com.google.gson.JsonObject;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.cli.bench.BenchLoadGenerator.LatencyPercentiles;
import io.claviger.cli.bench.BenchLoadGenerator.LoadResult;
import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.command.DatabaseBackend;
import io.claviger.cli.command.JsonOption;
import io.claviger.cli.command.MySqlBackend;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.process.Signals;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.ServerStatus;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.Reasons;
import io.claviger.internal.text.Durations;
import java.time.Duration;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** {@code claviger bench}: measures how fast a server handles the locks of this client. */
@CommandDefinition(
        name = "bench",
        header = {
            "Measure how many locks a second a server grants to this host.",
            "",
            "  claviger bench --url lock1",
            ""
        },
        usage = "claviger bench [options]",
        description = "Takes about 20 seconds. Uses new locks, whose names begin with claviger-bench/.")
public final class BenchCommand extends AdminCommand {
    private static final String PREFIX = "claviger-bench/";
    private static final Duration WARM_UP = Duration.ofSeconds(2);
    private static final int MAX_THREADS = 1_000;

    @Option(name = "--duration", label = "5s", description = "how long each of the three parts lasts")
    private Duration duration = Duration.ofSeconds(5);

    @Option(name = "--threads", label = "16", description = "how many threads use locks at the same time")
    private int threads = 16;

    @OptionGroup
    private final JsonOption format = new JsonOption();

    /** The load that runs now. The next field is the signal that stopped it. */
    private @Nullable BenchLoadGenerator running;

    private Signals.@Nullable Kind ended;

    BenchCommand(CliContext context) {
        super(context);
    }

    /** The measured server and the parameters of the measurement. */
    private record BenchSetup(
            Optional<ServerStatus> status, String server, boolean sameMachine, Duration duration, int threads) {}

    /** The results of the three measurements. */
    private record BenchResults(LoadResult ownNames, LoadResult oneThread, LoadResult oneName) {}

    @Override
    protected int run() throws InterruptedException {
        BenchSetup setup = setup();
        context.signals().accept(this::end);
        if (!format.json) {
            printHeader(setup);
        }
        // The session is bound to the connection, so the server frees the locks even if this process is killed.
        // A database has no such sessions.
        Optional<Duration> ttl = usesDatabase() ? Optional.empty() : Optional.of(Duration.ZERO);
        ConnectionSettings bound = new ConnectionSettings(connection, name(), ttl, Optional.empty(), Optional.empty());
        try (LockClient client = context.clientFactory().open(bound)) {
            BenchResults results = measure(client, setup, format.json);
            Signals.Kind signal = signal();
            if (signal != null) {
                return signal.status();
            }
            if (format.json) {
                JsonPrinter.print(out(), json(setup, results));
            }
            return 0;
        }
    }

    private BenchSetup setup() {
        if (duration.isZero()) {
            throw new BadOptionException("--duration", "0 is too short");
        }
        if (threads > MAX_THREADS) {
            throw new BadOptionException("--threads", threads + " is too many. The limit is " + MAX_THREADS);
        }
        try (RemoteAdmin admin = open()) {
            return new BenchSetup(
                    status(admin),
                    usesDatabase() ? backend().describe() : admin.server().toString(),
                    ConnectionSettings.isThisHost(
                            backend() instanceof MySqlBackend mysql
                                    ? mysql.host()
                                    : admin.server().host()),
                    duration,
                    threads);
        }
    }

    /** Returns empty for an identity that may lock, but not read the status. */
    private static Optional<ServerStatus> status(RemoteAdmin admin) {
        try {
            return Optional.of(admin.status());
        } catch (RejectedException refused) {
            if (!Reasons.has(refused, AccessDenialReason.ROLE)) {
                throw refused;
            }
            return Optional.empty();
        }
    }

    private BenchResults measure(LockClient client, BenchSetup setup, boolean silent) throws InterruptedException {
        String prefix =
                PREFIX + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong()) + "/";
        int threads = setup.threads();
        List<String> own = IntStream.range(0, threads).mapToObj(i -> prefix + i).toList();
        LoadResult ownNames = run(client, own, setup);
        if (!silent) {
            line(threads, "a lock each", ownNames.cyclesPerSecond(), "cycles/s", "acquire", ownNames.acquire(), "");
        }
        LoadResult oneThread = run(client, List.of(prefix + "one"), setup);
        if (!silent) {
            line(1, "", oneThread.cyclesPerSecond(), "cycles/s", "acquire", oneThread.acquire(), "");
        }
        LoadResult oneName = run(client, Collections.nCopies(threads, prefix + "all"), setup);
        if (!silent) {
            String fairness = String.format(Locale.ROOT, "   fairness max/min %.2f", oneName.fairness());
            line(
                    threads,
                    "one lock",
                    oneName.handOffsPerSecond(),
                    "hand-offs/s",
                    "hand-off",
                    oneName.handOff(),
                    fairness);
        }
        return new BenchResults(ownNames, oneThread, oneName);
    }

    private LoadResult run(LockClient client, List<String> names, BenchSetup setup) throws InterruptedException {
        BenchLoadGenerator load = new BenchLoadGenerator(client, names, WARM_UP, setup.duration());
        synchronized (this) {
            running = load;
            if (ended != null) {
                load.stop();
            }
        }
        return load.run();
    }

    private synchronized void end(Signals.Kind signal) {
        ended = signal;
        if (running != null) {
            running.stop();
        }
    }

    private synchronized Signals.@Nullable Kind signal() {
        return ended;
    }

    private boolean usesDatabase() {
        return backend() instanceof DatabaseBackend;
    }

    private void printHeader(BenchSetup setup) {
        out().println((usesDatabase() ? "database " : "server ") + TerminalText.of(setup.server())
                + setup.status()
                        .map(status -> TerminalText.of(", version " + status.version() + ", " + status.durability()))
                        .orElse("")
                + ", on "
                + (setup.sameMachine() ? "this machine" : "another machine"));
        out().println("each line measures " + Durations.format(setup.duration()) + ", after a warm-up of "
                + Durations.format(WARM_UP));
        out().println();
        out().flush();
    }

    private void line(
            int threads, String names, double rate, String unit, String what, LatencyPercentiles times, String more) {
        if (signal() == null) {
            out().println(TerminalText.padRight(
                            LockFormatter.counted(threads, "thread") + (names.isEmpty() ? "" : ", " + names), 26)
                    + String.format(Locale.ROOT, "%,12.0f %-12s %-8s", rate, unit, what)
                    + String.format(Locale.ROOT, " p50 %,8.0f µs   p99 %,8.0f µs", times.p50Micros(), times.p99Micros())
                    + more);
            out().flush();
        }
    }

    private static JsonObject json(BenchSetup setup, BenchResults results) {
        JsonObject json = new JsonObject();
        json.addProperty("server", setup.server());
        json.addProperty("version", setup.status().map(ServerStatus::version).orElse(null));
        json.addProperty(
                "durability", setup.status().map(ServerStatus::durability).orElse(null));
        json.addProperty("same_machine", setup.sameMachine());
        json.addProperty("warm_up_seconds", JsonPrinter.seconds(WARM_UP));
        json.addProperty("counted_seconds", JsonPrinter.seconds(setup.duration()));
        json.add("own_names", cycles(results.ownNames()));
        json.add("one_thread", cycles(results.oneThread()));
        LoadResult one = results.oneName();
        JsonObject handOffs = new JsonObject();
        handOffs.addProperty("threads", one.threads());
        handOffs.addProperty("hand_offs_per_second", JsonPrinter.decimal(one.handOffsPerSecond()));
        handOffs.addProperty(
                "hand_off_p50_micros", JsonPrinter.decimal(one.handOff().p50Micros()));
        handOffs.addProperty(
                "hand_off_p99_micros", JsonPrinter.decimal(one.handOff().p99Micros()));
        handOffs.addProperty("fairness", JsonPrinter.decimal(one.fairness()));
        json.add("one_name", handOffs);
        return json;
    }

    private static JsonObject cycles(LoadResult result) {
        JsonObject json = new JsonObject();
        json.addProperty("threads", result.threads());
        json.addProperty("cycles_per_second", JsonPrinter.decimal(result.cyclesPerSecond()));
        json.addProperty(
                "acquire_p50_micros", JsonPrinter.decimal(result.acquire().p50Micros()));
        json.addProperty(
                "acquire_p99_micros", JsonPrinter.decimal(result.acquire().p99Micros()));
        return json;
    }
}
