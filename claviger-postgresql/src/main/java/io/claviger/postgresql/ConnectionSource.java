package io.claviger.postgresql;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;

/** Opens connections to a database. Its {@code toString} names the database in messages, and never contains a password. */
interface ConnectionSource {

    /** Opens or borrows a connection to the primary of a schema. Blocks. */
    Connection open(String schema, Duration timeout) throws SQLException;

    /** The application's data source, which has its own timeouts. */
    record Borrowed(DataSource dataSource) implements ConnectionSource {
        @Override
        public Connection open(String schema, Duration timeout) throws SQLException {
            return dataSource.getConnection();
        }

        @Override
        public String toString() {
            return "the data source";
        }
    }
}
