package io.claviger.dynamodb.sdk;

import io.claviger.dynamodb.items.DynamoOutcome;
import io.claviger.dynamodb.items.DynamoOutcome.FailureCause;
import io.claviger.dynamodb.items.DynamoOutcome.WriteEffect;
import io.claviger.spi.TimeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends a copy of a request that has no response after a delay, and leaves the first one running. A client cannot
 * distinguish a lost request from a slow one. So a lost one costs a second, and a slow one still counts until the
 * timeout of its call. The SDK retries errors within each copy, but can only repeat a slow request by aborting it.
 * Growing timeouts would use up the lease. Thread-safe.
 *
 * <p><b>Safety.</b> Every write has a condition under which at most one of its copies takes effect. Callers count a
 * lease from the start of the call, which is never later than the sending of that copy. One exception costs only time: a
 * very late copy of an acquire can take a released lock again, for one lease and without a holder.
 *
 * <p><b>Load.</b> The delay before a copy follows the recent response times, so a table that stays slow gets no copies.
 */
public final class HedgedRequestSender {
    /**
     * The maximum number of a client's copies in flight, besides the first request of each call. Each takes a
     * connection.
     */
    static final int MAX_COPIES = 8;

    /** The delay before the first copy while the table is fast: 1 s, or half of a shorter timeout. */
    private static final long FIRST_DELAY_NANOS = 1_000_000_000L;

    /** The delay doubles with each copy, up to the timeout divided by this. */
    private static final long MAX_DELAY_DIVISOR = 3;

    private final TimeSource time;
    private final Executor executor;
    private final AtomicInteger copies = new AtomicInteger();

    /** The longest of the recent response times. Each faster response halves it. */
    private final AtomicLong responseNanos = new AtomicLong();

    /** @param executor sends the copies. The SDK may block while it fetches credentials, which the timers' thread must not */
    public HedgedRequestSender(TimeSource time, Executor executor) {
        this.time = time;
        this.executor = executor;
    }

    /**
     * Makes a call, and returns at once. The future never fails.
     *
     * @param request sends one copy with the given timeout. Its future is cancelled when the call ends
     */
    public CompletableFuture<DynamoOutcome> call(
            long timeoutNanos, LongFunction<CompletableFuture<DynamoOutcome>> request) {
        HedgedCall call = new HedgedCall(timeoutNanos, request);
        call.begin();
        return call.result;
    }

    /** One copy of a request. The first one has the number 0. */
    private record RequestCopy(int number, long sentNanos, CompletableFuture<Void> ended) {}

    private final class HedgedCall {
        final CompletableFuture<DynamoOutcome> result = new CompletableFuture<>();
        private final long timeoutNanos;
        private final long startNanos = time.nanoTime();
        private final LongFunction<CompletableFuture<DynamoOutcome>> request;

        /** All fields below are guarded by this. */
        private final List<RequestCopy> running = new ArrayList<>();

        private int sent;
        private boolean decided;
        private boolean perhapsDone;
        private DynamoOutcome.@Nullable Failed failure;

        /** The newest refusal of a write, and the number of its copy. */
        private DynamoOutcome.@Nullable ConditionFailed refusal;

        private int refusedNumber = -1;
        private TimeSource.@Nullable Timer timer;

        HedgedCall(long timeoutNanos, LongFunction<CompletableFuture<DynamoOutcome>> request) {
            this.timeoutNanos = timeoutNanos;
            this.request = request;
        }

        void begin() {
            send(add());
            copyAfter(Math.max(Math.min(FIRST_DELAY_NANOS, timeoutNanos / 2), 2 * responseNanos.get()));
        }

        private synchronized RequestCopy add() {
            RequestCopy copy = new RequestCopy(sent++, time.nanoTime(), new CompletableFuture<>());
            running.add(copy);
            return copy;
        }

        private void send(RequestCopy copy) {
            CompletableFuture<DynamoOutcome> response = start();
            copy.ended().thenRun(() -> response.cancel(false));
            response.whenComplete((outcome, thrown) -> {
                if (!copy.ended().isDone()) {
                    onResponse(copy, thrown == null ? outcome : DynamoOutcome.Failed.ofFault(thrown));
                }
            });
        }

        private CompletableFuture<DynamoOutcome> start() {
            try {
                return request.apply(leftNanos());
            } catch (RuntimeException | Error thrown) {
                return CompletableFuture.failedFuture(thrown);
            }
        }

        private long leftNanos() {
            return timeoutNanos - (time.nanoTime() - startNanos);
        }

        private synchronized void copyAfter(long delayNanos) {
            if (!decided && delayNanos < leftNanos()) {
                timer = time.schedule(() -> executor.execute(() -> copy(delayNanos)), delayNanos);
            }
        }

        private void copy(long delayNanos) {
            RequestCopy copy;
            synchronized (this) {
                if (decided || refusal != null || leftNanos() <= 0) {
                    return;
                }
                if (copies.getAndUpdate(count -> Math.min(count + 1, MAX_COPIES)) == MAX_COPIES) {
                    copyAfter(delayNanos);
                    return;
                }
                copy = add();
                copy.ended().thenRun(copies::decrementAndGet);
                copyAfter(Math.max(delayNanos, Math.min(2 * delayNanos, timeoutNanos / MAX_DELAY_DIVISOR)));
            }
            send(copy);
        }

        private void onResponse(RequestCopy copy, DynamoOutcome outcome) {
            if (!(outcome instanceof DynamoOutcome.Failed failed && failed.cause() == FailureCause.NO_RESPONSE)) {
                long took = time.nanoTime() - copy.sentNanos();
                responseNanos.updateAndGet(before -> Math.max(took, before / 2));
            }
            copy.ended().complete(null);
            DynamoOutcome end;
            List<RequestCopy> others;
            synchronized (this) {
                running.remove(copy);
                end = decided ? null : decide(copy, outcome);
                if (end == null) {
                    return;
                }
                decided = true;
                others = List.copyOf(running);
                if (timer != null) {
                    timer.cancel();
                }
            }
            others.forEach(other -> other.ended().complete(null));
            result.complete(end);
        }

        /** Returns the outcome of the call; null = it depends on a copy that is in flight. */
        private @Nullable DynamoOutcome decide(RequestCopy copy, DynamoOutcome outcome) {
            if (outcome instanceof DynamoOutcome.Failed failed) {
                perhapsDone |= failed.effect() == WriteEffect.PERHAPS_DONE;
                // A response explains more than a timeout.
                failure = failure == null || failed.cause() != FailureCause.NO_RESPONSE ? failed : failure;
            } else if (!(outcome instanceof DynamoOutcome.ConditionFailed refused)) {
                return outcome;
            } else if (copy.number() > refusedNumber) {
                refusal = refused;
                refusedNumber = copy.number();
            }
            if (refusal != null) {
                // A later copy may have found the lock free. Its grant would have no holder if its response were
                // dropped.
                return running.stream().anyMatch(other -> other.number() > refusedNumber)
                        ? null
                        : new DynamoOutcome.ConditionFailed(
                                refusal.item(), refusal.repeated() || sent > 1, refusal.serviceMillis());
            }
            if (failure == null || (!running.isEmpty() && failure.cause() != FailureCause.PERMANENT)) {
                return null;
            }
            return perhapsDone || !running.isEmpty() ? failure.perhapsDone() : failure;
        }
    }
}
