package io.claviger.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.FencingToken;
import io.claviger.Holder;
import io.claviger.LockClient;
import io.claviger.client.RemoteAdmin;
import io.claviger.engine.Command;
import io.claviger.engine.Command.Renewing;
import io.claviger.engine.Command.Waiting;
import io.claviger.engine.Origin;
import io.claviger.engine.OwnerKey;
import io.claviger.engine.SessionKind;
import io.claviger.fixtures.TestMySql;
import io.claviger.kv.Value;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Keeps the format of the tables, which clients of different releases share. Never change {@code format-1.sql}. If the engine
 * must store other bytes, add a format, and write it only once {@code claviger_control} allows it.
 */
@SuppressWarnings("MemberName")
class StoredFormatTest {
    private static final Instant START = Instant.parse("2027-01-01T00:00:00Z");
    private static final long START_MICROS = START.toEpochMilli() * 1_000;
    private static final long SECOND = 1_000_000_000L;
    private static final String NAME = "zürich/😀";

    private static String fixture() throws IOException {
        try (InputStream in = StoredFormatTest.class.getResourceAsStream("format-1.sql")) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private static LockRow rowAt(int seconds, byte @Nullable [] state) {
        ControlRow control = new ControlRow(
                START_MICROS + seconds * 1_000_000L, 1, true, false, 1, false, 30, 0, 0, TableAge.UNKNOWN);
        return new LockRow(new Row(LockRow.id(NAME), 1, 0, 0, state, control));
    }

    private static OwnerKey key(int number) {
        return new OwnerKey(number, number);
    }

    private static void request(LockRow row, int number, long lease, Renewing renewing, String actor, long minimum) {
        row.apply(new Command.OpenSession(number, SessionKind.TIMED, 15 * SECOND, key(number), "client " + number));
        row.apply(new Command.Acquire(
                Origin.unnumbered(number), NAME, key(number), 2, 10, lease, Waiting.QUEUE, renewing, actor, minimum));
    }

    @Test
    void M7_theEngineStoresTheBytesOfTheFixture() throws IOException {
        LockRow row = rowAt(0, null);
        request(row, 1, 0, Renewing.BY_SESSION, "job-1", 0);
        request(row, 2, 0, Renewing.BY_SESSION, "", 3_600 * SECOND);
        request(row, 3, 0, Renewing.BY_SESSION, "", 0);
        request(row, 4, SECOND, Renewing.BY_SESSION, "", 0);
        request(row, 5, 60 * SECOND, Renewing.BY_KEY, "", 0);
        request(row, 6, 0, Renewing.BY_SESSION, "", 0);
        request(row, 7, 0, Renewing.BY_SESSION, "", 0);

        row = rowAt(2, row.encode());
        row.apply(new Command.RenewSession(Origin.unnumbered(1)));
        row.apply(new Command.Release(Origin.unnumbered(2), key(2), false));
        row.apply(new Command.EndSession(Origin.unnumbered(2)));
        row.apply(new Command.HandOff(Origin.unnumbered(3), key(3), key(33), 60 * SECOND));
        row.apply(new Command.EndSession(Origin.unnumbered(3)));
        row.apply(new Command.Renew(Origin.unnumbered(5), key(5), 0));
        row.apply(new Command.Revoke(NAME, Optional.of(key(6)), Command.Urgency.WHEN_SAFE));

        assertThat(fixture()).contains("x'" + HexFormat.of().formatHex(row.encode()) + "'");
    }

    @Test
    void M7_aLongNameEndsInItsHash() {
        assertThat(new String(LockRow.id("n".repeat(1_984)), UTF_8))
                .isEqualTo(
                        "L" + "n".repeat(1_983) + "f23e68d87935153ea3b9342eeab0d90b8f56c69b0e7f1e9bd8c9caf818de7c11");
        assertThat(LockRow.id("n".repeat(1_983))).hasSize(1_984);
    }

    @Test
    void M7_theFixtureOpensWhole() throws IOException {
        TestMySql server = TestMySql.shared();
        String name = server.newDatabase(MySqlSchema.sql());
        try (HikariDataSource pool = VirtualDatabase.pool(server.jdbcUrl("mariadb", name), config -> {});
                VirtualDatabase database = new VirtualDatabase(pool)) {
            server.sql(name, "DROP TABLE claviger, claviger_control;\n" + fixture() + MySqlSchema.sql());
            database.setClock(START.plusSeconds(3));
            LockClient client = database.open();
            assertThat(client.holders(NAME))
                    .hasSize(5)
                    .contains(new Holder(new FencingToken(START_MICROS + 1), 2, Optional.of("job-1"), "client 1"));
            try (RemoteAdmin admin = database.admin()) {
                RemoteAdmin.Lock lock = admin.lock(NAME).orElseThrow().lock();
                assertThat(lock.waiters()).extracting(RemoteAdmin.Claim::label).containsExactly("client 7");
            }
            assertThat(client.keyValues().get("kept").orElseThrow().value()).isEqualTo(Value.text("value"));
            assertThat(client.keyValues()
                            .get("expires")
                            .orElseThrow()
                            .timeLeft()
                            .orElseThrow())
                    .isBetween(Duration.ofSeconds(56), Duration.ofSeconds(57));
            assertThat(client.keyValues().get("deleted")).isEmpty();
            assertThat(client.keyValues().put("deleted", Value.text("")).version())
                    .isEqualTo(1_900_000_000_000_001L);
            assertThat(client.lock("free").tryAcquire().orElseThrow().token().value())
                    .isEqualTo(1_900_000_000_000_001L);
            assertThat(server.sql(name, "SELECT HEX(state) FROM claviger WHERE id = 'Rdeleted'"))
                    .isEqualTo("01");
        }
    }
}
