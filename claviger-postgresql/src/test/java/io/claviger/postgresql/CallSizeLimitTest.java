package io.claviger.postgresql;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.kv.Value;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CallSizeLimitTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long TTL = 16 * SECOND;
    private static final int KIB = 1024;

    private final CallSizeLimit limit = new CallSizeLimit();

    private static CompletableFuture<Void> writeLargeRecords(LockClient client) {
        return CompletableFuture.allOf(IntStream.range(0, 16)
                .mapToObj(number -> client.keyValues().putAsync("k" + number, Value.bytes(new byte[60_000])))
                .toArray(CompletableFuture<?>[]::new));
    }

    @Test
    void P15_eachFirstCallThatTimesOutLowersTheLimitForAMinute() {
        limit.firstCallSent(1024 * KIB, 0);
        limit.reconnected(4 * SECOND, TTL);
        assertThat(limit.bytes(4 * SECOND)).isEqualTo(256 * KIB);

        limit.firstCallSent(256 * KIB, 5 * SECOND);
        limit.reconnected(10 * SECOND, TTL);
        limit.reconnected(20 * SECOND, TTL);
        assertThat(limit.bytes(69 * SECOND)).isEqualTo(64 * KIB);
        assertThat(limit.bytes(70 * SECOND)).isEqualTo(1024 * KIB);
    }

    @Test
    void P15_otherReconnectsLeaveTheLimit() {
        limit.firstCallSent(1024 * KIB, 0);
        limit.reconnected(3 * SECOND, TTL);
        limit.reconnected(10 * SECOND, TTL);

        limit.firstCallSent(63 * KIB, 10 * SECOND);
        limit.reconnected(20 * SECOND, TTL);

        limit.firstCallSent(1024 * KIB, 20 * SECOND);
        limit.firstCallAnswered();
        limit.reconnected(30 * SECOND, TTL);

        assertThat(limit.bytes(30 * SECOND)).isEqualTo(1024 * KIB);
    }

    @Test
    void P15_afterACutLargeWritesShareTheirCommit() throws Exception {
        TestPostgres server = TestPostgres.shared();
        String schema = server.install();
        try (FaultProxy proxy = FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
                LockClient client = TestPostgres.config(
                                "postgresql://test@127.0.0.1:" + proxy.address().getPort() + "/postgres", schema)
                        .build()
                        .connect()) {
            proxy.hold(Direction.TO_SERVER);
            CompletableFuture<Void> writes = writeLargeRecords(client);
            proxy.cut(FaultProxy.Ending.RST);
            proxy.heal();
            writes.get(60, SECONDS);
        }
        assertThat(server.sql("SELECT count(*) FROM " + schema + ".record")).isEqualTo("16");
        // The writes fit into five frames, and a call takes all frames that have arrived.
        String commits = server.sql("SELECT count(DISTINCT xmin::text) FROM " + schema + ".record");
        assertThat(Integer.parseInt(commits)).isLessThanOrEqualTo(5);
    }

    @Test
    @Tag("full")
    @Tag("release")
    void P15_writesThatAreTooSlowTogetherGetThroughInSmallerCalls() throws Exception {
        TestPostgres server = TestPostgres.shared();
        String schema = server.install();
        // Like a slow link, this delays a large call before it holds any lock.
        server.sql("""
                DO $$ BEGIN EXECUTE regexp_replace(pg_get_functiondef('%s.commit_exchange'::regproc), 'BEGIN',
                    'BEGIN IF cardinality(batch) > 5 THEN PERFORM pg_sleep(12); RAISE query_canceled; END IF;');
                END $$""".formatted(schema));
        try (LockClient client =
                server.config(schema).sessionTtl(Duration.ofSeconds(9)).build().connect()) {
            Lease held = client.lock("a").acquire();
            writeLargeRecords(client).get(60, SECONDS);
            assertThat(held.isValid()).isTrue();
        }
        assertThat(server.sql("SELECT count(*) FROM " + schema + ".record")).isEqualTo("16");
    }
}
