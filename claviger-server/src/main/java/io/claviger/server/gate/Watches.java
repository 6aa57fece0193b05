package io.claviger.server.gate;

import io.claviger.engine.ChangeBatch;
import io.claviger.engine.ChangeCursor;
import io.claviger.engine.ChangeLog;
import io.claviger.engine.Selection;
import io.claviger.engine.SnapshotSize;
import io.claviger.server.access.Caller;
import io.claviger.server.security.MemoryPlan;
import io.claviger.server.sequencer.Sequencer;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import io.claviger.wire.Response.WatchRefused.Reason;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The watches of all fronts, with their roles and limits. Confined to the engine's thread.
 *
 * <p>A watch opens within a query, which proves that this server still leads (W2). Roles are checked for each answer. The
 * <b>view</b> of an answer stands for the roles under which it was made. If they have changed since, a prefix watch gets a snapshot,
 * because names may have appeared or disappeared for it (W6).
 */
public final class Watches {
    /** How often {@link #reportProgress} is due. */
    public static final long PROGRESS_SECONDS = 10;

    private final Sequencer sequencer;
    private final Audit audit;
    private final MemoryPlan memory;
    private final WatchLimits limits;
    private final Set<Watcher> open = new LinkedHashSet<>();

    /** The watches that wait for the next query. Only one query is under way at a time. */
    private final Set<Watcher> opening = new LinkedHashSet<>();

    private boolean asking;
    private boolean closed;

    /** The connection or the call to which a watch belongs. */
    public interface Owner {
        Caller caller();

        /** Runs a task on the engine's thread, after the current one. Thread-safe. */
        void later(Runnable task);

        /** Notes that a watch may have an answer. May be called within a command, so it must read the watch {@link #later}. */
        void wake(Watcher watcher);

        /** Returns false if the owner itself ends each wait with an empty answer. */
        default boolean needsProgress() {
            return true;
        }
    }

    Watches(Sequencer sequencer, Audit audit, MemoryPlan memory) {
        this.sequencer = sequencer;
        this.audit = audit;
        this.memory = memory;
        this.limits = new WatchLimits(memory.watches());
    }

    /** Opens a watch, which wakes its owner when it can be read or is refused. The owner must close it in any case. */
    public Watcher open(Owner owner, Request.Watch request) {
        Watcher watcher = new Watcher(owner, request);
        watcher.noRoom = limits.take(owner.caller(), request.selection()).orElse(null);
        if (watcher.noRoom != null) {
            watcher.run();
            return watcher;
        }
        open.add(watcher);
        opening.add(watcher);
        if (!asking) {
            asking = true;
            owner.later(() -> query(owner::later));
        }
        return watcher;
    }

    private void query(Executor loop) {
        List<Watcher> batch = List.copyOf(opening);
        opening.clear();
        asking = !batch.isEmpty();
        if (!asking) {
            return;
        }
        sequencer
                .query(machine -> {
                    ChangeLog log = machine.keepChanges(ChangeLog.MAX_CHANGES, memory.changes());
                    batch.forEach(watcher -> watcher.cursor = log.open(watcher.selection, watcher.position, watcher));
                    return true;
                })
                .whenCompleteAsync(
                        (done, failure) -> {
                            for (Watcher watcher : batch) {
                                watcher.failed = failure != null;
                                watcher.run();
                            }
                            query(loop);
                        },
                        loop);
    }

    /** Gives each waiting watch an empty answer with a new position. Otherwise a quiet watch would be too old for its next connection. */
    public void reportProgress() {
        open.stream().filter(watcher -> watcher.owner.needsProgress()).forEach(watcher -> {
            watcher.progressDue = true;
            watcher.run();
        });
    }

    void rulesChanged() {
        open.forEach(Watcher::run);
    }

    /** Makes all watches {@linkplain Watcher#isInterrupted interrupted}, because the fronts are closing. */
    public void close() {
        closed = true;
        open.forEach(Watcher::run);
    }

    /** One watch. Running it wakes its owner. */
    public final class Watcher implements Runnable {
        private final Owner owner;
        private final long id;
        private final Selection selection;
        private long position;
        private long view;
        private @Nullable ChangeCursor cursor;
        private @Nullable String noRoom;
        private boolean asked = true;
        private boolean progressDue;
        private boolean failed;

        private Watcher(Owner owner, Request.Watch request) {
            this.owner = owner;
            this.id = request.watch();
            this.selection = request.selection();
            this.position = request.position();
            this.view = request.view();
        }

        @Override
        public void run() {
            if (asked && (cursor != null || noRoom != null || isInterrupted())) {
                owner.wake(this);
            }
        }

        /** Asks for another answer. Returns false if the request does not continue from the previous one. */
        public boolean continueWith(Request.Watch request) {
            asked = request.equals(new Request.Watch(id, selection, position, view));
            run();
            return asked;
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
         * Returns the answer to the latest request, once; empty while there is none. A refusal is the last answer.
         *
         * @param evenIfEmpty whether an answer without changes is wanted
         */
        public Optional<Response.OfWatch> read(boolean evenIfEmpty) {
            Optional<Response.OfWatch> answer =
                    asked && !isInterrupted() ? refusal().or(() -> changes(evenIfEmpty)) : Optional.empty();
            asked &= answer.isEmpty();
            return answer;
        }

        private Optional<Response.OfWatch> refusal() {
            Caller caller = owner.caller();
            if (selection.isPrefix() ? !caller.isValid() : !maySee(selection.name())) {
                String denial = need().denial(caller, selection.name());
                audit.refused(caller, denial);
                return refused(Reason.NOT_ALLOWED, denial);
            }
            return noRoom == null ? Optional.empty() : refused(Reason.TOO_MANY, noRoom);
        }

        private Optional<Response.OfWatch> changes(boolean evenIfEmpty) {
            if (cursor == null) {
                return Optional.empty();
            }
            Caller caller = owner.caller();
            long current = selection.isPrefix() && !caller.maySeeServer()
                    ? caller.identity().rolesDigest()
                    : 0;
            if (current != view) {
                cursor.reset();
                view = current;
            }
            ChangeBatch batch =
                    cursor.read(name -> !selection.isPrefix() || maySee(name)).orElse(null);
            if (batch == null) {
                return refused(Reason.TOO_LARGE, SnapshotSize.TOO_LARGE);
            }
            boolean progressed = progressDue && batch.position() != position;
            progressDue = false;
            if (batch.isEmpty() && !evenIfEmpty && !progressed) {
                return Optional.empty();
            }
            position = batch.position();
            return Optional.of(new Response.Changes(id, view, batch));
        }

        private Optional<Response.OfWatch> refused(Reason reason, String message) {
            return Optional.of(new Response.WatchRefused(id, reason, message));
        }

        private boolean maySee(String name) {
            return need().isMet(owner.caller(), name);
        }

        private Need need() {
            return selection.ofLocks() ? Need.SEE_LOCK : Need.READ_RECORD;
        }

        /** Ends this watch. Closing twice is harmless. */
        public void close() {
            asked = false;
            opening.remove(this);
            if (open.remove(this)) {
                limits.giveBack(owner.caller(), selection);
            }
            if (cursor != null) {
                cursor.reset();
            }
        }
    }
}
