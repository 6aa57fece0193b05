package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;

/** Tests what the schema does once it has noticed a restore or a failover. {@link RestoreTest} has the ways to cause one. */
class RestoredDataTest {
    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();

    private LockClient connect() {
        return server.config(schema).sessionTtl(Duration.ofMinutes(10)).build().connect();
    }

    @Test
    void P3_noSessionOpensWhileOneThatTheDataLacksMayStillHoldALock() throws Exception {
        connect().close();
        server.awaitTrue("SELECT count(*) = 0 FROM " + schema + ".session");

        server.sql("SELECT " + schema + ".restored()");

        // A minute later, the usual pause has long ended.
        server.sql("CREATE OR REPLACE FUNCTION " + schema + ".clock() RETURNS timestamptz LANGUAGE sql"
                + " AS $$ SELECT clock_timestamp() + '1 min' $$");
        String session = server.sql("SELECT " + schema + ".open_session(md5('')::uuid, 10000000000, 'next', false)");
        assertThat(Long.parseLong(session)).as("the rest of the pause").isNegative();
    }

    @Test
    void P1_tokensGrowOverACopyWithoutTheCounter_toAHostWhoseClockIsBehind() {
        assertGrowsOverACopy(
                client -> client.lock("a").tryAcquire().orElseThrow().token().value());
    }

    @Test
    void P1_versionsGrowOverACopyWithoutTheCounter_toAHostWhoseClockIsBehind() {
        assertGrowsOverACopy(
                client -> client.keyValues().put("a", Value.text("")).version());
    }

    private void assertGrowsOverACopy(ToLongFunction<LockClient> next) {
        long before;
        try (LockClient client = connect()) {
            // The counter follows the clock of the former host, which is a day ahead.
            server.sql("SELECT setval('%1$s.counter', nextval('%1$s.counter') + 86400000000)".formatted(schema));
            before = next.applyAsLong(client);
            server.sql("SELECT setval('%1$s.counter', 1); SELECT %1$s.restored()".formatted(schema));
        }
        server.sql("UPDATE " + schema + ".setting SET paused_until = NULL");
        try (LockClient client = connect()) {
            assertThat(next.applyAsLong(client)).isGreaterThan(before);
        }
    }
}
