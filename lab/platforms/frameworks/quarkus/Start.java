package shop;

import io.quarkus.runtime.StartupEvent;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Singleton;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Runs the checks when the application has started. */
@Singleton
class Start {
    void check(@Observes StartupEvent event, Checks checks, DataSource database)
            throws InterruptedException, SQLException {
        checks.run(database);
    }
}
