package io.claviger.mysql;

import io.claviger.client.internal.jdbc.ConnectionSource;
import java.time.Duration;
import java.util.concurrent.Executor;

/** The checked settings of one client. {@link MySqlConfig.Builder} describes them. */
record MySqlSettings(
        ConnectionSource source,
        Duration sessionTtl,
        Duration connectTimeout,
        boolean failFast,
        Sharing sharing,
        String label,
        Executor executor) {
    private static final long MIN_STATEMENT_MILLIS = 1_000;
    private static final long MAX_STATEMENT_MILLIS = 10_000;

    /** Returns whether the connections belong to the application. */
    boolean isBorrowed() {
        return source instanceof ConnectionSource.Borrowed;
    }

    /**
     * Returns how long a statement may take. A heartbeat that hangs leaves time for another on a new connection, although
     * Java waits as long again when it closes a silent connection with TLS 1.3.
     */
    int statementTimeoutMillis() {
        return (int) Math.min(MAX_STATEMENT_MILLIS, Math.max(MIN_STATEMENT_MILLIS, sessionTtl.toMillis() / 6));
    }
}
