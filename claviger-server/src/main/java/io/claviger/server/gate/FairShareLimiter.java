package io.claviger.server.gate;

import io.claviger.engine.AuxiliarySessionMarker;
import io.claviger.engine.ClientHoldingsView;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.RecordUsage;
import io.claviger.internal.text.JobAndPoolNames;
import io.claviger.server.access.Caller;
import io.claviger.server.access.FairShareReserve;
import io.claviger.server.sequencer.CommandMemoryEstimator;
import io.claviger.wire.RecordLimit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one identity from using up those limits of the engine that have no share for each address (A6). {@link IdentityQuota}
 * guards it.
 */
final class FairShareLimiter {
    /**
     * The records of jobs and pools need only the reserve divided by this number, so jobs still start when other writes
     * are refused. With less, a small server would report its records as full, and would not be ready.
     */
    private static final int JOB_RESERVE_DIVISOR = 3;

    /** The approximate memory of a session that keeps the reply to a write. */
    private static final long WRITE_BYTES = 800;

    /** With more free memory than this, the number of grants without a session would run out before their memory. */
    private static final long MAX_FREE_BYTES = 512L * EngineLimits.MAX_CLAIMS_PER_SESSION;

    /** The growth by accepted commands that still wait for the disk. */
    private RecordUsage pending = RecordUsage.NONE;

    private @Nullable IdentityUsageCalculator usage;

    /** Returns whether a command can be refused here. */
    static boolean appliesTo(Command command) {
        return switch (command) {
            case Command.Acquire acquire -> acquire.minimumNanos() != 0;
            case Command.PutRecord _, Command.OpenSession _, Command.HandOff _ -> true;
            case Command.Release _,
                    Command.Renew _,
                    Command.RenewSession _,
                    Command.Withdraw _,
                    Command.Adopt _,
                    Command.DeleteRecord _,
                    Command.EndSession _,
                    Command.AttachSession _,
                    Command.DetachSession _,
                    Command.Revoke _,
                    Command.LimitMemory _,
                    Command.RaiseCounters _,
                    Command.Tick _ -> false;
        };
    }

    /** Returns what a command adds at most. */
    static RecordUsage growth(Command command, ClientHoldingsView holdings) {
        if (command instanceof Command.PutRecord put) {
            long before = holdings.recordBytes(put.key());
            return new RecordUsage(before == 0 ? 1 : 0, Math.max(0, ClientHoldingsView.recordBytes(put) - before));
        }
        return appliesTo(command) ? new RecordUsage(0, CommandMemoryEstimator.of(command)) : RecordUsage.NONE;
    }

    void begin(RecordUsage growth) {
        pending = pending.plus(growth);
    }

    void end(RecordUsage growth) {
        pending = pending.minus(growth);
    }

    /** Returns the denial of a command as a message; null if the command leaves enough to the others. */
    @Nullable
    String denial(Caller caller, Command command, RecordUsage growth, ClientHoldingsView holdings) {
        if (growth.bytes() == 0 || !caller.hasRivals()) {
            return null;
        }
        RecordUsage more = pending.plus(growth);
        if (command instanceof Command.OpenSession open) {
            return checkSession(caller, open, more.bytes(), holdings);
        }
        long inSessions = holdings.bytes(holdings.addressOf(command.origin().session()));
        if (command instanceof Command.PutRecord put) {
            return checkWrite(caller, put.key(), growth, inSessions, holdings);
        }
        // The grants of a session can all outlast it at once. A hand-off moves only one.
        boolean fits = command instanceof Command.HandOff handOff
                ? mayOutlastSession(caller, holdings.nameOf(handOff.key()), more.bytes(), holdings)
                : mayOutlastSession(caller, ((Command.Acquire) command).name(), inSessions + more.bytes(), holdings);
        return fits
                ? null
                : message(
                        caller,
                        "memory for hand-offs and minimum hold times",
                        "Wait until some end, or raise the heap with -Xmx");
    }

    private @Nullable String checkWrite(
            Caller caller, String key, RecordUsage growth, long inSessions, ClientHoldingsView holdings) {
        RecordUsage room = holdings.freeRecords();
        if (growth.count() > room.count() || growth.bytes() > Math.min(room.bytes(), holdings.freeBytes())) {
            // The server is full for all identities, and the engine reports that itself.
            return null;
        }
        int divisor = JobAndPoolNames.ownerOfRecord(key).isPresent() ? JOB_RESERVE_DIVISOR : 1;
        RecordUsage more = pending.plus(growth);
        RecordUsage free = room.minus(more);
        long freeBytes = holdings.freeBytes() - holdings.bytesWithoutSession() - more.bytes();
        Predicate<RecordUsage> fitsCount = own -> FairShareReserve.isLeft(own.count() / divisor, free.count());
        Predicate<RecordUsage> fitsBytes = own -> FairShareReserve.isLeft(own.bytes() / divisor, free.bytes());
        Predicate<RecordUsage> fits = fitsCount
                .and(fitsBytes)
                .and(own -> FairShareReserve.isLeft((own.bytes() + inSessions) / divisor, freeBytes));
        if (fits.test(holdings.records().plus(more))) {
            return null;
        }
        RecordUsage used = usage(caller).records(key, holdings).plus(more);
        if (fits.test(used)) {
            return null;
        }
        if (fitsCount.and(fitsBytes).test(used)) {
            return message(
                    caller, "memory for records, locks and sessions", "Delete some, or raise the heap with -Xmx");
        }
        RecordLimit limit = fitsCount.test(used) ? RecordLimit.ofBytes(holdings) : RecordLimit.ofCount(holdings);
        return message(
                caller,
                "memory for records, whose limit is " + limit.amount(),
                limit.kind().remedy());
    }

    private static @Nullable String checkSession(
            Caller caller, Command.OpenSession open, long more, ClientHoldingsView holdings) {
        long writes = holdings.writes(open.address());
        long sessions = holdings.sessions(open.address());
        if (!AuxiliarySessionMarker.isWriteSession(open.session(), open.secret(), open.ttlNanos())) {
            return FairShareReserve.isLeft(sessions, holdings.freeSessions())
                    ? null
                    : message(caller, "sessions", "Close a client");
        }
        // Writes also leave a reserve in the identity's own share, for its locks.
        long freeBytes = (holdings.freeBytes() - holdings.bytes(open.address())) / 2 - more;
        return FairShareReserve.isLeft(writes * WRITE_BYTES, freeBytes)
                        && FairShareReserve.isLeft(sessions + writes, holdings.freeSessions())
                ? null
                : message(
                        caller,
                        "memory for writes with an Idempotency-Key, which it keeps for 60 s",
                        "Write less often, or raise the heap with -Xmx");
    }

    /**
     * The engine counts all grants without a session as one address, which may use as much as is free. An identity gets half of
     * that, so that there is room even if it also fills its share with other locks.
     */
    private boolean mayOutlastSession(Caller caller, @Nullable String name, long more, ClientHoldingsView holdings) {
        long all = holdings.bytesWithoutSession();
        long room = (Math.min(holdings.freeBytes(), MAX_FREE_BYTES) - all - 3 * more) / 2;
        return name == null || all <= room || usage(caller).bytesWithoutSession(name, holdings) <= room;
    }

    private IdentityUsageCalculator usage(Caller caller) {
        if (usage == null || !usage.isCurrent()) {
            usage = new IdentityUsageCalculator(caller);
        }
        return usage;
    }

    private static String message(Caller caller, String resource, String remedy) {
        return caller.name() + " has used up its share of the server's " + resource + ". " + remedy;
    }
}
