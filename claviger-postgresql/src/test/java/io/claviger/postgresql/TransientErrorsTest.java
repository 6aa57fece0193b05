package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.kv.Value;
import io.claviger.spi.SystemTimeSource;
import io.claviger.testkit.Effort;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests that no error of the database ends a client, and that no connection stops the timers. */
@Tag("full")
class TransientErrorsTest {
    /** The classes of PostgreSQL's errcodes.txt. */
    private static final List<String> CLASSES =
            List.of(("01 02 03 08 09 0A 0B 0F 0L 0P 0Z 10 20 21 22 23 24 25 26 27 28 2B 2D 2F 34 38 39 3B 3D"
                            + " 3F 40 42 44 53 54 55 57 58 72 F0 HV P0 XX")
                    .split(" ", -1));

    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();

    private void onEachWrite(String statement) {
        server.sql("""
                SET search_path = %s; CREATE SEQUENCE calls;
                CREATE FUNCTION trouble() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN %s; RETURN NEW; END $$;
                CREATE TRIGGER trouble BEFORE INSERT ON record FOR EACH ROW EXECUTE FUNCTION trouble()""".formatted(schema, statement));
    }

    @Test
    void P9_aClientKeepsItsLockThroughErrorsOfEachClass() throws Exception {
        List<String> classes = Effort.times(1) >= 10 ? CLASSES : List.of("22", "23", "28", "42", "54", "P0");
        onEachWrite(
                "IF nextval('calls') <= %d THEN RAISE USING ERRCODE = ('{%s}'::text[])[currval('calls')] || '000'; END IF"
                        .formatted(classes.size(), String.join(",", classes)));
        try (LockClient client = server.config(schema).build().connect()) {
            Lease held = client.lock("a").acquire();
            assertThat(client.keyValues().atomicPut("k", Value.text("v"), 0)).isPresent();
            assertThat(held.isValid()).isTrue();
            assertThat(server.sql("SELECT last_value - 1 FROM " + schema + ".calls"))
                    .isEqualTo(Integer.toString(classes.size()));
        }
    }

    @Test
    void P9_aRequestThatAlwaysFailsEndsOnlyItsSession() throws Exception {
        onEachWrite("RAISE check_violation");
        try (LockClient client =
                server.config(schema).sessionTtl(Duration.ofSeconds(3)).build().connect()) {
            assertThatThrownBy(() -> client.keyValues().put("k", Value.text("v")))
                    .isInstanceOf(IndeterminateException.class)
                    .hasMessageContaining("check_violation");
            assertThat(client.lock("a").tryAcquire()).isPresent();
        }
    }

    @Test
    void anOrdinaryWarningCostsNoConnection() {
        onEachWrite("RAISE WARNING 'the database must be vacuumed'");
        try (LockClient client = server.config(schema).build().connect()) {
            var unused = client.keyValues().put("k", Value.text("v"));
            assertThat(server.sql("SELECT attachment FROM " + schema + ".session"))
                    .isEqualTo("1");
        }
    }

    @Test
    void S7_aSocketThatDoesNotCloseStopsNoTimer() throws Exception {
        CompletableFuture<Void> aborting = new CompletableFuture<>();
        CompletableFuture<Void> closed = new CompletableFuture<>();
        AtomicBoolean dead = new AtomicBoolean();
        PGSimpleDataSource source = new PGSimpleDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                Connection real = server.connect();
                return (Connection) Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {Connection.class, PGConnection.class},
                        (proxy, method, arguments) -> {
                            if (method.getName().equals("unwrap")) {
                                return proxy;
                            }
                            if (method.getName().equals("abort")) {
                                aborting.complete(null);
                            }
                            if (List.of("abort", "setAutoCommit").contains(method.getName()) && dead.get()) {
                                closed.join();
                            }
                            return method.invoke(real, arguments);
                        });
            }
        };
        try {
            LockClient client = PostgresConfig.of(source).toBuilder()
                    .schema(schema)
                    .listen(false)
                    .connectTimeout(TestPostgres.TIMEOUT)
                    .build()
                    .connect();
            dead.set(true);
            client.close();
            aborting.get();

            CompletableFuture<Void> fired = new CompletableFuture<>();
            var unused = SystemTimeSource.INSTANCE.schedule(() -> fired.complete(null), 0);
            assertThat(fired).succeedsWithin(TestPostgres.TIMEOUT);
        } finally {
            closed.complete(null);
        }
    }
}
