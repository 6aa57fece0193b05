package io.claviger.mysql;

import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Decides when a client tries the shared statements, and knows whether it may use them (SPEC M10). Thread-safe. */
final class SharingCheck {
    /** A proxy may refuse a statement by closing the connection, which looks like an outage. */
    private static final int MAX_BROKEN_CHECKS = 3;

    private final Sharing wanted;
    private final AtomicInteger brokenChecks = new AtomicInteger();
    private final AtomicBoolean isDue = new AtomicBoolean();
    private volatile Sharing current = Sharing.OFF;

    SharingCheck(Sharing wanted) {
        this.wanted = wanted;
    }

    Sharing current() {
        return current;
    }

    /**
     * Notes a new kept connection, which may lead to another server than the previous one.
     *
     * @param isFirst only the first connection can be refused, because that would later cost the client its locks
     * @throws SQLException if the application has asked for shared statements, and they fail
     */
    void connected(RowTable table, boolean isFirst) throws SQLException {
        boolean canShare = wanted != Sharing.OFF && table.location().canShare();
        boolean isRequired = canShare && wanted != Sharing.IF_POSSIBLE;
        if (isRequired && isFirst) {
            table.checkSharing();
        }
        current = isRequired ? wanted : Sharing.OFF;
        isDue.set(canShare && !isRequired && brokenChecks.get() < MAX_BROKEN_CHECKS);
    }

    /** Tries the shared statements when they would first be useful. So a client that is never busy does not pay for that. */
    void tryIfBusy(RowTable table, StatementQueue<?> queue) {
        if (!isDue.get() || queue.backlog() < wanted.minTasks() - 1 || !isDue.compareAndSet(true, false)) {
            return;
        }
        try {
            table.checkSharing();
            brokenChecks.set(0);
            current = wanted;
        } catch (SQLException | RuntimeException | LinkageError failed) {
            // The calls run alone, and report an outage themselves. Only a refusal is final for this server.
            table.connection().inspect();
            isDue.set(table.connection().isBroken() && brokenChecks.incrementAndGet() < MAX_BROKEN_CHECKS);
        }
    }
}
