package shop;

import io.claviger.postgresql.PostgresConfig;
import io.micronaut.context.event.StartupEvent;
import io.micronaut.data.connection.jdbc.advice.DelegatingDataSource;
import io.micronaut.runtime.event.annotation.EventListener;
import jakarta.inject.Singleton;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Runs the checks when the application has started. */
@Singleton
class Start {
    private final Checks checks;
    private final DataSource database;

    Start(Checks checks, DataSource database) {
        this.checks = checks;
        this.database = database;
    }

    @EventListener
    void check(StartupEvent event) throws InterruptedException, SQLException {
        try {
            PostgresConfig.of(database);
            throw new AssertionError("the wrapper of Micronaut Data was accepted");
        } catch (IllegalArgumentException refused) {
            if (!refused.getMessage().contains("unwrapDataSource")) {
                throw refused;
            }
        }
        checks.run(DelegatingDataSource.unwrapDataSource(database));
    }
}
