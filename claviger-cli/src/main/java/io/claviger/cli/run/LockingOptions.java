package io.claviger.cli.run;

import io.claviger.cli.command.CommandHelp;
import io.claviger.cli.command.LiteralNameOption;
import io.claviger.cli.options.CommandLineOnly;
import io.claviger.cli.options.HelpHeading;
import io.claviger.cli.options.Option;
import io.claviger.cli.options.OptionConverters;
import io.claviger.cli.options.OptionGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The options for taking and holding locks, in the groups of the help. {@link LockSelection} checks them. */
final class LockingOptions {
    /** The variables that describe one lock, rather than how long to wait for any. */
    static final List<String> VARIABLES = List.of(
            "CLAVIGER_SKIP",
            "CLAVIGER_AT_LEAST",
            "CLAVIGER_SHARED",
            "CLAVIGER_EXCLUSIVE",
            "CLAVIGER_CAPACITY",
            "CLAVIGER_PERMITS",
            PoolItemParser.VARIABLE);

    private static final String KIND = "Kind of lock";

    @OptionGroup
    final WaitOptions waiting;

    @OptionGroup
    final LimitOption limit = new LimitOption();

    @OptionGroup
    final LockKindOptions kind = new LockKindOptions();

    @OptionGroup
    final AdvancedOptions advanced = new AdvancedOptions();

    @OptionGroup
    final LiteralNameOption literal = new LiteralNameOption();

    LockingOptions() {
        this(new WaitOptions());
    }

    LockingOptions(WaitOptions waiting) {
        this.waiting = waiting;
    }

    /** Returns the first option that selects another kind than a plain lock. That of a pool comes last. */
    Optional<String> kindOption() {
        return limit.holders.map(holders -> LimitOption.NAME).or(this::kindOptionBesideLimit);
    }

    /** Like {@link #kindOption}, but ignores {@code --limit}. */
    Optional<String> kindOptionBesideLimit() {
        if (kind.capacity.isPresent() || advanced.permits.isPresent()) {
            return Optional.of(kind.capacity.isPresent() ? "--capacity" : "--permits");
        }
        if (kind.shared || kind.exclusive) {
            return Optional.of(kind.shared ? "--shared" : "--exclusive");
        }
        return kind.items.map(items -> PoolItemParser.OPTION);
    }

    @HelpHeading("Waiting")
    static class WaitOptions {
        @Option(name = "--wait", label = "30s", description = "give up after this time (exit status 123)")
        Optional<Duration> limit = Optional.empty();

        @Option(name = "--no-wait", description = "give up at once if the lock is taken (123)")
        boolean noWait;

        @Option(name = "--at-least", label = "10m", description = "keep the lock for at least this long")
        Optional<Duration> atLeast = Optional.empty();

        /** Returns whether an option limits the wait. */
        boolean isLimited() {
            return noWait || limit.isPresent();
        }

        /** Returns whether a taken lock ends the command silently, with status 0. */
        boolean skips() {
            return false;
        }
    }

    /** Only {@code run} can skip. The caller of {@code hold} would go on as if it had the lock. */
    @HelpHeading("Waiting")
    static final class WaitOrSkipOptions extends WaitOptions {
        @Option(name = "--skip", description = "exit silently with 0 if the lock is taken (after any --wait)")
        boolean skip;

        @Override
        boolean skips() {
            return skip;
        }
    }

    /** A script may have a variable of this name for its own purposes, and it would let several jobs run at once. */
    @CommandLineOnly
    @HelpHeading(KIND)
    static final class LimitOption {
        static final String NAME = "--limit";

        @Option(
                name = NAME,
                label = "10",
                converter = OptionConverters.LimitConverter.class,
                description = "up to 10 holders; the number can change while it is in use")
        Optional<Integer> holders = Optional.empty();
    }

    @HelpHeading(KIND)
    static final class LockKindOptions {
        @Option(
                name = "--capacity",
                label = "10",
                description = "a semaphore: up to 10 holders, who all name this number")
        Optional<Integer> capacity = Optional.empty();

        @Option(name = "--shared", description = "a reader-writer lock: hold it as a reader")
        boolean shared;

        @Option(name = "--exclusive", description = "a reader-writer lock: hold it as the writer")
        boolean exclusive;

        @Option(
                name = PoolItemParser.OPTION,
                label = "a,b",
                description = "a pool: each holder gets one of these items")
        Optional<String> items = Optional.empty();
    }

    @HelpHeading(CommandHelp.MORE)
    static final class AdvancedOptions {
        @Option(name = "--permits", label = "3", description = "take 3 of the permits of a semaphore (default 1)")
        Optional<Integer> permits = Optional.empty();

        @Option(name = "--session-ttl", label = "30s", description = "how long the lock stays taken after a crash")
        Optional<Duration> sessionTtl = Optional.empty();

        @Option(name = "--lease", label = "30s", description = "the lock ends if it is not renewed for this long")
        Optional<Duration> lease = Optional.empty();

        @Option(name = "--actor", label = "NAME", description = "the name of the job, to detect deadlocks")
        Optional<String> actor = Optional.empty();
    }
}
