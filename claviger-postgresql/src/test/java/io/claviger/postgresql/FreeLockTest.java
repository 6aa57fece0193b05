package io.claviger.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that trouble with a call does not make a free lock look taken. The test sets the clock of the database. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class FreeLockTest {
    private final LockOptions options;
    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();
    private final FaultProxy proxy =
            FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
    private Connection connection;
    private LockClient client;

    FreeLockTest(boolean hasMinimumTime) {
        options = hasMinimumTime ? LockOptions.atLeast(Duration.ofHours(1)) : LockOptions.DEFAULT;
    }

    @BeforeEach
    void runOnceBefore() throws SQLException {
        connection = PostgresContractBackend.prepare(server, schema);
        try (LockClient earlier = server.config(schema).build().connect()) {
            earlier.lock("x", options).tryAcquire().orElseThrow().release();
        }
        pass(Duration.ofHours(2));
        String url = "postgresql://test@127.0.0.1:" + proxy.address().getPort() + "/postgres";
        client = TestPostgres.config(url, schema).listen(false).build().connect();
        var unused = client.holders("behind the first heartbeat");
    }

    @AfterEach
    void close() throws SQLException {
        proxy.heal();
        client.close();
        proxy.close();
        connection.close();
    }

    private void pass(Duration time) {
        TestPostgres.sql(connection, "UPDATE now SET now = later(now, " + time.toNanos() + ")");
    }

    private void beforeFirstClaim(String statement) {
        TestPostgres.sql(connection, """
                CREATE SEQUENCE calls;
                CREATE FUNCTION trouble() RETURNS trigger LANGUAGE plpgsql
                AS $$ BEGIN IF nextval('%s.calls') = 1 THEN %s; END IF; RETURN NEW; END $$;
                CREATE TRIGGER trouble BEFORE INSERT ON claim FOR EACH ROW EXECUTE FUNCTION trouble()""".formatted(schema, statement));
    }

    /** After 600 s, the session has expired too. */
    @ParameterizedTest
    @CsvSource({"false, 10", "true, 10", "true, 600"})
    void S22_aTryGetsAFreeLockAlthoughItsResponseIsSlowOrLost(boolean isLost, int seconds) throws SQLException {
        String before = TestPostgres.sql(connection, "SELECT coalesce(max(token), 0) FROM claim");
        // The grant waits for the test, so that its response is the first one that the proxy holds.
        TestPostgres.sql(connection, "CREATE SEQUENCE resumed");
        beforeFirstClaim(
                "WHILE NOT (SELECT is_called FROM " + schema + ".resumed) LOOP PERFORM pg_sleep(0.01); END LOOP");
        CompletableFuture<Optional<Lease>> outcome = client.lock("x", options).tryAcquireAsync();
        server.awaitTrue("SELECT is_called FROM " + schema + ".calls");
        proxy.hold(Direction.TO_CLIENT);
        TestPostgres.sql(connection, "SELECT nextval('resumed')");
        server.awaitTrue("SELECT max(token) > " + before + " FROM " + schema + ".claim");
        pass(Duration.ofSeconds(seconds));
        if (isLost) {
            proxy.cut(FaultProxy.Ending.RST);
        }
        proxy.heal();

        assertThat(outcome.join()).isPresent();
    }

    @Test
    void S22_aTryGetsAFreeLockAlthoughItsCallFails() {
        beforeFirstClaim("RAISE lock_not_available");

        assertThat(client.lock("x", options).tryAcquire()).isPresent();
        assertThat(TestPostgres.sql(connection, "SELECT last_value > 1 FROM calls"))
                .isEqualTo("t");
    }
}
