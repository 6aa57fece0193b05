package io.claviger.postgresql;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.engine.Bytes;
import io.claviger.engine.Command;
import io.claviger.engine.Origin;
import io.claviger.kv.Value;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import io.claviger.wire.ClientFrame;
import io.claviger.wire.Request;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LargeCallsTest {
    /** Writes sixteen large records under a lock. They queue up behind the first call, so they share calls. */
    private static void writeLargeRecords(String schema, Duration sessionTtl) throws Exception {
        TestPostgres server = TestPostgres.shared();
        try (FaultProxy proxy = FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
                LockClient client = TestPostgres.config(
                                "postgresql://test@127.0.0.1:" + proxy.address().getPort() + "/postgres", schema)
                        .sessionTtl(sessionTtl)
                        .build()
                        .connect()) {
            Lease held = client.lock("a").acquire();
            proxy.hold(Direction.TO_SERVER);
            CompletableFuture<?>[] writes = IntStream.range(0, 16)
                    .mapToObj(number -> client.keyValues().putAsync("k" + number, Value.bytes(new byte[60_000])))
                    .toArray(CompletableFuture<?>[]::new);
            proxy.heal();
            CompletableFuture.allOf(writes).get(60, SECONDS);
            assertThat(held.isValid()).isTrue();
        }
        assertThat(server.sql("SELECT count(*) FROM " + schema + ".record")).isEqualTo("16");
    }

    /** Lets the database run a statement when a call of more than five commands arrives, before it takes any lock. */
    private static void beforeEachLargeCall(String schema, String statement) {
        TestPostgres.shared().sql("""
                CREATE SEQUENCE %1$s.calls;
                DO $$ BEGIN EXECUTE regexp_replace(pg_get_functiondef('%1$s.commit_exchange'::regproc), 'BEGIN',
                    $new$ BEGIN IF cardinality(batch) > 5 THEN
                        DECLARE number int := nextval('%1$s.calls'); BEGIN %2$s; END;
                    END IF; $new$);
                END $$""".formatted(schema, statement));
    }

    private static List<Request> writes(int first, int last) {
        Bytes value = Bytes.copyOf(new byte[1000]);
        return IntStream.rangeClosed(first, last)
                .<Request>mapToObj(number -> new Request.Apply(
                        number, new Command.PutRecord(Origin.NONE, "k", value, 0, 0, Optional.empty())))
                .toList();
    }

    @Test
    void P15_theLowerLimitEndsWithTheCommandsThatWereWaiting() {
        PostgresRequestQueue queue = new PostgresRequestQueue();
        queue.add(new ClientFrame(1, 0, writes(1, 5)));
        queue.limitCallsOfWaitingCommands(2000);
        queue.add(new ClientFrame(2, 0, writes(6, 20)));

        assertThat(IntStream.range(0, 4)
                        .map(call -> Objects.requireNonNull(queue.take(0, 0, 0))
                                .commands()
                                .size()))
                .containsExactly(2, 2, 2, 14);
    }

    private static int countLargeCalls(String schema) {
        return Integer.parseInt(TestPostgres.shared().sql("SELECT nextval('" + schema + ".calls') - 1"));
    }

    @Test
    void P15_writesThatFailWithErrorsAreSentAgainTogether() throws Exception {
        String schema = TestPostgres.shared().install();
        beforeEachLargeCall(schema, "IF number <= 3 THEN RAISE lock_not_available; END IF");
        writeLargeRecords(schema, Duration.ofMinutes(2));
        assertThat(countLargeCalls(schema)).isGreaterThan(3);
    }

    @Test
    @Tag("full")
    @Tag("release")
    void P15_writesThatAreTooSlowTogetherGetThroughInSmallerCalls() throws Exception {
        String schema = TestPostgres.shared().install();
        beforeEachLargeCall(schema, "PERFORM pg_sleep(12); RAISE query_canceled");
        writeLargeRecords(schema, Duration.ofSeconds(9));
        assertThat(countLargeCalls(schema)).isGreaterThan(1);
    }

    @Test
    @Tag("full")
    @Tag("release")
    void P15_afterAnErrorOfTheDatabaseATimeOutIsNotBlamedOnTheLink() throws Exception {
        String schema = TestPostgres.shared().install();
        beforeEachLargeCall(
                schema, "IF number <= 2 THEN PERFORM pg_sleep(12 * (number - 1)); RAISE lock_not_available; END IF");
        writeLargeRecords(schema, Duration.ofSeconds(9));
        assertThat(countLargeCalls(schema)).isGreaterThan(2);
    }
}
