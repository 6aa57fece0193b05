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
import java.util.List;

/** Handles a session's queries for holders and records. */
final class PostgresQueryHandler {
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
        if (query instanceof Request.FindHolders find) {
            return new Response.Holders(
                    find.sequence(), database.query("holders", PostgresQueryHandler::claims, utf8(find.name())));
        }
        KeyRange range = query instanceof Request.ListRecords list
                ? KeyRange.ofPage(list.prefix(), list.after())
                : KeyRange.of(((Request.ReadRecord) query).key());
        int limit = query instanceof Request.ListRecords list ? list.limit() : 1;
        return database.query("records", rows -> records(query.sequence(), rows), range.first, range.last, limit);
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
            page.add(new RecordView(text(rows, "key"), Bytes.copyOf(value), rows.getLong("version"), leftNanos(rows)));
        }
        return new Response.Records(sequence, page, false);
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
