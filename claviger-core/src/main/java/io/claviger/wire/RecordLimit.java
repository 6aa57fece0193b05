package io.claviger.wire;

import io.claviger.engine.ClientHoldingsView;
import io.claviger.engine.Command;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.RecordUsage;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A limit of records, and how much of it is used. It has the threshold of the warning, and the texts of warnings and
 * refusals. Protocols carry only these texts.
 *
 * @param identity the name of the identity whose limit this is; empty for a limit of the server
 * @param used a number of records for {@link Kind#COUNT}, and otherwise bytes
 */
public record RecordLimit(Kind kind, String identity, long used, long limit) {
    /** From this part of a limit, the server warns. */
    public static final int WARNING_PERCENT = 80;

    /** The log warns again only after the use was below this part. */
    public static final int RECOVERED_PERCENT = 70;

    /** The remedy for every limit of records. */
    public static final String REMEDY = "Delete records: `claviger once forget --prefix P --older-than 90d` removes old"
            + " runs of jobs with your own keys, and `--keep 90d` lets new ones expire";

    private static final int MIB = 1 << 20;

    /** The cause of a limit. */
    public enum Kind {
        /** {@link EngineLimits#MAX_RECORDS}. */
        COUNT,
        /** {@link EngineLimits#MAX_RECORD_BYTES}. */
        BYTES,
        /** The part of a small heap, which replaces {@link #BYTES}. */
        HEAP,
        /** The access file. */
        IDENTITY;

        /** Returns what to do about this limit. It names the heap only if that is the limit. */
        public String remedy() {
            return switch (this) {
                case COUNT, BYTES -> REMEDY;
                case HEAP -> REMEDY + ". Or raise the heap with -Xmx";
                // The log shows only the beginning of a refusal.
                case IDENTITY -> "Raise the limit in the access file, or make room. " + REMEDY;
            };
        }

        /** Returns the name for programs, such as {@code heap}. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns an engine's limit of the number of records. */
    public static RecordLimit ofCount(ClientHoldingsView holdings) {
        return new RecordLimit(Kind.COUNT, "", holdings.records().count(), EngineLimits.MAX_RECORDS);
    }

    /** Returns an engine's limit of the memory of records. */
    public static RecordLimit ofBytes(ClientHoldingsView holdings) {
        RecordUsage used = holdings.records();
        long limit = used.plus(holdings.freeRecords()).bytes();
        return new RecordLimit(limit < EngineLimits.MAX_RECORD_BYTES ? Kind.HEAP : Kind.BYTES, "", used.bytes(), limit);
    }

    /** Returns both limits of an engine. */
    public static List<RecordLimit> of(ClientHoldingsView holdings) {
        return List.of(ofCount(holdings), ofBytes(holdings));
    }

    /** Returns the limit of an engine that a write would exceed; empty if there is none. */
    public static Optional<RecordLimit> exceededBy(Command.PutRecord put, ClientHoldingsView holdings) {
        long replaced = holdings.recordBytes(put.key());
        RecordUsage free = holdings.freeRecords();
        if (replaced == 0 && free.count() <= 0) {
            return Optional.of(ofCount(holdings));
        }
        return ClientHoldingsView.recordBytes(put) - replaced > free.bytes()
                ? Optional.of(ofBytes(holdings))
                : Optional.empty();
    }

    /** Returns the used part, rounded down. It exceeds 100 after a limit was lowered. */
    public long percent() {
        return limit == 0 ? 100 : used * 100 / limit;
    }

    /** Returns whether the server warns of this limit. */
    public boolean isNear() {
        return percent() >= WARNING_PERCENT;
    }

    /** Returns whether the use is so far below the warning that a new one would be news. */
    public boolean hasRecovered() {
        return percent() < RECOVERED_PERCENT;
    }

    /** Returns the limit with its unit, such as {@code 256 MiB}. */
    public String amount() {
        String size = limit >= 10 * MIB || limit % MIB == 0
                ? String.format(Locale.ROOT, "%,d MiB", limit / MIB)
                : String.format(Locale.ROOT, "%,d bytes", limit);
        return switch (kind) {
            case COUNT -> String.format(Locale.ROOT, "%,d records", limit);
            case BYTES -> size;
            case HEAP -> size + " (a quarter of the server's heap)";
            case IDENTITY -> size + " (record-bytes)";
        };
    }

    /** Returns a sentence about the used part. */
    public String usage() {
        return "The records" + (identity.isEmpty() ? "" : " of " + identity) + " use " + percent()
                + " % of their limit of " + amount();
    }

    /** Returns the used part, the effect of the limit, and the remedy. */
    public String warning() {
        return usage() + ". At the limit, new records and runs of jobs are refused. " + kind.remedy() + ".";
    }

    /** Returns why a write was refused, without the remedy. */
    public String reached() {
        return "the records have reached their limit of " + amount();
    }
}
