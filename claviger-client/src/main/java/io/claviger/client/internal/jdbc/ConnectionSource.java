package io.claviger.client.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import javax.sql.DataSource;

/** Opens connections to a database. Its {@code toString} names the database in messages, and never contains a password. */
public interface ConnectionSource {

    /** Opens or borrows a connection. Blocks. */
    Connection open(Duration timeout) throws SQLException;

    /** Like {@link #open(Duration)}. A source with several hosts chooses the primary of the schema. */
    default Connection open(String schema, Duration timeout) throws SQLException {
        return open(timeout);
    }

    /** Takes back a connection that still works, and that the client may need again soon. */
    default void keep(Connection connection) throws SQLException {
        connection.close();
    }

    /** Returns the greatest number of connections that this source lends at a time; empty if that is unknown. */
    default OptionalInt poolSize() {
        return OptionalInt.empty();
    }

    /** Returns whether this source is known to set the default database of all its connections. */
    default boolean setsCatalog() {
        return false;
    }

    /** The application's data source, which has its own timeouts. */
    record Borrowed(DataSource dataSource) implements ConnectionSource {
        /** @throws IllegalArgumentException for the wrapper of Micronaut Data */
        public Borrowed {
            if (dataSource.getClass().getName().startsWith("io.micronaut.data.connection.")) {
                throw new IllegalArgumentException("this data source of Micronaut Data has only the connections of the"
                        + " application's transactions, but the locks need their own. Pass"
                        + " DelegatingDataSource.unwrapDataSource(dataSource)");
            }
        }

        @Override
        public Connection open(Duration timeout) throws SQLException {
            return dataSource.getConnection();
        }

        @Override
        public OptionalInt poolSize() {
            return setting("getMaximumPoolSize").orElse(0) instanceof Integer size && size > 0
                    ? OptionalInt.of(size)
                    : OptionalInt.empty();
        }

        @Override
        public boolean setsCatalog() {
            return setting("getCatalog").isPresent();
        }

        /** JDBC has no such queries, so this knows only HikariCP, which is no dependency. */
        private Optional<Object> setting(String getter) {
            try {
                Class<?> hikari = Class.forName("com.zaxxer.hikari.HikariConfigMXBean");
                return Optional.ofNullable(hikari.getMethod(getter).invoke(dataSource.unwrap(hikari)));
            } catch (ReflectiveOperationException | SQLException | RuntimeException | LinkageError otherPool) {
                return Optional.empty();
            }
        }

        @Override
        public String toString() {
            return "the data source";
        }
    }
}
