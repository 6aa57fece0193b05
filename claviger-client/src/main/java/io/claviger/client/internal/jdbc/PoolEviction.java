package io.claviger.client.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/** Keeps a pool from lending a useless connection again, to this client or to the application. JDBC has no call for that. */
public final class PoolEviction {
    private static final String TOMCAT_CONNECTION = "org.apache.tomcat.jdbc.pool.PooledConnection";

    private PoolEviction() {}

    /** Ends a connection, and returns it to its pool as one that is broken. May block. */
    public static void evict(Connection borrowed) throws SQLException {
        try (borrowed) {
            abort(borrowed);
            // HikariCP drops a connection only after it has seen an error.
            try (Statement statement = borrowed.createStatement()) {
                statement.setQueryTimeout(1);
                statement.execute("SELECT 1");
            } catch (SQLException | RuntimeException expected) {
                markDiscardedForTomcat(borrowed);
            }
        }
    }

    /** Returns a connection to its pool after a failure, and evicts it unless it still responds. May block. */
    public static void closeAfterFailure(Connection borrowed) throws SQLException {
        if (responds(borrowed)) {
            borrowed.close();
        } else {
            evict(borrowed);
        }
    }

    /** Tests a connection. Blocks for up to a second. */
    public static boolean responds(Connection borrowed) {
        try {
            return borrowed.isValid(1);
        } catch (SQLException | RuntimeException unknown) {
            return false;
        }
    }

    /** Closes the socket of a connection, from any thread. May block. */
    public static void abort(Connection borrowed) {
        try {
            // Agroal would leave the socket open, and never take the connection back.
            borrowed.unwrap(Connection.class).abort(Runnable::run);
        } catch (SQLException | RuntimeException alreadyClosed) {
            // The connection is gone in any case.
        }
    }

    /** By default, Tomcat's pool neither tests its connections nor notices their errors. */
    private static void markDiscardedForTomcat(Connection borrowed) {
        try {
            Class<?> pooled =
                    Class.forName(TOMCAT_CONNECTION, false, borrowed.getClass().getClassLoader());
            pooled.getMethod("setDiscarded", boolean.class).invoke(borrowed.unwrap(pooled), true);
        } catch (ReflectiveOperationException | SQLException | RuntimeException | LinkageError otherPool) {
            // The other pools have noticed the error.
        }
    }
}
