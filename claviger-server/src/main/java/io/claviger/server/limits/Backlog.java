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
 * Limits the memory for unfinished requests and for responses that clients do not read. Above the limit,
 * the identity with the highest usage loses its largest connection (A6). Thread-safe.
 */
public final class Backlog {

    private static final Logger log = LoggerFactory.getLogger(Backlog.class);

    private final long maxBytes;
    private final Function<@Nullable SocketAddress, String> identities;
    private final Set<ConnectionUsage> usages = new HashSet<>();
    private final LogRateLimiter closeWarning = new LogRateLimiter();
    private long total;

    /** Creates the limit for the heap of this process. */
    public Backlog() {
        this(MemoryPlan.OF_PROCESS.backlog());
    }

    public Backlog(long maxBytes) {
        this(maxBytes, client -> "");
    }

    /** @param identities returns the identity of a client; empty if it has none */
    public Backlog(long maxBytes, Function<@Nullable SocketAddress, String> identities) {
        this.maxBytes = maxBytes;
        this.identities = identities;
    }

    /** Returns the limit in bytes. */
    public long limitBytes() {
        return maxBytes;
    }

    /** Returns the usage counter of a connection. */
    public ConnectionUsage of(Channel channel) {
        return of(channel.remoteAddress(), () -> ForcedClose.closeNow(channel));
    }

    /**
     * Returns the usage counter of a connection, or of one of its requests.
     *
     * @param client the address of the client; null = unknown
     * @param close closes the connection
     */
    public ConnectionUsage of(@Nullable SocketAddress client, Runnable close) {
        return new ConnectionUsage(client, close);
    }

    /**
     * Changes the usage of a connection. If the total is above the limit, removes the largest usages and returns them.
     */
    private synchronized List<ConnectionUsage> change(ConnectionUsage usage, long bytes) {
        if (usage.isClosed) {
            return List.of();
        }
        total += bytes - usage.bytes;
        boolean isMore = bytes > usage.bytes;
        usage.bytes = bytes;
        if (bytes == 0) {
            usages.remove(usage);
        } else {
            usages.add(usage);
        }
        List<ConnectionUsage> evicted = new ArrayList<>();
        while (isMore && total > maxBytes) {
            ConnectionUsage largest = nextToClose();
            largest.isClosed = true;
            usages.remove(largest);
            total -= largest.bytes;
            evicted.add(largest);
        }
        return Collections.unmodifiableList(evicted);
    }

    private ConnectionUsage nextToClose() {
        Map<String, Long> sums = new HashMap<>();
        Map<String, ConnectionUsage> largest = new HashMap<>();
        for (ConnectionUsage usage : usages) {
            if (usage.identity.isEmpty()) {
                usage.identity = identities.apply(usage.client);
            }
            sums.merge(usage.identity, usage.bytes, Long::sum);
            largest.merge(usage.identity, usage, (one, other) -> one.bytes >= other.bytes ? one : other);
        }
        return Collections.max(
                largest.values(), Comparator.comparingLong(usage -> sums.getOrDefault(usage.identity, 0L)));
    }

    private void close(ConnectionUsage usage) {
        if (closeWarning.isDue()) {
            log.warn(
                    "Unfinished requests and unread responses take more than {} bytes. The connection of {} is closed, which has {} of them",
                    maxBytes,
                    usage.client,
                    usage.bytes);
        }
        usage.close.run();
    }

    /** The memory that one connection uses. */
    public final class ConnectionUsage {
        private final @Nullable SocketAddress client;
        private final Runnable close;
        private volatile long bytes;
        private boolean isClosed;
        private String identity = "";
        private long unfinished;
        private boolean isSending;

        private ConnectionUsage(@Nullable SocketAddress client, Runnable close) {
            this.client = client;
            this.close = close;
        }

        /**
         * Sets the usage: the bytes of an unfinished request, plus all bytes that the channel has not sent
         * yet. Must be called on the channel's event loop.
         */
        public void set(long requestBytes, Channel channel) {
            unfinished = requestBytes;
            ChannelOutboundBuffer outbound = channel.unsafe().outboundBuffer();
            long unsent = outbound == null ? 0 : outbound.totalPendingWriteBytes();
            set(channel.isOpen() ? requestBytes + unsent : 0);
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

        /** Sets the usage. */
        public void set(long now) {
            // Most calls end here, without a lock: most requests are complete, and most responses are read.
            if (now != bytes) {
                change(this, now).forEach(Backlog.this::close);
            }
        }
    }
}
