package io.claviger.server.durable;

import io.claviger.engine.Command;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.LockMachine;
import io.claviger.engine.SessionKind;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.log.NodeDataDirectory;
import io.claviger.server.log.ReplicatedLog;
import io.claviger.server.log.SnapshotTask;
import io.claviger.server.log.UserFacingIOException;
import io.claviger.server.log.WriteAheadLog;
import io.claviger.spi.TimeSource;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Restores the state from a log, or writes the initial state into an empty one, and starts a
 * {@link ReplicatedSequencer} on it.
 */
public final class LogRecovery {
    /** The length that the closed part of the log must reach before a snapshot replaces it: 64 MiB. */
    private static final long SNAPSHOT_LOG_BYTES = 64L << 20;

    private LogRecovery() {}

    /**
     * Reads the state from a data directory that no other server uses, and keeps the state there. <b>Blocks</b> until
     * the state is restored.
     *
     * @param executor the thread on which commands are applied. The caller closes it
     * @param keptLease the lease that some grants get after the restart: grants without a lease whose client cannot
     *     reconnect, see {@link SessionKind#KEPT}
     * @param halt ends the process. Called when the log or the engine has failed, after which no command can get a
     *     reply
     * @param observer sees the grants from now on
     * @throws IOException if the directory is in use, damaged, written by a newer version, or cannot be written
     */
    public static ReplicatedSequencer start(
            EventExecutor executor,
            Path directory,
            Duration keptLease,
            Consumer<Throwable> halt,
            EngineObserver observer,
            MemoryPlan memory)
            throws IOException {
        WriteAheadLog log = WriteAheadLog.open(directory);
        try {
            HeapHeadroomGuard headroom = new HeapHeadroomGuard();
            ReplicatedEngineState state = new ReplicatedEngineState(halt, memory, headroom::checkIfHalfFull);
            log.start(state);
            headroom.release();
            log.upgradeFormat();
            ReplicatedSequencer started = lead(executor, log, state, keptLease, observer);
            var unused = SnapshotTask.start(log, SNAPSHOT_LOG_BYTES, ReplayedState::withHeapGuard);
            return started;
        } catch (IOException | RuntimeException | Error failed) {
            log.close();
            if (failed instanceof InsufficientHeapException || failed.getCause() instanceof InsufficientHeapException) {
                throw heapTooSmall(directory, memory, failed);
            }
            throw failed;
        }
    }

    private static IOException heapTooSmall(Path directory, MemoryPlan memory, Throwable cause) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            long stored = files.filter(file -> !file.endsWith("reserve"))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
            // Records may take a quarter of the heap.
            long enough = Math.max(2 * memory.heap(), 4 * stored);
            return new UserFacingIOException(
                    "the data in " + directory + " does not fit into a heap of " + (memory.heap() >> 20)
                            + " MiB. Start the server with CLAVIGER_JAVA_OPTS=-Xmx"
                            + Math.ceilDiv(enough, 64 << 20) * 64
                            + "m. You can then delete records",
                    cause);
        }
    }

    /**
     * Reads the state from a log that only this server writes, or writes an initial state if the log is empty.
     * <b>Blocks</b> until this is done.
     *
     * @param loop runs tasks on one thread, in their order
     * @param isOnLoop returns whether the caller is on that thread
     * @param time the clocks, and timers that run on that thread
     * @throws IOException if the log cannot be read or written
     */
    public static ReplicatedSequencer start(
            Executor loop,
            BooleanSupplier isOnLoop,
            TimeSource time,
            ReplicatedLog log,
            Duration keptLease,
            Consumer<Throwable> halt,
            EngineObserver observer)
            throws IOException {
        ReplicatedEngineState state = new ReplicatedEngineState(halt);
        log.start(state);
        return lead(loop, isOnLoop, time, log, state, keptLease, observer);
    }

    /**
     * Begins to apply commands to the state of a log to which this server may append. The first command raises
     * tokens and versions to the wall clock. <b>Blocks</b> until an empty log has an initial state.
     *
     * @param keptLease the lease for the grants of {@link SessionKind#KEPT} sessions that have none
     * @throws IOException if the log cannot be written
     */
    public static ReplicatedSequencer lead(
            Executor loop,
            BooleanSupplier isOnLoop,
            TimeSource time,
            ReplicatedLog log,
            ReplicatedEngineState state,
            Duration keptLease,
            EngineObserver observer)
            throws IOException {
        MemoryPlan memory = state.memory();
        if (state.machine() == null) {
            writeInitialState(log, newMachine(time.wallMillis(), memory));
        }
        LockMachine machine = Objects.requireNonNull(state.machine(), "the log has confirmed the state");
        machine.observe(observer);
        ReplicatedSequencer leading =
                new ReplicatedSequencer(loop, isOnLoop, time, log, state.halt(), machine, memory.waitingForDisk());
        Command raise = new WallClockTokenFloor(time.wallMillis()).raise(machine);
        state.handOverTo(leading);
        // The log keeps the order of the commands, so nothing is granted before this one.
        var unused = leading.submit(raise);
        loop.execute(() -> leading.takeOver(
                memory.engineLimits(machine.holdings().records().bytes()), keptLease));
        return leading;
    }

    /** Like the other method, on an event loop of Netty. */
    public static ReplicatedSequencer lead(
            EventExecutor executor,
            ReplicatedLog log,
            ReplicatedEngineState state,
            Duration keptLease,
            EngineObserver observer)
            throws IOException {
        return lead(
                executor, executor::inEventLoop, new EventLoopTimeSource(executor), log, state, keptLease, observer);
    }

    /**
     * Writes the initial state of a cluster into its log: the data of the single server that it was before, or an empty
     * state. <b>Blocks</b> until this is durable.
     *
     * @throws IOException if the data cannot be read, or the log cannot be written
     */
    public static void writeInitialState(ReplicatedLog log, NodeDataDirectory directory) throws IOException {
        if (!directory.hasSingleServerData()) {
            writeInitialState(log, newMachine(System.currentTimeMillis(), MemoryPlan.OF_PROCESS));
            return;
        }
        // The log builds the state anew. Copying it through a file frees the heap of the former state first.
        try (SeekableByteChannel file = directory.openScratchFile()) {
            copySingleServerData(directory, Channels.newOutputStream(file));
            writeInitialState(log, Channels.newInputStream(file.position(0))::transferTo);
        }
    }

    private static void copySingleServerData(NodeDataDirectory directory, OutputStream out) throws IOException {
        ReplayedState before = new ReplayedState();
        directory.readSingleServerData(before);
        LockMachine machine = before.machine();
        ReplayedState.writeSnapshot(
                machine == null ? newMachine(System.currentTimeMillis(), MemoryPlan.OF_PROCESS) : machine, out);
    }

    private static LockMachine newMachine(long wallMillis, MemoryPlan memory) throws IOException {
        long start = new WallClockTokenFloor(wallMillis).start();
        return new LockMachine(start, new SecureRandom().nextLong(), memory.records(), memory.state());
    }

    /** Writes the first entries of a new log, which contain the state. <b>Blocks</b> until they are durable. */
    static void writeInitialState(ReplicatedLog log, LockMachine machine) throws IOException {
        writeInitialState(log, out -> ReplayedState.writeSnapshot(machine, out));
    }

    private static void writeInitialState(ReplicatedLog log, WriteAheadLog.SnapshotContent state) throws IOException {
        LogEntryCodec.InitialStateWriter entries = new LogEntryCodec.InitialStateWriter(
                entry -> log.append(entry).toCompletableFuture().join());
        try {
            state.writeTo(entries);
            entries.finish();
        } catch (CompletionException failed) {
            throw new IOException("the log cannot be written: " + failed.getCause(), failed);
        }
    }
}
