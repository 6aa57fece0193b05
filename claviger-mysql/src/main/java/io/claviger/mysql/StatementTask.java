package io.claviger.mysql;

import io.claviger.ClavigerException;
import io.claviger.UnavailableException;
import io.claviger.spi.SystemTimeSource;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/**
 * Work in a {@link StatementRunner}, with the future for its result. It goes back into the queue after a conflict. Used by one
 * thread at a time.
 */
final class StatementTask<T> {
    /** A try that has begun before a shared read. */
    interface SharedTry {
        /** Runs the work on the rows of that read. Returns the action that passes on its outcome if its changes succeed. */
        Runnable decide(DeferredRows rows, MySqlConnection connection);
    }

    /**
     * What a task needs of its runner.
     *
     * @param enqueue adds a task to the queue
     * @param onEnd called after a task has passed on its result
     */
    record Context(MySqlSettings settings, Outage outage, Consumer<StatementTask<?>> enqueue, Runnable onEnd) {}

    private static final long MILLISECOND = 1_000_000;

    /** After this many conflicts in a row, a task fails. */
    private static final int MAX_CONFLICTS = 20;

    /** After this many conflicts, a task runs alone, because its own row may be their cause. */
    private static final int MAX_SHARED_CONFLICTS = 2;

    /** The longest delay after a conflict. That of urgent tasks is shorter, so that holders win against a crowd of waiters. */
    private static final long MAX_BACKOFF_NANOS = 250 * MILLISECOND;

    private static final long MAX_URGENT_BACKOFF_NANOS = 8 * MILLISECOND;

    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final Context context;
    private final StatementRunner.Work<T> work;
    private final boolean isUrgent;
    private List<byte[]> sharedIds;
    private int conflicts;

    StatementTask(Context context, StatementRunner.Work<T> work, boolean isUrgent) {
        this.context = context;
        this.work = work;
        this.isUrgent = isUrgent;
        this.sharedIds = context.settings().sharing() != Sharing.OFF && work instanceof ShareableWork<T> shareable
                ? shareable.sharedIds()
                : List.of();
    }

    CompletableFuture<T> result() {
        return result;
    }

    boolean isUrgent() {
        return isUrgent;
    }

    /** Returns the ids of the rows that this task uses; empty if it runs alone. */
    List<byte[]> sharedIds() {
        return sharedIds;
    }

    /** Runs the work alone, and returns the action that passes on its outcome. */
    Runnable run(RowTable table) {
        try {
            T value = work.run(table);
            context.outage().ended();
            return () -> succeed(value);
        } catch (SQLException | RuntimeException | Error failed) {
            return afterWork(failed, table.connection());
        }
    }

    /** Begins a try of a task that has {@link #sharedIds}. */
    SharedTry beforeSharedRead() {
        ShareableWork.Decision<T> decision = ((ShareableWork<T>) work).beforeSharedRead();
        return (rows, connection) -> {
            try {
                T value = decision.decide(rows);
                return () -> {
                    // The read alone must not end an outage in which the writes still fail.
                    context.outage().ended();
                    succeed(value);
                };
            } catch (SQLException | RuntimeException | Error failed) {
                rows.dropUnsent();
                return afterWork(failed, connection);
            }
        };
    }

    /** Records an exception of the work, and returns the action that passes it on. */
    private Runnable afterWork(Throwable failed, MySqlConnection connection) {
        if (failed instanceof SQLException sql) {
            if (!MySqlErrorClassifier.isConflict(sql)) {
                context.outage().failedOn(connection, sql);
            }
            return afterStatement(sql);
        }
        if (!(failed instanceof ClavigerException)) {
            // A pool may have taken the connection back, and its wrapper throws.
            connection.inspect();
        }
        // The database has responded, for example with the pause.
        context.outage().ended();
        return () -> fail(failed);
    }

    /** Returns the action that follows a failed statement: a retry after a conflict, and otherwise the end of the task. */
    Runnable afterStatement(SQLException failed) {
        return MySqlErrorClassifier.isConflict(failed)
                ? this::retry
                : () -> fail(MySqlErrorClassifier.ofCall(context.settings().source(), failed));
    }

    /** Returns a new task for the same work, after a failure. It runs alone, because this work may have been the cause. */
    StatementTask<T> successor() {
        StatementTask<T> next = new StatementTask<>(context, work, isUrgent);
        next.sharedIds = List.of();
        return next;
    }

    void repeatAlone() {
        sharedIds = List.of();
        context.enqueue().accept(this);
    }

    private void retry() {
        if (++conflicts >= MAX_SHARED_CONFLICTS) {
            sharedIds = List.of();
        }
        if (conflicts >= MAX_CONFLICTS) {
            fail(new UnavailableException(context.settings().source() + ": other clients change the same row of the"
                    + " table claviger faster than this one can. For a name that is this busy, use a Claviger server"));
        } else if (conflicts == 1) {
            context.enqueue().accept(this);
        } else {
            long max = Math.min(MILLISECOND << conflicts, isUrgent ? MAX_URGENT_BACKOFF_NANOS : MAX_BACKOFF_NANOS);
            var unused = SystemTimeSource.INSTANCE.schedule(
                    () -> context.enqueue().accept(this),
                    ThreadLocalRandom.current().nextLong(max));
        }
    }

    private void succeed(T value) {
        result.complete(value);
        context.onEnd().run();
    }

    void fail(Throwable failure) {
        result.completeExceptionally(failure);
        context.onEnd().run();
    }
}
