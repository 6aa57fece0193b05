package io.claviger.spring.autoconfigure;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.internal.failure.ConnectFailure;
import io.claviger.spring.internal.method.InvalidSettingException;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Opens a client whose locks are in a SQL database. It loads only the classes of the chosen backend. */
final class DatabaseClientFactory {
    private static final String TEST_ADVICE =
            ". In tests, set claviger.url=local: and run Claviger's migration only on its own kind of database, as with"
                    + " spring.flyway.locations=classpath:db/migration,classpath:db/{vendor}";

    private DatabaseClientFactory() {}

    /**
     * Connects to the database of a URL, or to that of a data source. No message quotes the URL, which may have a
     * password.
     *
     * @throws InvalidSettingException if a setting is not allowed, or if the database refuses the client
     */
    static LockClient open(
            DatabaseAddress database,
            ClavigerProperties settings,
            String program,
            ConfigurableListableBeanFactory beans) {
        try {
            return switch (database.type()) {
                case POSTGRESQL -> PostgresClientFactory.open(database, settings, program, beans);
                case MYSQL -> MySqlClientFactory.open(database, settings, program, beans);
            };
        } catch (IllegalArgumentException invalid) {
            throw new InvalidSettingException(
                    "The settings of the locks cannot be used: " + invalid.getMessage(),
                    "Correct 'claviger.url', 'claviger.username' or 'claviger.password'.");
        } catch (RejectedException refused) {
            throw toSettingException(refused, database);
        }
    }

    /** The advice for common mistakes is a part of the exception's message, because a failed test shows only that. */
    private static InvalidSettingException toSettingException(RejectedException refused, DatabaseAddress database) {
        String remedy = switch (ConnectFailure.of(refused)) {
            case NOT_POSTGRESQL ->
                ". For MySQL or MariaDB, add claviger-mysql and set claviger.database-type=mysql" + TEST_ADVICE;
            case NOT_MYSQL ->
                ". For PostgreSQL, add claviger-postgresql and set claviger.database-type=postgresql" + TEST_ADVICE;
            case PASSWORD, RIGHTS ->
                database.isDataSource()
                        ? ""
                        : ". The login comes from the URL, or from 'claviger.username' and 'claviger.password'";
            default -> "";
        };
        return new InvalidSettingException(
                "The locks cannot be kept in the database: " + refused.getMessage() + remedy,
                "Prepare the database, for example with a migration, or set 'claviger.url' to another address.");
    }

    /** Connects now, so that a refusal stops the start. An outage or the pause after a failover does not stop it. */
    static LockClient connect(Supplier<LockClient> now, Supplier<LockClient> lazily, Log log) {
        try {
            return now.get();
        } catch (UnavailableException outage) {
            log.warn("Calls that need a lock wait or fail until the database is available: " + outage.getMessage());
            return lazily.get();
        }
    }
}
