package io.claviger.server.admin;

import io.claviger.engine.LockMachine;
import io.claviger.server.history.LockEventHistory;
import io.claviger.server.limits.MemoryPlan;
import io.claviger.server.net.Front;
import io.claviger.wire.RecordLimit;
import io.claviger.wire.ResourceShortage;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Information about a server that its engine does not have.
 *
 * @param version the version of Claviger
 * @param durability {@code durable} if the state survives a crash, {@code volatile} if it does not
 * @param startedNanos when the server started, on the clock of {@link System#nanoTime()}
 * @param fronts the open fronts; more may be added while the server starts
 * @param history what happened to the locks
 * @param cluster handles requests about the cluster
 * @param diskFull returns whether the disk is full
 * @param shareFull returns whether an identity has recently exceeded its share
 * @param recordLimits returns the limits of records, the fullest first
 * @param memory the division of the heap
 * @param warnings the weaknesses of the settings, each with its remedy
 */
public record ServerStatus(
        String version,
        String durability,
        long startedNanos,
        List<Front> fronts,
        LockEventHistory history,
        ClusterControl cluster,
        BooleanSupplier diskFull,
        BooleanSupplier shareFull,
        Function<LockMachine, List<RecordLimit>> recordLimits,
        MemoryPlan memory,
        List<String> warnings) {
    /** Describes a server without a disk. */
    public ServerStatus(
            String version,
            String durability,
            long startedNanos,
            List<Front> fronts,
            LockEventHistory history,
            ClusterControl cluster) {
        this(
                version,
                durability,
                startedNanos,
                fronts,
                history,
                cluster,
                () -> false,
                () -> false,
                machine -> RecordLimit.of(machine.holdings()),
                MemoryPlan.OF_PROCESS,
                List.of());
    }

    /** Returns the limits of records of which the server warns. Must be called on the engine's thread. */
    public List<RecordLimit> nearLimits(LockMachine machine) {
        return recordLimits.apply(machine).stream().filter(RecordLimit::isNear).toList();
    }

    /** Returns the resources that are full. Must be called on the engine's thread. */
    public List<ResourceShortage> shortages(LockMachine machine) {
        return Stream.of(ResourceShortage.values())
                .filter(resource -> switch (resource) {
                    case DISK -> diskFull.getAsBoolean();
                    case MEMORY -> machine.isMemoryFull();
                    case RECORDS -> machine.areRecordsFull();
                    case SHARE -> !machine.isMemoryFull() && (machine.isShareFull() || shareFull.getAsBoolean());
                })
                .toList();
    }
}
