package io.claviger.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.FencingToken;
import io.claviger.postgresql.PostgresSchema;
import io.claviger.testkit.PostgresServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("full")
@Timeout(120)
class PostgresExampleTest {
    @Test
    void eachRunHasAGreaterToken() throws InterruptedException {
        PGSimpleDataSource database = new PGSimpleDataSource();
        database.setUrl(PostgresServer.newDatabase(PostgresSchema.sql()));
        PostgresExample example = new PostgresExample();
        example.run(database);
        FencingToken first = example.paid().get(42);
        example.run(database);
        assertThat(example.paid().get(42)).isGreaterThan(first);
    }
}
