package io.claviger.server.security;

import io.claviger.server.access.Caller;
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
 * <li>An address may use at most half of the places that other addresses have left, but at least 64. So one machine
 *     alone cannot keep all others out.
 *   <li>The connections may use a quarter of the heap, and an address no more than is then still free. Each protocol
 *       says how much memory one of its connections takes.
 * <li>If the server has a password, clients that have not sent it yet may use an eighth of the places, and each has 30
 *     s. When there are too many, the one that has waited longest is closed. Regular clients send the password at once.
 * <li>A connection whose call waits for a lock counts in the limit of waiting calls, instead of the places and the memory of
 *     its address.
 * </ul>
 */
public final class Places {
    /** The default limit of connections. */
    public static final int DEFAULT_LIMIT = 20_000;

    /** How many places an address may use in any case, as long as there are free ones. */
    public static final int ALWAYS = 64;

    /** The approximate memory of a connection of the text or the native protocol. */
    public static final int PLAIN_BYTES = 3 * 1024;

    /** The limit of waiting calls, if the heap and the places suffice. */
    public static final int MAX_WAITING = 10_000;

    /** The approximate memory that a waiting call adds to its connection. All may take a quarter of the heap. */
    private static final int WAITING_BYTES = 6 * 1024;

    /** Waiting calls may use three fifths of the places. The rest is for holders, which must renew. */
    private static final double SHARE_OF_WAITING = 0.6;

    private static final int PART_OF_HEAP = 4;

    /** Clients that have not sent the password may use one in this many places. */
    private static final int PART_OF_STRANGERS = 8;

    private static final long PROOF_SECONDS = 30;

    /** How many open files the server needs for other purposes than connections. */
    private static final int OTHER_FILES = 256;

    private static final Path PROCESS_LIMITS = Path.of("/proc/self/limits");
    private static final String OPEN_FILES = "Max open files";
    private static final Logger log = LoggerFactory.getLogger(Places.class);

    private final int all;
    private final boolean asksForProof;
    private final long allBytes;
    private final int tlsBytes;
    private final Map<String, Long> bytesFrom = new HashMap<>();
    private final Map<String, Integer> takenFrom = new HashMap<>();
    private final Map<SocketAddress, Place> byAddress = new HashMap<>();
    private final Set<Place> strangers = new LinkedHashSet<>();
    private final Set<Place> ofIdentities = new HashSet<>();
    private final RareMessage refusal = new RareMessage();
    private final Refusals refusals = new Refusals();
    private final long mostWaiting;
    private int waiting;
    private int taken;
    private long takenBytes;

    /**
     * Creates the limit.
     *
     * @param all the number of places
     * @param asksForProof whether clients must send a password, after which {@link Place#passwordAccepted()} is called
     */
    public Places(int all, boolean asksForProof) {
        this(all, asksForProof, Runtime.getRuntime().maxMemory(), 0);
    }

    /** Creates the limit for a heap, and for connections that need more memory because they are encrypted. */
    Places(int all, boolean asksForProof, long heapBytes, int tlsBytes) {
        this.allBytes = heapBytes / PART_OF_HEAP;
        this.tlsBytes = tlsBytes;
        this.all = all;
        this.mostWaiting = Math.min(MAX_WAITING, Math.min((long) (all * SHARE_OF_WAITING), allBytes / WAITING_BYTES));
        this.asksForProof = asksForProof;
    }

    /** Returns the possible number of connections, since the number of files that the process may open is limited. */
    static int possible(int wanted) {
        try {
            for (String line : Files.readAllLines(PROCESS_LIMITS)) {
                if (line.startsWith(OPEN_FILES)) {
                    String limit = line.substring(OPEN_FILES.length()).strip().split(" ", 2)[0];
                    return Math.min(wanted, Math.max(ALWAYS, Integer.parseInt(limit) - OTHER_FILES));
                }
            }
        } catch (IOException | NumberFormatException unknown) {
            // The file exists only on Linux, and it has no number if there is no limit.
            return wanted;
        }
        return wanted;
    }

    /**
     * Takes a place for a new connection; empty if there is none for its address.
     *
     * @param from the address of the client; null = unknown. All unknown addresses count as one
     * @param close closes the connection
     */
    public Optional<Place> enter(@Nullable SocketAddress from, Runnable close) {
        return enter(from, PLAIN_BYTES, close);
    }

    /** Takes a place like the other method, for a connection that takes this much memory. */
    public Optional<Place> enter(@Nullable SocketAddress from, int bytes, Runnable close) {
        Place place = new Place(from, close);
        if (!take(place, bytes, from)) {
            return Optional.empty();
        }
        if (asksForProof) {
            place.limit = GlobalEventExecutor.INSTANCE.schedule(place::closeStranger, PROOF_SECONDS, TimeUnit.SECONDS);
            oldestTooMany().ifPresent(Place::closeStranger);
        }
        return Optional.of(place);
    }

    /** Closes the connections whose credentials the access file no longer accepts (A3). */
    public void closeRemovedCallers() {
        List<Place> open;
        synchronized (this) {
            open = List.copyOf(ofIdentities);
        }
        open.forEach(Place::closeIfRemoved);
    }

    /** Returns the limit of the connections that got no place. */
    public Refusals refusals() {
        return refusals;
    }

    private synchronized boolean take(Place place, int bytes, @Nullable SocketAddress from) {
        int fromThere = takenFrom.getOrDefault(place.network, 0);
        int notOfOthers = all - taken + fromThere;
        if (taken >= all || fromThere >= Math.max(ALWAYS, notOfOthers / 2)) {
            if (refusal.isDue()) {
                log.warn(
                        "Connections of {} are refused: it has {}, and all clients have {} of {}",
                        RelayedClients.describe(from),
                        fromThere,
                        taken,
                        all);
            }
            return false;
        }
        long bytesThere = fromThere < ALWAYS ? 0 : bytesFrom.getOrDefault(place.network, 0L);
        if (takenBytes + bytesThere + bytes + tlsBytes > allBytes) {
            if (refusal.isDue()) {
                log.warn(
                        "Connections of {} are refused for lack of memory: it has {}, and all clients have {}. Raise the heap with -Xmx",
                        RelayedClients.describe(from),
                        fromThere,
                        taken);
            }
            return false;
        }
        place.resize(bytes);
        taken++;
        takenFrom.put(place.network, fromThere + 1);
        if (from != null) {
            byAddress.put(from, place);
        }
        if (asksForProof) {
            strangers.add(place);
        }
        return true;
    }

    /** Counts a connection anew, because its {@link Network} has become known. Closes it if there is no place for that. */
    void recount(SocketAddress from) {
        Place place;
        synchronized (this) {
            place = byAddress.get(from);
            if (place == null) {
                return;
            }
            int bytes = place.bytes - tlsBytes;
            place.free();
            place.network = Network.of(from);
            if (take(place, bytes, from)) {
                return;
            }
            place.left = true;
        }
        place.passwordAccepted();
        place.close.run();
    }

    private synchronized Optional<Place> oldestTooMany() {
        return strangers.size() <= Math.max(1, all / PART_OF_STRANGERS)
                ? Optional.empty()
                : Optional.of(strangers.iterator().next());
    }

    /** The place of one connection. Thread-safe. */
    public final class Place {
        private final @Nullable SocketAddress from;
        private final Runnable close;
        private String network;
        private boolean left;
        private boolean waits;
        private int bytes;
        private volatile @Nullable Future<?> limit;
        private volatile @Nullable Caller caller;

        private Place(@Nullable SocketAddress from, Runnable close) {
            this.from = from;
            this.network = Network.of(from);
            this.close = close;
        }

        /** Returns whether the client has sent the right password, or needs none. */
        public boolean isPasswordAccepted() {
            synchronized (Places.this) {
                return !strangers.contains(this);
            }
        }

        /** Records that the client has sent the right password. */
        public void passwordAccepted() {
            synchronized (Places.this) {
                strangers.remove(this);
            }
            cancelLimit();
        }

        /**
         * Records that the client has proved an identity. The connection is closed when the access file no longer accepts
         * the newest credential of its first identity.
         */
        public void identified(Caller proved) {
            if (proved.isNamed()) {
                synchronized (Places.this) {
                    if (!left && (caller == null || caller.isSameAs(proved))) {
                        caller = proved;
                        ofIdentities.add(this);
                    }
                }
            }
            passwordAccepted();
            // The file may have changed while the result of the check was delayed.
            closeIfRemoved();
        }

        /** Returns whether this is the first identity that the client has proved. */
        boolean belongsTo(Caller other) {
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
            synchronized (Places.this) {
                if (!waits && !left && waiting < mostWaiting) {
                    waits = true;
                    waiting++;
                    leaveNetwork();
                    countForNetwork(-bytes);
                }
                return waits;
            }
        }

        /** Counts the connection for its address again, if it has waited. */
        public void endWait() {
            synchronized (Places.this) {
                if (waits) {
                    waits = false;
                    waiting--;
                    takenFrom.merge(network, 1, Integer::sum);
                    countForNetwork(bytes);
                }
            }
        }

        private void leaveNetwork() {
            takenFrom.computeIfPresent(network, (key, count) -> count == 1 ? null : count - 1);
        }

        /** Sets the memory of the connection, when its protocol is known. */
        public void resize(int protocolBytes) {
            synchronized (Places.this) {
                if (!left) {
                    count(protocolBytes + tlsBytes);
                }
            }
        }

        private void count(int now) {
            takenBytes += now - bytes;
            if (!waits) {
                countForNetwork(now - bytes);
            }
            bytes = now;
        }

        private void countForNetwork(int more) {
            long ofNetwork = bytesFrom.getOrDefault(network, 0L) + more;
            bytesFrom.compute(network, (key, before) -> ofNetwork == 0 ? null : ofNetwork);
        }

        /** Frees the place, because the connection has ended. */
        public void leave() {
            synchronized (Places.this) {
                if (left) {
                    return;
                }
                left = true;
                ofIdentities.remove(this);
                free();
            }
            passwordAccepted();
        }

        private void free() {
            taken--;
            count(0);
            endWait();
            leaveNetwork();
            byAddress.remove(from, this);
        }

        private void closeStranger() {
            if (!isPasswordAccepted()) {
                close.run();
            }
        }

        private void cancelLimit() {
            Future<?> running = limit;
            if (running != null) {
                running.cancel(false);
            }
        }
    }
}
