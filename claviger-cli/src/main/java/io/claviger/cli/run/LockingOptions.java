package io.claviger.cli.run;

import io.claviger.cli.command.CommandHelp;
import io.claviger.cli.command.LiteralOption;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options for taking and holding locks, in the groups of the help. {@link LockSelection} checks them. */
final class LockingOptions {
    @Mixin
    final Waiting waiting;

    @Mixin
    final Kind kind = new Kind();

    @Mixin
    final More more = new More();

    @Mixin
    final LiteralOption literal = new LiteralOption();

    LockingOptions() {
        this(new Waiting());
    }

    LockingOptions(Waiting waiting) {
        this.waiting = waiting;
    }

    @Command(optionListHeading = "Waiting")
    static class Waiting {
        @Option(names = "--wait", paramLabel = "30s", description = "give up after this time (exit status 123)")
        Optional<Duration> limit = Optional.empty();

        @Option(names = "--no-wait", arity = "1", description = "give up at once if the lock is taken (123)")
        boolean noWait;

        @Option(names = "--at-least", paramLabel = "10m", description = "keep the lock for at least this long")
        Optional<Duration> atLeast = Optional.empty();

        /** Returns whether a taken lock ends the command silently, with status 0. */
        boolean skips() {
            return false;
        }
    }

    /** Only {@code run} can skip. The caller of {@code hold} would go on as if it had the lock. */
    @Command(optionListHeading = "Waiting")
    static final class WaitingOrSkipping extends Waiting {
        @Option(
                names = "--skip",
                arity = "1",
                description = "if the lock is taken, end silently with status 0: at once, or after --wait")
        boolean skip;

        @Override
        boolean skips() {
            return skip;
        }
    }

    @Command(optionListHeading = "Kind of lock")
    static final class Kind {
        @Option(names = "--capacity", paramLabel = "10", description = "a semaphore: up to 10 holders")
        Optional<Integer> capacity = Optional.empty();

        @Option(names = "--shared", arity = "1", description = "a reader-writer lock: hold it as a reader")
        boolean shared;

        @Option(names = "--exclusive", arity = "1", description = "a reader-writer lock: hold it as the writer")
        boolean exclusive;
    }

    @Command(optionListHeading = CommandHelp.MORE)
    static final class More {
        @Option(names = "--permits", paramLabel = "3", description = "take 3 of the permits of a semaphore (default 1)")
        Optional<Integer> permits = Optional.empty();

        @Option(
                names = "--session-ttl",
                paramLabel = "30s",
                description = "how long the lock stays taken after a crash")
        Optional<Duration> sessionTtl = Optional.empty();

        @Option(names = "--lease", paramLabel = "30s", description = "the lock ends if it is not renewed for this long")
        Optional<Duration> lease = Optional.empty();

        @Option(names = "--actor", paramLabel = "NAME", description = "the name of the job, to detect deadlocks")
        Optional<String> actor = Optional.empty();
    }
}
