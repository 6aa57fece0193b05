package io.claviger.mysql;

import java.sql.SQLException;
import java.time.Duration;

/** Reads and writes single rows, either {@linkplain RowTable at once} or {@linkplain DeferredRows in shared statements}. */
interface RowAccess {
    Row read(byte[] id) throws SQLException;

    /** Reads a row for a client that may write it, as {@link ControlRow#requireNoPause} checks. */
    Row readToWrite(byte[] id, Duration sessionTtl) throws SQLException;

    /**
     * Checks that the table of a row was not restored just now. That may take a statement. Only grants ask
     * for it; see {@link TableAge#accept}.
     *
     * @throws io.claviger.UnavailableException during the pause after that restore
     */
    void requireNoRestore(Row row, Duration sessionTtl) throws SQLException;

    /** Lets the next write of any client start the pause, as {@link MySqlSchema#pauseSql} does. */
    void requestPause() throws SQLException;

    /**
     * Makes a change, and returns {@link RowChange#result}. The change may still fail after this method has returned. Its
     * listener learns of each failure, and the result of the work is then dropped.
     *
     * @throws MySqlErrorClassifier.ConflictException if a condition does not hold
     */
    Row write(RowChange change) throws SQLException;
}
