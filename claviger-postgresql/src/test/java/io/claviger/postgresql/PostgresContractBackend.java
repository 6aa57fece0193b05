package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;

import io.claviger.Capability;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.client.RemoteAdmin;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.ContractBackend;
import io.claviger.testkit.CountingExecutor;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** The locks of a schema in virtual time: its clock is a table. */
final class PostgresContractBackend implements ContractBackend {
    private final String url;
    private final String schema;
    private final Connection connection;
    private final VirtualTime time = new VirtualTime();
    private final CountingExecutor executor = new CountingExecutor();
    private final List<PostgresConnector> connectors = new CopyOnWriteArrayList<>();
    private final List<LockClient> clients = new CopyOnWriteArrayList<>();

    /** Empties the schema. */
    PostgresContractBackend(String url, String schema, Connection connection) {
        this.url = url;
        this.schema = schema;
        this.connection = connection;
        sql("DELETE FROM session; DELETE FROM claim; DELETE FROM record");
    }

    /** Replaces the clock of a schema, and returns the connection for its spaces. */
    static Connection prepare(TestPostgres server, String schema) throws SQLException {
        Connection connection = server.connect();
        TestPostgres.sql(connection, """
                SET search_path = %s;
                CREATE TABLE now AS SELECT now();
                CREATE OR REPLACE FUNCTION clock() RETURNS timestamptz LANGUAGE plpgsql
                AS 'BEGIN RETURN (SELECT n.now FROM %s.now n); END'""".formatted(schema, schema));
        return connection;
    }

    String sql(String sql) {
        return TestPostgres.sql(connection, sql);
    }

    @Override
    public LockClient open() {
        PostgresConfig config =
                TestPostgres.config(url, schema).executor(executor).build();
        PostgresConnector connector = config.newConnector(false);
        LockClient client = LockClient.over(config.connectBackend(time, connector));
        connectors.add(connector);
        clients.add(client);
        return client;
    }

    @Override
    public Set<Capability> capabilities() {
        return EnumSet.complementOf(EnumSet.of(Capability.DEADLOCK_DETECTION, Capability.PUSHED_CHANGES));
    }

    @Override
    public int maxKeyBytes() {
        return 2_048;
    }

    @Override
    public Duration patience() {
        return TestPostgres.TIMEOUT;
    }

    @Override
    public void advance(Duration by) {
        long step = lease().toNanos() / 10;
        for (long left = by.toNanos(); left > 0; left -= step) {
            long nanos = Math.min(step, left);
            sql("UPDATE now SET now = later(now, " + nanos + ")");
            time.advance(Duration.ofNanos(nanos));
            // One round trip is too few: on a busy loop, it overtakes the request that a timer sends.
            settle();
        }
    }

    @Override
    public void revoke(String name) {
        try (RemoteAdmin admin = TestPostgres.config(url, schema).build().connectAdmin()) {
            admin.unlock(name, RemoteAdmin.Grants.all(), RemoteAdmin.Urgency.WHEN_SAFE);
        }
        // Without notifications, the holder would notice only at its next heartbeat (P5), and no time passes here.
        connectors.forEach(PostgresConnector::poll);
    }

    @Override
    public void settle() {
        for (int i = 0; i < 3; i++) {
            connectors.forEach(PostgresConnector::poll);
            roundTrips();
        }
    }

    private void roundTrips() {
        for (LockClient client : List.copyOf(clients)) {
            try {
                var unused = client.holders("settle");
            } catch (RejectedException closed) {
                clients.remove(client);
            }
        }
        await("an idle executor").until(executor::isIdle);
    }
}
