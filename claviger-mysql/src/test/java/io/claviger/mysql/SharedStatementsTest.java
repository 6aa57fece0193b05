package io.claviger.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.claviger.Lease;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.backend.UserCallbacks;
import io.claviger.kv.Entry;
import io.claviger.kv.ListOptions;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which calls share their statements, and what those statements look like. */
class SharedStatementsTest extends InBusyClient {
    private static final Value TEXT = Value.text("v");

    private List<CompletableFuture<Optional<Lease>>> tryLocks(int count) {
        return together(count, i -> busy.lock("n" + i).tryAcquireAsync());
    }

    @Test
    void M10_waitingCallsShareOneReadAndTwoWrites() {
        openBusy(Sharing.WHEN_BUSY);
        a.lock("n0").tryAcquire().orElseThrow().release();
        assertThat(tryLocks(16)).allMatch(lease -> result(lease).isPresent());
        assertThat(statements).hasSize(3);
        assertThat(b.lock("n0").tryAcquire()).isEmpty();
        assertThat(b.lock("n15").tryAcquire()).isEmpty();
    }

    @Test
    void M10_byDefault_theFirstCrowdTriesTheSharedStatements_andUsesThem() {
        openBusy(Sharing.IF_POSSIBLE);
        assertThat(statements).noneMatch(InBusyClient::isSharedRead);
        assertThat(tryLocks(16)).allMatch(lease -> result(lease).isPresent());
        assertThat(statements).filteredOn(InBusyClient::isSharedRead).hasSize(2);
        assertThat(together(16, i -> busy.lock("m" + i).tryAcquireAsync()))
                .allMatch(lease -> result(lease).isPresent());
        assertThat(statements).filteredOn(InBusyClient::isSharedRead).hasSize(1);
    }

    @Test
    void M10_byDefault_aCrowdRunsAloneIfTheSharedStatementsAreRefused() {
        openBusy(Sharing.IF_POSSIBLE);
        nextSharedWrite.set(new Fault() {
            @Override
            public Object around(Callable<Object> statement) throws SQLException {
                nextSharedWrite.set(this);
                throw new SQLException("sql injection violation");
            }
        });
        assertThat(tryLocks(16)).allMatch(lease -> result(lease).isPresent());
        assertThat(together(16, i -> busy.lock("m" + i).tryAcquireAsync()))
                .allMatch(lease -> result(lease).isPresent());
        assertThat(statements).hasSize(32).noneMatch(sql -> isSharedRead(sql) || isSharedWrite(sql));
    }

    @ParameterizedTest
    @CsvSource({"OFF, 16", "WHEN_BUSY, 3", "IF_POSSIBLE, 3"})
    void M10_ifSwitchedOffOrWithoutACrowdNothingIsShared(Sharing sharing, int calls) {
        openBusy(sharing);
        assertThat(tryLocks(calls)).allMatch(lease -> result(lease).isPresent());
        assertThat(statements).hasSize(2 * calls).noneMatch(sql -> isSharedRead(sql) || isSharedWrite(sql));
    }

    @ParameterizedTest
    @CsvSource({"mariadb, false", "mariadb, true", "mysql, false", "mysql, true"})
    void M10_sharedWritesKeepEveryByte_andTheTimeToLive(String driver, boolean onServer) {
        openBusy(Sharing.ALWAYS, jdbcUrl(driver) + "&useServerPrepStmts=" + onServer);
        List<Lease> leases =
                tryLocks(4).stream().map(lease -> result(lease).orElseThrow()).toList();
        for (int round = 0; round < 2; round++) {
            byte[] bytes = new byte[256 + round];
            IntStream.range(0, bytes.length).forEach(i -> bytes[i] = (byte) i);
            List<CompletableFuture<Entry>> puts = together(
                    8,
                    i -> (i < 4 ? busy.keyValues().ifHolding(leases.get(i)) : busy.keyValues())
                            .putAsync(
                                    "é🔑" + i,
                                    Value.bytes(bytes),
                                    new PutOptions(
                                            Optional.of(Duration.ofHours(1)).filter(ttl -> i % 2 == 1))));
            assertThat(statements).allMatch(sql -> isSharedRead(sql) || isSharedWrite(sql));
            for (int i = 0; i < puts.size(); i++) {
                Entry stored = b.keyValues().get("é🔑" + i).orElseThrow();
                assertThat(stored.value().asBytes()).isEqualTo(bytes);
                assertThat(stored.version()).isEqualTo(result(puts.get(i)).version());
                assertThat(stored.timeLeft().map(Duration::toMinutes))
                        .isEqualTo(i % 2 == 1 ? Optional.of(59L) : Optional.empty());
            }
        }
        assertThat(leases)
                .allMatch(lease -> b.holders(lease.name()).get(0).token().equals(lease.token()));
    }

    @Test
    void M10_theTextOfAWriteDependsOnlyOnTheNumberOfItsRows() {
        openBusy(Sharing.ALWAYS);
        Lease lease = busy.lock("n").tryAcquire().orElseThrow();
        IntStream.range(0, 3)
                .forEach(i -> a.keyValues().put("k" + i, TEXT, PutOptions.timeToLive(Duration.ofHours(1))));
        var unused = together(3, i -> busy.keyValues().putAsync("k" + i, TEXT));
        List<String> plain = List.copyOf(statements);

        unused = together(
                2, i -> (i == 0 ? busy.keyValues().ifHolding(lease) : busy.keyValues()).putAsync("k" + i, TEXT));
        assertThat(statements).hasSize(2).isEqualTo(plain);
    }

    @Test
    void M10_callsOnTheSameRowAreInDifferentGroups() {
        openBusy(Sharing.ALWAYS);
        a.keyValues().put("k", TEXT);
        assertThat(together(3, i -> busy.keyValues().getAsync("k")))
                .allMatch(entry -> result(entry).isPresent());
        assertThat(statements).hasSize(3);
    }

    @Test
    void M2_largeStatesAndLongIdsStayOutOfASharedRead() {
        openBusy(Sharing.ALWAYS);
        Value large = Value.text("x".repeat(3_000));
        a.keyValues().put("k0", large);
        List<CompletableFuture<Optional<Entry>>> reads =
                together(4, i -> busy.keyValues().getAsync("k" + i));
        assertThat(result(reads.get(0)).orElseThrow().value()).isEqualTo(large);
        assertThat(statements).extracting(InBusyClient::isSharedRead).containsExactly(true, false);

        var unused = together(4, i -> busy.keyValues().getAsync("é".repeat(1_000) + i));
        assertThat(statements).hasSize(2);
    }

    @Test
    void M10_aLockedRowHoldsUpNoOtherCallOfItsGroup() throws SQLException {
        openBusy(Sharing.ALWAYS);
        a.lock("n0").tryAcquire().orElseThrow().release();
        List<CompletableFuture<Optional<Lease>>> tries;
        try (Connection foreign = DriverManager.getConnection(jdbcUrl("mariadb"));
                Statement statement = foreign.createStatement()) {
            foreign.setAutoCommit(false);
            statement.execute("SELECT 1 FROM claviger WHERE id = 'Ln0' FOR UPDATE");
            tries = whileConnectionIsBusy(() -> IntStream.range(0, 4)
                    .mapToObj(i -> busy.lock("n" + i).tryAcquireAsync())
                    .toList());
            assertThat(tries.subList(1, 4)).allMatch(lease -> result(lease).isPresent());
            assertThat(tries.get(0)).isNotDone();
            foreign.commit();
        }
        assertThat(result(tries.get(0))).isPresent();
    }

    @Test
    void M10_heartbeatsAndWaitersRunAlone() {
        openBusy(Sharing.ALWAYS);
        Lease held = busy.lock("held").tryAcquire().orElseThrow();
        assertThat(a.lock("taken").tryAcquire()).isPresent();
        CompletableFuture<Lease> waiter = together(() -> busy.lock("taken").acquireAsync());
        statements.clear();

        database.advance(Duration.ofSeconds(6));

        assertThat(statements).anyMatch(InVirtualDatabase::isWrite).noneMatch(InBusyClient::isSharedRead);
        assertThat(held.isValid()).isTrue();
        assertThat(waiter).isNotDone();
    }

    @ParameterizedTest
    @EnumSource(names = {"OFF", "WHEN_BUSY"})
    void aCallThatTimesOutInTheQueueNamesTheOption(Sharing sharing) {
        openBusy(sharing);
        Throwable failure = together(() -> {
            List<CompletableFuture<Optional<Lease>>> calls = IntStream.range(0, 16)
                    .mapToObj(i -> busy.lock("n" + i).acquireAsync(Duration.ofSeconds(1)))
                    .toList();
            database.time().advance(Duration.ofSeconds(3));
            return result(calls.get(0).handle((lease, failed) -> UserCallbacks.cause(failed)));
        });
        assertThat(failure).isInstanceOf(UnavailableException.class).hasMessageContaining("does not respond");
        assertThat(failure.toString().contains("share-statements=false")).isEqualTo(sharing == Sharing.OFF);
    }

    @ParameterizedTest
    @CsvSource({"10.5.27-MariaDB-log, MariaDB 10.6", "5.7.44, MySQL 8.0.1", "8.0.0-dmr, MySQL 8.0.1"})
    void M10_anOldServerIsRefused(String version, String needed) {
        MySqlConfig.Builder config = database.config(HookedDataSource.withVersion(database.source(), version));
        assertThatThrownBy(config.build()::connect)
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("Claviger needs " + needed + " or newer");
    }

    @ParameterizedTest
    @CsvSource({"10.6.0-MariaDB", "11.4.2-MariaDB", "8.0.1", "8.0.39-30", "9.6.0"})
    void M10_aNewerServerIsAccepted(String version) {
        MySqlConfig config = database.config(HookedDataSource.withVersion(database.source(), version))
                .shareStatements(true)
                .build();
        assertThatCode(() -> config.connect().close()).doesNotThrowAnyException();
    }

    @Test
    void M10_aServerWithSafeUpdatesIsAccepted() {
        try (HikariDataSource pool = VirtualDatabase.pool(
                jdbcUrl("mariadb"), config -> config.setConnectionInitSql("SET sql_safe_updates = 1"))) {
            MySqlConfig config = database.config(database.withClock(pool))
                    .shareStatements(true)
                    .build();
            assertThatCode(() -> config.connect().close()).doesNotThrowAnyException();
        }
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void M10_aFirewallThatRefusesSharedReadsOrWritesIsRefused(boolean reads) {
        assertRefusesSharing(
                HookedDataSource.of(database.source(), (connection, sql, statement) -> {
                    if (reads ? isSharedRead(sql) : isSharedWrite(sql)) {
                        throw new SQLException("sql injection violation");
                    }
                    return statement.call();
                }),
                "sql injection violation");
    }

    private void assertRefusesSharing(DataSource source, String cause) {
        MySqlConfig.Builder config = database.config(source);
        config.build().connect().close();
        assertThatThrownBy(() -> config.shareStatements(true).build().connect().close())
                .isInstanceOf(RejectedException.class)
                .hasMessageContainingAll("share-statements=true", cause, "Remove the option");
    }

    @Test
    void M10_aLostConnectionIsNoRefusalOfSharing() {
        AtomicBoolean isCut = new AtomicBoolean();
        DataSource source = HookedDataSource.of(database.source(), (connection, sql, statement) -> {
            if (isSharedRead(sql) && !isCut.getAndSet(true)) {
                connection.abort(Runnable::run);
            }
            return statement.call();
        });
        database.config(source).shareStatements(true).build().connect().close();
        assertThat(isCut).isTrue();
    }

    @Test
    void M10_aProxyThatClosesTheConnectionAtEachCheckFailsNoCall() {
        openBusy(Sharing.IF_POSSIBLE);
        cutsSharedReads = true;
        for (int round = 0; round < 5; round++) {
            var reads = whileConnectionIsBusy(() -> IntStream.range(0, 32)
                    .mapToObj(i -> busy.keyValues().getAsync("k" + i))
                    .toList());
            assertThat(reads).allMatch(read -> result(read).isEmpty());
        }
        assertThat(statements).noneMatch(InBusyClient::isSharedRead);
    }

    @Test
    void aPageOfLargeRecordsLeavesTheConnectionToOtherCallsInTime() {
        openBusy(Sharing.OFF);
        Value large = Value.text("x".repeat(5_000));
        IntStream.range(0, 60).forEach(i -> busy.keyValues().put("large/" + i, large));
        assertThat(busy.keyValues()
                        .list("large/", ListOptions.DEFAULT.withLimit(1_000))
                        .entries())
                .hasSize(50);
        assertThat(busy.keyValues().entries("large/"))
                .hasSize(60)
                .allMatch(entry -> entry.value().equals(large));
    }

    @Test
    void M10_aKilledStatementIsNoRefusalOfSharing() {
        AtomicBoolean isKilled = new AtomicBoolean();
        DataSource source = HookedDataSource.of(database.source(), (connection, sql, statement) -> {
            if (isSharedWrite(sql) && !isKilled.getAndSet(true)) {
                throw new SQLException("Query execution was interrupted", "70100", 1317);
            }
            return statement.call();
        });
        database.config(source).shareStatements(true).build().connect().close();
        assertThat(isKilled).isTrue();
    }

    @Test
    void theOptionOfAUrlSurvivesACopy_andDoesNotReachTheDriver() {
        assertThat(MySqlConfig.of("mysql://app@db/shop").shareStatements()).isTrue();
        for (String url : List.of("mysql://app@db/shop", "jdbc:mariadb://db/shop")) {
            assertThat(MySqlConfig.of(url + "?share-statements=false").toBuilder()
                            .build()
                            .shareStatements())
                    .isFalse();
        }
        assertThat(MySqlUrl.parse("jdbc:mariadb://db/shop?share-statements=true", Map.of())
                        .target())
                .isEqualTo(new MySqlUrl.Jdbc("jdbc:mariadb://db/shop", List.of()));
    }
}
