package io.claviger.server.durable;

import io.claviger.engine.ChangeLog;
import io.claviger.engine.LockMachine;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.log.ReplicatedLog;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of the engine on a server with a log. While another server leads, or while this one starts, this class
 * applies the entries. While this server leads, its {@link ReplicatedSequencer} does, and replies to the clients. Both
 * use the same engine, one after the other.
 */
public final class ReplicatedEngineState extends ReplayedState implements ReplicatedLog.Replica {
    private final Consumer<Throwable> halt;
    private final MemoryPlan memory;
    private volatile @Nullable ReplicatedSequencer leading;
    private volatile boolean hasHadState;

    /** Orders the reports about the disk. Not this object's monitor, which is held while a snapshot is loaded. */
    private final Object diskLock = new Object();

    private boolean diskFull;

    /**
     * Creates an empty state.
     *
     * @param halt ends the process. Called when the log or the engine has failed
     */
    public ReplicatedEngineState(Consumer<Throwable> halt) {
        this(halt, MemoryPlan.OF_PROCESS, () -> {});
    }

    /** @param progress runs whenever the log has let the state grow a little, and may throw */
    ReplicatedEngineState(Consumer<Throwable> halt, MemoryPlan memory, Runnable progress) {
        super(progress);
        this.halt = halt;
        this.memory = memory;
    }

    MemoryPlan memory() {
        return memory;
    }

    /** Returns the action that ends the process. */
    public Consumer<Throwable> halt() {
        return halt;
    }

    @Override
    synchronized @Nullable LockMachine machine() {
        return super.machine();
    }

    /** From now on, the sequencer applies the entries, which are all its own. */
    synchronized void handOverTo(ReplicatedSequencer sequencer) {
        synchronized (diskLock) {
            leading = sequencer;
            sequencer.diskFull(diskFull);
        }
    }

    /** From now on, this class applies the entries again. <b>Blocks</b> until the sequencer has stopped. */
    public synchronized void follow() {
        ReplicatedSequencer former = leading;
        if (former != null) {
            former.resign();
            leading = null;
        }
    }

    /**
     * Writes a snapshot of the state after the entries so far. <b>Blocks</b>, and no command is applied meanwhile.
     *
     * @throws RuntimeException if the state is empty or inconsistent
     */
    @Override
    public synchronized void writeTo(OutputStream out) throws IOException {
        ReplicatedSequencer sequencer = leading;
        if (sequencer == null) {
            super.writeTo(out);
            return;
        }
        Optional<IOException> failure = sequencer.inspect(machine -> {
            try {
                machine.checkInvariants();
                writeSnapshot(machine, out);
                return Optional.empty();
            } catch (IOException unwritable) {
                return Optional.of(unwritable);
            }
        });
        if (failure.isPresent()) {
            throw failure.get();
        }
    }

    /** Lets a reader see the state, if there is one, on the thread that has it. <b>Blocks</b> during a snapshot. */
    public synchronized void peek(Consumer<LockMachine> reader) {
        ReplicatedSequencer sequencer = leading;
        if (sequencer == null) {
            Optional.ofNullable(machine()).ifPresent(reader);
        } else {
            sequencer.peek(reader);
        }
    }

    /** Returns whether the log has had a complete initial state. Never blocks. */
    public boolean hasInitialState() {
        return hasHadState;
    }

    @Override
    public byte[] stamp(byte[] entry) {
        ReplicatedSequencer sequencer = leading;
        return sequencer == null ? entry : LogEntryCodec.stamped(entry, sequencer.stampNanos());
    }

    @Override
    public synchronized void restore(long index, ByteBuffer snapshot) {
        follow();
        super.restore(index, snapshot);
        keepChanges();
    }

    @Override
    public synchronized void apply(long index, byte[] entry) {
        ReplicatedSequencer sequencer = leading;
        if (sequencer == null) {
            super.apply(index, entry);
            keepChanges();
        } else {
            sequencer.onCommitted(entry);
        }
    }

    /** A follower and a server that replays its log keep the changes too, so that watches continue there without a gap (W3). */
    private void keepChanges() {
        LockMachine machine = machine();
        if (machine != null) {
            hasHadState = true;
            machine.keepChanges(ChangeLog.MAX_CHANGES, memory.changes());
        }
    }

    @Override
    public void diskFull(boolean full) {
        synchronized (diskLock) {
            diskFull = full;
            ReplicatedSequencer sequencer = leading;
            if (sequencer != null) {
                sequencer.diskFull(full);
            }
        }
    }

    @Override
    public void failed(Throwable cause) {
        // Without a state, the server is still starting, and reports the failure itself.
        if (hasHadState) {
            halt.accept(cause);
        }
    }
}
