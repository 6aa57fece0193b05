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
 * <li>An address may use at most half of the places that other addresses have left, but at least 64. So one machine
 *     alone cannot keep all others out.
 *   <li>The connections have a limit of memory, and an address may use no more than is then still free. Each protocol
 *       says how much memory one of its connections takes.
 * <li>If the server has a password, clients that have not sent it yet may use an eighth of the places, and each has 30
 *     s. When there are too many, the one that has waited longest is closed. Regular clients send the password at once.
 * <li>A connection whose call waits for a lock counts in the limit of waiting calls, instead of the places and the memory of
 *     its address.
 * <li>In each of these limits, an identity must leave the {@link FairShareReserve}.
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

    /** The approximate memory that a waiting call adds to its connection. */
    private static final int WAITING_BYTES = 6 * 1024;

    /** Waiting calls may use three fifths of the places. The rest is for holders, which must renew. */
    private static final double SHARE_OF_WAITING = 0.6;

    /** For the same reason, waiting calls may not use this part of the memory. */
    private static final int PART_OF_HOLDERS = 8;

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
    private final Tally<String> byNetwork = new Tally<>();
    private final Tally<String> byIdentity = new Tally<>();
    private final Tally<List<String>> byNetworkAndIdentity = new Tally<>();
    private final Tally<String> waitingByIdentity = new Tally<>();
    private final Map<SocketAddress, Place> byAddress = new HashMap<>();
    private final Set<Place> strangers = new LinkedHashSet<>();
    private final Set<Place> ofIdentities = new HashSet<>();
    private final RareMessage refusal = new RareMessage();
    private final Refusals refusals = new Refusals();
    private final long mostWaiting;
    private int waiting;
    private int taken;
    private long takenBytes;
    private long waitingBytes;

    /**
     * Creates the limit.
     *
     * @param all the number of places
     * @param asksForProof whether clients must send a password, after which {@link Place#passwordAccepted()} is called
     */
    public Places(int all, boolean asksForProof) {
        this(all, asksForProof, MemoryPlan.OF_PROCESS.connections(), 0);
    }

    /** Creates the limit with its memory, for connections that need more memory because they are encrypted. */
    public Places(int all, boolean asksForProof, long allBytes, int tlsBytes) {
        this.allBytes = allBytes;
        this.tlsBytes = tlsBytes;
        this.all = all;
        this.mostWaiting = Math.min(MAX_WAITING, (long) (all * SHARE_OF_WAITING));
        this.asksForProof = asksForProof;
    }

    /** Returns the possible number of connections, since the number of files that the process may open is limited. */
    public static int possible(int wanted) {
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

    /** Returns the identity for which the connection of a client counts; empty if there is none. */
    public synchronized String identityAt(@Nullable SocketAddress client) {
        Place place = byAddress.get(client);
        return place == null ? "" : place.identity;
    }

    /** Returns how many more connections an address may open, whatever their memory. */
    private int placesFor(int fromThere) {
        return Math.min(all - taken, Math.max(ALWAYS, (all - taken + fromThere) / 2) - fromThere);
    }

    private long bytesFor(Tally.Sum there) {
        return allBytes - takenBytes - (there.count() < ALWAYS ? 0 : there.bytes());
    }

    /** Returns whether the identity of a connection leaves the reserve, on the server and at its address. */
    private boolean leavesReserve(Place place) {
        Tally.Sum there = byNetwork.of(place.network);
        return leavesReserve(byIdentity.of(place.identity), all - taken, allBytes - takenBytes)
                && leavesReserve(
                        byNetworkAndIdentity.of(List.of(place.network, place.identity)),
                        placesFor(there.count()),
                        bytesFor(there));
    }

    private static boolean leavesReserve(Tally.Sum used, long freePlaces, long freeBytes) {
        return used.count() == 0
                || FairShareReserve.isLeft(used.count(), Math.min(freePlaces, freeBytes / (used.bytes() / used.count())));
    }

    private synchronized boolean take(Place place, int bytes, @Nullable SocketAddress from) {
        Tally.Sum there = byNetwork.of(place.network);
        int fromThere = there.count();
        if (placesFor(fromThere) <= 0) {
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
        if (bytes + tlsBytes > bytesFor(there)) {
            if (refusal.isDue()) {
                log.warn(
                        "Connections of {} are refused for lack of memory: it has {}, and all clients have {}. Raise the heap with -Xmx",
                        RelayedClients.describe(from),
                        fromThere,
                        taken);
            }
            return false;
        }
        place.bytes = bytes + tlsBytes;
        place.count(1);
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

        /** The identity that has used the connection last; empty if there is none. */
        private String identity = "";

        private boolean left;
        private boolean waits;
        private boolean isUnchecked;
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
                return !isUnchecked && !strangers.contains(this);
            }
        }

        /** Lifts the limits for clients without a password, because the leader applies them. The client has proved nothing. */
        public void passedOn() {
            synchronized (Places.this) {
                isUnchecked |= strangers.remove(this);
            }
            cancelLimit();
        }

        /** Records that the client has sent the right password. */
        public void passwordAccepted() {
            synchronized (Places.this) {
                isUnchecked = false;
                strangers.remove(this);
            }
            cancelLimit();
        }

        /**
         * Records that the client has proved an identity. The connection is closed when the access file no longer accepts
         * the newest credential of its first identity.
         *
         * @return false if the identity has too many connections for this new one. The front must refuse and close it
         */
        public boolean identified(Caller proved) {
            if (proved.isNamed() && !countForIdentity(proved)) {
                return false;
            }
            passwordAccepted();
            // The file may have changed while the result of the check was delayed.
            closeIfRemoved();
            return true;
        }

        private boolean countForIdentity(Caller proved) {
            synchronized (Places.this) {
                if (left) {
                    return true;
                }
                if (!identity.equals(proved.name())) {
                    change(() -> identity = proved.name());
                }
                if (caller == null && !leavesReserve(this)) {
                    if (refusal.isDue()) {
                        log.warn(
                                "Connections of {} are refused: it has {}, and the rest is reserved for other identities",
                                identity,
                                byIdentity.of(identity).count() - 1);
                    }
                    return false;
                }
                if (caller == null || caller.isSameAs(proved)) {
                    caller = proved;
                    ofIdentities.add(this);
                }
                return true;
            }
        }

        /**
         * Counts the connection for the address of a proxy's client from now on. Returns false, and changes nothing, if that
         * address has its share already.
         */
        public boolean countFor(SocketAddress client) {
            String wanted = Network.of(client);
            synchronized (Places.this) {
                if (left || wanted.equals(network)) {
                    return true;
                }
                count(-1);
                Tally.Sum there = byNetwork.of(wanted);
                boolean fits = placesFor(there.count()) > 0 && bytes <= bytesFor(there);
                network = fits ? wanted : network;
                count(1);
                return fits;
            }
        }

        /** Closes the connection. */
        public void close() {
            close.run();
        }

        /** Returns whether this is the first identity that the client has proved. */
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
            synchronized (Places.this) {
                if (!waits && !left && mayWait()) {
                    change(() -> waits = true);
                }
                return waits;
            }
        }

        private boolean mayWait() {
            long freeBytes =
                    Math.min(allBytes - takenBytes, allBytes - allBytes / PART_OF_HOLDERS - waitingBytes - bytes)
                            - WAITING_BYTES;
            return waiting < mostWaiting
                    && freeBytes >= 0
                    && leavesReserve(waitingByIdentity.of(identity), mostWaiting - waiting - 1, freeBytes)
                    && leavesReserve(byIdentity.of(identity), all - taken, allBytes - takenBytes);
        }

        /** Counts the connection for its address again, if it has waited. */
        public void endWait() {
            synchronized (Places.this) {
                if (waits) {
                    change(() -> waits = false);
                }
            }
        }

        /** Sets the memory of the connection, when its protocol is known. */
        public void resize(int protocolBytes) {
            synchronized (Places.this) {
                if (!left) {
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
        private void count(int times) {
            long memory = waits ? bytes + WAITING_BYTES : bytes;
            taken += times;
            takenBytes += times * memory;
            if (waits) {
                waiting += times;
                waitingBytes += times * memory;
            } else {
                byNetwork.add(network, times, memory);
            }
            if (!identity.isEmpty()) {
                byIdentity.add(identity, times, memory);
                if (waits) {
                    waitingByIdentity.add(identity, times, memory);
                } else {
                    byNetworkAndIdentity.add(List.of(network, identity), times, memory);
                }
            }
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
            count(-1);
            waits = false;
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
