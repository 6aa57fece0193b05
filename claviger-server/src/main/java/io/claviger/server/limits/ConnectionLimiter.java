package io.claviger.server.limits;

import io.claviger.server.access.Caller;
import io.claviger.server.access.FairShareReserve;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the connections of all fronts together, because each connection uses one of the files that the process may
 * open. Thread-safe.
 *
 * <ul>
 * <li>An address may use at most half of the slots that other addresses have left, but at least 64. So one machine
 *     alone cannot keep all others out.
 *   <li>The connections have a limit of memory, and an address may use no more than is then still free. Each protocol
 *       specifies how much memory one of its connections takes.
 * <li>If the server has a password, clients that have not sent it yet may use an eighth of the slots, and each has 30
 *     s. When there are too many, the one that has waited longest is closed. Regular clients send the password at once.
 * <li>A connection whose call waits for a lock counts in the limit of waiting calls, instead of the slots and the
 *       memory of
 *     its address.
 * <li>In each of these limits, an identity must leave the {@link FairShareReserve}.
 * </ul>
 */
public final class ConnectionLimiter {
    /** The default limit of connections. */
    public static final int DEFAULT_LIMIT = 20_000;

    /** How many slots an address may use in any case, as long as there are free ones. */
    public static final int MIN_SLOTS_PER_ADDRESS = 64;

    /** The approximate memory of a connection of the text or the native protocol. */
    public static final int PLAIN_BYTES = 3 * 1024;

    /** The limit of waiting calls, if the heap and the slots suffice. */
    public static final int MAX_WAITING = 10_000;

    /** The approximate memory that a waiting call adds to its connection. */
    private static final int WAITING_BYTES = 6 * 1024;

    /** Waiting calls may use three fifths of the slots. The rest is for holders, which must renew. */
    private static final double SHARE_OF_WAITING = 0.6;

    /** For the same reason, waiting calls must leave free the memory limit divided by this number. */
    private static final int HOLDER_RESERVE_DIVISOR = 8;

    /** Clients that have not sent the password may use one in this many slots. */
    private static final int UNAUTHENTICATED_DIVISOR = 8;

    private static final long AUTH_TIMEOUT_SECONDS = 30;

    /** How many open files the server needs for other purposes than connections. */
    private static final int OTHER_FILES = 256;

    private static final Path PROCESS_LIMITS = Path.of("/proc/self/limits");
    private static final String OPEN_FILES = "Max open files";
    private static final Logger log = LoggerFactory.getLogger(ConnectionLimiter.class);

    private final int maxSlots;
    private final boolean requiresAuthentication;
    private final long maxBytes;
    private final int tlsBytes;
    private final ConnectionCounter<String> byNetwork = new ConnectionCounter<>();
    private final ConnectionCounter<String> byIdentity = new ConnectionCounter<>();
    private final ConnectionCounter<List<String>> byNetworkAndIdentity = new ConnectionCounter<>();
    private final ConnectionCounter<String> waitingByIdentity = new ConnectionCounter<>();
    private final Map<SocketAddress, Slot> byAddress = new HashMap<>();
    private final Set<Slot> unauthenticated = new LinkedHashSet<>();
    private final Set<Slot> identifiedSlots = new HashSet<>();
    private final LogRateLimiter refusalWarning = new LogRateLimiter();
    private final RefusedConnectionLimiter refusedConnections = new RefusedConnectionLimiter();
    private final long maxWaiting;
    private int waiting;
    private int usedSlots;
    private long usedBytes;
    private long waitingBytes;

    /**
     * Creates the limit.
     *
     * @param maxSlots the number of slots
     * @param requiresAuthentication whether clients must send a password, after which {@link Slot#passwordAccepted()} is called
     */
    public ConnectionLimiter(int maxSlots, boolean requiresAuthentication) {
        this(maxSlots, requiresAuthentication, MemoryPlan.OF_PROCESS.connections(), 0);
    }

    /** Creates the limit with its memory, for connections that need more memory because they are encrypted. */
    public ConnectionLimiter(int maxSlots, boolean requiresAuthentication, long maxBytes, int tlsBytes) {
        this.maxBytes = maxBytes;
        this.tlsBytes = tlsBytes;
        this.maxSlots = maxSlots;
        this.maxWaiting = Math.min(MAX_WAITING, (long) (maxSlots * SHARE_OF_WAITING));
        this.requiresAuthentication = requiresAuthentication;
    }

    /** Returns the possible number of connections, since the number of files that the process may open is limited. */
    public static int capToOpenFileLimit(int requested) {
        try {
            for (String line : Files.readAllLines(PROCESS_LIMITS)) {
                if (line.startsWith(OPEN_FILES)) {
                    String limit = line.substring(OPEN_FILES.length()).strip().split(" ", 2)[0];
                    return Math.min(requested, Math.max(MIN_SLOTS_PER_ADDRESS, Integer.parseInt(limit) - OTHER_FILES));
                }
            }
        } catch (IOException | NumberFormatException unknown) {
            // The file exists only on Linux, and it has no number if there is no limit.
            return requested;
        }
        return requested;
    }

    /**
     * Takes a slot for a new connection; empty if there is none for its address.
     *
     * @param from the address of the client; null = unknown. All unknown addresses count as one
     * @param close closes the connection
     */
    public Optional<Slot> tryAdmit(@Nullable SocketAddress from, Runnable close) {
        return tryAdmit(from, PLAIN_BYTES, close);
    }

    /** Takes a slot like the other method, for a connection that takes this much memory. */
    public Optional<Slot> tryAdmit(@Nullable SocketAddress from, int bytes, Runnable close) {
        Slot slot = new Slot(from, close);
        if (!reserve(slot, bytes, from)) {
            return Optional.empty();
        }
        if (requiresAuthentication) {
            slot.authTimeout = GlobalEventExecutor.INSTANCE.schedule(
                    slot::closeIfUnauthenticated, AUTH_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            oldestExcessUnauthenticated().ifPresent(Slot::closeIfUnauthenticated);
        }
        return Optional.of(slot);
    }

    /** Closes the connections whose credentials the access file no longer accepts (A3). */
    public void closeRemovedCallers() {
        List<Slot> open;
        synchronized (this) {
            open = List.copyOf(identifiedSlots);
        }
        open.forEach(Slot::closeIfRemoved);
    }

    /** Returns the limit of the connections that got no slot. */
    public RefusedConnectionLimiter refusedConnections() {
        return refusedConnections;
    }

    /** Returns the identity for which the connection of a client counts; empty if there is none. */
    public synchronized String identityAt(@Nullable SocketAddress client) {
        Slot slot = byAddress.get(client);
        return slot == null ? "" : slot.identity;
    }

    /** Returns how many more connections an address may open, whatever their memory. */
    private int slotsFor(int addressSlots) {
        return Math.min(
                maxSlots - usedSlots,
                Math.max(MIN_SLOTS_PER_ADDRESS, (maxSlots - usedSlots + addressSlots) / 2) - addressSlots);
    }

    private long bytesFor(ConnectionCounter.Usage addressUsage) {
        return maxBytes - usedBytes - (addressUsage.count() < MIN_SLOTS_PER_ADDRESS ? 0 : addressUsage.bytes());
    }

    /** Returns whether the identity of a connection leaves the reserve, on the server and at its address. */
    private boolean leavesReserve(Slot slot) {
        ConnectionCounter.Usage addressUsage = byNetwork.of(slot.network);
        return leavesReserve(byIdentity.of(slot.identity), maxSlots - usedSlots, maxBytes - usedBytes)
                && leavesReserve(
                        byNetworkAndIdentity.of(List.of(slot.network, slot.identity)),
                        slotsFor(addressUsage.count()),
                        bytesFor(addressUsage));
    }

    private static boolean leavesReserve(ConnectionCounter.Usage used, long freeSlots, long freeBytes) {
        return used.count() == 0
                || FairShareReserve.isLeft(
                        used.count(), Math.min(freeSlots, freeBytes / (used.bytes() / used.count())));
    }

    private synchronized boolean reserve(Slot slot, int bytes, @Nullable SocketAddress from) {
        ConnectionCounter.Usage addressUsage = byNetwork.of(slot.network);
        int addressSlots = addressUsage.count();
        if (slotsFor(addressSlots) <= 0) {
            if (refusalWarning.isDue()) {
                log.warn(
                        "Connections of {} are refused: it has {}, and all clients have {} of {}",
                        RelayedClientRegistry.describe(from),
                        addressSlots,
                        usedSlots,
                        maxSlots);
            }
            return false;
        }
        if (bytes + tlsBytes > bytesFor(addressUsage)) {
            if (refusalWarning.isDue()) {
                log.warn(
                        "Connections of {} are refused for lack of memory: it has {}, and all clients have {}. Raise the heap with -Xmx",
                        RelayedClientRegistry.describe(from),
                        addressSlots,
                        usedSlots);
            }
            return false;
        }
        slot.bytes = bytes + tlsBytes;
        slot.count(1);
        if (from != null) {
            byAddress.put(from, slot);
        }
        if (requiresAuthentication) {
            unauthenticated.add(slot);
        }
        return true;
    }

    /**
     * Counts a connection anew, because its {@link ClientNetworkKey} has become known. Closes it if there is no slot
     * for that.
     */
    void recount(SocketAddress from) {
        Slot slot;
        synchronized (this) {
            slot = byAddress.get(from);
            if (slot == null) {
                return;
            }
            int bytes = slot.bytes - tlsBytes;
            slot.free();
            slot.network = ClientNetworkKey.of(from);
            if (reserve(slot, bytes, from)) {
                return;
            }
            slot.released = true;
        }
        slot.passwordAccepted();
        slot.close.run();
    }

    private synchronized Optional<Slot> oldestExcessUnauthenticated() {
        return unauthenticated.size() <= Math.max(1, maxSlots / UNAUTHENTICATED_DIVISOR)
                ? Optional.empty()
                : Optional.of(unauthenticated.iterator().next());
    }

    /** The slot of one connection. Thread-safe. */
    public final class Slot {
        private final @Nullable SocketAddress from;
        private final Runnable close;
        private String network;

        /** The identity that has used the connection last; empty if there is none. */
        private String identity = "";

        private boolean released;
        private boolean waits;
        private boolean isUnchecked;
        private int bytes;
        private volatile @Nullable Future<?> authTimeout;
        private volatile @Nullable Caller caller;

        private Slot(@Nullable SocketAddress from, Runnable close) {
            this.from = from;
            this.network = ClientNetworkKey.of(from);
            this.close = close;
        }

        /** Returns whether the client has sent the right password, or needs none. */
        public boolean isPasswordAccepted() {
            synchronized (ConnectionLimiter.this) {
                return !isUnchecked && !unauthenticated.contains(this);
            }
        }

        /**
         * Lifts the limits for clients without a password, because the leader applies them. The client is not
         * authenticated.
         */
        public void markRelayed() {
            synchronized (ConnectionLimiter.this) {
                isUnchecked |= unauthenticated.remove(this);
            }
            cancelAuthTimeout();
        }

        /** Records that the client has sent the right password. */
        public void passwordAccepted() {
            synchronized (ConnectionLimiter.this) {
                isUnchecked = false;
                unauthenticated.remove(this);
            }
            cancelAuthTimeout();
        }

        /**
         * Records that the client has authenticated as an identity. The connection is closed when the access file no
         * longer accepts the newest credential of its first identity.
         *
         * @return false if the identity has too many connections for this new one. The front must refuse and close it
         */
        public boolean authenticateAs(Caller authenticated) {
            if (authenticated.isNamed() && !countForIdentity(authenticated)) {
                return false;
            }
            passwordAccepted();
            // The file may have changed while the result of the check was delayed.
            closeIfRemoved();
            return true;
        }

        private boolean countForIdentity(Caller authenticated) {
            synchronized (ConnectionLimiter.this) {
                if (released) {
                    return true;
                }
                if (!identity.equals(authenticated.name())) {
                    change(() -> identity = authenticated.name());
                }
                if (caller == null && !leavesReserve(this)) {
                    if (refusalWarning.isDue()) {
                        log.warn(
                                "Connections of {} are refused: it has {}, and the rest is reserved for other identities",
                                identity,
                                byIdentity.of(identity).count() - 1);
                    }
                    return false;
                }
                if (caller == null || caller.isSameAs(authenticated)) {
                    caller = authenticated;
                    identifiedSlots.add(this);
                }
                return true;
            }
        }

        /**
         * Counts the connection for the address of a proxy's client from now on. Returns false, and changes nothing, if that
         * address has its share already.
         */
        public boolean countFor(SocketAddress client) {
            String requested = ClientNetworkKey.of(client);
            synchronized (ConnectionLimiter.this) {
                if (released || requested.equals(network)) {
                    return true;
                }
                count(-1);
                ConnectionCounter.Usage addressUsage = byNetwork.of(requested);
                boolean fits = slotsFor(addressUsage.count()) > 0 && bytes <= bytesFor(addressUsage);
                network = fits ? requested : network;
                count(1);
                return fits;
            }
        }

        /** Closes the connection. */
        public void close() {
            close.run();
        }

        /** Returns whether this is the first identity as which the client has authenticated. */
        public boolean belongsTo(Caller other) {
            Caller first = caller;
            return first != null && first.isSameAs(other);
        }

        private void closeIfRemoved() {
            Caller first = caller;
            if (first != null && !first.isValid()) {
                log.info("Closing a connection of {}, because the access file no longer accepts it", first.name());
                close.run();
            }
        }

        /** Counts the connection as a waiting call until {@link #endWait}. Returns false if there are too many. */
        public boolean beginWait() {
            synchronized (ConnectionLimiter.this) {
                if (!waits && !released && mayWait()) {
                    change(() -> waits = true);
                }
                return waits;
            }
        }

        private boolean mayWait() {
            long freeBytes =
                    Math.min(maxBytes - usedBytes, maxBytes - maxBytes / HOLDER_RESERVE_DIVISOR - waitingBytes - bytes)
                            - WAITING_BYTES;
            return waiting < maxWaiting
                    && freeBytes >= 0
                    && leavesReserve(waitingByIdentity.of(identity), maxWaiting - waiting - 1, freeBytes)
                    && leavesReserve(byIdentity.of(identity), maxSlots - usedSlots, maxBytes - usedBytes);
        }

        /** Counts the connection for its address again, if it has waited. */
        public void endWait() {
            synchronized (ConnectionLimiter.this) {
                if (waits) {
                    change(() -> waits = false);
                }
            }
        }

        /** Sets the memory of the connection, when its protocol is known. */
        public void resize(int protocolBytes) {
            synchronized (ConnectionLimiter.this) {
                if (!released) {
                    change(() -> bytes = protocolBytes + tlsBytes);
                }
            }
        }

        private void change(Runnable fields) {
            count(-1);
            fields.run();
            count(1);
        }

        /** Adds (1) or removes (-1) this connection in all sums. */
        private void count(int delta) {
            long memory = waits ? bytes + WAITING_BYTES : bytes;
            usedSlots += delta;
            usedBytes += delta * memory;
            if (waits) {
                waiting += delta;
                waitingBytes += delta * memory;
            } else {
                byNetwork.add(network, delta, memory);
            }
            if (!identity.isEmpty()) {
                byIdentity.add(identity, delta, memory);
                if (waits) {
                    waitingByIdentity.add(identity, delta, memory);
                } else {
                    byNetworkAndIdentity.add(List.of(network, identity), delta, memory);
                }
            }
        }

        /** Frees the slot, because the connection has ended. */
        public void release() {
            synchronized (ConnectionLimiter.this) {
                if (released) {
                    return;
                }
                released = true;
                identifiedSlots.remove(this);
                free();
            }
            passwordAccepted();
        }

        private void free() {
            count(-1);
            waits = false;
            byAddress.remove(from, this);
        }

        private void closeIfUnauthenticated() {
            if (!isPasswordAccepted()) {
                close.run();
            }
        }

        private void cancelAuthTimeout() {
            Future<?> running = authTimeout;
            if (running != null) {
                running.cancel(false);
            }
        }
    }
}
