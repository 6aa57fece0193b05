package io.claviger.mysql;

import io.claviger.mysql.MySqlErrorClassifier.ConflictException;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;

/** The table as one task of a {@link SharedRun} sees it. Its rows are already read, and its changes are only collected. */
final class DeferredRows implements RowAccess {
    private final RowTable table;
    private final Map<ByteBuffer, Row> rows;
    private final Deque<RowChange> unsent = new ArrayDeque<>();

    DeferredRows(RowTable table, Map<ByteBuffer, Row> rows) {
        this.table = table;
        this.rows = rows;
    }

    @Override
    public Row read(byte[] id) {
        return Objects.requireNonNull(
                rows.get(ByteBuffer.wrap(id)), "shared work reads only the rows that it has named");
    }

    @Override
    public Row readToWrite(byte[] id, Duration sessionTtl) throws SQLException {
        Row row = read(id);
        table.requireNoPause(row.control(), sessionTtl);
        return row;
    }

    @Override
    public void requireNoRestore(Row row, Duration sessionTtl) throws SQLException {
        table.requireNoRestore(row, sessionTtl);
    }

    @Override
    public void requestPause() throws SQLException {
        table.requestPause();
    }

    @Override
    public Row write(RowChange change) {
        unsent.add(change);
        return change.result();
    }

    boolean hasUnsent() {
        return !unsent.isEmpty();
    }

    boolean insertsNext() {
        return hasUnsent() && unsent.element().isInsert();
    }

    /** Removes the next change, for the caller to send it. */
    RowChange takeNext() {
        return unsent.remove();
    }

    /** Drops the unsent changes. They have certainly had no effect, like changes that have met a conflict. */
    void dropUnsent() {
        while (hasUnsent()) {
            takeNext().onFailure().accept(new ConflictException());
        }
    }
}
