package io.claviger.server.sequencer;

import io.claviger.engine.Command;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.server.limits.MemoryPlan;
import io.netty.util.concurrent.EventExecutor;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the state in memory and applies all commands on one thread. A restart forgets all grants. After it, only
 * fencing tokens protect against the old holders.
 *
 * <p>If the caller is on the executor's thread, a command is applied at once, and its stage is complete when
 * {@link #submit} returns. The exception is a call from within a callback or an observer: then the command is queued.
 * Notices are sent by a task of their own, or just before the next command is applied, whichever comes first. So the
 * caller sees its reply before the notices, and one task sends the notices of many commands.
 */
public final class VolatileSequencer implements Sequencer {
    /** How often the clock is read at least, so that an idle engine's time goes on too: 250 ms. */
    static final long BEAT_NANOS = 250_000_000L;

    /**
     * How far tokens and indices, which count in microseconds, may run ahead of the wall clock before a warning: 60 s.
     */
    static final long MAX_AHEAD_MICROS = 60_000_000L;

    private static final Logger log = LoggerFactory.getLogger(VolatileSequencer.class);
    private static final Command.Tick TICK = new Command.Tick();

    private final EventExecutor executor;
    private final LongSupplier monotonic;
    private final MachineClock clock;
    private final LockMachine machine;
    private final Observers observers = new Observers();
    private final MemoryReport memory = new MemoryReport();
    private final ArrayDeque<Event.Notice> untold = new ArrayDeque<>();
    private final ArrayDeque<Runnable> queued = new ArrayDeque<>();
    private final Future<?> beat;
    private boolean busy;
    private boolean settleScheduled;
    private long timerNanos = Long.MAX_VALUE;
    private @Nullable Future<?> timer;
    private boolean ahead;
    private volatile boolean closed;

    /** Creates an empty engine that runs on the given thread. The caller closes the executor. */
    public VolatileSequencer(EventExecutor executor) {
        this(executor, System::nanoTime);
    }

    /** Creates an empty engine whose grants an observer sees. */
    public VolatileSequencer(EventExecutor executor, EngineObserver observer, MemoryPlan plan) {
        this(executor, System::nanoTime, plan);
        machine.observe(observer);
    }

    /** Creates an empty engine that reads a monotonic clock of the caller, in nanoseconds. */
    public VolatileSequencer(EventExecutor executor, LongSupplier monotonic) {
        this(executor, monotonic, MemoryPlan.OF_PROCESS);
    }

    private VolatileSequencer(EventExecutor executor, LongSupplier monotonic, MemoryPlan plan) {
        this.executor = executor;
        this.monotonic = monotonic;
        this.clock = new MachineClock(monotonic, 0);
        this.machine = new LockMachine(wallClockMicros(), new SecureRandom().nextLong(), plan.records(), plan.state());
        this.beat = executor.scheduleAtFixedRate(this::beat, BEAT_NANOS, BEAT_NANOS, TimeUnit.NANOSECONDS);
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command) {
        return submit(command, Admission.ALL);
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command, Admission admission) {
        if (closed) {
            return CompletableFuture.failedFuture(new RejectedExecutionException("the sequencer is closed"));
        }
        if (executor.inEventLoop() && !busy) {
            settle();
            return CompletableFuture.completedFuture(apply(command, admission));
        }
        return later(() -> apply(command, admission));
    }

    @Override
    public boolean hasRoomForReply(Command command) {
        return machine.hasRoomForReply(command);
    }

    @Override
    public <T> CompletionStage<T> query(Function<LockMachine, T> question) {
        return later(() -> {
            apply(TICK, Admission.ALL);
            return question.apply(machine);
        });
    }

    @Override
    public void subscribe(long session, Consumer<Event.Notice> observer) {
        onThread(() -> observers.add(session, observer));
    }

    @Override
    public void unsubscribe(long session) {
        onThread(() -> observers.remove(session));
    }

    @Override
    public void close() {
        closed = true;
        beat.cancel(false);
    }

    /** A task whose result completes a stage. */
    private interface Work<T> {
        T run();
    }

    private <T> CompletionStage<T> later(Work<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            onThread(() -> {
                queued.add(() -> run(work, result));
                settle();
            });
        } catch (RejectedExecutionException stopped) {
            result.completeExceptionally(stopped);
        }
        return result;
    }

    private <T> void run(Work<T> work, CompletableFuture<T> result) {
        if (closed) {
            result.completeExceptionally(new RejectedExecutionException("the sequencer is closed"));
            return;
        }
        T value;
        try {
            value = work.run();
        } catch (RuntimeException | Error broken) {
            log.error("A command failed", broken);
            result.completeExceptionally(broken);
            return;
        }
        result.complete(value);
    }

    private void onThread(Runnable action) {
        if (executor.inEventLoop()) {
            action.run();
        } else {
            executor.execute(action);
        }
    }

    /**
     * Sends all pending notices and runs all queued tasks, until none is left. These may queue more tasks, which run
     * after them and not within them.
     */
    private void settle() {
        if (busy || (untold.isEmpty() && queued.isEmpty())) {
            return;
        }
        busy = true;
        try {
            while (true) {
                Event.Notice notice = untold.poll();
                if (notice != null) {
                    observers.tell(notice);
                    continue;
                }
                Runnable next = queued.poll();
                if (next == null) {
                    return;
                }
                next.run();
            }
        } finally {
            busy = false;
            if (!untold.isEmpty() || !queued.isEmpty()) {
                scheduleSettle();
            }
        }
    }

    private Event.Reply apply(Command command, Admission admission) {
        Event.Reply denial = admission.refusal(command, machine);
        if (denial != null) {
            return machine.replyTo(machine.asRetry(command)).orElse(denial);
        }
        Event.Reply refusal = memory.refusal(command, machine);
        if (refusal != null) {
            return refusal;
        }
        long now = clock.nowNanos();
        Event.Reply reply = step(now, command);
        armTimer(now);
        return reply;
    }

    private Event.Reply step(long now, Command command) {
        List<Event> events = machine.apply(machine.lastIndex() + 1, now, command);
        for (int i = 1; i < events.size(); i++) {
            untold.add((Event.Notice) events.get(i));
        }
        if (!untold.isEmpty() && !busy) {
            scheduleSettle();
        }
        memory.look(events.get(0), machine);
        return (Event.Reply) events.get(0);
    }

    private void scheduleSettle() {
        if (!settleScheduled && !executor.isShuttingDown()) {
            settleScheduled = true;
            executor.execute(() -> {
                settleScheduled = false;
                settle();
            });
        }
    }

    /** Starts a timer for the next expiry. An earlier timer is harmless: when it fires, it starts the right one. */
    private void armTimer(long now) {
        long next = machine.nextTickNanos();
        if (next == Long.MAX_VALUE || closed) {
            return;
        }
        long due = monotonic.getAsLong() + Math.max(0, next - now);
        if (timer != null && timerNanos <= due) {
            return;
        }
        if (timer != null) {
            timer.cancel(false);
        }
        timerNanos = due;
        timer = executor.schedule(this::expire, Math.max(0, next - now), TimeUnit.NANOSECONDS);
    }

    private void expire() {
        timer = null;
        timerNanos = Long.MAX_VALUE;
        if (!closed) {
            queued.add(this::applyIfDue);
            settle();
        }
    }

    private void applyIfDue() {
        long now = clock.nowNanos();
        if (machine.nextTickNanos() <= now) {
            step(now, TICK);
        }
        armTimer(now);
    }

    private void beat() {
        clock.nowNanos();
        boolean nowAhead = Math.max(machine.lastIndex(), machine.lastToken()) - wallClockMicros() > MAX_AHEAD_MICROS;
        if (nowAhead && !ahead) {
            log.warn("Tokens or indices are more than 60 s ahead of the wall clock; was it set back?");
        }
        ahead = nowAhead;
    }

    private static long wallClockMicros() {
        return Math.max(1, System.currentTimeMillis() * 1000);
    }
}
