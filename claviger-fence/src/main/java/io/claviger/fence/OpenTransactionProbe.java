package io.claviger.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Asks whether a connection without auto-commit has a transaction. It can have one when it is borrowed: under JTA, or if the
 * data source has chosen a tenant with {@code SET LOCAL}.
 */
final class OpenTransactionProbe {
    private OpenTransactionProbe() {}

    /** Returns true if the connection has no transaction, and may end its own. It leaves an open one as it is. */
    static boolean findsNone(Connection connection) throws SQLException {
        boolean postgres = FenceTable.isPostgres(connection);
        try {
            if (postgres) {
                // Any query would begin a transaction. The driver refuses this change inside of one.
                boolean readOnly = connection.isReadOnly();
                connection.setReadOnly(!readOnly);
                boolean hasChanged = connection.isReadOnly() != readOnly;
                connection.setReadOnly(readOnly);
                if (!hasChanged) {
                    // A wrapper has ignored the call, as Spring's lazy proxy does if it has a replica.
                    return false;
                }
            } else {
                try (Statement probe = connection.createStatement()) {
                    // The server refuses this inside of a transaction. The rollback undoes it.
                    probe.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
                    probe.execute("ROLLBACK");
                }
            }
            // A connection that belongs to a transaction manager refuses this.
            connection.rollback();
            return true;
        } catch (SQLException open) {
            return false;
        }
    }
}
