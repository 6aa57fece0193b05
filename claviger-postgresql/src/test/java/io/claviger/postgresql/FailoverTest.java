package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.kv.Value;
import io.claviger.test.VirtualTime;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.internal.ThreadProgress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests waiters, readers and connections while a primary or its standby is away. */
@Tag("full")
class FailoverTest {
    private static final Duration STEP = Duration.ofSeconds(1);

    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();

    @Test
    void P7_aWaiterOutlastsItsSessionAndThePause_butNotAnEndlessOutage() throws Exception {
        VirtualTime time = new VirtualTime();
        try (FaultProxy proxy = FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
                LockClient holder = server.config(schema).build().connect()) {
            PostgresConfig config = TestPostgres.config(
                            "postgresql://test@127.0.0.1:" + proxy.address().getPort() + "/postgres", schema)
                    .build();
            try (LockClient waiter = LockClient.over(config.connectBackend(time, config.newConnector(false)))) {
                var unused = holder.lock("a").acquire();
                CompletableFuture<Lease> next = waitInOutage(waiter, proxy);
                // Each of these reads fails after the connect timeout or with the session.
                failRead(waiter, time, "");
                failRead(waiter, time, "");
                failRead(waiter, time, "");
                server.sql("SELECT " + schema + ".restored()");
                proxy.heal();
                failRead(waiter, time, "the locks pause");
                assertThat(next).isNotDone();

                server.sql("UPDATE " + schema + ".setting SET paused_until = NULL");
                pass(time, STEP, next);
                assertThat(next).isCompleted();

                CompletableFuture<Lease> last = waitInOutage(waiter, proxy);
                pass(time, STEP.multipliedBy(20), last);
                assertThatThrownBy(last::join).hasCauseInstanceOf(UnavailableException.class);
            }
        }
    }

    private static CompletableFuture<Lease> waitInOutage(LockClient waiter, FaultProxy proxy) {
        CompletableFuture<Lease> next = waiter.lock("a").acquireAsync();
        assertThat(waiter.holders("a")).hasSize(1);
        proxy.refuse();
        proxy.cut(FaultProxy.Ending.RST);
        return next;
    }

    private static void failRead(LockClient client, VirtualTime time, String reason) throws Exception {
        CompletableFuture<?> read = client.backend().holders("a");
        pass(time, STEP, read);
        assertThatThrownBy(read::join)
                .hasCauseInstanceOf(UnavailableException.class)
                .hasMessageContaining(reason);
    }

    private static void pass(VirtualTime time, Duration step, CompletableFuture<?> until) throws Exception {
        await("the outcome").pollInterval(Duration.ofMillis(10)).until(() -> {
            // A connection or a call takes real time, which must not count for its timeout.
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (thread.getName().matches("claviger-postgresql(-connect)?")) {
                    new ThreadProgress(thread).awaitStandstill(TestPostgres.TIMEOUT);
                }
            }
            time.advance(step);
            return until.isDone();
        });
    }

    @Test
    void P7_aReaderWorksDuringThePause_andChangesNothing() {
        try (LockClient client = server.config(schema).build().connect()) {
            var unused = client.keyValues().put("k", Value.text("v"));
        }
        server.sql("SELECT " + schema + ".restored()");
        try (LockClient reader = server.config(schema).build().connectReader()) {
            assertThatThrownBy(() -> reader.keyValues().delete("k")).hasMessageContaining("only reads");
            assertThat(reader.keyValues().get("k")).isPresent();
            assertThatThrownBy(() -> reader.lock("a").acquire()).hasMessageContaining("only reads");
            assertThat(reader.holders("a")).isEmpty();
        }
    }

    @Test
    void P7_aSilentHostDoesNotHideTheNextOne() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String url = server.url().replace("@", "@127.0.0.1:" + silent.getLocalPort() + ",")
                    + "?sslmode=disable&socketTimeout=0";
            try (LockClient client = TestPostgres.config(url, schema).build().connect()) {
                assertThat(client.lock("a").tryAcquire()).isPresent();
            }
        }
    }

    @Test
    void P3_aStandbyThatStartsAsAPrimaryAtAnotherAddressPauses() {
        try (TestPostgres standby = server.startStandby()) {
            standby.control("shutdown");
            standby.shell("rm data/standby.signal");
            standby.control("restart");
            assertThat(standby.sql("SELECT " + schema + ".recover() > '0'")).isEqualTo("t");
        }
    }

    @Test
    void P8_withoutTheSynchronousStandbyNoWaiterStarts_andOneNewSessionWaits() throws Exception {
        try (TestPostgres own = TestPostgres.start();
                Connection local = own.connect()) {
            String locks = own.install();
            PostgresConfig config =
                    own.config(locks).sessionTtl(Duration.ofMinutes(10)).build();
            try (LockClient holder = config.connect();
                    LockClient waiter = config.connect()) {
                var unused = holder.lock("a").acquire();
                CompletableFuture<Lease> next = waiter.lock("a").acquireAsync();
                assertThat(waiter.holders("a")).hasSize(1);
                String stuck = " FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
                String open = "CALL " + locks + ".commit_open(gen_random_uuid(), 1000000000, '', false)";
                setStandby(own, "away");
                // The server needs a moment for the setting, and until then these calls return.
                CompletableFuture<Void> opening = CompletableFuture.runAsync(() -> {
                    while (!next.isDone()) {
                        own.sql(open);
                    }
                });
                own.awaitTrue("SELECT count(*) = 1" + stuck + " AND query LIKE '%commit_open%'");
                assertThatThrownBy(() -> own.sql(open)).hasMessageContaining("lock timeout");

                // This commit is like one whose wait was cancelled.
                TestPostgres.sql(
                        local, "SET synchronous_commit = local; SELECT " + locks + ".unlock('a', at_once => true)");
                await("the waiter's call")
                        .until(() -> next.isDone()
                                || own.sql("SELECT count(*) > 0" + stuck
                                                + " AND backend_xid = (SELECT s.xmax FROM %s.session s JOIN %s.claim ON id = session)"
                                                        .formatted(locks, locks))
                                        .equals("t"));
                assertThat(next).isNotDone();

                String cancelled = own.sql("SELECT array_agg(pid)" + stuck + " AND query LIKE '%commit_exchange%'");
                own.sql("SELECT pg_cancel_backend(unnest('" + cancelled + "'::int[]))");
                own.awaitTrue("SELECT count(*) = 0 FROM pg_stat_activity WHERE pid = ANY ('" + cancelled + "')");
                assertThat(next).isNotDone();

                setStandby(own, "");
                assertThat(next.get().isValid()).isTrue();
                opening.get();
            }
        }
    }

    private static void setStandby(TestPostgres primary, String name) {
        primary.sql("ALTER SYSTEM SET synchronous_standby_names = '" + name + "'");
        primary.sql("SELECT pg_reload_conf()");
    }
}
