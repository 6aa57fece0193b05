package io.claviger.postgresql;

import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.LockClientContract;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;

/** Runs the contract on a real database. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class DatabaseContract extends LockClientContract {
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private String url;
    private String schema;
    private Connection connection;

    abstract TestPostgres database();

    /** Returns the server that the clients connect to. */
    TestPostgres entrance(TestPostgres database) {
        return database;
    }

    String install(TestPostgres database) {
        return database.install();
    }

    final TestPostgres closedAtEnd(TestPostgres server) {
        opened.push(server);
        return server;
    }

    @BeforeAll
    void start() throws SQLException {
        TestPostgres database = database();
        url = entrance(database).url();
        schema = install(database);
        connection = PostgresContractBackend.prepare(database, schema);
        opened.push(connection);
    }

    @AfterAll
    void stop() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Override
    protected ContractBackend openBackend() {
        return new PostgresContractBackend(url, schema, connection);
    }
}
