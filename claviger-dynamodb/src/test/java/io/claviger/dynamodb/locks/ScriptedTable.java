package io.claviger.dynamodb.locks;

import io.claviger.dynamodb.items.MemoryItems;
import io.claviger.dynamodb.items.Outcome;
import io.claviger.dynamodb.items.Table;
import io.claviger.dynamodb.items.Write;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/** A table in memory that answers before the call returns. It records its requests, and simulates the failures that a test sets. */
public final class ScriptedTable implements Table {
    /** The fate of a write. */
    public enum Accident {
        NONE,
        /** The write takes effect, its answer is lost, and the SDK sends it again. */
        REPEATED,
        /** The write takes effect, but there is no answer. */
        DONE_UNANSWERED,
        /** The write has no effect, and there is no answer. */
        LOST,
        THROTTLED,
        DENIED,
        /** The write takes effect, and the answer waits for {@link #arrive}. */
        HELD_UP
    }

    final List<Write> writes = new ArrayList<>();
    final List<String> reads = new ArrayList<>();
    private final Queue<Accident> accidents = new ArrayDeque<>();
    private final Queue<Runnable> heldUp = new ArrayDeque<>();
    private final MemoryItems items;
    private boolean silent;
    private Runnable afterRead = () -> {};

    ScriptedTable(MemoryItems items) {
        this.items = items;
    }

    /** Sets the fates of the next writes. */
    public synchronized void expect(Accident... next) {
        accidents.addAll(List.of(next));
    }

    /** Lets other clients act between a read and its answer. The first of the recorded reads has the number 1. */
    synchronized void afterRead(int number, Runnable others) {
        afterRead = () -> {
            if (reads.size() == number) {
                others.run();
            }
        };
    }

    /** Switches the connection off or on. While it is off, no request arrives. */
    synchronized void silent(boolean silence) {
        silent = silence;
    }

    /** Forgets the recorded requests. */
    synchronized void reset() {
        writes.clear();
        reads.clear();
    }

    synchronized int requests() {
        return writes.size() + reads.size();
    }

    /** Delivers the answers that were held up. */
    void arrive() {
        for (Runnable next = heldUp.poll(); next != null; next = heldUp.poll()) {
            next.run();
        }
    }

    @Override
    public synchronized CompletableFuture<Outcome> write(Write write, long timeoutNanos) {
        writes.add(write);
        if (silent) {
            return failed(Outcome.Kind.PERHAPS_DONE);
        }
        Accident accident = Optional.ofNullable(accidents.poll()).orElse(Accident.NONE);
        return switch (accident) {
            case NONE -> answered(items.write(write, false));
            case REPEATED -> {
                items.write(write, false);
                yield answered(items.write(write, true));
            }
            case DONE_UNANSWERED -> {
                items.write(write, false);
                yield failed(Outcome.Kind.PERHAPS_DONE);
            }
            case LOST -> failed(Outcome.Kind.PERHAPS_DONE);
            case THROTTLED -> failed(Outcome.Kind.NOT_DONE);
            case DENIED -> failed(Outcome.Kind.HOPELESS);
            case HELD_UP -> {
                Outcome outcome = items.write(write, false);
                CompletableFuture<Outcome> later = new CompletableFuture<>();
                heldUp.add(() -> later.complete(outcome));
                yield later;
            }
        };
    }

    @Override
    public synchronized CompletableFuture<Outcome> read(String key, long timeoutNanos) {
        reads.add(key);
        if (silent) {
            return failed(Outcome.Kind.PERHAPS_DONE);
        }
        Outcome found = new Outcome.Done(items.read(key), items.dateMillis());
        afterRead.run();
        return answered(found);
    }

    private static CompletableFuture<Outcome> answered(Outcome outcome) {
        return CompletableFuture.completedFuture(outcome);
    }

    private static CompletableFuture<Outcome> failed(Outcome.Kind kind) {
        return answered(new Outcome.Failed(kind, "an accident"));
    }

    @Override
    public void close() {}
}
