package io.claviger.server.durable;

import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.RetriedCommandId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Commands that go into one log entry, and the rejections that are answered between them. */
final class Batch {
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
    record Item(
            @Nullable Command command, @Nullable Refusal refusal, CompletableFuture<Event.Reply> reply, int bytes) {}

    /** The rejection of a command. It holds only if no copy of the command has taken effect when its turn comes. */
    record Refusal(Event.Rejected rejection, RetriedCommandId retry) {}

    private final List<Item> items = new ArrayList<>();
    private final List<byte[]> written = new ArrayList<>();
    private int bytes;

    /** Adds a command with its encoded form. */
    void add(Item item, byte[] form) {
        items.add(item);
        written.add(form);
        bytes += form.length;
    }

    void refuse(Item item) {
        items.add(item);
    }

    List<Item> items() {
        return items;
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
        byte[] entry = LogEntry.of(written);
        written.clear();
        return entry;
    }
}
