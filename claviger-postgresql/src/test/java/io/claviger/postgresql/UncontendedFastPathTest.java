package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.kv.Value;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests when a client calls the short routines, and that it works without them. */
class UncontendedFastPathTest {
    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();

    private static void cycles(LockClient client, int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            client.lock("own").acquire().release();
        }
    }

    @Test
    void P12_aThreadUsesThem_alsoBetweenWrites_andAgainSoonAfterABusyLock() throws Exception {
        ClaimLog log = new ClaimLog(server, schema);
        try (LockClient client = TestPostgres.connectQuietly(server.config(schema));
                LockClient other = TestPostgres.connectQuietly(server.config(schema))) {
            Lease held = client.lock("a").acquire();
            var unused = client.keyValues().put("k", Value.text("v"));
            held.release();
            assertThat(log.take("routine")).isEqualTo("acquire release");

            held = client.lock("a").acquire();
            CompletableFuture<Lease> next = other.lock("a").acquireAsync();
            server.awaitTrue("SELECT count(*) = 2 FROM " + schema + ".claim");
            held.release();
            assertThat(next.get().token()).isGreaterThan(held.token());
            cycles(client, 17);
            assertThat(log.take("routine")).isEqualTo("acquire " + "exchange ".repeat(2 + 2 * 16) + "acquire release");
        }
    }

    @Test
    void P12_aClientKeepsItsConnectionAndItsLocksIfTheyAreMissingOrForbidden() throws Exception {
        String role = "user_of_" + schema;
        server.sql("""
                CREATE ROLE %2$s LOGIN; GRANT USAGE ON SCHEMA %1$s TO %2$s;
                GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA %1$s TO %2$s;
                REVOKE EXECUTE ON FUNCTION %1$s.short_acquire FROM %2$s""".formatted(schema, role));
        try (LockClient forbidden =
                        TestPostgres.connectQuietly(server.config(schema).user(role));
                LockClient client = TestPostgres.connectQuietly(server.config(schema))) {
            Lease held = client.lock("a").acquire();
            cycles(forbidden, 2);
            // Enough calls for the driver to prepare its statements.
            cycles(client, 6);
            server.sql("DROP PROCEDURE %1$s.commit_acquire, %1$s.commit_release".formatted(schema));
            cycles(client, 2);

            assertThat(held.isValid()).isTrue();
            held.release();
            assertThat(server.sql("SELECT array_agg(attachment) FROM " + schema + ".session"))
                    .isEqualTo("{1,1}");
        }
    }
}
