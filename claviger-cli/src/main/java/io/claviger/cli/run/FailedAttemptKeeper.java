package io.claviger.cli.run;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.backend.UserCallbacks;
import io.claviger.cli.output.TerminalText;
import io.claviger.cli.process.OutputRelay;
import io.claviger.internal.text.Durations;
import io.claviger.once.Attempt;
import io.claviger.once.FailedAttempt;
import io.claviger.once.FailedAttemptStore;
import io.claviger.once.FailedAttemptsRecord;
import io.claviger.once.JobRun;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Keeps a job's failed attempts under one grant of its lock, with their text if the job has {@code --keep-output} (SPEC
 * O38). It never changes the result of the job: a write that fails causes only a warning. Not thread-safe.
 */
final class FailedAttemptKeeper {
    /** The longest time for which a write delays the release of the lock. */
    private static final Duration WRITE_LIMIT = Duration.ofSeconds(2);

    private final RunOncePlan plan;
    private final FailedAttemptStore store;
    private final Consumer<String> reporter;

    /** The writes so far, one after the other. It never fails, but has the first failure as its result. */
    private CompletableFuture<Optional<Throwable>> writes = CompletableFuture.completedFuture(Optional.empty());

    /** The file to which the command writes its errors directly, if its output is kept. */
    private Optional<LogTail> errorFile = Optional.empty();

    private Optional<OutputRelay.End> relayed = Optional.empty();

    FailedAttemptKeeper(RunOncePlan plan, LockClient client, Lease lease, Consumer<String> reporter) {
        this.plan = plan;
        this.store = new FailedAttemptStore(client.keyValues().ifHolding(lease));
        this.reporter = reporter;
    }

    /** Call it before the command starts. An abandoned predecessor is kept at once, because this host may crash too. */
    void begun(Attempt attempt) throws InterruptedException {
        if (plan.keepsOutput() && StandardErrorFile.exists()) {
            errorFile = Optional.of(new LogTail(new StandardErrorFile()));
        } else if (plan.keepsOutput()) {
            OutputRelay.enable();
        }
        FailedAttempt.abandonedBefore(attempt).ifPresent(this::add);
    }

    /** Keeps the last attempt of a run that has no attempt left, if that was abandoned. <b>Blocks</b> for 2 s at most. */
    void exhausted(JobRun run) throws InterruptedException {
        if (run.state() == JobRun.State.ABANDONED) {
            add(FailedAttempt.abandoned(run));
            awaitWrites();
        }
    }

    /** Lets the relay pass the output on. By then it is in the file of {@code --error-log}. <b>Blocks</b> for 2 s at most. */
    void commandEnded() throws InterruptedException {
        if (plan.keepsOutput()) {
            relayed = OutputRelay.fetch();
        }
    }

    /** Returns the end of the output; empty if it is not kept, or was not captured. <b>Blocks</b> for 3 s at most. */
    Optional<OutputExcerpt> excerpt(JobSecrets secrets) throws InterruptedException {
        if (errorFile.isEmpty()) {
            return relayed.map(end -> new OutputExcerpt(end.text(), end.isCut(), secrets));
        }
        try {
            LogTail.Text added = errorFile.get().read(OutputRelay.KEPT_BYTES);
            return Optional.of(new OutputExcerpt(added.text(), added.isCut(), secrets));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    /** Returns whether the command writes its errors to a file on a full disk. <b>Blocks</b> for 3 s at most. */
    boolean hasFullLog() throws InterruptedException {
        return errorFile.isPresent() && errorFile.get().isOnFullDisk();
    }

    /** Keeps a failed attempt. <b>Blocks</b> for 2 s at most. */
    void failed(Attempt attempt, int status, String reason, Optional<OutputExcerpt> excerpt)
            throws InterruptedException {
        add(FailedAttempt.of(attempt, Instant.now(), status, plan.keepsOutput() ? reason : "", output(excerpt)));
        awaitWrites();
    }

    /**
     * Keeps a success whose work in the background was stopped. <b>Blocks</b> for 2 s at most.
     *
     * @return whether the check will report it
     */
    boolean succeededInPart(Attempt attempt, String cause, Optional<OutputExcerpt> excerpt)
            throws InterruptedException {
        noteSuccess(attempt);
        add(FailedAttempt.succeededInPart(attempt, Instant.now(), cause, output(excerpt)));
        return awaitWrites();
    }

    private FailedAttempt.Output output(Optional<OutputExcerpt> excerpt) {
        FailedAttempt.Gap gap = plan.keepsOutput() ? FailedAttempt.Gap.NOT_CAPTURED : FailedAttempt.Gap.NOT_REQUESTED;
        return excerpt.map(OutputExcerpt::output).orElseGet(() -> FailedAttempt.Output.missing(gap));
    }

    /** Notes the success of this host, and keeps it if its output was lost. <b>Blocks</b> for 2 s at most. */
    void succeeded(Attempt attempt) throws InterruptedException {
        noteSuccess(attempt);
        Optional<String> writeError = relayed.flatMap(OutputRelay.End::writeError);
        if (writeError.isPresent()) {
            add(FailedAttempt.of(attempt, Instant.now(), 0, writeError.get(), FailedAttempt.Output.NONE));
            reporter.accept("WARNING: the command has succeeded, but a part of its output was lost: "
                    + TerminalText.of(writeError.get()));
        }
        awaitWrites();
    }

    private void noteSuccess(Attempt attempt) {
        enqueue(() -> store.succeeded(attempt, plan.period().isPresent()));
    }

    private void add(FailedAttempt attempt) {
        Duration keep = plan.period().isPresent()
                ? FailedAttemptsRecord.PERIODIC_KEEP
                : plan.keep()
                        .filter(own -> own.compareTo(FailedAttemptsRecord.KEYED_KEEP) < 0)
                        .orElse(FailedAttemptsRecord.KEYED_KEEP);
        enqueue(() -> store.add(plan.name(), attempt, keep));
    }

    private void enqueue(Supplier<CompletableFuture<Void>> write) {
        CompletableFuture<Optional<Throwable>> earlier = writes;
        writes = earlier.thenCompose(done -> write.get())
                .handle((written, failure) -> earlier.join().or(() -> Optional.ofNullable(failure)));
    }

    /** Returns whether all writes are confirmed. */
    private boolean awaitWrites() throws InterruptedException {
        Optional<String> problem;
        try {
            problem = writes.get(WRITE_LIMIT.toNanos(), TimeUnit.NANOSECONDS).map(FailedAttemptKeeper::describe);
        } catch (ExecutionException | TimeoutException late) {
            problem = Optional.of("no response within " + Durations.format(WRITE_LIMIT));
        }
        problem.ifPresent(
                why -> reporter.accept("WARNING: could not update the job's failed attempts: " + TerminalText.of(why)));
        return problem.isEmpty();
    }

    private static String describe(Throwable failure) {
        Throwable cause = UserCallbacks.cause(failure);
        return Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }
}
