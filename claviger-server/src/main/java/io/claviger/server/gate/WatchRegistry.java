package io.claviger.server.gate;

import io.claviger.engine.ChangeBatch;
import io.claviger.engine.ChangeCursor;
import io.claviger.engine.ChangeLog;
import io.claviger.engine.KeyFilter;
import io.claviger.engine.WatchSelection;
import io.claviger.engine.WatchSnapshot;
import io.claviger.engine.WatchSnapshotLimiter;
import io.claviger.server.access.Caller;
import io.claviger.server.gate.WatchSnapshotCache.SnapshotKey;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.net.FaultLogger;
import io.claviger.server.sequencer.CommandSequencer;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.Response.WatchRefused.Reason;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the open watches of all fronts, and enforces their roles and limits. Confined to the engine's thread.
 *
 * <p>A watch opens within a query, which proves that this server still leads (W2). Roles are checked for each response.
 * The
 * <b>view</b> of a response stands for the roles under which it was made. If they have changed since, a prefix watch
 * gets a snapshot, because names may have appeared or disappeared for it. If no name is left, the watch is refused
 * (W6).
 */
public final class WatchRegistry {
    /**
     * How often quiet watches get a new position. It is also the minimum time that a client has to read a long
     * response.
     */
    private static final long PROGRESS_SECONDS = 10;

    private final CommandSequencer sequencer;
    private final DenialAuditLog audit;
    private final MemoryPlan memory;
    private final WatchLimiter limits;
    private final WatchScheduler scheduler;
    private final WatchSnapshotCache snapshots = new WatchSnapshotCache();
    private final Set<Watcher> open = new LinkedHashSet<>();

    /** The watches that wait for the next query. Only one query is in flight at a time. */
    private final Set<Watcher> opening = new LinkedHashSet<>();

    private @Nullable ScheduledExecutorService timers;
    private boolean querying;
    private boolean closed;

    /** The connection or the call to which a watch belongs. */
    public interface WatchOwner {
        Caller caller();

        /** Runs a task on the engine's thread, after the current one. Thread-safe. */
        void later(Runnable task);

        /**
         * Notifies the owner that a watch may have a response. May be called within a command, so it must read the
         * watch {@link #later}.
         */
        void wake(Watcher watcher);

        /** Returns false if the owner itself ends each wait with an empty response. */
        default boolean needsProgress() {
            return true;
        }

        /** Returns whether the owner sends a response from the objects that it gets. Otherwise it keeps a copy. */
        default boolean sharesResponses() {
            return false;
        }

        /** Called if the client has not read a long response for 10 to 20 s, while other watches are queued. */
        default void overdue() {}
    }

    WatchRegistry(CommandSequencer sequencer, DenialAuditLog audit, MemoryPlan memory) {
        this.sequencer = sequencer;
        this.audit = audit;
        this.memory = memory;
        this.limits = new WatchLimiter(memory.watches());
        // The rest is for the response that exceeds this limit, and for the other responses.
        this.scheduler = new WatchScheduler(memory.backlog() / 3);
    }

    /** Starts the periodic work on the engine's thread. Must be called before the fronts open. Cancel the result at the end. */
    public Future<?> start(ScheduledExecutorService loop) {
        timers = loop;
        return loop.scheduleWithFixedDelay(
                FaultLogger.around(this::endPeriod), PROGRESS_SECONDS, PROGRESS_SECONDS, TimeUnit.SECONDS);
    }

    /** Opens a watch, which wakes its owner when it can be read or is refused. The owner must close it in any case. */
    public Watcher open(WatchOwner owner, Request.Watch request) {
        Watcher watcher = new Watcher(owner, request);
        watcher.limitDenial =
                limits.reserve(owner.caller(), request.selection()).orElse(null);
        if (watcher.limitDenial != null) {
            watcher.wake();
            return watcher;
        }
        open.add(watcher);
        opening.add(watcher);
        if (!querying) {
            querying = true;
            owner.later(() -> query(owner::later));
        }
        return watcher;
    }

    private void query(Executor loop) {
        List<Watcher> batch = List.copyOf(opening);
        opening.clear();
        querying = !batch.isEmpty();
        if (!querying) {
            return;
        }
        sequencer
                .query(machine -> {
                    ChangeLog log = machine.keepChanges(ChangeLog.MAX_CHANGES, memory.changes());
                    batch.forEach(
                            watcher -> watcher.cursor = log.open(watcher.selection, watcher.position, watcher::wake));
                    return true;
                })
                .whenCompleteAsync(
                        (done, failure) -> {
                            for (Watcher watcher : batch) {
                                watcher.failed = failure != null;
                                watcher.wake();
                            }
                            query(loop);
                        },
                        loop);
    }

    private void endPeriod() {
        snapshots.clear();
        scheduler.endPeriod();
        // Without a new position, a quiet watch would be too old for its next connection.
        open.stream().filter(watcher -> watcher.owner.needsProgress()).forEach(watcher -> {
            watcher.progressDue = true;
            watcher.wake();
        });
    }

    void rulesChanged() {
        open.forEach(Watcher::wake);
    }

    /** Makes all watches {@linkplain Watcher#isInterrupted interrupted}, because the fronts are closing. */
    public void close() {
        closed = true;
        open.forEach(Watcher::wake);
    }

    /** One watch. */
    public final class Watcher implements WatchScheduler.ScheduledWatch {
        private final WatchOwner owner;
        private final long id;
        private final WatchSelection selection;
        private long position;
        private long view;
        private @Nullable ChangeCursor cursor;
        private @Nullable String limitDenial;
        private boolean requested = true;
        private WatchVisibility visibility = WatchVisibility.NONE;

        /** The digest of the roles for which the coverage was found. */
        private long roles;

        private boolean hasResponded;
        private boolean progressDue;
        private boolean failed;

        private Watcher(WatchOwner owner, Request.Watch request) {
            this.owner = owner;
            this.id = request.watch();
            this.selection = request.selection();
            this.position = request.position();
            this.view = request.view();
        }

        @Override
        public String identity() {
            return owner.caller().name();
        }

        @Override
        public SnapshotKey snapshotKey() {
            return new SnapshotKey(selection, visibility == WatchVisibility.PART ? view : 0);
        }

        @Override
        public boolean sharesResponses() {
            return owner.sharesResponses();
        }

        @Override
        public void afterOthers(Runnable task) {
            if (timers == null) {
                owner.later(task);
            } else if (!closed) {
                // Unlike a queued task, a scheduled one lets the loop read its sockets first.
                var unused = timers.schedule(task, 0, TimeUnit.NANOSECONDS);
            }
        }

        @Override
        public void overdue() {
            owner.overdue();
        }

        @Override
        public void wake() {
            if (requested && (cursor != null || limitDenial != null || isInterrupted())) {
                owner.wake(this);
            }
        }

        /** Requests another response. Returns false if the request does not continue from the previous one. */
        public boolean continueWith(Request.Watch request) {
            requested = request.equals(new Request.Watch(id, selection, position, view));
            wake();
            return requested;
        }

        /** Returns a measure of the work of the next {@link #read}. The watch must not be interrupted. */
        public long commandsBehind() {
            return cursor == null ? 0 : cursor.commandsBehind();
        }

        /** Returns whether the client must continue elsewhere, because this server closes or no longer leads. */
        public boolean isInterrupted() {
            return closed || failed || (cursor != null && !cursor.isServed());
        }

        /**
         * Returns the response to the latest request, once; empty while there is none, or while the watch is queued. A
         * denial is the last response. After another one, the owner must call {@link #sent} or {@link #close}.
         *
         * @param evenIfEmpty whether a response without changes is requested
         */
        public Optional<Response.OfWatch> read(boolean evenIfEmpty) {
            if (!requested || isInterrupted()) {
                return Optional.empty();
            }
            // The access file may change at any moment, but all checks for one response must agree.
            Caller caller = owner.caller().withFixedRoles();
            Optional<Response.OfWatch> response = denial(caller)
                    .or(() -> Optional.ofNullable(cursor).flatMap(from -> changes(caller, from, evenIfEmpty)));
            requested = response.isEmpty();
            return response;
        }

        private Optional<Response.OfWatch> denial(Caller caller) {
            if (roles != caller.identity().rolesDigest()) {
                roles = caller.identity().rolesDigest();
                visibility = WatchVisibility.of(caller, selection);
            }
            if (visibility == WatchVisibility.NONE) {
                Operation operation = Operation.toSee(selection);
                String denial = selection.isPrefix()
                        ? operation.denialOfPrefix(caller, selection.name())
                        : operation.denial(caller, selection.name());
                audit.recordDenial(caller, denial);
                return refused(Reason.NOT_ALLOWED, denial);
            }
            return limitDenial == null ? Optional.empty() : refused(Reason.TOO_MANY, limitDenial);
        }

        private Optional<Response.OfWatch> changes(Caller caller, ChangeCursor from, boolean evenIfEmpty) {
            long current = selection.isPrefix() && !caller.maySeeServer() ? roles : 0;
            if (current != view) {
                from.reset();
                view = current;
            }
            KeyFilter<String> visible = visibility == WatchVisibility.WHOLE
                    ? KeyFilter.all()
                    : selection.watchesLocks() ? caller.visibleLocks() : caller.visibleRecords();
            Optional<ChangeBatch> changes = from.changes(visible);
            return changes.isPresent()
                    ? respond(from, changes.get(), changes.get(), evenIfEmpty)
                    : respondWithSnapshot(from, visible);
        }

        private Optional<Response.OfWatch> respondWithSnapshot(ChangeCursor from, KeyFilter<String> visible) {
            Optional<WatchSnapshot> found = snapshots.find(snapshotKey(), from);
            if (found.isEmpty()) {
                boolean scans = selection.watchesLocks() && selection.isPrefix();
                if (scans && !scheduler.mayScan(this)) {
                    return Optional.empty();
                }
                if (scans && !from.prepareSnapshot(visible)) {
                    scheduler.scanLater(this);
                    return Optional.empty();
                }
                found = from.snapshot(visible);
                found.filter(made -> scans || made.batch().bytes() > WatchScheduler.SHORT_BYTES)
                        .ifPresent(made -> snapshots.add(snapshotKey(), made));
            }
            return found.isPresent()
                    ? respond(from, found.get().batch(), found.get(), true)
                    : refused(Reason.TOO_LARGE, WatchSnapshotLimiter.TOO_LARGE);
        }

        private Optional<Response.OfWatch> respond(
                ChangeCursor from, ChangeBatch batch, Object content, boolean evenIfEmpty) {
            if (!scheduler.maySend(this, content, batch.bytes())) {
                return Optional.empty();
            }
            from.advance(batch);
            // After a reconnect, the first response shows the client that it is up to date.
            boolean progressed =
                    owner.needsProgress() && (!hasResponded || (progressDue && batch.position() != position));
            progressDue = false;
            if (batch.isEmpty() && !evenIfEmpty && !progressed) {
                return Optional.empty();
            }
            hasResponded = true;
            position = batch.position();
            return Optional.of(new Response.Changes(
                    id, view, batch, visibility == WatchVisibility.PART, from.commandsBehind() > 0));
        }

        /** Records that the latest response no longer takes memory. */
        public void sent() {
            scheduler.sent(this);
        }

        private Optional<Response.OfWatch> refused(Reason reason, String message) {
            return Optional.of(new Response.WatchRefused(id, reason, message));
        }

        /** Ends this watch. Closing twice is harmless. */
        public void close() {
            requested = false;
            opening.remove(this);
            scheduler.remove(this);
            if (open.remove(this)) {
                limits.release(owner.caller(), selection);
            }
            if (cursor != null) {
                cursor.reset();
            }
        }
    }
}
