package io.claviger.backend;

import io.claviger.ClavigerException;
import io.claviger.DeadlockException;
import io.claviger.RejectedException;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.Event;
import io.claviger.engine.LimitShares;
import io.claviger.engine.Rejection;
import io.claviger.internal.failure.AccessDenialReason;
import io.claviger.internal.failure.Reasons;
import io.claviger.spi.AcquireRequest;
import io.claviger.wire.RecordLimit;
import java.util.Locale;

/** Translates the rejections of the engine into exceptions and messages. */
public final class EngineErrorTranslator {
    private EngineErrorTranslator() {}

    /** Returns the exception for a request that was rejected or that would wait forever. */
    public static ClavigerException of(AcquireRequest request, Event.Reply rejection) {
        if (rejection instanceof Event.Deadlock deadlock) {
            return new DeadlockException(
                    request.name(),
                    deadlock.cycle().stream()
                            .map(wait -> new DeadlockException.Wait(wait.actor(), wait.name()))
                            .toList());
        }
        Event.Rejected rejected = (Event.Rejected) rejection;
        if (!rejected.denial().isEmpty()) {
            return denied(rejected);
        }
        Rejection reason = rejected.reason();
        return Reasons.attach(new RejectedException(describe(request, reason)), reason);
    }

    /** Returns the exception for a rejection with a denial: the client's identity lacks a role, or is at a limit. */
    public static RejectedException denied(Event.Rejected rejection) {
        return Reasons.attach(
                new RejectedException(rejection.denial()),
                rejection.isAtLimit() ? AccessDenialReason.LIMIT : AccessDenialReason.ROLE);
    }

    /** Returns the exception for a query for which the client's identity lacks a role. */
    public static RejectedException notAllowed(String denial) {
        return Reasons.attach(new RejectedException(denial), AccessDenialReason.ROLE);
    }

    /** Returns a message for a rejection. */
    public static String describe(Event.Rejected rejection) {
        if (!rejection.denial().isEmpty()) {
            return rejection.denial();
        }
        return rejection.detail().isEmpty() ? describe(rejection.reason()) : rejection.detail();
    }

    private static String describe(AcquireRequest request, Rejection reason) {
        String name = "'" + request.name() + "'";
        return switch (reason) {
            case CAPACITY_MISMATCH -> name + describeOtherCapacity(request);
            case TOO_MANY_WAITERS ->
                name + " has " + EngineLimits.MAX_WAITERS_PER_NAME + " waiters, which is the limit; try again later";
            case TOO_MANY_CLAIMS, UNKNOWN_SESSION, NO_MEMORY, NO_STORAGE -> describe(reason);
            default -> name + " was refused: " + describe(reason);
        };
    }

    private static String describeOtherCapacity(AcquireRequest request) {
        if (LimitShares.limit(request.permits(), request.capacity()).isPresent()) {
            return " is in use as another kind of lock, not with a limit. Give the limit a name of its own";
        }
        return " is in use with another capacity than " + request.capacity()
                + "; all who use a name must agree on its capacity. For a number of holders that can change, let all"
                + " of them use a limit";
    }

    /** Returns a message for the reason of a rejection. */
    public static String describe(Rejection reason) {
        return switch (reason) {
            case TOO_MANY_CLAIMS ->
                "the client has " + EngineLimits.MAX_CLAIMS_PER_SESSION + " grants and waiters, which is the limit";
            case TOO_MANY_RECORDS ->
                "there are " + EngineLimits.MAX_RECORDS + " records, or they take " + EngineLimits.MAX_RECORD_BYTES
                        + " bytes or a quarter of the server's memory, which is the limit. " + RecordLimit.REMEDY;
            case TOO_MANY_SESSIONS -> "the server has as many sessions as it allows; try again later";
            case INVALID_RECORD_KEY ->
                "invalid record key: it has 1 to 1,024 characters, and in PostgreSQL at most 2,048 bytes of UTF-8";
            case UNKNOWN_SESSION -> "the client is closed";
            case NO_MEMORY ->
                "the server's memory, or this host's share of it, is full of locks, waiters, sessions and records; release"
                        + " or delete some, or give it more";
            case NO_STORAGE ->
                "the server can store nothing new now: its disk is full or too slow; free some space there";
            default -> reason.name().toLowerCase(Locale.ROOT).replace('_', ' ');
        };
    }
}
