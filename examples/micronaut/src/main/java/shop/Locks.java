package shop;

import io.claviger.LockClient;
import io.claviger.postgresql.PostgresConfig;
import io.micronaut.context.annotation.Bean;
import io.micronaut.context.annotation.Context;
import io.micronaut.context.annotation.Factory;
import io.micronaut.data.connection.jdbc.advice.DelegatingDataSource;
import javax.sql.DataSource;

/** Connects at the start, and closes the client while the pool is still open. */
@Factory
class Locks {
    @Context
    @Bean(preDestroy = "close")
    LockClient client(DataSource database) {
        return PostgresConfig.of(DelegatingDataSource.unwrapDataSource(database))
                .connect();
    }
}
