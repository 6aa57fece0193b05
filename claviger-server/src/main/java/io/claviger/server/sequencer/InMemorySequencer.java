package io.claviger.server.sequencer;

import io.claviger.engine.Command;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.net.FaultLogger;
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
public final class InMemorySequencer implements CommandSequencer {
    /** The maximum interval between two readings of the clock, so that an idle engine's time advances too: 250 ms. */
    static final long CLOCK_READ_INTERVAL_NANOS = 250_000_000L;

    /**
     * How far tokens and indices, which count in microseconds, may run ahead of the wall clock before a warning: 60 s.
     */
    static final long MAX_AHEAD_MICROS = 60_000_000L;

    private static final Logger log = LoggerFactory.getLogger(InMemorySequencer.class);
    private static final Command.Tick TICK = new Command.Tick();

    private final EventExecutor executor;
    private final LongSupplier monotonic;
    private final StateMachineClock clock;
    private final LockMachine machine;
    private final SessionObserverRegistry observers = new SessionObserverRegistry();
    private final MemoryLimitGuard memoryGuard = new MemoryLimitGuard();
    private final ArrayDeque<Event.Notice> pendingNotices = new ArrayDeque<>();
    private final ArrayDeque<Runnable> queued = new ArrayDeque<>();
    private final Future<?> clockTimer;
    private boolean busy;
    private boolean drainScheduled;
    private long timerNanos = Long.MAX_VALUE;
    private @Nullable Future<?> timer;
    private boolean ahead;
    private volatile boolean closed;

    /** Creates an empty engine that runs on the given thread. The caller closes the executor. */
    public InMemorySequencer(EventExecutor executor) {
        this(executor, System::nanoTime);
    }

    /** Creates an empty engine whose grants an observer sees. */
    public InMemorySequencer(EventExecutor executor, EngineObserver observer, MemoryPlan plan) {
        this(executor, System::nanoTime, plan);
        machine.observe(observer);
    }

    /** Creates an empty engine that reads a monotonic clock of the caller, in nanoseconds. */
    public InMemorySequencer(EventExecutor executor, LongSupplier monotonic) {
        this(executor, monotonic, MemoryPlan.OF_PROCESS);
    }

    private InMemorySequencer(EventExecutor executor, LongSupplier monotonic, MemoryPlan plan) {
        this.executor = executor;
        this.monotonic = monotonic;
        this.clock = new StateMachineClock(monotonic, 0);
        this.machine = new LockMachine(wallClockMicros(), new SecureRandom().nextLong(), plan.records(), plan.state());
        this.clockTimer = executor.scheduleAtFixedRate(
                FaultLogger.around(this::readClock),
                CLOCK_READ_INTERVAL_NANOS,
                CLOCK_READ_INTERVAL_NANOS,
                TimeUnit.NANOSECONDS);
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command) {
        return submit(command, CommandAdmissionCheck.ALL);
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command, CommandAdmissionCheck admission) {
        if (closed) {
            return CompletableFuture.failedFuture(new RejectedExecutionException("the sequencer is closed"));
        }
        if (executor.inEventLoop() && !busy) {
            drain();
            return CompletableFuture.completedFuture(apply(command, admission));
        }
        return enqueue(() -> apply(command, admission));
    }

    @Override
    public boolean hasRoomForReply(Command command) {
        return machine.hasRoomForReply(command);
    }

    @Override
    public <T> CompletionStage<T> query(Function<LockMachine, T> query) {
        return enqueue(() -> {
            apply(TICK, CommandAdmissionCheck.ALL);
            return query.apply(machine);
        });
    }

    @Override
    public void peek(Consumer<LockMachine> reader) {
        onThread(() -> reader.accept(machine));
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
        clockTimer.cancel(false);
    }

    /** A task whose result completes a stage. */
    private interface ResultTask<T> {
        T run();
    }

    private <T> CompletionStage<T> enqueue(ResultTask<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            onThread(() -> {
                queued.add(() -> run(task, result));
                drain();
            });
        } catch (RejectedExecutionException stopped) {
            result.completeExceptionally(stopped);
        }
        return result;
    }

    private <T> void run(ResultTask<T> task, CompletableFuture<T> result) {
        if (closed) {
            result.completeExceptionally(new RejectedExecutionException("the sequencer is closed"));
            return;
        }
        T value;
        try {
            value = task.run();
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
    private void drain() {
        if (busy || (pendingNotices.isEmpty() && queued.isEmpty())) {
            return;
        }
        busy = true;
        try {
            while (true) {
                Event.Notice notice = pendingNotices.poll();
                if (notice != null) {
                    observers.notifyObserver(notice);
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
            if (!pendingNotices.isEmpty() || !queued.isEmpty()) {
                scheduleDrain();
            }
        }
    }

    private Event.Reply apply(Command command, CommandAdmissionCheck admission) {
        Event.Reply notAdmitted = admission.rejection(command, machine);
        if (notAdmitted != null) {
            return machine.replyTo(machine.asRetry(command)).orElse(notAdmitted);
        }
        Event.Reply noMemory = memoryGuard.rejection(command, machine);
        if (noMemory != null) {
            return noMemory;
        }
        long now = clock.nowNanos();
        Event.Reply reply = step(now, command);
        armTimer(now);
        return reply;
    }

    private Event.Reply step(long now, Command command) {
        List<Event> events = machine.apply(machine.lastIndex() + 1, now, command);
        for (int i = 1; i < events.size(); i++) {
            pendingNotices.add((Event.Notice) events.get(i));
        }
        if (!pendingNotices.isEmpty() && !busy) {
            scheduleDrain();
        }
        memoryGuard.warnIfOutOfMemory(events.get(0), machine);
        return MemoryLimitGuard.withLimit((Event.Reply) events.get(0), command, machine);
    }

    private void scheduleDrain() {
        if (!drainScheduled && !executor.isShuttingDown()) {
            drainScheduled = true;
            executor.execute(() -> {
                drainScheduled = false;
                drain();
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
            drain();
        }
    }

    private void applyIfDue() {
        long now = clock.nowNanos();
        if (machine.nextTickNanos() <= now) {
            step(now, TICK);
        }
        armTimer(now);
    }

    private void readClock() {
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
