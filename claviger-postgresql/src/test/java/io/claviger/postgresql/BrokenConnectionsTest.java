package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.kv.Value;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class BrokenConnectionsTest {
    private static final int CLIENTS = 4;
    private static final int CUTS = 70;

    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();

    private FaultProxy proxy() {
        return FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
    }

    private PostgresConfig.Builder through(FaultProxy proxy) {
        return TestPostgres.config(
                "postgresql://test@127.0.0.1:" + proxy.address().getPort() + "/postgres", schema);
    }

    @Test
    void S8_cutConnectionsRepeatNoWriteAndMakeNoSecondHolder() throws Exception {
        AtomicInteger inside = new AtomicInteger();
        AtomicLong lastToken = new AtomicLong();
        AtomicInteger cycles = new AtomicInteger();
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        try (FaultProxy proxy = proxy()) {
            List<Future<?>> workers = new ArrayList<>();
            CompletableFuture<Void> done = new CompletableFuture<>();
            for (int i = 0; i < CLIENTS; i++) {
                PostgresConfig config = through(proxy).listen(i % 2 == 0).build();
                workers.add(threads.submit(() -> {
                    try (LockClient client = config.connect()) {
                        while (!done.isDone()) {
                            Lease lease = client.lock("a").acquire();
                            assertThat(inside.incrementAndGet()).isEqualTo(1);
                            assertThat(lastToken.getAndSet(lease.token().value()))
                                    .isLessThan(lease.token().value());
                            // A write that took effect twice would find its own record.
                            assertThat(client.keyValues()
                                            .ifHolding(lease)
                                            .atomicPut("k" + cycles.get(), Value.text("v"), 0))
                                    .isPresent();
                            cycles.incrementAndGet();
                            inside.decrementAndGet();
                            lease.release();
                        }
                    }
                    return null;
                }));
            }
            for (int cut = 0; cut < CUTS; cut++) {
                int before = cycles.get();
                proxy.cutAfter(
                        cut % 2 == 0 ? Direction.TO_SERVER : Direction.TO_CLIENT, 1 + 13L * cut, FaultProxy.Ending.RST);
                await("progress")
                        .until(() ->
                                cycles.get() > before + 2 || workers.stream().anyMatch(Future::isDone));
            }
            proxy.heal();
            done.complete(null);
            for (Future<?> worker : workers) {
                worker.get();
            }
        } finally {
            threads.shutdownNow();
        }
        assertThat(server.sql("SELECT count(*) FROM " + schema + ".record")).isEqualTo(cycles.toString());
    }

    @Test
    void S7_aSilentHolderHasStoppedBeforeTheNextGrant() throws Exception {
        try (FaultProxy proxy = proxy();
                LockClient silent =
                        through(proxy).sessionTtl(Duration.ofSeconds(3)).build().connect();
                LockClient other = server.config(schema).build().connect()) {
            Lease first = silent.lock("a").acquire();
            proxy.hold(Direction.TO_SERVER);

            Lease second = other.lock("a").acquire();

            assertThat(first.isValid()).isFalse();
            proxy.heal();
            assertThat(silent.lock("a").acquire(Duration.ofSeconds(1))).isEmpty();
            assertThat(second.isValid()).isTrue();
        }
    }

    @Test
    void aListenerThatWasCutOffReconnects() throws Exception {
        try (LockClient client =
                server.config(schema).sessionTtl(Duration.ofMinutes(10)).build().connect()) {
            Lease held = client.lock("a").acquire();
            String listener = " FROM pg_stat_activity WHERE query = (SELECT 'LISTEN claviger_' || id FROM " + schema
                    + ".session)";
            server.awaitTrue("SELECT count(*) = 1" + listener);
            String pid = server.sql("SELECT pid" + listener);
            server.sql("SELECT pg_terminate_backend(" + pid + ")");
            server.awaitTrue("SELECT count(*) = 1" + listener + " AND pid <> " + pid);

            server.sql("SELECT " + schema + ".unlock('a')");

            await("the loss").until(() -> !held.isValid());
        }
    }

    @Test
    void P14_jobsThatShareTheirReadsRunOnce_despiteCutConnections() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(16);
        try (FaultProxy proxy = proxy();
                LockClient client = through(proxy).build().connect()) {
            for (int cut = 0; cut < 12; cut++) {
                proxy.cutAfter(
                        cut % 2 == 0 ? Direction.TO_SERVER : Direction.TO_CLIENT,
                        400L * (cut + 1),
                        FaultProxy.Ending.RST);
                AtomicInteger runs = new AtomicInteger();
                List<Callable<Boolean>> calls = new ArrayList<>();
                for (int call = 0; call < 32; call++) {
                    String key = cut + "-" + call % 16;
                    calls.add(() -> client.once("invoice/" + key, key)
                            .call(attempt -> {
                                runs.incrementAndGet();
                                return key;
                            })
                            .equals(Optional.of(key)));
                }
                for (Future<Boolean> hasOwnResult : threads.invokeAll(calls)) {
                    assertThat(hasOwnResult.get()).isTrue();
                }
                assertThat(runs).hasValue(16);
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
