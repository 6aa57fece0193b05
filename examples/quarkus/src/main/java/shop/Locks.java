package shop;

import io.claviger.LockClient;
import io.claviger.postgresql.PostgresConfig;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.runtime.StartupEvent;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import javax.sql.DataSource;

/** Connects at the start, and closes the client while the pool is still open. */
@Singleton
class Locks {
    @Produces
    @Singleton
    LockClient client(DataSource database) {
        return PostgresConfig.of(database).connect();
    }

    void connect(@Observes StartupEvent event, LockClient client) {}

    void close(@Observes ShutdownEvent event, LockClient client) {
        client.close();
    }
}
