package io.claviger.election;

import io.claviger.Holder;
import io.claviger.RejectedException;
import io.claviger.internal.Denial;
import io.claviger.internal.Reasons;
import io.claviger.spi.Callbacks;
import io.claviger.spi.LockBackend;
import io.claviger.spi.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An observation of an election, which calls a listener at each change of the leader until it is closed; see
 * {@link LeaderElection#observe}. Thread-safe.
 *
 * <p>It repeats three steps: ask for the holders, report a change, wait. Each step starts after the previous one has
 * ended. There is therefore at most one query or one call of the listener at a time, and a slow listener causes no
 * backlog.
 */
public final class LeaderObservation implements AutoCloseable {
    private final LockBackend backend;
    private final String name;
    private final long everyNanos;
    private final Consumer<Optional<Leader>> listener;

    /**
     * Whether the listener was called before, and the last leader that it got. Each step sees the writes of the
     * previous one, because both enter this object's monitor.
     */
    private boolean began;

    private Optional<Leader> told = Optional.empty();

    /** Guarded by this, like the field below. */
    private boolean closed;

    private TimeSource.@Nullable Timer timer;

    LeaderObservation(LockBackend backend, String name, Duration every, Consumer<Optional<Leader>> listener) {
        this.backend = backend;
        this.name = name;
        this.everyNanos = every.toNanos();
        this.listener = listener;
    }

    /**
     * Ends the observation. The listener does not get leaders that are found after this call. This method does not wait
     * for a call of the listener that is in progress.
     */
    @Override
    public synchronized void close() {
        closed = true;
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    @Override
    public String toString() {
        return "LeaderObservation[" + name + "]";
    }

    /** Asks for the holders now, and then again and again until this is closed. */
    void ask() {
        if (isClosed()) {
            return;
        }
        CompletableFuture<List<Holder>> asked;
        try {
            asked = backend.holders(name);
        } catch (RuntimeException failed) {
            asked = CompletableFuture.failedFuture(failed);
        }
        asked.whenComplete((holders, failure) -> {
            if (failure == null) {
                found(LeaderElection.leader(holders));
            } else if (isForGood(failure)) {
                close();
                reportMissingRole(failure);
            } else {
                waitForNext();
            }
        });
    }

    /** Otherwise the listener would wait for a leader for ever, and nobody would know why. */
    private void reportMissingRole(Throwable failure) {
        if (Callbacks.cause(failure) instanceof RejectedException refusal && Reasons.has(refusal, Denial.ROLE)) {
            Callbacks.run(backend.executor(), () -> {
                throw refusal;
            });
        }
    }

    private void found(Optional<Leader> leader) {
        if (began && leader.equals(told)) {
            waitForNext();
            return;
        }
        began = true;
        told = leader;
        Callbacks.run(backend.executor(), () -> {
            try {
                if (!isClosed()) {
                    listener.accept(leader);
                }
            } finally {
                waitForNext();
            }
        });
    }

    private synchronized void waitForNext() {
        if (!closed) {
            timer = backend.time().schedule(this::ask, everyNanos);
        }
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /** Returns whether every later query would fail too, because the client is closed or the server refuses it. */
    private static boolean isForGood(Throwable failure) {
        Throwable cause = Callbacks.cause(failure);
        return cause instanceof RejectedException;
    }
}
