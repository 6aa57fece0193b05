package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests that a client gets and keeps its connection while the application wants the whole pool. */
@Tag("full") // waits for connect timeouts
@SuppressWarnings("MemberName")
class BusyPoolTest {
    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HikariDataSource pool = new HikariDataSource();

    BusyPoolTest() {
        pool.setJdbcUrl(server.jdbcUrl());
        pool.setMaximumPoolSize(2);
        pool.setConnectionTimeout(Duration.ofHours(1).toMillis());
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
        pool.close();
    }

    private LockClient connect(DataSource source) {
        return PostgresConfig.of(source).toBuilder()
                .schema(schema)
                .listen(false)
                .lazy(true)
                .connectTimeout(Duration.ofSeconds(1))
                .build()
                .connect();
    }

    private int queueLength() {
        return pool.getHikariPoolMXBean().getThreadsAwaitingConnection();
    }

    /** Returns why a query fails; empty if it works. */
    private static String trouble(LockClient client) {
        try {
            assertThat(client.holders("unused")).isEmpty();
            return "";
        } catch (UnavailableException away) {
            return String.valueOf(away.getMessage());
        }
    }

    @Test
    void L16_theClientKeepsItsPlaceInTheQueueOfThePool() throws Exception {
        Connection first = pool.getConnection();
        try (Connection second = pool.getConnection();
                LockClient client = connect(pool)) {
            await().until(() -> queueLength() >= 1);
            Future<Connection> later = threads.submit(() -> pool.getConnection());
            await().until(() -> queueLength() >= 2);
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThat(trouble(client)).contains("the data source does not answer");
            }

            first.close();

            await("the session").until(() -> trouble(client).isEmpty());
            assertThat(later).isNotDone();
            assertThat(second.isClosed()).isFalse();
        }
    }

    @Test
    void aDataSourceThatHangsOnceDoesNotStopTheClient() throws Exception {
        AtomicBoolean asked = new AtomicBoolean();
        CompletableFuture<Connection> late = new CompletableFuture<>();
        DataSource hanging = new PGSimpleDataSource() {
            private static final long serialVersionUID = 1L;

            @Override
            public Connection getConnection() throws SQLException {
                return asked.getAndSet(true) ? server.connect() : late.join();
            }
        };
        try (LockClient client = connect(hanging)) {
            await("the session").until(() -> trouble(client).isEmpty());
            late.complete(server.connect());
            await("the return of the late connection").until(late.join()::isClosed);
        }
    }

    @Test
    void aClosedClientLeavesTheQueueOfThePool() throws Exception {
        try (Connection first = pool.getConnection();
                Connection second = pool.getConnection()) {
            LockClient client = connect(pool);
            await().until(() -> queueLength() >= 1);
            client.close();
            await("an empty queue").until(() -> queueLength() == 0);
            assertThat(first).isNotSameAs(second);
        }
        assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
    }

    @Test
    void L16_callersThatWaitForTheEndOfAPauseDoNotGetTheConnectionOfTheClient() throws Exception {
        server.sql("UPDATE " + schema + ".setting SET pause = '1 h'; SELECT " + schema + ".restored()");
        try (LockClient client = connect(pool)) {
            await("the pause").until(() -> trouble(client).contains("the locks pause"));
            List<Future<Boolean>> callers = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                callers.add(threads.submit(() -> {
                    try (Connection transaction = pool.getConnection();
                            Lease lease = client.lock("a").acquire()) {
                        return lease.isValid() && !transaction.isClosed();
                    }
                }));
            }
            await().until(() -> queueLength() >= 2);
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThat(trouble(client)).contains("the locks pause");
            }

            server.sql("UPDATE " + schema + ".setting SET paused_until = NULL");

            for (Future<Boolean> caller : callers) {
                assertThat(caller.get()).isTrue();
            }
        }
        await("the connection").until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 0);
    }
}
