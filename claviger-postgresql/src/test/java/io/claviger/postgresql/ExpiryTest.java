package io.claviger.postgresql;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.fixtures.RawSocket;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import java.io.DataOutputStream;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests clients that stop, with the polls and notifications of real time. The database's clock is a table. */
class ExpiryTest {
    private final TestPostgres server = TestPostgres.shared();
    private final String schema = server.install();

    /** Opens a session that lives for 10 s and has no client. Returns the call that takes the lock {@code a} for it. */
    private String acquireOfSilentSession(Connection connection) {
        UUID secret = UUID.randomUUID();
        String id = TestPostgres.sql(connection, "CALL commit_open('" + secret + "', 10000000000, 'silent', false)");
        return "CALL %s.commit_exchange(%s, '%s', 1, 0, '', '{\"(1,acquire,%s,a,1,1,t,,t,,,,,,,,)\"}', '{}', '{}')"
                .formatted(schema, id, secret, UUID.randomUUID());
    }

    private static void advance(Connection connection, String interval) {
        TestPostgres.sql(connection, "UPDATE now SET now = now + '" + interval + "'");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void P5_aWaiterFindsAnExpiredHolderWithoutAnyOtherCall(boolean listens) throws Exception {
        try (Connection connection = PostgresContractBackend.prepare(server, schema);
                LockClient waiter = server.config(schema)
                        .listen(listens)
                        .sessionTtl(Duration.ofMinutes(10))
                        .build()
                        .connect()) {
            TestPostgres.sql(connection, acquireOfSilentSession(connection));
            CompletableFuture<Lease> next = waiter.lock("a").acquireAsync();
            advance(connection, "9 s");
            assertThat(waiter.lock("a").tryAcquire()).isEmpty();
            assertThat(next).isNotDone();

            advance(connection, "2 s");

            // Earlier than the next sweep and the next heartbeat.
            assertThat(next).succeedsWithin(Duration.ofSeconds(40));
        }
    }

    @Test
    void P5_withoutNotificationsAHeartbeatFindsARevocation() throws Exception {
        try (LockClient client = server.config(schema).listen(false).build().connect()) {
            Lease held = client.lock("a").acquire();
            CompletableFuture<LossReason> lost = new CompletableFuture<>();
            held.onLost(lost::complete);
            server.sql("SELECT " + schema + ".unlock('a')");

            client.lock("b").acquire().renew();

            assertThat(lost).succeedsWithin(TestPostgres.TIMEOUT).isEqualTo(LossReason.REVOKED);
        }
    }

    @Test
    void aWaiterWhoseGrantEndsUnseenAsksAgain() throws Exception {
        try (LockClient holder = server.config(schema).build().connect();
                LockClient waiter = server.config(schema).build().connect()) {
            var unused = holder.lock("a").acquire();
            CompletableFuture<Lease> next = waiter.lock("a").acquireAsync();
            server.awaitTrue("SELECT count(*) = 2 FROM " + schema + ".locks");

            server.sql("SELECT " + schema + ".unlock('a', at_once => true) FROM generate_series(1, 2)");

            assertThat(next).succeedsWithin(TestPostgres.TIMEOUT).matches(Lease::isValid);
        }
    }

    @Test
    void P4_aStepOfTheDatabasesClockEndsALeaseEarly() throws Exception {
        try (Connection connection = PostgresContractBackend.prepare(server, schema);
                LockClient client = server.config(schema).build().connect()) {
            Lease early = client.lock("a", LockOptions.manualLease(Duration.ofSeconds(100)))
                    .acquire();

            advance(connection, "101 s");

            assertThat(client.lock("a").tryAcquire().orElseThrow().token()).isGreaterThan(early.token());
        }
    }

    @Test
    void P6_aRenewalThatIsBeingCommittedIsMissedByAReadButNotByARequest() throws Exception {
        try (Connection connection = PostgresContractBackend.prepare(server, schema);
                Connection renewal = server.connect();
                LockClient client = server.config(schema).build().connect()) {
            TestPostgres.sql(connection, acquireOfSilentSession(connection));
            advance(connection, "9 s");
            renewal.setAutoCommit(false);
            TestPostgres.sql(
                    renewal,
                    ("SELECT %s.exchange(id, secret, 1, 1, 'heartbeat', '{}', '{}', '{}')"
                                    + " FROM %s.session WHERE label = 'silent'")
                            .formatted(schema, schema));
            advance(connection, "2 s");

            assertThat(client.holders("a")).isEmpty();
            assertThat(client.lock("a").tryAcquire()).isEmpty();
            renewal.commit();
            assertThat(client.holders("a")).hasSize(1);
        }
    }

    @Test
    void aClientThatStopsBeforeTheLastMessageOfItsCallKeepsNoGate() throws Exception {
        try (Connection connection = PostgresContractBackend.prepare(server, schema);
                RawSocket frozen = new RawSocket(server.port());
                LockClient other = server.config(schema).build().connect()) {
            DataOutputStream out = new DataOutputStream(frozen.socket().getOutputStream());
            send(out, "", "\0\3\0\0user\0test\0database\0postgres\0\0");
            // Parse, Bind and Execute, but no Sync.
            send(out, "P", "\0" + acquireOfSilentSession(connection) + "\0\0\0");
            send(out, "B", "\0".repeat(8));
            send(out, "E", "\0".repeat(5));

            await("the commit").until(() -> !other.holders("a").isEmpty());
            assertThat(other.lock("a").tryAcquire()).isEmpty();
            advance(connection, "11 s");
            assertThat(other.lock("a").tryAcquire()).isPresent();
        }
    }

    private static void send(DataOutputStream out, String type, String body) throws IOException {
        out.writeBytes(type);
        out.writeInt(Integer.BYTES + body.length());
        out.writeBytes(body);
    }

    @Test
    void L8_aNewClientDeletesExpiredRowsThatNoRequestTouches() throws Exception {
        try (Connection connection = PostgresContractBackend.prepare(server, schema)) {
            TestPostgres.sql(connection, acquireOfSilentSession(connection));
            try (LockClient client = server.config(schema).build().connect()) {
                for (int i = 0; i < 150; i++) {
                    client.lock("kept" + i, LockOptions.atLeast(Duration.ofSeconds(5)))
                            .acquire()
                            .release();
                    client.lock("plain" + i).acquire().release();
                }
                var unused = client.keyValues().put("k", Value.text("v"), PutOptions.timeToLive(Duration.ofSeconds(5)));
            }
            assertThat(TestPostgres.sql(connection, "SELECT count(*) FROM claim"))
                    .isEqualTo("151");
            advance(connection, "11 s");

            try (LockClient client = server.config(schema).build().connect()) {
                await("the sweep")
                        .until(() -> TestPostgres.sql(
                                        connection,
                                        "SELECT ARRAY[(SELECT count(*) FROM claim), (SELECT count(*) FROM record), (SELECT count(*) FROM session)]")
                                .equals("{0,0,1}"));
                assertThat(client.holders("a")).isEmpty();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"exchange(id, secret, 1, 1, 'heartbeat', '{}', '{}', '{}') FROM session", "sweep()"})
    void P4_afterAStepBackASessionEndsWithinItsTimeToLive(String call) throws Exception {
        try (Connection connection = PostgresContractBackend.prepare(server, schema)) {
            TestPostgres.sql(connection, acquireOfSilentSession(connection));
            advance(connection, "-1 h");
            TestPostgres.sql(connection, "SELECT " + call);

            advance(connection, "9 s");
            assertThat(TestPostgres.sql(connection, "SELECT count(*) FROM locks"))
                    .isEqualTo("1");
            advance(connection, "2 s");
            assertThat(TestPostgres.sql(connection, "SELECT count(*) FROM locks"))
                    .isEqualTo("0");
        }
    }
}
