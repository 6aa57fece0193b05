package io.claviger.cli.process;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The first process of a {@link LockedCommand}: a child of the {@link Supervisor}, or else of this JVM. */
interface CommandProcess {
    /** Returns the process and its descendants. */
    ProcessTree tree();

    boolean isAlive();

    /** Makes sure that the process gets a signal that this tool got, and gets it once. */
    void forwardSignal(Signals.Kind kind, long arrivedNanos);

    /** See {@link LockedCommand#askedToStop}. */
    Map<ProcessHandle, Signals.Kind> askedToStop();

    /** Returns whether this tool got a signal that ends a process by default, or has itself been killed in part. */
    boolean wasSignalled();

    /** Returns whether the caller ignores HUP, and so the command did at its start. */
    boolean inheritsIgnoredHup();

    /** Returns the ids of the processes that had outlived their parents when the command ended; empty if unknown. */
    default Optional<List<Long>> orphans() {
        return Optional.empty();
    }

    /** See {@link LockedCommand#killAfter}. */
    default void killAfter(Supplier<Optional<Duration>> timeLeft) {}

    /** Returns whether a time of {@link #killAfter} has passed. */
    default boolean hasExpired() {
        return false;
    }

    /** See {@link LockedCommand#finish}. */
    void finish();
}
