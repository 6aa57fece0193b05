package io.claviger.spring;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.fixtures.server.TestServer;
import io.claviger.kv.Value;
import io.claviger.postgresql.PostgresSchema;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.PostgresServer;
import java.net.InetSocketAddress;
import java.net.URI;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests that an application recovers while 200 threads queue at its pool of 10, and hold a connection while they wait for the client. The pool
 * has no timeout and the session lasts, so neither can end a starvation.
 */
@Tag("full") // starts a database
@Timeout(240)
@SuppressWarnings("MemberName")
class PoolRecoveryE2eTest {
    private static final int THREADS = 200;

    private final String direct = PostgresServer.newDatabase(PostgresSchema.sql());
    private final URI server = URI.create(direct.substring("jdbc:".length()));
    private final FaultProxy network = FaultProxy.to(new InetSocketAddress(server.getHost(), server.getPort()));
    private final String proxied =
            direct.replace(":" + server.getPort() + "/", ":" + network.address().getPort() + "/");
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withUserConfiguration(Shop.class)
            .withBean(Orders.class)
            .withPropertyValues(
                    "spring.datasource.url=" + proxied,
                    "spring.datasource.hikari.connection-timeout=3600000",
                    "claviger.url=datasource:?connect-timeout=1s&session-ttl=10m");

    @EnableAutoConfiguration
    static class Shop {}

    static class Orders {
        @Locked("order/{#name}")
        public void reserve(String name) {}

        @Locked(value = "invoice/{#name}", once = "{#name}")
        public void send(String name) {}
    }

    private interface Request {
        void run(String name) throws Exception;
    }

    /** Threads that repeat a request, each time with another name. */
    private static final class Load implements AutoCloseable {
        private static final AtomicLong NAMES = new AtomicLong();

        private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        private final AtomicLong newestSuccess = new AtomicLong();
        private final AtomicLong failures = new AtomicLong();
        private volatile boolean closed;

        Load(Request request) {
            for (int i = 0; i < THREADS; i++) {
                threads.execute(() -> repeat(request));
            }
        }

        private void repeat(Request request) {
            while (!closed) {
                long name = NAMES.incrementAndGet();
                try {
                    request.run("n" + name);
                    newestSuccess.accumulateAndGet(name, Math::max);
                } catch (Exception failed) {
                    failures.incrementAndGet();
                }
            }
        }

        /** Waits for the success of a request that has not begun yet. */
        void awaitSuccess() {
            long begun = NAMES.get();
            await().forever().until(() -> newestSuccess.get() > begun);
        }

        @Override
        public void close() {
            closed = true;
            threads.shutdown();
            try {
                assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
            } catch (InterruptedException timedOut) {
                threads.shutdownNow();
            }
        }
    }

    private static Request inTransaction(ApplicationContext context, Request request) {
        TransactionTemplate transaction = context.getBean(TransactionTemplate.class);
        return name -> transaction.executeWithoutResult(status -> {
            try {
                request.run(name);
            } catch (Exception failed) {
                throw new IllegalStateException(failed);
            }
        });
    }

    private static Request reserve(ApplicationContext context) {
        return inTransaction(context, context.getBean(Orders.class)::reserve);
    }

    /** As with open-in-view, the connection is taken under the lock, and kept beyond the release. */
    private static Request keepingTheConnection(ApplicationContext context) {
        return name -> {
            try (Lease lease = context.getBean(LockClient.class).lock(name).acquire();
                    Connection ofView = context.getBean(DataSource.class).getConnection()) {
                ofView.setReadOnly(true);
                lease.release();
            }
        };
    }

    @AfterEach
    void close() {
        network.close();
    }

    @Test
    void L16_everyKindOfCallRecoversFromBrokenConnections() {
        runner.run(context -> {
            LockClient client = context.getBean(LockClient.class);
            ClavigerLockRegistry registry = context.getBean(ClavigerLockRegistry.class);
            LockProvider shedLock = context.getBean(LockProvider.class);
            for (Request request : List.of(
                    reserve(context),
                    inTransaction(context, context.getBean(Orders.class)::send),
                    inTransaction(context, name -> client.runLocked(name, Lease::checkpoint)),
                    inTransaction(context, name -> client.runLocked("one for all", Lease::checkpoint)),
                    inTransaction(context, name -> registry.executeLocked(name, () -> {})),
                    inTransaction(
                            context,
                            name -> shedLock.lock(new LockConfiguration(
                                            Instant.now(), name, Duration.ofHours(1), Duration.ZERO))
                                    .orElseThrow()
                                    .unlock()),
                    inTransaction(context, name -> client.keyValues().put(name, Value.text("v"))),
                    keepingTheConnection(context))) {
                try (Load load = new Load(request)) {
                    load.awaitSuccess();
                    network.cut(FaultProxy.Ending.RST);
                    load.awaitSuccess();
                }
            }
        });
    }

    @Test
    void L16_anApplicationThatStartsWithoutItsDatabaseRecovers() {
        network.refuse();
        runner.run(context -> {
            try (Load load = new Load(reserve(context))) {
                await().forever().until(() -> load.failures.get() > 0);
                network.heal();
                load.awaitSuccess();
            }
        });
    }

    @Test
    void L16_thePoolServesOtherWorkWhileTheLocksAreAway() {
        runner.withPropertyValues(
                        "spring.datasource.url=" + direct,
                        "claviger.url=" + proxied + "&connect-timeout=1s&session-ttl=10m")
                .run(context -> {
                    HikariDataSource pool = context.getBean(HikariDataSource.class);
                    network.refuse();
                    network.cut(FaultProxy.Ending.RST);
                    try (Load load = new Load(reserve(context))) {
                        // Calls that each wait for the connect timeout would need longer than the test.
                        await().forever().until(() -> load.failures.get() > 3_000);
                        try (Connection other = pool.getConnection()) {
                            assertThat(other.isValid(0)).isTrue();
                        }
                        network.heal();
                        load.awaitSuccess();
                    }
                });
    }

    @Test
    void L16_callersThatRetryAtOnceLetTheClientReachItsDatabase() {
        assertRecoveryFromSilence(network, proxied + "&connect-timeout=1s");
    }

    @Test
    void L16_callersThatRetryAtOnceLetTheClientReachItsServer() {
        try (TestServer locks = TestServer.start();
                FaultProxy toLocks = FaultProxy.to(locks.text())) {
            assertRecoveryFromSilence(
                    toLocks, "claviger://127.0.0.1:" + toLocks.address().getPort() + "?connect-timeout=1s");
        }
    }

    /** No pool slows these callers down, and it is a timer that ends each attempt to connect. */
    private void assertRecoveryFromSilence(FaultProxy toLocks, String url) {
        toLocks.deadEnd();
        runner.withPropertyValues("spring.datasource.url=" + direct, "claviger.url=" + url + "&lazy=true")
                .run(context -> {
                    LockClient client = context.getBean(LockClient.class);
                    try (Load load = new Load(name -> client.runLocked(name, Lease::checkpoint))) {
                        await().forever().until(() -> load.failures.get() > 3_000);
                        toLocks.heal();
                        load.awaitSuccess();
                    }
                });
    }

    @Test
    void L16_callsFailAtOnceWhileAServerIsAway() {
        network.refuse();
        runner.withPropertyValues(
                        "spring.datasource.url=" + direct,
                        "claviger.url=claviger://127.0.0.1:" + network.address().getPort() + "?connect-timeout=1s")
                .run(context -> {
                    try (Load load = new Load(reserve(context))) {
                        await().forever().until(() -> load.failures.get() > 3_000);
                        assertThat(load.newestSuccess).hasValue(0);
                    }
                });
    }
}
