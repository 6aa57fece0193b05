package io.claviger.server.durable;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.RetriedCommandId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The commands that go into one log entry, and the rejections that are sent between their replies. */
final class CommandBatch {
    /**
     * When a batch has reached this size, the next command goes into a new entry. So even with the longest command an
     * entry stays within the limit of the log.
     */
    private static final int FULL_BYTES = 256 * 1024;

    /**
     * A command with the future of its reply. A rejected command is neither written nor kept.
     *
     * @param bytes the memory of this item
     */
    record PendingCommand(
            @Nullable Command command,
            @Nullable PendingRejection pendingRejection,
            CompletableFuture<Event.Reply> reply,
            int bytes) {}

    /**
     * The rejection of a command. It is sent only if no copy of the command has taken effect before its position in the
     * log.
     */
    record PendingRejection(Event.Rejected rejection, RetriedCommandId retry) {}

    private final List<PendingCommand> items = new ArrayList<>();
    private final List<byte[]> encodedCommands = new ArrayList<>();
    private int bytes;
    private long writtenNanos;

    /** Adds a command with its encoded form. */
    void add(PendingCommand item, byte[] encoded) {
        items.add(item);
        encodedCommands.add(encoded);
        bytes += encoded.length;
    }

    void addRejected(PendingCommand item) {
        items.add(item);
    }

    List<PendingCommand> items() {
        return items;
    }

    /** Records when the batch went to the log, on the monotonic clock. */
    void written(long nanos) {
        writtenNanos = nanos;
    }

    long writtenNanos() {
        return writtenNanos;
    }

    boolean isFull() {
        return bytes >= FULL_BYTES;
    }

    /** Returns whether the batch must be written to the log before the replies are sent. */
    boolean isLogged() {
        return bytes > 0;
    }

    /** Returns the log entry, and deletes the encoded commands to free memory. Must be called only once. */
    byte[] takeEntry() {
        byte[] entry = LogEntryCodec.of(encodedCommands);
        encodedCommands.clear();
        return entry;
    }
}
