package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.testkit.FaultProxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the spare connection behind PgBouncer, where a client cannot tell a full queue from a dead network. */
@Tag("full") // waits for seconds of silence
@SuppressWarnings("MemberName")
class BusyPgBouncerTest {
    /** PgBouncer's default for the number of its connections to the server. */
    private static final int SERVER_CONNECTIONS = 20;

    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();
    private final TestPostgres pooler = server.startPgBouncer();
    private final FaultProxy network =
            FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), pooler.port()));
    private final HikariDataSource pool = new HikariDataSource();
    private final List<Connection> transactions = new ArrayList<>();

    @AfterEach
    void close() throws SQLException {
        endTransactions();
        network.close();
        pool.close();
        pooler.close();
    }

    private LockClient connect(int poolSize) {
        pool.setJdbcUrl(pooler.jdbcUrl()
                .replace(":" + pooler.port() + "/", ":" + network.address().getPort() + "/"));
        pool.setMaximumPoolSize(poolSize);
        pool.setConnectionTimeout(Duration.ofHours(1).toMillis());
        pool.setValidationTimeout(Duration.ofMinutes(10).toMillis());
        LockClient client = PostgresConfig.of(pool).toBuilder()
                .schema(schema)
                .sessionTtl(Duration.ofMinutes(10))
                .connectTimeout(Duration.ofMinutes(10))
                .build()
                .connect();
        await("a full pool").until(() -> state().getTotalConnections() == poolSize);
        return client;
    }

    private HikariPoolMXBean state() {
        return pool.getHikariPoolMXBean();
    }

    private void occupyPgBouncer() throws SQLException {
        while (transactions.size() < SERVER_CONNECTIONS) {
            Connection transaction = pooler.connect();
            transactions.add(transaction);
            TestPostgres.sql(transaction, "BEGIN");
        }
    }

    private void endTransactions() throws SQLException {
        for (Connection transaction : transactions) {
            transaction.close();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 10})
    void theRequestsForASpareLeaveConnectionsToTheApplication(int poolSize) throws Exception {
        try (LockClient client = connect(poolSize)) {
            occupyPgBouncer();
            CompletableFuture<Lease> request = client.lock("a").acquireAsync();

            await("the requests").until(() -> state().getActiveConnections() > poolSize / 2);
            // Without a limit, the requests would double twice in this time.
            await("no further request")
                    .during(Duration.ofMillis(1_200))
                    .failFast(() -> state().getIdleConnections() == 0)
                    .until(() -> state().getActiveConnections() == 1 + poolSize / 2);
            endTransactions();

            request.get().close();
            await("the return of the spares").until(() -> state().getActiveConnections() == 1);
        }
    }

    @Test
    void L16_aLargePoolTestsHalfOfItsDeadConnectionsSideBySide() throws Exception {
        try (LockClient client = connect(14);
                Lease held = client.lock("held").acquire()) {
            assertThat(network.dropIdle(Duration.ZERO)).isEqualTo(14);
            CompletableFuture<Lease> request = client.lock("a").acquireAsync();

            await("the tests of seven connections").until(() -> state().getActiveConnections() >= 8);
            network.heal();

            request.get().close();
            assertThat(held.isValid()).isTrue();
        }
    }
}
