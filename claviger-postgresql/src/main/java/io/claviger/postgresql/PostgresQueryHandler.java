package io.claviger.postgresql;

import io.claviger.engine.Bytes;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.engine.RecordView;
import io.claviger.wire.Request;
import io.claviger.wire.Response;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Handles a session's queries for holders and records. */
final class PostgresQueryHandler {
    /** A heartbeat waits for the response to shared reads, even on a slow link. A larger record is read alone. */
    private static final int MAX_SHARED_BYTES = 16 * 1024;

    private PostgresQueryHandler() {}

    /** The names or keys from the first to the last, in the order of their UTF-8 bytes. */
    static final class KeyRange {
        final byte[] first;
        final byte[] last;

        private KeyRange(byte[] first, byte[] last) {
            this.first = first;
            this.last = last;
        }

        static KeyRange of(String only) {
            return new KeyRange(utf8(only), utf8(only));
        }

        /** Returns those with a prefix that follow a name. No UTF-8 text contains the byte FF. */
        static KeyRange ofPage(String prefix, String after) {
            byte[] start = utf8(prefix);
            byte[] behind = utf8(after + "\0");
            byte[] last = Arrays.copyOf(start, start.length + 1);
            last[start.length] = (byte) 0xff;
            return new KeyRange(after.isEmpty() || Arrays.compareUnsigned(start, behind) > 0 ? start : behind, last);
        }
    }

    static Response handle(DatabaseConnection database, Request query) throws SQLException {
        return switch (query) {
            case Request.FindHolders find ->
                new Response.Holders(
                        find.sequence(), database.query("holders", PostgresQueryHandler::claims, utf8(find.name())));
            case Request.ReadRecord read -> records(database, read.sequence(), KeyRange.of(read.key()), 1);
            case Request.ListRecords list ->
                records(database, list.sequence(), KeyRange.ofPage(list.prefix(), list.after()), list.limit());
            case Request.Opening _,
                    Request.Apply _,
                    Request.Verify _,
                    Request.ReportExit _,
                    Request.OfWatch _,
                    Request.AdminQuery _ ->
                throw new IllegalArgumentException(
                        "not a query of a session: " + query.getClass().getSimpleName());
        };
    }

    private static Response records(DatabaseConnection database, long sequence, KeyRange range, int limit)
            throws SQLException {
        return database.query("records", rows -> records(sequence, rows), range.first, range.last, limit);
    }

    /** Reads several records in one round trip. The first read gets a response, and the others if their values fit. */
    static Map<Request.ReadRecord, Response> readTogether(DatabaseConnection database, List<Request.ReadRecord> reads)
            throws SQLException {
        if (reads.size() == 1) {
            return Map.of(reads.get(0), handle(database, reads.get(0)));
        }
        String keys = reads.stream()
                .map(read -> "\\\\x" + HexFormat.of().formatHex(utf8(read.key())))
                .distinct()
                .collect(Collectors.joining(",", "{", "}"));
        return database.records(keys, MAX_SHARED_BYTES, rows -> responses(reads, rows));
    }

    private static Map<Request.ReadRecord, Response> responses(List<Request.ReadRecord> reads, ResultSet rows)
            throws SQLException {
        Map<String, List<RecordView>> found = new HashMap<>();
        Set<String> leftOut = new HashSet<>();
        while (rows.next()) {
            byte[] value = rows.getBytes("value");
            if (value == null) {
                leftOut.add(text(rows, "key"));
            } else {
                found.put(text(rows, "key"), List.of(record(rows, value)));
            }
        }
        Map<Request.ReadRecord, Response> responses = new LinkedHashMap<>();
        for (Request.ReadRecord read : reads) {
            if (!leftOut.contains(read.key())) {
                responses.put(
                        read, new Response.Records(read.sequence(), found.getOrDefault(read.key(), List.of()), false));
            }
        }
        return responses;
    }

    private static List<ClaimView> claims(ResultSet rows) throws SQLException {
        List<ClaimView> claims = new ArrayList<>();
        while (rows.next()) {
            claims.add(claim(rows));
        }
        return claims;
    }

    static ClaimView claim(ResultSet row) throws SQLException {
        return new ClaimView(
                SqlCommandCodec.NO_KEY,
                row.getLong("session"),
                text(row, "label"),
                row.getInt("permits"),
                row.getLong("token"),
                Math.max(0, row.getLong("age_nanos")) / 1_000_000_000,
                leftNanos(row),
                row.getBoolean("revoked"),
                text(row, "actor"),
                row.getBoolean("parked"),
                row.getBoolean("kept"));
    }

    private static Response records(long sequence, ResultSet rows) throws SQLException {
        List<RecordView> page = new ArrayList<>();
        while (rows.next()) {
            byte[] value = rows.getBytes("value");
            if (value == null) {
                return new Response.Records(sequence, page, true);
            }
            page.add(record(rows, value));
        }
        return new Response.Records(sequence, page, false);
    }

    private static RecordView record(ResultSet row, byte[] value) throws SQLException {
        return new RecordView(text(row, "key"), Bytes.copyOf(value), row.getLong("version"), leftNanos(row));
    }

    static long leftNanos(ResultSet row) throws SQLException {
        long nanos = row.getLong("left_nanos");
        return row.wasNull() ? Long.MAX_VALUE : Math.max(0, nanos);
    }

    static String text(ResultSet row, String column) throws SQLException {
        byte[] bytes = row.getBytes(column);
        return bytes == null ? "" : new String(bytes, StandardCharsets.UTF_8);
    }

    static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
