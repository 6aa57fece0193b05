package io.claviger.cli.watch;

import io.claviger.Capability;
import io.claviger.LockChange;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.Watch;
import io.claviger.backend.UserCallbacks;
import io.claviger.cli.command.CliCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.command.ConnectionOptions;
import io.claviger.cli.command.ConnectionSettings;
import io.claviger.cli.command.ExitCodes;
import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.command.LockNameValidator;
import io.claviger.cli.kv.KvArgumentValidator;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionGroup;
import io.claviger.cli.output.JsonPrinter;
import io.claviger.cli.output.LockFormatter;
import io.claviger.cli.output.TerminalText;
import io.claviger.internal.text.Durations;
import io.claviger.kv.RecordChange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** {@code claviger watch}: prints the state of locks or records, and then each change. */
@CommandDefinition(
        name = "watch",
        header = {
            "Print the state of locks or records, and then each change.",
            "",
            "  claviger watch nightly                           one lock",
            "  claviger watch --records --prefix config/        some records",
            "  claviger watch --until free --wait 10m deploy    wait until a lock is free",
            ""
        },
        usage = "claviger watch [options] (NAME | --prefix PREFIX)",
        footer = {
            "Exit status: 0 done, 1 not free in time, 123 too many entries,",
            "125 no server, a missing role or a limit."
        })
public final class WatchCommand extends CliCommand {
    private static final String FREE = "free";

    /** How long the first snapshot may take beyond {@code --wait}. */
    private static final Duration SNAPSHOT_TIME = Duration.ofSeconds(10);

    /** How long a watch may take beyond {@code --wait} to become current again, as in an election. */
    private static final Duration RECOVERY_TIME = Duration.ofSeconds(2);

    /** How often the command checks whether its watch is current. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** A variable such as CLAVIGER_WAIT is meant for other commands, and must not end a watch. */
    @CommandLineOnly
    static final class WatchTargetOptions {
        @Option(name = "--records", description = "watch records instead of locks")
        boolean records;

        @Option(name = "--prefix", label = "PREFIX", description = "watch all names that begin so; '' for all")
        @Nullable
        String prefix;

        @Option(name = "--until", label = FREE, description = "end when no watched lock has a holder")
        @Nullable
        String until;

        @Option(name = "--wait", label = "10m", description = "end after this time")
        Optional<Duration> limit = Optional.empty();
    }

    @OptionGroup
    private final WatchTargetOptions target = new WatchTargetOptions();

    @Option(name = "--json", description = "print one JSON document for each event")
    private boolean json;

    @OptionGroup
    private final ConnectionOptions connection = new ConnectionOptions();

    @OptionGroup
    private final LiteralNameOption literal = new LiteralNameOption();

    @Argument(label = "NAME", optional = true)
    private @Nullable String name;

    private final CompletableFuture<Watch> started = new CompletableFuture<>();
    private final CompletableFuture<Integer> status = new CompletableFuture<>();

    private volatile boolean hasBegun;

    /** Whether the user knows that names are hidden. Used by the listener only. */
    private boolean isPartial;

    WatchCommand(CliContext context) {
        super(context);
    }

    @Override
    protected int run() throws InterruptedException {
        String subject = subject();
        ConnectionSettings settings = ConnectionSettings.of(connection, name());
        try (LockClient client = context.clientFactory().openReader(settings)) {
            return follow(client, settings, subject);
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof RejectedException refusal) {
                printError(TerminalText.of(String.valueOf(refusal.getMessage())));
                return ExitCodes.of(refusal);
            } else if (failed.getCause() instanceof UnsupportedOperationException
                    || failed.getCause() instanceof IllegalArgumentException) {
                throw settings.backend()
                        .badUrl("does not support this: " + failed.getCause().getMessage());
            }
            throw UserCallbacks.thrown(failed);
        }
    }

    @SuppressWarnings("try") // The warnings and the reader only need to be closed.
    private int follow(LockClient client, ConnectionSettings settings, String subject)
            throws InterruptedException, ExecutionException {
        Optional<UntilFreeCondition> until =
                Optional.ofNullable(target.until).map(free -> new UntilFreeCondition(subject));
        try (WatchLogHandler warnings = WatchLogHandler.to(line -> printError(TerminalText.of(line)));
                Watch watch =
                        target.records ? watchRecords(client, settings, subject) : watchLocks(client, subject, until)) {
            started.complete(watch);
            context.signals().accept(signal -> status.complete(until.isEmpty() ? 0 : signal.status()));
            var unused = watch.ended().exceptionally(failure -> {
                status.completeExceptionally(failure);
                return null;
            });
            try (BrokenPipeDetector reader = BrokenPipeDetector.whenClosed(context, this::outputEnded)) {
                return await(settings, watch, until);
            }
        }
    }

    /** Checks the options, and returns the name or the prefix. */
    private String subject() {
        String subject = target.prefix == null ? name : target.prefix;
        if (subject == null || (name != null && target.prefix != null)) {
            throw new BadOptionException("give either a NAME or --prefix PREFIX. For all names, use --prefix ''");
        }
        if (target.until != null && !target.until.equalsIgnoreCase(FREE)) {
            throw new BadOptionException(
                    "--until",
                    LockFormatter.quoted(target.until) + " is unknown. Use --until free, and --wait for a time");
        }
        if (target.until != null && target.records) {
            throw new BadOptionException("--until free is for locks. Remove it or --records");
        }
        if (target.records) {
            return target.prefix == null ? KvArgumentValidator.key(subject) : KvArgumentValidator.prefix(subject);
        }
        if (target.prefix == null || !subject.isEmpty()) {
            LockNameValidator.check(List.of(subject));
        }
        return subject;
    }

    private Watch watchLocks(LockClient client, String subject, Optional<UntilFreeCondition> until) {
        WatchTextFormatter lines = lines(subject);
        Consumer<LockChange> listener = change -> {
            checkFirst(
                    subject,
                    change instanceof LockChange.Snapshot all && all.holders().isEmpty());
            // A refusal must come before the line that reports "free".
            until.ifPresent(free -> free.checkRoles(started.join()));
            print(json ? List.of(JsonPrinter.text(WatchJsonFormatter.of(change))) : lines.of(change));
            if (until.isPresent() && until.get().isReachedBy(change, started.join())) {
                status.complete(0);
            }
        };
        return target.prefix == null ? client.watch(subject, listener) : client.watchPrefix(subject, listener);
    }

    private Watch watchRecords(LockClient client, ConnectionSettings settings, String subject) {
        if (!client.capabilities().contains(Capability.KEY_VALUE)) {
            throw settings.backend().noRecords();
        }
        WatchTextFormatter lines = lines(subject);
        Consumer<RecordChange> listener = change -> {
            checkFirst(
                    subject,
                    change instanceof RecordChange.Snapshot all && all.entries().isEmpty());
            print(json ? List.of(JsonPrinter.text(WatchJsonFormatter.of(change))) : lines.of(change));
        };
        return target.prefix == null
                ? client.keyValues().watch(subject, listener)
                : client.keyValues().watchPrefix(subject, listener);
    }

    private WatchTextFormatter lines(String subject) {
        return new WatchTextFormatter(target.prefix == null ? subject : subject + "*");
    }

    /** Refuses a name that looks like a mistake, unless it exists. Its watch would be silent, and its lock always free. */
    private void checkFirst(String subject, boolean isEmpty) {
        if (hasBegun || !isEmpty || subject.isEmpty()) {
            return;
        }
        if (subject.endsWith("*")) {
            literal.refuse(
                    "--prefix",
                    "selects several names, and * is no wildcard. Use --prefix "
                            + LockFormatter.quoted(subject.substring(0, subject.length() - 1)));
        }
        literal.check(subject);
    }

    private void print(List<String> lines) {
        if (status.isDone()) {
            return;
        }
        boolean wasPartial = isPartial;
        isPartial = started.join().isPartial();
        if (isPartial && !wasPartial) {
            printError("the roles of this identity cover only a part of the prefix. Other names are not shown");
        }
        try {
            // Not through out(): a full pipe would block its flush at the end, and so a signal could not end the
            // command.
            for (String line : lines) {
                context.out().write((line + "\n").getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException closed) {
            outputEnded();
        }
        hasBegun = true;
    }

    private void outputEnded() {
        // With --until, the status 0 must mean that the lock is free, even if nothing reads the output.
        if (target.until == null) {
            status.complete(0);
        }
    }

    private int await(ConnectionSettings settings, Watch watch, Optional<UntilFreeCondition> until)
            throws InterruptedException, ExecutionException {
        long startNanos = System.nanoTime();
        while (!isDoneWithin(status, POLL_INTERVAL)) {
            boolean isCurrent = watch.isCurrent();
            Optional<Duration> late = target.limit
                    .map(Duration.ofNanos(System.nanoTime() - startNanos)::minus)
                    .filter(time -> !time.isNegative());
            if (until.isPresent() && until.get().isReached(watch)) {
                status.complete(0);
            } else if (late.isPresent() && isCurrent) {
                if (status.complete(until.isEmpty() ? 0 : NOTHING) && until.isPresent()) {
                    printError("not free after " + Durations.format(target.limit.orElseThrow()));
                }
            } else if (late.isPresent() && late.get().compareTo(hasBegun ? RECOVERY_TIME : SNAPSHOT_TIME) > 0) {
                throw new UnavailableException((hasBegun
                                ? "the watch is interrupted, so changes may be missing"
                                : "the state could not be read in time")
                        + (settings.backend().isTable() ? "" : ". Check the connection with: claviger doctor"));
            }
        }
        return status.get();
    }

    private static boolean isDoneWithin(Future<?> future, Duration time)
            throws InterruptedException, ExecutionException {
        try {
            future.get(time.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException notYet) {
            return false;
        }
    }
}
