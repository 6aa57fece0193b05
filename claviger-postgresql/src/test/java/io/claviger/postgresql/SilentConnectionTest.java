package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.testkit.FaultProxy;
import java.net.InetSocketAddress;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the spare connection of a client on a pool. The session is long, so no heartbeat gives up the silent connection. */
@Tag("full") // waits for a second of silence
@SuppressWarnings("MemberName")
class SilentConnectionTest {
    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();
    private final URI address = URI.create(server.jdbcUrl().substring("jdbc:".length()));
    private final FaultProxy network = FaultProxy.to(new InetSocketAddress(address.getHost(), address.getPort()));
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HikariDataSource pool = new HikariDataSource();

    @AfterEach
    void close() {
        threads.shutdownNow();
        network.close();
        pool.close();
    }

    private LockClient connect(int poolSize) {
        pool.setJdbcUrl(server.jdbcUrl()
                .replace(":" + address.getPort() + "/", ":" + network.address().getPort() + "/"));
        pool.addDataSourceProperty("ApplicationName", schema);
        pool.setMaximumPoolSize(poolSize);
        pool.setConnectionTimeout(Duration.ofHours(1).toMillis());
        pool.setValidationTimeout(Duration.ofMinutes(10).toMillis());
        LockClient client = PostgresConfig.of(pool).toBuilder()
                .schema(schema)
                .listen(false)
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

    /** Returns a connection of this pool whose last query has asked for the state of another; empty if there is none. */
    private String probes() {
        return server.sql("SELECT pid FROM pg_stat_activity WHERE application_name = '" + schema
                + "' AND query LIKE '%pg_stat_activity%'");
    }

    /** Returns a transaction that holds up all requests for locks. */
    private Connection blockingTransaction() throws SQLException {
        for (String routine : List.of("short_acquire", "exchange")) {
            server.sql("ALTER FUNCTION " + schema + "." + routine + " RESET lock_timeout");
        }
        server.sql("""
                SET search_path = %s;
                CREATE TABLE gate ();
                CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN LOCK TABLE gate; RETURN NULL; END';
                CREATE TRIGGER pass AFTER INSERT ON claim EXECUTE FUNCTION pass()""".formatted(schema));
        Connection transaction = server.connect();
        transaction.setAutoCommit(false);
        try (Statement statement = transaction.createStatement()) {
            statement.execute("LOCK TABLE " + schema + ".gate");
        }
        return transaction;
    }

    @Test
    void L16_thePoolTestsItsDeadConnectionsSideBySide() throws Exception {
        try (LockClient client = connect(10);
                Lease held = client.lock("held").acquire()) {
            assertThat(network.dropIdle(Duration.ZERO)).isEqualTo(10);
            CompletableFuture<Lease> request = client.lock("a").acquireAsync();

            await("the tests of all connections").until(() -> state().getActiveConnections() == 10);
            network.heal();

            request.get().close();
            assertThat(held.isValid()).isTrue();
            await("the return of the others")
                    .until(() -> state().getActiveConnections() == 1 && state().getThreadsAwaitingConnection() == 0);
        }
    }

    @Test
    void L16_callersThatQueueDuringTheSilenceDoNotGetAheadOfTheClient() throws Exception {
        try (LockClient client = connect(2)) {
            Connection ofApplication = pool.getConnection();
            network.dropIdle(Duration.ZERO);
            pool.evictConnection(ofApplication);
            CompletableFuture<Lease> request = client.lock("a").acquireAsync();
            await("the spare connection").until(() -> !probes().isEmpty() && state().getActiveConnections() == 2);
            Future<Connection> caller = threads.submit(() -> pool.getConnection());
            await("the caller's wait").until(() -> state().getThreadsAwaitingConnection() > 0);

            network.heal();

            try (Connection ofCaller = caller.get();
                    Lease lease = request.get()) {
                assertThat(lease.isValid() && ofCaller.isValid(0)).isTrue();
            }
        }
    }

    @Test
    void aSlowCallKeepsItsConnection_andLeavesTheOtherToTheApplication() throws Exception {
        try (LockClient client = connect(2);
                Connection blocking = blockingTransaction()) {
            CompletableFuture<Lease> request = client.lock("a").acquireAsync();
            await("the question on the spare connection").until(() -> !probes().isEmpty());

            try (Connection ofApplication = pool.getConnection()) {
                assertThat(ofApplication.isValid(0)).isTrue();
                assertThat(request).isNotDone();
            }
            blocking.rollback();

            request.get().close();
            assertThat(network.connections()).isEqualTo(2);
        }
    }

    @Test
    void aClientLeavesTheQueueOfThePoolWhenItsCallReturns() throws Exception {
        try (LockClient client = connect(2);
                Connection ofApplication = pool.getConnection();
                Connection blocking = blockingTransaction()) {
            CompletableFuture<Lease> request = client.lock("a").acquireAsync();
            await("several requests").until(() -> state().getThreadsAwaitingConnection() > 1);

            blocking.rollback();

            request.get().close();
            await("an empty queue").until(() -> state().getThreadsAwaitingConnection() == 0);
            assertThat(ofApplication.isValid(0)).isTrue();
        }
    }
}
