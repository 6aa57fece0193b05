package io.claviger.server.history;

import io.claviger.engine.EndedGrant;
import io.claviger.engine.EngineObserver;
import io.claviger.engine.OwnerKey;
import io.claviger.server.access.Caller;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.metrics.LockMetrics;
import io.claviger.wire.HistoryEvent;
import io.claviger.wire.HistoryEvent.Kind;
import io.claviger.wire.ProtocolTexts;
import io.claviger.wire.ProtocolTexts.IdentifiedLabel;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records what happened to the locks of a server. It keeps each loss, each command of {@code claviger run}, and each
 * other grant that lasted at least a second. If very many of them end at once, one event stands for most of them.
 *
 * <p>The engine's thread calls the methods of {@link EngineObserver}, {@link #commandEnded} and {@link #unlocking}. All
 * other methods are thread-safe and never wait.
 */
public final class LockEventHistory implements EngineObserver {
    /** The shortest grant that is recorded, unless it was lost or belongs to a command. */
    static final long MIN_RECORDED_NANOS = 1_000_000_000L;

    /** How many characters of a name or label are kept. */
    static final int MAX_TEXT = 1_024;

    /** How many events one command of the engine causes at most, besides those of {@code claviger run}. */
    static final int MAX_EVENTS_PER_COMMAND = 1_000;

    /** How many exit statuses and administrators are remembered for grants that have not ended yet. */
    private static final int MAX_EXIT_STATUSES = 10_000;

    private static final int MAX_ADMINISTRATORS = 1_000;

    private final LockMetrics metrics = new LockMetrics();

    private final PartitionedHistoryBuffer ownEvents;
    private final PartitionedHistoryBuffer peerEvents;
    private final AtomicLong lastNumber = new AtomicLong(now());
    private final long begin = lastNumber.get();
    private final Map<ExitStatusKey, Integer> exitStatuses = new BoundedMap<>(MAX_EXIT_STATUSES);
    private final Map<String, String> administrators = new BoundedMap<>(MAX_ADMINISTRATORS);
    private volatile @Nullable HistoryReplicator replicator;

    /** The events that the engine's current command would cause without the limit. */
    private int eventsOfCommand;

    private boolean omitsLoss;

    /** Creates an empty history. */
    public LockEventHistory() {
        this(MemoryPlan.OF_PROCESS);
    }

    /** Creates an empty history with the limits of a memory plan. */
    public LockEventHistory(MemoryPlan memory) {
        this.ownEvents = new PartitionedHistoryBuffer(memory.history() / 2);
        this.peerEvents = new PartitionedHistoryBuffer(memory.history() / 2);
    }

    /** Returns the counters of everything that this history observes. */
    public LockMetrics metrics() {
        return metrics;
    }

    /** A map that forgets its oldest entry when it is full. */
    private static final class BoundedMap<K, V> extends LinkedHashMap<K, V> {
        private static final long serialVersionUID = 1;

        private final int maxSize;

        BoundedMap(int maxSize) {
            this.maxSize = maxSize;
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
            return size() > maxSize;
        }
    }

    // ------------------------------------------------------------------------------------------ recording

    @Override
    public void granted(long waitedNanos) {
        metrics.granted(waitedNanos);
    }

    @Override
    public void ended(EndedGrant grant) {
        metrics.ended(grant.cause(), grant.heldNanos());
        Integer exitStatus = exitStatuses.isEmpty() ? null : takeExitStatus(grant);
        Kind kind = kind(grant.cause(), exitStatus != null);
        boolean notable = kind != Kind.RELEASED || grant.heldNanos() >= MIN_RECORDED_NANOS;
        if (exitStatus != null || (notable && hasRoomFor(kind))) {
            add(new HistoryEvent(
                    0,
                    0,
                    kind,
                    grant.name(),
                    grant.label(),
                    grant.token(),
                    grant.heldNanos() / 1_000_000,
                    exitStatus == null ? HistoryEvent.NONE : exitStatus,
                    detail(grant)));
        }
    }

    /** The grant that an exit status is for, and the identity that has reported it. */
    private record ExitStatusKey(OwnerKey key, String identity) {}

    /** A report of an identity counts only for its own grant, whose label begins with its name. */
    private @Nullable Integer takeExitStatus(EndedGrant grant) {
        Integer status = exitStatuses.remove(new ExitStatusKey(grant.key(), ""));
        return status != null
                ? status
                : exitStatuses.remove(new ExitStatusKey(grant.key(), IdentifiedLabel.identityIn(grant.label())));
    }

    private static Kind kind(EndedGrant.Cause cause, boolean command) {
        return switch (cause) {
            case RELEASED, HANDED_OFF, SESSION_CLOSED -> command ? Kind.FINISHED : Kind.RELEASED;
            case SESSION_EXPIRED, LEASE_EXPIRED -> Kind.LOST;
            case REVOKED -> Kind.UNLOCKED;
        };
    }

    private String detail(EndedGrant grant) {
        return switch (grant.cause()) {
            case RELEASED -> "";
            case HANDED_OFF -> "handed off to another client";
            case SESSION_CLOSED -> "the client closed its session";
            case SESSION_EXPIRED -> "the client sent no heartbeat";
            case LEASE_EXPIRED -> "its lease was not renewed in time";
            case REVOKED -> "by " + administrators.getOrDefault(truncate(grant.name()), "an administrator");
        };
    }

    @Override
    public void sessionExpired(String label, int claims) {
        metrics.sessionExpired();
        if (hasRoomFor(Kind.DISCONNECTED)) {
            String locks = claims == 1 ? " lock" : " locks and requests";
            add(event(Kind.DISCONNECTED, label, claims == 0 ? "without a lock" : "with " + claims + locks));
        }
    }

    @Override
    public void applied() {
        if (eventsOfCommand > MAX_EVENTS_PER_COMMAND) {
            String more = (eventsOfCommand - MAX_EVENTS_PER_COMMAND) + " more locks or sessions ended at the same time";
            add(event(omitsLoss ? Kind.LOST : Kind.RELEASED, "", more));
        }
        eventsOfCommand = 0;
        omitsLoss = false;
    }

    /** Counts an event of the engine's current command. Returns false if it is one too many. */
    private boolean hasRoomFor(Kind kind) {
        boolean room = ++eventsOfCommand <= MAX_EVENTS_PER_COMMAND;
        omitsLoss |= !room && kind != Kind.RELEASED;
        return room;
    }

    /** Remembers how the command under a lock ended. The event follows with the end of the grant. */
    public void commandEnded(OwnerKey key, int exitStatus) {
        commandEnded(Caller.UNRESTRICTED, key, exitStatus);
    }

    /** Does the same as the other method, if the grant belongs to the caller's identity. */
    public void commandEnded(Caller caller, OwnerKey key, int exitStatus) {
        exitStatuses.put(new ExitStatusKey(key, caller.name()), exitStatus);
    }

    /** Remembers which administrator revokes a lock. The event follows with the end of the grant. */
    public void unlocking(String lock, String administrator) {
        administrators.put(truncate(lock), truncate(administrator));
    }

    /** Records a client without the right password. */
    public void refused(String address) {
        metrics.refused();
        add(event(Kind.REFUSED, ProtocolTexts.unknownClientLabel(address), "wrong or missing password"));
    }

    /** Records a request that an identity may not make. The event has no lock, because it may not exist. */
    public void denied(String identity, String denial) {
        add(event(Kind.REFUSED, identity, denial));
    }

    /**
     * Records a change of the cluster's members. Older clients know no kind for it, so it has that of an election.
     *
     * @param detail what happened to the node, and who did it
     */
    public void membersChanged(String node, String detail) {
        add(event(Kind.ELECTED, node, ProtocolTexts.membersChanged(detail)));
    }

    /**
     * Records the start of the server.
     *
     * @param node the name of the node; empty without a cluster
     */
    public void started(String node, String detail) {
        add(event(Kind.STARTED, node, detail));
    }

    /** Records that a node leads the cluster now. */
    public void elected(String node) {
        add(event(Kind.ELECTED, node, "leads the cluster now"));
    }

    /** Records that a node leads the cluster now, so that its access file counts. */
    public void elected(String node, String accessChecksum) {
        add(event(Kind.ELECTED, node, "leads the cluster now, with the access file " + accessChecksum));
    }

    private static HistoryEvent event(Kind kind, String client, String detail) {
        return new HistoryEvent(0, 0, kind, "", client, 0, HistoryEvent.NONE, HistoryEvent.NONE, detail);
    }

    /** Adds an event that has no number and no time yet. */
    private void add(HistoryEvent event) {
        long now = now();
        long number = lastNumber.updateAndGet(last -> Math.max(last + 1, now));
        restore(new HistoryEvent(
                number,
                number / 1_000,
                event.kind(),
                truncate(event.lock()),
                truncate(event.client()),
                event.token(),
                event.heldMillis(),
                event.exitStatus(),
                truncate(event.detail())));
    }

    /**
     * Returns the next number, unless it is taken: the clock in microseconds. So the numbers grow over a restart, even
     * before the events of earlier runs are read. Two nodes of a cluster rarely use the same one.
     */
    private static long now() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    /** Returns the number before the first event of this run. */
    long begin() {
        return begin;
    }

    /** Adds an event of an earlier run of this server. */
    void restore(HistoryEvent event) {
        ownEvents.add(event);
    }

    /** Adds an event of another node of the cluster, unless it is known. Returns whether it was new. */
    boolean addPeerEvent(HistoryEvent event) {
        boolean isNew = !ownEvents.contains(event) && !peerEvents.contains(event);
        if (isNew) {
            peerEvents.add(event);
        }
        return isNew;
    }

    /** Returns the events of the other nodes of the cluster. */
    List<HistoryEvent> peerEvents() {
        return peerEvents.after(0).toList();
    }

    /** Accepts the events of other nodes from now on. */
    void setReplicator(HistoryReplicator target) {
        replicator = target;
    }

    /**
     * Handles a message from another node of the cluster, and returns the response.
     *
     * @throws IllegalStateException if this node has not read its own events yet, or keeps no history
     */
    public String receive(String message) {
        HistoryReplicator target = replicator;
        if (target == null) {
            throw new IllegalStateException("this node takes no events now");
        }
        return target.receive(message);
    }

    /** Returns as much of a name or label as the history keeps. */
    public static String truncate(String text) {
        if (text.length() <= MAX_TEXT) {
            return text;
        }
        int end = Character.isHighSurrogate(text.charAt(MAX_TEXT - 1)) ? MAX_TEXT - 1 : MAX_TEXT;
        return text.substring(0, end);
    }

    // ------------------------------------------------------------------------------------------ reading

    /**
     * Returns events, the newest first.
     *
     * @param lock the name of a lock; empty for all events
     * @param before only events with a smaller number; 0 for the newest
     */
    public List<HistoryEvent> newest(String lock, long before, int limit) {
        return newest(lock, event -> true, before, limit);
    }

    /** Returns the events that match, like the other method. */
    public List<HistoryEvent> newest(String lock, Predicate<HistoryEvent> matches, long before, int limit) {
        String name = truncate(lock);
        Predicate<HistoryEvent> filter =
                name.isEmpty() ? matches : matches.and(event -> event.lock().equals(name));
        long end = before == 0 ? Long.MAX_VALUE : before;
        return Stream.concat(ownEvents.newest(filter, end, limit), peerEvents.newest(filter, end, limit))
                .sorted(Comparator.comparingLong(HistoryEvent::number).reversed())
                .limit(limit)
                .toList();
    }

    /** Returns this server's own events after the one with this number, the oldest first. */
    public List<HistoryEvent> after(long number) {
        return ownEvents
                .after(number)
                .sorted(Comparator.comparingLong(HistoryEvent::number))
                .toList();
    }

    /** Returns how long clients usually hold a lock: the median of its recorded grants; empty if there are too few. */
    public OptionalLong medianHoldMillis(String lock) {
        long[] held = newest(lock, 0, HistoryEventBuffer.MAX_EVENTS_PER_LOCK).stream()
                .mapToLong(HistoryEvent::heldMillis)
                .filter(millis -> millis >= 0)
                .sorted()
                .toArray();
        return held.length < 3 ? OptionalLong.empty() : OptionalLong.of(held[held.length / 2]);
    }
}
