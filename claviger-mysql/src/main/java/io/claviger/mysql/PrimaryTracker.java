package io.claviger.mysql;

import java.sql.SQLException;
import java.time.Duration;

/**
 * Lets an idle client start the pause after a failover, so that it is over before the next job (SPEC M3). Thread-safe.
 *
 * <p>Only a client that has itself reached the previous primary may do that. Any other client may be connected to a copy
 * that becomes the primary later, and would use up the pause while the old server still grants locks.
 */
final class PrimaryTracker {
    private final Duration sessionTtl;

    /** The last server on which this client has found a control row with that server's own id. */
    private volatile long primaryId = ControlRow.NO_SERVER;

    PrimaryTracker(Duration sessionTtl) {
        this.sessionTtl = sessionTtl;
    }

    /** Handles a control row that was just read from the table. */
    void track(RowTable table, ControlRow control) throws SQLException {
        if (control.needsPauseAfter(primaryId)) {
            table.startPauseIfDue(control, sessionTtl);
            primaryId = control.serverId();
        } else if (control.knownServerId() == control.serverId()) {
            primaryId = control.serverId();
        }
    }
}
