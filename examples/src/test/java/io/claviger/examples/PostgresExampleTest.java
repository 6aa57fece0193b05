package io.claviger.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.FencingToken;
import io.claviger.LockClient;
import io.claviger.postgresql.PostgresSchema;
import io.claviger.testkit.PostgresServer;
import java.sql.Connection;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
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

    @Test
    void concurrentDepositsLoseNoUpdate() throws Exception {
        PGSimpleDataSource database = new PGSimpleDataSource();
        database.setUrl(PostgresServer.newDatabase("CREATE TABLE account AS SELECT 1 AS id, 0 AS balance"));
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try (LockClient client = LockClient.connect("local:deposits");
                Connection connection = database.getConnection()) {
            Callable<Boolean> deposit = () -> {
                TransactionExample.deposit(client, database, 10);
                return true;
            };
            for (Future<Boolean> done : threads.invokeAll(Collections.nCopies(12, deposit))) {
                done.get();
            }
            assertThat(TransactionExample.read(connection)).isEqualTo(120);
        } finally {
            threads.shutdown();
        }
    }
}
