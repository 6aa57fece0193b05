package io.claviger.server.durable;

import io.claviger.engine.Command;
import io.claviger.engine.CommandCodec;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.Event;
import io.claviger.engine.LockMachine;
import io.claviger.engine.Rejection;
import io.claviger.server.log.ReplicatedLog;
import io.claviger.server.sequencer.CommandAdmissionCheck;
import io.claviger.server.sequencer.CommandMemoryEstimator;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.server.sequencer.MemoryLimitGuard;
import io.claviger.server.sequencer.SessionObserverRegistry;
import io.claviger.server.sequencer.StateMachineClock;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes each command to a log before it applies the command and replies. So a restart restores every change that was
 * confirmed. {@link LogRecovery} creates it.
 *
 * <p>The commands of one iteration of the event loop share one log entry. The log stamps each entry with the machine
 * time and returns it when it is durable. Then the commands are applied and their replies sent on the event loop, in
 * the order of the log.
 *
 * <p><b>Time.</b> After a restart, machine time continues from the last entry of the log. While an entry is being
 * written, the clock is not read, so a disk that stalls does not end a lease (see {@link StateMachineClock}).
 *
 * <p><b>Rejections.</b> If the disk is full, or too many commands wait for it, commands that store something new are
 * rejected with {@link Rejection#NO_STORAGE}. Renewals, releases, deletions and ends of sessions are always accepted.
 * A retry of a command that has taken effect gets its reply from the state instead (S8, K4).
 * {@link PendingCommandLimiter} limits the memory of the waiting commands.
 */
public final class ReplicatedSequencer implements CommandSequencer {

    /**
     * How long the renewal of a session waits for other commands to share an entry, so that many idle clients cause few
     * writes: 100 ms, which is a tenth of the shortest time to live.
     */
    static final long RENEWAL_DELAY_NANOS = 100_000_000L;

    /** The maximum interval between two readings of the clock while no entry is being written: 250 ms. */
    private static final long CLOCK_READ_INTERVAL_NANOS = 250_000_000L;

    /** How much machine time a crash can undo at most: a minute. */
    private static final long MAX_LOST_NANOS = 60_000_000_000L;

    /** The longest command that is written: 640 KiB. A longer one exceeds the limits of the engine in any case. */
    private static final int MAX_COMMAND_BYTES = 640 * 1024;

    private static final int CLOSE_SECONDS = 2;
    private static final Command TICK = new Command.Tick();
    private static final Logger log = LoggerFactory.getLogger(ReplicatedSequencer.class);

    private final Executor loop;
    private final BooleanSupplier isOnLoop;
    private final TimeSource time;
    private final ReplicatedLog replicatedLog;
    private final Consumer<Throwable> halt;
    private final LockMachine machine;
    private final StateMachineClock clock;

    // The fields below are confined to the event loop.
    private final SessionObserverRegistry observers = new SessionObserverRegistry();
    private final MemoryLimitGuard memoryGuard = new MemoryLimitGuard();
    private final PendingCommandLimiter limiter;
    private final PendingEntryWindow window;
    private final ArrayDeque<CommandBatch> inFlight = new ArrayDeque<>();
    /** The queries that wait for the log to confirm that this server still leads. */
    private final Set<CompletableFuture<?>> queries = Collections.newSetFromMap(new IdentityHashMap<>());

    private CommandBatch next = new CommandBatch();

    private boolean flushScheduled;
    private boolean renewalsWait;

    /** Whether the next entry waits for the pending ones. */
    private boolean heldBack;

    /** Other threads read it too. */
    private volatile boolean diskFull;

    private TimeSource.@Nullable Timer timer;
    private long timerNanos = Long.MAX_VALUE;
    private boolean keepsSessions;
    private boolean closed;

    ReplicatedSequencer(
            Executor loop,
            BooleanSupplier isOnLoop,
            TimeSource time,
            ReplicatedLog replicatedLog,
            Consumer<Throwable> halt,
            LockMachine machine,
            long waitingBytes) {
        this.limiter = new PendingCommandLimiter(waitingBytes);
        this.window = new PendingEntryWindow(replicatedLog.maxPending(), time.nanoTime());
        this.loop = loop;
        this.isOnLoop = isOnLoop;
        this.time = time;
        this.replicatedLog = replicatedLog;
        this.halt = halt;
        this.machine = machine;
        this.clock = new StateMachineClock(time::nanoTime, machine.nowNanos());
    }

    /**
     * Sets the memory limits of this server, and ends or detaches the sessions whose clients cannot reconnect. Called
     * once, on the event loop.
     */
    void takeOver(Command.LimitMemory limits, Duration keptLease) {
        if (!machine.limits().equals(limits)) {
            submit(limits);
        }
        new OrphanedSessionReaper(this, machine, time, () -> closed).takeOver(keptLease, replicatedLog.isShared());
        armTimer(machine.nowNanos());
        readClock();
    }

    /** Returns the machine time for the next entry. Thread-safe. */
    long stampNanos() {
        return clock.nowNanos();
    }

    /** Applies an entry that the log has committed. Thread-safe. */
    void onCommitted(byte[] entry) {
        run(() -> applyCommitted(entry));
    }

    /** Reads the state after all committed entries, on the event loop. <b>Blocks</b> until this is done. */
    <T> T inspect(Function<LockMachine, T> reader) {
        return CompletableFuture.supplyAsync(() -> reader.apply(machine), loop).join();
    }

    @Override
    public void peek(Consumer<LockMachine> reader) {
        run(() -> {
            // After this server has resigned, another thread uses the state.
            if (!closed) {
                reader.accept(machine);
            }
        });
    }

    void diskFull(boolean full) {
        run(() -> diskFull = full);
    }

    /**
     * Stops applying commands, because another server may lead now. Fails pending commands and queries. Afterwards,
     * the caller may use the state. <b>Blocks</b> until the event loop has done this.
     */
    void resign() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        run(
                () -> {
                    failPending(new RejectedExecutionException("this server no longer leads the cluster"));
                    machine.observe(EngineObserver.NONE);
                    machine.closeCursors();
                    done.complete(null);
                },
                done);
        done.exceptionally(loopHasEnded -> null).join();
    }

    // ------------------------------------------------------------------------------------------ writing to the log

    @Override
    public CompletionStage<Event.Reply> submit(Command command) {
        return submit(command, CommandAdmissionCheck.ALL);
    }

    @Override
    public CompletionStage<Event.Reply> submit(Command command, CommandAdmissionCheck admission) {
        CompletableFuture<Event.Reply> reply = new CompletableFuture<>();
        run(() -> add(command, admission, reply), reply);
        return reply;
    }

    @Override
    public boolean isDiskFull() {
        return diskFull;
    }

    @Override
    public long allowanceBytes() {
        return limiter.allowanceBytes();
    }

    @Override
    public boolean hasRoomForReply(Command command) {
        // After this server has resigned, another thread uses the state.
        return closed || machine.hasRoomForReply(command);
    }

    private void add(Command command, CommandAdmissionCheck admission, CompletableFuture<Event.Reply> reply) {
        if (closed) {
            reply.completeExceptionally(new RejectedExecutionException("the server is closing"));
            return;
        }
        if (limiter.failsAtOnce(command, machine)) {
            reply.completeExceptionally(new RejectedExecutionException("too many commands wait for the disk"));
            return;
        }
        if (keepsSessions
                && command instanceof Command.EndSession
                && command.origin().sequence() == 0) {
            // A client that ends its own session numbers the command.
            reject(command, Rejection.NO_STORAGE, reply);
            return;
        }
        Event.Rejected notAdmitted = admission.rejection(command, machine);
        if (notAdmitted != null) {
            reject(command, notAdmitted, reply);
            return;
        }
        int bytes = CommandMemoryEstimator.of(command);
        boolean stores = storesSomethingNew(command);
        // A full disk still takes sessions, because a deletion needs one.
        boolean isLowPriority =
                stores || command instanceof Command.OpenSession || bytes > PendingCommandLimiter.LONG_BYTES;
        if ((diskFull && stores) || (isLowPriority && !limiter.hasRoomFor(bytes))) {
            reject(command, Rejection.NO_STORAGE, reply);
            return;
        }
        if (memoryGuard.rejection(command, machine) != null) {
            reject(command, Rejection.NO_MEMORY, reply);
            return;
        }
        byte[] encoded;
        try {
            encoded = CommandCodec.encode(command);
        } catch (IllegalArgumentException malformed) {
            reject(command, Rejection.INVALID_NAME, reply);
            return;
        }
        if (encoded.length > MAX_COMMAND_BYTES) {
            boolean value = command instanceof Command.PutRecord;
            reject(command, value ? Rejection.VALUE_TOO_LONG : Rejection.INVALID_NAME, reply);
            return;
        }
        CommandBatch.PendingCommand item = new CommandBatch.PendingCommand(command, null, reply, bytes);
        limiter.add(item);
        next.add(item, encoded);
        if (next.isFull()) {
            flush();
        } else if (command instanceof Command.RenewSession) {
            flushAfterDelay();
        } else {
            scheduleFlush();
        }
    }

    private static boolean storesSomethingNew(Command command) {
        return command instanceof Command.Acquire
                || command instanceof Command.PutRecord
                || command instanceof Command.HandOff;
    }

    private void reject(Command command, Rejection reason, CompletableFuture<Event.Reply> reply) {
        long session = command instanceof Command.OpenSession open
                ? open.session()
                : command.origin().session();
        reject(command, new Event.Rejected(session, reason), reply);
    }

    private void reject(Command command, Event.Rejected rejection, CompletableFuture<Event.Reply> reply) {
        CommandBatch.PendingRejection pendingRejection =
                new CommandBatch.PendingRejection(rejection, machine.asRetry(command));
        CommandBatch.PendingCommand item = new CommandBatch.PendingCommand(
                null,
                pendingRejection,
                reply,
                CommandMemoryEstimator.BASE
                        + Character.BYTES * rejection.denial().length());
        limiter.add(item);
        next.addRejected(item);
        scheduleFlush();
    }

    private void scheduleFlush() {
        if (!flushScheduled) {
            flushScheduled = true;
            loop.execute(() -> {
                flushScheduled = false;
                flush();
            });
        }
    }

    private void flushAfterDelay() {
        if (!renewalsWait) {
            renewalsWait = true;
            time.schedule(
                    () -> {
                        renewalsWait = false;
                        flush();
                    },
                    RENEWAL_DELAY_NANOS);
        }
    }

    private void flush() {
        CommandBatch oldest = inFlight.peek();
        if (oldest != null
                && !window.hasRoom(inFlight.size(), time.nanoTime() - oldest.writtenNanos())
                && !next.isFull()) {
            heldBack = true;
        } else {
            write();
        }
    }

    private void write() {
        if (next.items().isEmpty()) {
            return;
        }
        CommandBatch batch = next;
        next = new CommandBatch();
        batch.written(time.nanoTime());
        inFlight.add(batch);
        if (batch.isLogged()) {
            replicatedLog.append(batch.takeEntry()).whenComplete((done, failure) -> {
                if (failure != null) {
                    run(() -> failPending(failure));
                }
            });
        } else {
            sendRejections();
        }
    }

    /** Fails the pending commands and queries. The outcome of the commands is unknown, and they are not retried. */
    private void failPending(Throwable failure) {
        closed = true;
        inFlight.add(next);
        next = new CommandBatch();
        for (CommandBatch batch = inFlight.poll(); batch != null; batch = inFlight.poll()) {
            batch.items().forEach(item -> item.reply().completeExceptionally(failure));
        }
        List<CompletableFuture<?>> pendingQueries = List.copyOf(queries);
        queries.clear();
        pendingQueries.forEach(query -> query.completeExceptionally(notLeading(failure)));
        if (timer != null) {
            // It would keep this state in memory beside a snapshot that replaces it.
            timer.cancel();
        }
    }

    // ------------------------------------------------------------------------------------------ reading from the log

    /** Applies the commands of an entry that is durable now, and sends their replies. It is the oldest pending one. */
    private void applyCommitted(byte[] entry) {
        long nowNanos = LogEntryCodec.nowNanos(entry);
        CommandBatch batch = inFlight.poll();
        if (batch == null) {
            // The clients were notified that the outcome is unknown. Now it is known, and the state must contain it.
            LogEntryCodec.commands(entry).forEach(command -> apply(nowNanos, command));
            return;
        }
        window.committed(batch.writtenNanos(), time.nanoTime());
        for (CommandBatch.PendingCommand item : batch.items()) {
            limiter.remove(item);
            Command command = item.command();
            if (command == null) {
                sendRejection(item);
                continue;
            }
            List<Event> events = apply(nowNanos, command);
            memoryGuard.warnIfOutOfMemory(events.get(0), machine);
            item.reply().complete(MemoryLimitGuard.withLimit((Event.Reply) events.get(0), command, machine));
            for (int i = 1; i < events.size(); i++) {
                observers.notifyObserver((Event.Notice) events.get(i));
            }
        }

        sendRejections();
        if (heldBack) {
            heldBack = false;
            scheduleFlush();
        }
        armTimer(nowNanos);
    }

    private List<Event> apply(long nowNanos, Command command) {
        try {
            return machine.apply(machine.lastIndex() + 1, nowNanos, command);
        } catch (RuntimeException | Error broken) {
            // The command may have been applied in part. A restart restores a consistent state, and the command has had
            // no reply.
            log.error("Command {} cannot be applied", machine.lastIndex(), broken);
            halt.accept(broken);
            throw broken;
        }
    }

    private void sendRejection(CommandBatch.PendingCommand item) {
        CommandBatch.PendingRejection pendingRejection = Objects.requireNonNull(item.pendingRejection());
        item.reply().complete(machine.replyTo(pendingRejection.retry()).orElse(pendingRejection.rejection()));
    }

    private void sendRejections() {
        for (CommandBatch oldest = inFlight.peek(); oldest != null && !oldest.isLogged(); oldest = inFlight.peek()) {
            inFlight.remove();
            for (CommandBatch.PendingCommand item : oldest.items()) {
                limiter.remove(item);
                sendRejection(item);
            }
        }
    }

    // ------------------------------------------------------------------------------------------ time

    /**
     * Starts a timer for the next expiry. While an entry is being written, no timer is needed: applying the entry also
     * ends expired leases.
     */
    private void armTimer(long nowNanos) {
        long due = machine.nextTickNanos();
        if (closed || due == Long.MAX_VALUE || (timer != null && timerNanos <= due)) {
            return;
        }
        if (timer != null) {
            timer.cancel();
        }
        timerNanos = due;
        timer = time.schedule(this::expire, Math.max(0, due - nowNanos));
    }

    private void expire() {
        timer = null;
        timerNanos = Long.MAX_VALUE;
        if (closed || !inFlight.isEmpty()) {
            return;
        }
        long nowNanos = clock.nowNanos();
        if (machine.isAnyDue(nowNanos)) {
            submit(TICK);
        } else {
            armTimer(nowNanos);
        }
    }

    private void readClock() {
        if (closed) {
            return;
        }
        if (inFlight.isEmpty() && clock.nowNanos() - machine.nowNanos() >= MAX_LOST_NANOS) {
            storeTime();
        }
        time.schedule(this::readClock, CLOCK_READ_INTERVAL_NANOS);
    }

    /**
     * Stores the machine time, from which it continues after a restart. If nothing can expire, the time does not
     * matter.
     */
    private void storeTime() {
        if (machine.nextTickNanos() != Long.MAX_VALUE) {
            submit(TICK);
        }
    }

    // ------------------------------------------------------------------------------------------ other calls

    @Override
    public <T> CompletionStage<T> query(Function<LockMachine, T> query) {
        CompletableFuture<T> result = new CompletableFuture<>();
        run(
                () -> {
                    if (closed) {
                        result.completeExceptionally(new RejectedExecutionException("the server is closing"));
                        return;
                    }
                    queries.add(result);
                    replicatedLog
                            .readBarrier()
                            .whenComplete((current, failure) -> run(() -> runQuery(query, result, failure), result));
                },
                result);
        return result;
    }

    private static RejectedExecutionException notLeading(Throwable cause) {
        return new RejectedExecutionException("this server may no longer be the leader", cause);
    }

    @SuppressWarnings("CollectionUndefinedEquality") // The set compares identities.
    private <T> void runQuery(
            Function<LockMachine, T> query, CompletableFuture<T> result, @Nullable Throwable failure) {
        queries.remove(result);
        if (failure != null) {
            result.completeExceptionally(notLeading(failure));
            return;
        }
        if (closed) {
            // After this server has resigned, another thread uses the state.
            result.completeExceptionally(new RejectedExecutionException("the server is closing"));
            return;
        }
        T value;
        try {
            machine.setQueryTime(clock.peekNanos());
            value = query.apply(machine);
        } catch (RuntimeException | Error broken) {
            log.error("A query failed", broken);
            result.completeExceptionally(broken);
            return;
        }
        result.complete(value);
    }

    @Override
    public void subscribe(long session, Consumer<Event.Notice> observer) {
        run(() -> observers.add(session, observer));
    }

    @Override
    public void unsubscribe(long session) {
        run(() -> observers.remove(session));
    }

    @Override
    public void keepSessions() {
        run(() -> keepsSessions = true);
    }

    /**
     * Writes the commands that were submitted before, and closes the log. <b>Blocks</b> until this is done. Must not be
     * called on the event loop.
     */
    @Override
    public void close() {
        try {
            CompletableFuture.runAsync(
                            () -> {
                                storeTime();
                                write();
                                closed = true;
                            },
                            loop)
                    .get(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException | RejectedExecutionException stuck) {
            log.warn("The last commands were not written: {}", stuck.toString());
        }
        replicatedLog.close();
    }

    private void run(Runnable action) {
        run(action, null);
    }

    /**
     * Runs an action on the event loop.
     *
     * @param result fails if the event loop has ended
     */
    private void run(Runnable action, @Nullable CompletableFuture<?> result) {
        if (isOnLoop.getAsBoolean()) {
            action.run();
            return;
        }
        try {
            loop.execute(action);
        } catch (RejectedExecutionException stopped) {
            if (result != null) {
                result.completeExceptionally(stopped);
            }
        }
    }
}
