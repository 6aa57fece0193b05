package io.claviger.once;

import io.claviger.AttemptsExhaustedException;
import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.RejectedException;
import io.claviger.engine.Limits;
import io.claviger.internal.ClientLabel;
import io.claviger.internal.DerivedNames;
import io.claviger.kv.Entry;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import io.claviger.kv.ValueCodec;
import io.claviger.spi.Callbacks;
import io.claviger.spi.LockedRun;
import java.time.Clock;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A job that succeeds once for each key, however many hosts start it. If it fails or its host dies, a waiting caller
 * takes over. Example:
 *
 * <pre>{@code
 * client.once("migrate", "v42").run(attempt -> migrate(attempt.lease().token()));
 * client.oncePer("nightly", CalendarPeriod.DAY).run(attempt -> backUp());
 * }</pre>
 *
 * <p>Each caller waits for the lock with the job's name, and then reads the record of the key. Unless the job has
 * succeeded, the caller records its attempt, runs the task, and records the result (SPEC O1 to O6). A crash between the
 * end of the task and the last write repeats the task. So does a lost record. A task must therefore tolerate a repetition,
 * unless it has {@linkplain #withAttempts one attempt}.
 *
 * <p>Immutable and thread-safe. A job of a period can be kept in a field: each call reads the calendar anew.
 */
public final class Once {
    /** The default number of attempts of all callers together: 3. */
    public static final int DEFAULT_ATTEMPTS = 3;

    /** The maximum size of a result: 64 KiB. */
    public static final int MAX_RESULT_BYTES = 64 * 1024;

    /** The maximum length of the name and the key together: 1,008 characters. {@code /} and {@code %} in a key count as 3. */
    public static final int MAX_NAME_AND_KEY_LENGTH =
            KeyValueStore.MAX_KEY_LENGTH - DerivedNames.onceRecord("", "").length();

    private static final ValueCodec<String> TEXT = new ValueCodec<>() {
        @Override
        public Value encode(String text) {
            return Value.text(text);
        }

        @Override
        public String decode(Value value) {
            return value.asText();
        }
    };

    /**
     * A task without a result.
     *
     * @param <E> the exception that the task may throw
     */
    @FunctionalInterface
    public interface Task<E extends Exception> {
        /** Does the work. Any exception is a failure. The thread is interrupted if the lock is lost. */
        void run(Attempt attempt) throws E;
    }

    /**
     * A task with a result.
     *
     * @param <T> the type of the result
     * @param <E> the exception that the task may throw
     */
    @FunctionalInterface
    public interface Call<T, E extends Exception> {
        /** Does the work, as {@link Task#run} does, and returns its result, or null for none. */
        @Nullable
        T call(Attempt attempt) throws E;
    }

    /** The outcome of {@link #begin}: an {@link Attempt} to make, or a job that is {@link Done}. */
    public sealed interface Turn permits Attempt, Done {}

    /**
     * The job has succeeded before.
     *
     * @param run the run, with its result
     */
    public record Done(JobRun run) implements Turn {}

    private final LockClient client;
    private final DistributedLock lock;
    private final Function<Clock, String> key;
    private final PutOptions retention;
    private final int attempts;
    private final Clock clock;

    private Once(
            LockClient client,
            DistributedLock lock,
            Function<Clock, String> key,
            PutOptions retention,
            int attempts,
            Clock clock) {
        this.client = client;
        this.lock = lock;
        this.key = key;
        this.retention = retention;
        this.attempts = attempts;
        this.clock = clock;
    }

    /** Does the work of {@link LockClient#once}. */
    public static Once of(LockClient client, String name, String key) {
        return of(client, name, clock -> key, PutOptions.DEFAULT);
    }

    /** Does the work of {@link LockClient#oncePer}. */
    public static Once per(LockClient client, String name, CalendarPeriod period) {
        return of(
                client,
                name,
                clock -> period.keyAt(ZonedDateTime.now(clock)),
                PutOptions.timeToLive(period.retention()));
    }

    private static Once of(LockClient client, String name, Function<Clock, String> key, PutOptions retention) {
        Clock calendar = Clock.system(ZoneId.systemDefault());
        Once once = new Once(client, client.lock(name), key, retention, DEFAULT_ATTEMPTS, calendar);
        check(name, once.key());
        // Throws on a backend without records, before a lock is taken.
        client.keyValues();
        return once;
    }

    /**
     * Checks a name and a key without a client.
     *
     * @throws IllegalArgumentException if the key is blank or not well-formed Unicode, or if both together are longer
     *     than {@link #MAX_NAME_AND_KEY_LENGTH}
     */
    public static void check(String name, String key) {
        if (key.isBlank()) {
            throw new IllegalArgumentException("the key is empty. Pass a text that identifies the run, such as v42");
        }
        String record = DerivedNames.onceRecord(name, key);
        int excess = record.length() - KeyValueStore.MAX_KEY_LENGTH;
        if (excess > 0) {
            throw new IllegalArgumentException("the name and the key have up to " + MAX_NAME_AND_KEY_LENGTH
                    + " characters together, but these have " + (MAX_NAME_AND_KEY_LENGTH + excess)
                    + ". Shorten them, for example with a hash");
        }
        if (!Limits.isWellFormed(record, KeyValueStore.MAX_KEY_LENGTH)) {
            throw new IllegalArgumentException("the key is not well-formed Unicode: it has half of a surrogate pair");
        }
    }

    /**
     * Returns this job with another number of attempts, which all callers share. With 1, it runs at most once.
     *
     * @throws IllegalArgumentException if the number is below 1
     */
    public Once withAttempts(int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("a job has at least 1 attempt, but this is " + limit);
        }
        return new Once(client, lock, key, retention, limit, clock);
    }

    /** Returns this job with other options for its lock. */
    public Once withOptions(LockOptions options) {
        return new Once(client, client.lock(name(), options), key, retention, attempts, clock);
    }

    /** Returns this job with another clock and time zone for its periods. The default is the clock of the system. */
    public Once withClock(Clock calendar) {
        return new Once(client, lock, key, retention, attempts, calendar);
    }

    /** Returns this job with the key that it has now, even if its period ends. */
    public Once withCurrentKey() {
        String current = key();
        return new Once(client, lock, later -> current, retention, attempts, clock);
    }

    /** Returns the name of the job and of its lock. */
    public String name() {
        return lock.name();
    }

    /** Returns the key. For a job of a period, that is the key of the current period. */
    public String key() {
        return key.apply(clock);
    }

    /** Returns the lock of the job, for {@link #begin}. */
    public DistributedLock lock() {
        return lock;
    }

    /**
     * Runs a task in this thread, unless the job has succeeded. Each call makes one attempt at most.
     *
     * <p><b>Blocks</b> until the lock is granted, the task has ended and its result is recorded. If this method returns
     * normally, the job has succeeded, here or elsewhere. The task runs as in {@link LockClient#runLocked}.
     *
     * @return whether the task has run in this call
     * @throws AttemptsExhaustedException if the attempts are used up; the task did not run
     * @throws InterruptedException if the thread was interrupted while it waited for the lock; the task did not run
     * @throws LeaseLostException if the lock was lost while the task ran; the attempt counts as failed
     * @throws io.claviger.ClavigerException if the lock or a record failed. If the task had succeeded, it may run again
     * @throws E the exception of the task
     */
    public <E extends Exception> boolean run(Task<E> task) throws InterruptedException, E {
        return withCurrentKey().perform(done -> false, attempt -> {
            runOrFail(attempt, task);
            Callbacks.join(attempt.succeeded());
            return true;
        });
    }

    /** Like {@link #call(ValueCodec, Call)}, for a result that is a text. */
    public <E extends Exception> Optional<String> call(Call<String, E> task) throws InterruptedException, E {
        return call(TEXT, task);
    }

    /**
     * Like {@link #run}, for a task with a small result. Every caller gets the result of the attempt that succeeded.
     *
     * @return the result; empty if the job has succeeded without one
     * @throws IllegalArgumentException if the codec refuses the result, or it exceeds {@link #MAX_RESULT_BYTES}. The job
     *     has succeeded nevertheless, without a result
     */
    public <T, E extends Exception> Optional<T> call(ValueCodec<T> codec, Call<T, E> task)
            throws InterruptedException, E {
        return withCurrentKey().perform(done -> done.run().result().map(codec::decode), attempt -> {
            Optional<T> result = callOrFail(attempt, task);
            try {
                result.map(codec::encode).ifPresent(attempt::succeeded);
            } finally {
                // Waits for the write above. Without that write, it records the success alone: the work is done.
                Callbacks.join(attempt.succeeded());
            }
            return result;
        });
    }

    /**
     * Reads the record and, unless the job has succeeded, records an attempt. This is for callers that take the lock
     * themselves, for example with a timeout or without blocking. They should call {@link #withCurrentKey} before they
     * wait, and close the lease with {@link Lease#closeUnused} if they make no attempt.
     *
     * <p>Start the work only after the future has completed with an {@link Attempt}. It fails with an
     * {@link AttemptsExhaustedException}, or like a write of a {@link KeyValueStore}. Cancelling it has no effect.
     *
     * @param lease a lease of {@link #lock()}
     * @throws IllegalArgumentException if the lease has another name, or is shared with other holders
     */
    public CompletableFuture<Turn> begin(Lease lease) {
        if (!lease.name().equals(name()) || !lease.isExclusive()) {
            throw new IllegalArgumentException("a run-once job needs an exclusive lease on '" + name() + "'");
        }
        String current = key();
        KeyValueStore guarded = client.keyValues().ifHolding(lease);
        return guarded.getAsync(DerivedNames.onceRecord(name(), current)).thenCompose(record -> {
            Optional<JobRun> previous = record.map(Once::readable);
            if (previous.filter(run -> run.state() == JobRun.State.SUCCEEDED).isPresent()) {
                return CompletableFuture.completedFuture(new Done(previous.get()));
            }
            JobRun run = next(current, previous, lease);
            return guarded.putAsync(run.recordKey(), run.toValue(), retention)
                    .thenApply(written -> new Attempt(client.backend(), lease, guarded, retention, run, previous));
        });
    }

    @Override
    public String toString() {
        return "Once[" + name() + ", " + key() + "]";
    }

    static String describe(String name, String key) {
        return "'" + name + "' with the key '" + key + "'";
    }

    private static JobRun readable(Entry record) {
        return JobRun.of(record)
                .orElseThrow(() -> new RejectedException("the record '" + record.key()
                        + "' is damaged or comes from a newer version. Upgrade Claviger, or forget the run"));
    }

    private JobRun next(String current, Optional<JobRun> previous, Lease lease) {
        int used = previous.map(JobRun::attempts).orElse(0);
        if (previous.isPresent() && used >= attempts) {
            JobRun last = previous.get().abandoned();
            throw new AttemptsExhaustedException(
                    describe(name(), current) + " has no attempt left: attempt " + used + " on " + last.host()
                            + (last.state() == JobRun.State.FAILED ? " failed" : " lost its lock")
                            + ". Allow more attempts, or forget the run",
                    last);
        }
        return new JobRun(
                name(),
                current,
                JobRun.State.RUNNING,
                used + 1,
                ClientLabel.host(),
                tokenOf(lease),
                clock.instant(),
                Optional.empty(),
                OptionalInt.empty(),
                Optional.empty());
    }

    private static long tokenOf(Lease lease) {
        try {
            return lease.token().value();
        } catch (UnsupportedOperationException tableWithoutTokens) {
            return 0;
        }
    }

    /** The work of an attempt, including the report of its end. */
    private interface Work<R, E extends Exception> {
        R perform(Attempt attempt) throws E;
    }

    private <R, E extends Exception> R perform(Function<Done, R> ifDone, Work<R, E> work)
            throws InterruptedException, E {
        Lease lease = lock.acquire();
        try {
            Turn turn = Callbacks.join(begin(lease));
            if (turn instanceof Attempt attempt) {
                try (lease) {
                    return work.perform(attempt);
                }
            }
            return ifDone.apply((Done) turn);
        } finally {
            lease.closeUnused();
        }
    }

    private static <E extends Exception> void runOrFail(Attempt attempt, Task<E> task) throws E {
        callOrFail(attempt, started -> {
            task.run(started);
            return null;
        });
    }

    /** Runs the task. If it throws or loses its lock, this records the failure, as far as that is possible. */
    private static <T, E extends Exception> Optional<T> callOrFail(Attempt attempt, Call<T, E> task) throws E {
        try {
            return LockedRun.call(attempt.lease(), lease -> Optional.ofNullable(task.call(attempt)));
        } catch (Exception | Error failure) {
            try {
                Callbacks.join(attempt.failed());
            } catch (RuntimeException unrecorded) {
                failure.addSuppressed(unrecorded);
            }
            throw failure;
        }
    }
}
