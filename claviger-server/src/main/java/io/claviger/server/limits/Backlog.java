package io.claviger.server.limits;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the memory for unfinished requests and for answers that clients do not read. Above the limit,
 * the identity that has the most loses its connection with the largest part (A6). Thread-safe.
 */
public final class Backlog {

    private static final Logger log = LoggerFactory.getLogger(Backlog.class);

    private final long most;
    private final Function<@Nullable SocketAddress, String> identities;
    private final Set<Part> parts = new HashSet<>();
    private final RareMessage closing = new RareMessage();
    private long total;

    /** Creates the limit for the heap of this process. */
    public Backlog() {
        this(MemoryPlan.OF_PROCESS.backlog());
    }

    public Backlog(long most) {
        this(most, client -> "");
    }

    /** @param identities returns the identity of a client; empty if it has none */
    public Backlog(long most, Function<@Nullable SocketAddress, String> identities) {
        this.most = most;
        this.identities = identities;
    }

    /** Returns the limit in bytes. */
    public long limitBytes() {
        return most;
    }

    /** Returns the part of a connection. */
    public Part of(Channel channel) {
        return of(channel.remoteAddress(), () -> Dropping.drop(channel));
    }

    /**
     * Returns the part of a connection, or of one of its requests.
     *
     * @param client the address of the client; null = unknown
     * @param close closes the connection
     */
    public Part of(@Nullable SocketAddress client, Runnable close) {
        return new Part(client, close);
    }

    /** Changes the size of a part. If the total is above the limit, removes the largest parts and returns them. */
    private synchronized List<Part> change(Part part, long bytes) {
        if (part.isClosed) {
            return List.of();
        }
        total += bytes - part.bytes;
        boolean isMore = bytes > part.bytes;
        part.bytes = bytes;
        if (bytes == 0) {
            parts.remove(part);
        } else {
            parts.add(part);
        }
        List<Part> tooMuch = new ArrayList<>();
        while (isMore && total > most) {
            Part largest = nextToClose();
            largest.isClosed = true;
            parts.remove(largest);
            total -= largest.bytes;
            tooMuch.add(largest);
        }
        return tooMuch;
    }

    private Part nextToClose() {
        Map<String, Long> sums = new HashMap<>();
        Map<String, Part> largest = new HashMap<>();
        for (Part part : parts) {
            if (part.identity.isEmpty()) {
                part.identity = identities.apply(part.client);
            }
            sums.merge(part.identity, part.bytes, Long::sum);
            largest.merge(part.identity, part, (one, other) -> one.bytes >= other.bytes ? one : other);
        }
        return Collections.max(
                largest.values(), Comparator.comparingLong(part -> sums.getOrDefault(part.identity, 0L)));
    }

    private void close(Part part) {
        if (closing.isDue()) {
            log.warn(
                    "Unfinished requests and unread responses take more than {} bytes. The connection of {} is closed, which has {} of them",
                    most,
                    part.client,
                    part.bytes);
        }
        part.close.run();
    }

    /** The memory that one connection uses. */
    public final class Part {
        private final @Nullable SocketAddress client;
        private final Runnable close;
        private volatile long bytes;
        private boolean isClosed;
        private String identity = "";
        private long unfinished;
        private boolean isSending;

        private Part(@Nullable SocketAddress client, Runnable close) {
            this.client = client;
            this.close = close;
        }

        /**
         * Sets the size of this part: the bytes of an unfinished request, plus all bytes that the channel has not sent
         * yet. Must be called on the channel's event loop.
         */
        public void set(long ofRequest, Channel channel) {
            unfinished = ofRequest;
            ChannelOutboundBuffer answers = channel.unsafe().outboundBuffer();
            long unsent = answers == null ? 0 : answers.totalPendingWriteBytes();
            set(channel.isOpen() ? ofRequest + unsent : 0);
            if (unsent > 0 && !isSending) {
                isSending = true;
                // Measure again in a later task, since Netty counts a write until all its listeners have run.
                channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                        .addListener(sent -> channel.eventLoop().execute(() -> {
                            isSending = false;
                            set(unfinished, channel);
                        }));
            }
        }

        /** Sets the size of this part. */
        public void set(long now) {
            // Most calls end here, without a lock: most requests are complete, and most answers are read.
            if (now != bytes) {
                change(this, now).forEach(Backlog.this::close);
            }
        }
    }
}
