package io.claviger.server.durable;

import io.claviger.engine.Command;
import io.claviger.engine.LockMachine;
import io.claviger.server.log.WriteAheadLog;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Rebuilds the state of the engine from the log, for a server that starts, or for a snapshot. */
public class ReplayedState implements WriteAheadLog.SnapshotSource {
    /** Only digests of the same version are comparable. It must change with the bytes of {@link LockMachine#snapshot}. */
    public static final String DIGEST_VERSION = "sha256-" + LockMachine.LEVEL;

    /** The garbage collector keeps much longer arrays in regions of their own, and wastes the rest of each. */
    private static final int PIECE_BYTES = 32 << 10;

    private final long hashSeed = new SecureRandom().nextLong();

    /** Runs whenever the copy has grown a little, and may throw. */
    private final Runnable progress;

    /**
     * The first entries of the log, which contain a snapshot. They are freed piece by piece while the engine is
     * restored from them.
     */
    private final Queue<ByteBuffer> initialParts = new ArrayDeque<>();

    private @Nullable LockMachine machine;

    /** Creates an empty copy that may use the whole heap. */
    public ReplayedState() {
        this(() -> {});
    }

    ReplayedState(Runnable progress) {
        this.progress = progress;
    }

    /**
     * Returns an empty copy that leaves heap for the rest of the process: if the heap runs short, its methods throw a
     * {@link InsufficientHeapException}, and the caller must drop it.
     */
    public static ReplayedState withHeapGuard() {
        return new ReplayedState(new HeapHeadroomGuard()::check);
    }

    /** Returns whether the log has no complete initial state yet. */
    @Override
    public boolean isEmpty() {
        return machine() == null;
    }

    /** Returns the engine, or null if the log has no complete initial state yet. */
    @Nullable
    LockMachine machine() {
        return machine;
    }

    @Override
    public void restore(long index, ByteBuffer snapshot) {
        // The heap may have no room for both states.
        machine = null;
        initialParts.clear();
        machine = LockMachine.restore(snapshot, hashSeed, progress);
    }

    /** Returns whether an entry is a part of the initial state of a log, but not its last one. */
    public static boolean isNonFinalInitialPart(byte[] entry) {
        return LogEntryCodec.isInitialState(entry) && !LogEntryCodec.isLastPart(entry);
    }

    @Override
    public void apply(long index, byte[] entry) {
        if (LogEntryCodec.isInitialState(entry)) {
            if (LogEntryCodec.isFirstPart(entry)) {
                // An earlier attempt to write the initial state may have been interrupted.
                initialParts.clear();
            }
            addInitialPart(LogEntryCodec.part(entry));
            if (LogEntryCodec.isLastPart(entry)) {
                machine = LockMachine.restore(initialParts, hashSeed, progress);
            }
            return;
        }
        LockMachine initialized = machine;
        if (initialized == null) {
            throw new IllegalStateException("log entry " + index + " stands before the beginning of the state");
        }
        long nowNanos = LogEntryCodec.nowNanos(entry);
        for (Command command : LogEntryCodec.commands(entry)) {
            progress.run();
            initialized.apply(initialized.lastIndex() + 1, nowNanos, command);
        }
    }

    /**
     * Writes a snapshot of this state.
     *
     * @throws IllegalStateException if the state is inconsistent. Then it must not replace the log
     */
    @Override
    public void writeTo(OutputStream out) throws IOException {
        LockMachine complete = Objects.requireNonNull(machine(), "the state is empty");
        complete.checkInvariants();
        writeSnapshot(complete, out, progress);
    }

    /**
     * Returns a digest of the whole state: counters, sessions with their replies, grants, waiters and records. It depends on
     * the applied entries alone, and not on the snapshots or the hash seed.
     */
    public String digest() {
        MessageDigest digest;
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException everyJavaHasIt) {
            throw new IllegalStateException(everyJavaHasIt);
        }
        Objects.requireNonNull(machine(), "the state is empty").writeSnapshot(part -> {
            progress.run();
            digest.update(part);
        });
        return HexFormat.of().formatHex(digest.digest());
    }

    /** Writes the snapshot of an engine. */
    static void writeSnapshot(LockMachine machine, OutputStream out) throws IOException {
        writeSnapshot(machine, out, () -> {});
    }

    private static void writeSnapshot(LockMachine machine, OutputStream out, Runnable progress) throws IOException {
        WritableByteChannel target = Channels.newChannel(out);
        try {
            machine.writeSnapshot(part -> {
                progress.run();
                write(target, part);
            });
        } catch (UncheckedIOException failed) {
            throw failed.getCause();
        }
    }

    private static void write(WritableByteChannel target, ByteBuffer part) {
        try {
            target.write(part);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private void addInitialPart(ByteBuffer part) {
        while (part.hasRemaining()) {
            progress.run();
            byte[] piece = new byte[Math.min(PIECE_BYTES, part.remaining())];
            part.get(piece);
            initialParts.add(ByteBuffer.wrap(piece));
        }
    }
}
