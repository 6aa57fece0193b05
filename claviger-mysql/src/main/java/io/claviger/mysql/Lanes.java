package io.claviger.mysql;

import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.UserCallbacks;
import io.claviger.internal.failure.ConnectDetails;
import io.claviger.mysql.LaneMember.Kind;
import io.claviger.mysql.LaneMember.Step;
import io.claviger.spi.SendTime;
import io.claviger.spi.TimeSource;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The names that a client uses. All its work on one name forms a lane, in which one step follows the other. So its threads never
 * conflict with each other, and their calls, polls and heartbeats share statements. Thread-safe.
 */
final class Lanes {
    /** Each name costs a commit for each heartbeat. One connection can renew this many in time. */
    static final int MAX_NAMES = 1_000;

    /** The number of free rows that a client remembers. */
    private static final int MAX_FREE_ROWS = 256;

    /**
     * A row without waiters, after a step. Its time is that of the last read.
     *
     * @param isChecked whether that read has passed {@link RowAccess#requireNoRestore}, so that a grant may rely on it
     */
    private record KnownRow(Row row, SendTime read, boolean isChecked) {}

    /** The check that precedes a grant; see {@link RowAccess#requireNoRestore}. */
    private interface RestoreCheck {
        void run() throws SQLException;
    }

    private final StatementRunner runner;
    private final TimeSource time;
    private final Duration sessionTtl;
    private final Witness witness;

    /** Guarded by this, like the fields below and the members and the schedule of each lane. */
    private final Map<String, Lane> lanes = new HashMap<>();

    /** The rows of the lanes that have ended last, the oldest first. */
    private final Map<String, KnownRow> freeRows = new LinkedHashMap<>();

    private boolean isClosed;

    Lanes(StatementRunner runner, TimeSource time, Duration sessionTtl) {
        this.runner = runner;
        this.time = time;
        this.sessionTtl = sessionTtl;
        this.witness = new Witness(time);
    }

    /**
     * Adds a member, and starts a step for it. A grant needs none, because it is added at the end of one.
     *
     * @throws RejectedException for a request or a grant if the client is closed, and for a request beyond {@link #MAX_NAMES}
     */
    void add(String name, LaneMember member) {
        Lane lane;
        synchronized (this) {
            if (isClosed && (member.kind() == Kind.REQUEST || member.kind() == Kind.GRANT)) {
                throw StatementRunner.closedException();
            }
            if (member.kind() == Kind.REQUEST && lanes.size() >= MAX_NAMES && !lanes.containsKey(name)) {
                throw new RejectedException("this client holds or waits for " + MAX_NAMES + " names, which is the limit"
                        + " on MySQL and MariaDB. Release some, or use a Claviger server");
            }
            lane = lanes.computeIfAbsent(name, Lane::new);
            lane.members.add(member);
        }
        if (member.kind() != Kind.GRANT) {
            lane.wake();
        }
    }

    /** Starts a step for a name, if it has members. */
    void wake(String name) {
        Lane lane;
        synchronized (this) {
            lane = lanes.get(name);
        }
        if (lane != null) {
            lane.wake();
        }
    }

    /** Returns the row of a name as this client has last seen it. Only a write shows whether it is still the same. */
    synchronized Optional<Row> knownRow(String name) {
        return Optional.ofNullable(lanes.get(name)).map(lane -> lane.known).map(KnownRow::row);
    }

    /** Ends all requests and grants. Their releases follow in the background. */
    void close() {
        List<LaneMember> members;
        List<Lane> all;
        synchronized (this) {
            isClosed = true;
            all = List.copyOf(lanes.values());
            members = all.stream().flatMap(lane -> lane.live().stream()).toList();
        }
        members.forEach(LaneMember::clientClosed);
        all.forEach(Lane::wake);
    }

    /** Returns whether steps wait for a connection that is busy with others. */
    boolean hasBacklog() {
        return runner.hasBacklog();
    }

    synchronized boolean isClosed() {
        return isClosed;
    }

    synchronized boolean isEmpty() {
        return lanes.isEmpty();
    }

    private final class Lane implements ShareableWork<List<Runnable>> {
        final List<LaneMember> members = new ArrayList<>();
        private final String name;
        private final byte[] id;
        private boolean isRunning;

        /** Whether the running step may have missed a change of the members. */
        private boolean isWoken;

        private TimeSource.@Nullable Timer timer;

        /** While a step runs, only it writes this field, and uses the next five. */
        private volatile @Nullable KnownRow known;

        /** The last state of the row that this lane has read or written. */
        private @Nullable Row newest;

        /** The row as this lane has last written it, if that has left it free. */
        private Witness.@Nullable Freed freed;

        /** Whether a write may still be on its way. The next step writes in any case, so that the late one fails. */
        private boolean hasUnconfirmedWrite;

        /** Whether the last step has found waiters, or has failed. Such a name could make a shared write fail. */
        private boolean isTroubled;

        /** The pause, if the last step has left out some members for it. */
        private @Nullable UnavailableException pause;

        Lane(String name) {
            this.name = name;
            this.id = LockRow.id(name);
            this.known = freeRows.remove(name);
            witness.forget(id);
        }

        /** Returns the members that are not done, in their order within a step. */
        List<LaneMember> live() {
            synchronized (Lanes.this) {
                members.removeIf(LaneMember::isDone);
                members.sort(Comparator.comparing(LaneMember::kind));
                return List.copyOf(members);
            }
        }

        void wake() {
            boolean isUrgent;
            synchronized (Lanes.this) {
                isWoken = isRunning;
                if (isRunning) {
                    return;
                }
                if (timer != null) {
                    timer.cancel();
                }
                List<LaneMember> live = live();
                if (live.isEmpty()) {
                    end();
                    return;
                }
                isRunning = true;
                isUrgent = live.get(0).kind() != Kind.REQUEST;
            }
            runner.tryOnce(isUrgent, this).whenComplete(this::finish);
        }

        private void end() {
            KnownRow last = known;
            if (lanes.remove(name, this) && last != null && last.row().state() == null) {
                freeRows.put(name, last);
                Optional.ofNullable(freed).ifPresent(witness::freed);
                if (freeRows.size() > MAX_FREE_ROWS) {
                    freeRows.remove(freeRows.keySet().iterator().next());
                }
            }
        }

        /** A heartbeat must not depend on the rows of other names, so a lane with a grant runs alone. */
        @Override
        public List<byte[]> sharedIds() {
            boolean hasGrant = live().stream().anyMatch(member -> member.kind() == Kind.GRANT);
            return hasGrant || isTroubled ? List.of() : List.of(id);
        }

        @Override
        public Decision<List<Runnable>> beforeSharedRead() {
            List<LaneMember> live = beginStep();
            known = null;
            SendTime sent = SendTime.now(time);
            return rows -> {
                Row read = rows.readToWrite(id, sessionTtl);
                return step(rows, read, live, sent, () -> rows.requireNoRestore(read, sessionTtl));
            };
        }

        private List<LaneMember> beginStep() {
            synchronized (Lanes.this) {
                isWoken = false;
                pause = null;
                return live();
            }
        }

        @Override
        public List<Runnable> run(RowTable table) throws SQLException {
            List<LaneMember> live = beginStep();
            KnownRow previous = known;
            known = null;
            if (previous != null
                    && live.stream()
                            .allMatch(
                                    member -> member.acceptsRead(previous.read().elapsedNanos(time)))) {
                Step guess = new Step(new LockRow(previous.row()), previous.read(), /* isHeartbeat= */ false);
                List<Runnable> results = advance(live, guess);
                // Only a write shows that the row is still the same.
                if (guess.row().isChanged()
                        && (previous.isChecked() || !guess.row().hasGranted())) {
                    write(table, guess, live, previous.isChecked());
                    return results;
                }
            }
            return readAndWrite(table, live);
        }

        private List<Runnable> readAndWrite(RowTable table, List<LaneMember> live) throws SQLException {
            SendTime sent = SendTime.now(time);
            // A waiter's grant is mostly made by the release before it, and not by its own poll.
            boolean mayGrant = live.stream()
                    .anyMatch(
                            member -> member.kind() == Kind.RELEASE || (member.kind() == Kind.REQUEST && !isTroubled));
            Optional<Row> witnessed = mayGrant ? witness.read(table, id) : Optional.empty();
            if (witnessed.isPresent()) {
                return step(table, witnessed.get(), live, sent, () -> {});
            }
            Optional<Witness.Freed> candidate = witness.candidate();
            Row read = table.readForStep(id, mayGrant);
            try {
                table.requireNoPause(read.control(), sessionTtl);
            } catch (UnavailableException paused) {
                return stepInPause(table, LockRow.withoutWaiters(read), live, sent, paused);
            }
            return step(table, read, live, sent, () -> {
                table.requireNoRestore(read, sessionTtl);
                candidate.ifPresent(freed -> witness.checked(freed, read.control()));
            });
        }

        /** Renews and releases during the pause, so that {@code ALTER TABLE}, which looks like a restore, costs no lock. */
        private List<Runnable> stepInPause(
                RowTable table, LockRow row, List<LaneMember> live, SendTime sent, UnavailableException paused)
                throws SQLException {
            List<LaneMember> going =
                    live.stream().filter(member -> member.goesOnInPause(row)).toList();
            Step step = new Step(row, sent, going.stream().anyMatch(member -> member.heartbeatInNanos() <= 0));
            List<Runnable> results = new ArrayList<>(advance(going, step));
            if (going.isEmpty() || row.hasGranted()) {
                throw paused;
            }
            write(table, step, going, /* isChecked= */ false);
            known = null;
            freed = null;
            live.stream()
                    .filter(member -> !going.contains(member))
                    .forEach(member -> results.add(() -> member.failed(paused)));
            pause = going.size() < live.size() ? paused : null;
            return results;
        }

        /** Does the rest of a step. {@code sent} must precede the read, because leases count from it (SPEC S7). */
        private List<Runnable> step(RowAccess table, Row read, List<LaneMember> live, SendTime sent, RestoreCheck check)
                throws SQLException {
            if (newest != null && read.isBehind(newest)) {
                witness.rest();
                table.requestPause();
                newest = null;
                throw new MySqlErrorClassifier.ConflictException(); // The repetition meets the pause.
            }
            newest = read;
            boolean isHeartbeat = live.stream().anyMatch(member -> member.heartbeatInNanos() <= 0);
            Step step = new Step(new LockRow(read), sent, isHeartbeat);
            List<Runnable> results = advance(live, step);
            boolean needsCheck = step.row().hasGranted();
            if (needsCheck) {
                check.run();
            }
            write(table, step, live, needsCheck);
            return results;
        }

        private List<Runnable> advance(List<LaneMember> live, Step step) {
            return live.stream().map(member -> member.advance(step)).toList();
        }

        private void write(RowAccess table, Step step, List<LaneMember> live, boolean isChecked) throws SQLException {
            LockRow row = step.row();
            boolean hasWaiters = row.machine().waiterCount() > 0;
            row.setChanged(row.isChanged() || hasUnconfirmedWrite);
            isTroubled = hasWaiters;
            SendTime sent = SendTime.now(time);
            Row written = row.write(table, failed -> writeFailed(failed, row.read(), live));
            freed = row.isChanged() && written.state() == null ? new Witness.Freed(written, sent) : null;
            newest = written;
            known = hasWaiters ? null : new KnownRow(written, step.sent(), isChecked);
            hasUnconfirmedWrite = false;
        }

        private void writeFailed(SQLException failed, Row read, List<LaneMember> live) {
            known = null;
            freed = null;
            newest = read;
            if (!MySqlErrorClassifier.isConflict(failed)) {
                hasUnconfirmedWrite = true;
                live.forEach(LaneMember::writeUnconfirmed);
            }
        }

        private void finish(@Nullable List<Runnable> results, @Nullable Throwable failure) {
            if (results != null) {
                results.forEach(UserCallbacks::runHere);
            } else if (failure != null) {
                isTroubled = true;
                live().forEach(member -> UserCallbacks.runHere(() -> member.failed(failure)));
            }
            synchronized (Lanes.this) {
                isRunning = false;
                List<LaneMember> live = live();
                Throwable obstacle = failure == null ? pause : failure;
                long next = obstacle != null ? retryNanos(obstacle) : isWoken ? 0 : nextStepNanos(live);
                if (next > 0 && !live.isEmpty()) {
                    timer = time.schedule(this::wake, next);
                    return;
                }
            }
            wake();
        }

        /** The hosts that have started one job must ask together after a pause, or a short job would run on one after the other. */
        private long retryNanos(Throwable failure) {
            long pauseNanos = ConnectDetails.of(failure).pauseLeft().toNanos();
            return pauseNanos == 0 ? Outage.RETRY_NANOS : Math.min(pauseNanos, Outage.RETRY_NANOS);
        }

        private long nextStepNanos(List<LaneMember> live) {
            return live.stream()
                    .mapToLong(member -> Math.min(member.heartbeatInNanos(), member.nextStepNanos()))
                    .min()
                    .orElse(0);
        }
    }
}
