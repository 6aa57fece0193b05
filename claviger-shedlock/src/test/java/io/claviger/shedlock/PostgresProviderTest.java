package io.claviger.shedlock;

import io.claviger.postgresql.PostgresSchema;
import io.claviger.testkit.PostgresServer;
import org.junit.jupiter.api.Tag;

@Tag("full") // starts a database
class PostgresProviderTest extends ProviderContract {
    @Override
    String newLocks() {
        return PostgresServer.newDatabase(PostgresSchema.sql());
    }
}
