package io.claviger.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.UnavailableException;
import io.claviger.client.RemoteAdmin;
import io.claviger.kv.Value;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the control row: the pause after a failover or a restore, and the format. A busy client shares its statements. */
@ParameterizedClass
@EnumSource(names = {"OFF", "ALWAYS"})
@SuppressWarnings("MemberName")
class PauseTest extends InVirtualDatabase {
    /** The tables as a replica has them that has missed the newest grants. */
    private static final String FAILOVER =
            "DELETE FROM claviger WHERE id LIKE 'L%'; UPDATE claviger_control SET server_id = 77";

    private final Sharing sharing;

    PauseTest(Sharing sharing) {
        this.sharing = sharing;
    }

    @Override
    Sharing sharing() {
        return sharing;
    }

    private Duration remainingPause() {
        return database.config(database.source()).build().remainingPause();
    }

    /** Returns how many whole seconds another client waits for a lock that the tables lack. Its holder must have stopped by then. */
    private int secondsUntilGrant(Lease old) {
        CompletableFuture<Lease> next = b.lock(old.name()).acquireAsync();
        database.settle();
        int seconds = 0;
        for (; !next.isDone() && seconds < 200; seconds++) {
            database.jump(Duration.ofSeconds(1));
        }
        assertThat(old.isValid()).as("the earlier holder may still act").isFalse();
        assertThat(next.join().token().isNewerThan(old.token())).isTrue();
        return seconds;
    }

    @Test
    void M3_anotherServerGrantsNothingUntilEarlierHoldersHaveStopped() {
        Lease old = a.lock("x").tryAcquire().orElseThrow();
        sql(FAILOVER);
        assertThat(secondsUntilGrant(old)).isBetween(30, 31);
        assertThat(remainingPause()).isZero();
    }

    @Test
    void M3_anIdleClientOfThePreviousPrimaryStartsThePause() {
        AtomicBoolean hasFailedOver = new AtomicBoolean();
        var unused = database.open((connection, sql, statement) -> {
            try (Statement set = connection.createStatement()) {
                // On MariaDB, a session can have its own id. The connection stays, as behind a proxy.
                set.execute("SET server_id = " + (hasFailedOver.get() ? "77" : "@@global.server_id"));
            }
            return statement.call();
        });
        a.close();
        b.close();
        hasFailedOver.set(true);
        database.jump(Duration.ofMinutes(1));
        assertThat(sql("SELECT server_id, paused_until > 0 FROM claviger_control"))
                .isEqualTo("77\t1");
    }

    /** The tables are a copy of those of the server 77, or a restored backup. */
    @ParameterizedTest
    @ValueSource(strings = {"77", "NULL"})
    void M3_noOtherIdleClientUsesThePauseUp(String knownServer) {
        sql("UPDATE claviger_control SET server_id = " + knownServer);
        assertThat(database.open().holders("x")).isEmpty();
        for (int sweeps = 0; sweeps < 3; sweeps++) {
            database.jump(Duration.ofMinutes(1));
        }
        assertThat(remainingPause()).hasSeconds(30);
        assertThat(sql("SELECT server_id FROM claviger_control")).isEqualTo(knownServer);
    }

    @Test
    void M3_thePauseLastsAsLongAsTheLongestSession() {
        LockClient patient = database.open(database.source(), builder -> builder.sessionTtl(Duration.ofMillis(89_500)));
        Lease old = patient.lock("x").tryAcquire().orElseThrow();
        sql(FAILOVER);
        assertThat(secondsUntilGrant(old)).isBetween(90, 91);
    }

    @Test
    void M3_anAdministratorStartsThePause() {
        Lease old = a.lock("x").tryAcquire().orElseThrow();
        sql("DELETE FROM claviger; " + MySqlSchema.pauseSql());
        assertThat(secondsUntilGrant(old)).isBetween(30, 31);
    }

    @Test
    void M3_onlyGaleraCanBeSynchronous() {
        Lease old = a.lock("x").tryAcquire().orElseThrow();
        sql(FAILOVER + ", synchronous = TRUE");
        assertThat(secondsUntilGrant(old)).isBetween(30, 31);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void M3_aRestoredDumpGrantsNothingUntilEarlierHoldersHaveStopped(boolean isNewClient) {
        Lease old = a.lock("x").tryAcquire().orElseThrow();
        // The time of a table is rounded down to a second.
        sql("DO SLEEP(1); CREATE TABLE dump LIKE claviger; DROP TABLE claviger; RENAME TABLE dump TO claviger");
        database.setClock(Instant.now());
        b = isNewClient ? database.open() : b;
        assertThat(secondsUntilGrant(old)).isBetween(20, 40);
    }

    @Test
    void M3_theCheckForARestoreNeedsNoStatementOfItsOwn() {
        List<String> statements = new CopyOnWriteArrayList<>();
        LockClient client = database.open((connection, sql, statement) -> {
            statements.add(sql);
            return statement.call();
        });
        sql("DO SLEEP(0.3)");
        database.stepClock(Duration.ofMillis(300));
        statements.clear();
        assertThat(client.lock("x").tryAcquire()).isPresent();
        assertThat(statements).hasSize(2).first(STRING).contains("create_time");
    }

    @Test
    void M3_aReadThatWasDelayedAcrossARestoreGrantsNothing() {
        AtomicBoolean delays = new AtomicBoolean();
        b = database.open((connection, sql, statement) -> {
            if (delays.getAndSet(false)) {
                sql("DO SLEEP(1); CREATE TABLE dump LIKE claviger; DROP TABLE claviger; RENAME TABLE dump TO claviger");
                database.setClock(Instant.now());
            }
            return statement.call();
        });
        Lease old = a.lock("x").tryAcquire().orElseThrow();
        delays.set(true);
        assertThat(secondsUntilGrant(old)).isBetween(20, 40);
    }

    @Test
    void M3_aWaiterPausesAlthoughTheDumpOverwritesItsRequestForThePause() {
        LockClient waiter = database.open(
                (connection, sql, statement) -> sql.contains("SET server_id = NULL") ? 0 : statement.call());
        sql("DO SLEEP(1)");
        database.setClock(Instant.now().plusSeconds(20));
        Lease old = a.lock("x").tryAcquire().orElseThrow();
        CompletableFuture<Lease> next = waiter.lock("x").acquireAsync();
        database.settle();
        sql("CREATE TABLE dump LIKE claviger; DROP TABLE claviger; RENAME TABLE dump TO claviger");
        database.jump(Duration.ofMillis(250));
        assertThat(next).isNotDone();
        assertThat(old.isValid()).isTrue();
        database.advance(Duration.ofSeconds(40));
        assertThat(next).isDone();
    }

    @Test
    void M3_aClientThatHasJustBeenGrantedALockNoticesARestore() {
        sql("DO SLEEP(1); CREATE TABLE dump LIKE claviger");
        database.setClock(Instant.now().plusSeconds(10));
        Lease old = a.lock("x").tryAcquire().orElseThrow();
        assertThat(b.lock("y").tryAcquire()).isPresent();
        sql("RENAME TABLE claviger TO lost, dump TO claviger");
        assertThat(secondsUntilGrant(old)).isBetween(15, 31);
    }

    @Test
    void M3_aGrantDoesNotReuseTheUncheckedReadOfARestoredTable() {
        String usedTicket = a.lock("x").tryAcquire().orElseThrow().handOff();
        Lease old = a.adopt(usedTicket);
        sql("DO SLEEP(1); CREATE TABLE dump LIKE claviger; DROP TABLE claviger; RENAME TABLE dump TO claviger");
        database.setClock(Instant.now());
        assertThatThrownBy(() -> b.adopt(usedTicket)).isInstanceOf(ClavigerException.class);
        database.settle();
        assertThat(secondsUntilGrant(old)).isBetween(20, 40);
    }

    @Test
    void M3_anAdministratorsUnlockGrantsNothingInARestoredTable() {
        sql("DO SLEEP(1)");
        database.setClock(Instant.now().plusSeconds(15));
        Lease held = a.lock("x").tryAcquire().orElseThrow();
        CompletableFuture<Lease> next = b.lock("x").acquireAsync();
        database.settle();
        MySqlConfig config = database.config(database.source())
                .connectTimeout(Duration.ofSeconds(3))
                .build();
        try (RemoteAdmin admin = config.connectAdmin()) {
            String stamp = sql("SELECT stamp FROM claviger");
            sql("CREATE TABLE dump LIKE claviger; INSERT INTO dump SELECT * FROM claviger;"
                    + " RENAME TABLE claviger TO lost, dump TO claviger");
            assertThatThrownBy(() -> admin.unlock("x", RemoteAdmin.Grants.all(), RemoteAdmin.Urgency.NOW))
                    .hasMessageContaining("the locks pause");
            assertThat(sql("SELECT stamp FROM claviger")).isEqualTo(stamp);
        }
        var unused = held.releaseAsync();
        database.advance(Duration.ofSeconds(32));
        assertThat(next).isDone();
    }

    @Test
    void aWaiterDoesNotReadTheAgeOfTheTable() {
        List<String> statements = new CopyOnWriteArrayList<>();
        LockClient client = database.open((connection, sql, statement) -> {
            statements.add(sql);
            return statement.call();
        });
        assertThat(a.lock("x").tryAcquire()).isPresent();
        CompletableFuture<Lease> next = client.lock("x").acquireAsync();
        database.settle();
        sql("DO SLEEP(0.3)");
        statements.clear();
        database.advance(Duration.ofSeconds(1));
        assertThat(next).isNotDone();
        assertThat(statements).isNotEmpty().noneMatch(sql -> sql.contains("create_time"));
    }

    @Test
    void aRebuiltTableCostsAHolderNothingWhileNoOtherLockIsGranted() {
        Lease held = a.lock("x").tryAcquire().orElseThrow();
        CompletableFuture<Lease> standBy = b.lock("x").acquireAsync();
        database.settle();
        sql("DO SLEEP(1); ALTER TABLE claviger FORCE");
        database.setClock(Instant.now());
        database.advance(Duration.ofSeconds(16));
        assertThat(held.isValid()).isTrue();

        var unused = held.releaseAsync();
        database.advance(Duration.ofSeconds(1));
        assertThat(standBy).as("its grant starts the pause").isNotDone();
        database.advance(Duration.ofSeconds(18));
        assertThat(standBy).isDone();
    }

    @Test
    void M3_aHolderRenewsAndReleasesDuringThePauseAfterAnAlteredTable() {
        Lease held = a.lock("x").tryAcquire().orElseThrow();
        Lease brief = a.lock("brief").tryAcquire().orElseThrow();
        List<CompletableFuture<Lease>> standBys =
                List.of(b.lock("x").acquireAsync(), a.lock("x").acquireAsync());
        database.settle();
        sql("DO SLEEP(1); ALTER TABLE claviger COMMENT 'locks', FORCE");
        database.setClock(Instant.now());
        CompletableFuture<Lease> other = a.lock("y").acquireAsync();
        database.advance(Duration.ofSeconds(20));
        assertThat(other).as("the locks pause").isNotDone();
        assertThat(brief.isValid()).isTrue();
        CompletableFuture<Void> released = brief.releaseAsync();
        database.advance(Duration.ofSeconds(1));
        assertThat(released).isCompleted();

        database.advance(Duration.ofSeconds(20));
        assertThat(other).isDone();
        assertThat(held.isValid()).isTrue();
        assertThat(standBys).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void M3_aWaiterCostsNoHolderOfASemaphoreItsPermitDuringThePause() {
        Lease held = a.limit("api", 2).tryAcquire().orElseThrow();
        Lease brief = b.limit("api", 2).tryAcquire().orElseThrow();
        CompletableFuture<Lease> waiter = b.limit("api", 2).acquireAsync();
        database.settle();
        sql("DO SLEEP(1); ALTER TABLE claviger COMMENT 'locks', FORCE");
        database.setClock(Instant.now());
        CompletableFuture<Lease> other = a.lock("y").acquireAsync();
        database.advance(Duration.ofSeconds(1));
        CompletableFuture<Void> released = brief.releaseAsync();
        database.advance(Duration.ofSeconds(20));
        assertThat(released).isCompleted();
        assertThat(List.of(other, waiter)).as("the locks pause").noneMatch(CompletableFuture::isDone);

        database.advance(Duration.ofSeconds(20));
        assertThat(waiter).isCompleted();
        assertThat(held.isValid()).isTrue();
    }

    @Test
    void M3_aHolderStopsIfTheRestoredRowLacksItsLastRenewal() {
        Lease old = a.lock("x").tryAcquire().orElseThrow();
        sql("CREATE TABLE dump SELECT * FROM claviger");
        database.advance(Duration.ofSeconds(6));
        sql("REPLACE INTO claviger SELECT * FROM dump; DROP TABLE dump; " + MySqlSchema.pauseSql());
        assertThat(secondsUntilGrant(old)).isBetween(30, 31);
    }

    @Test
    void M3_aHolderDoesNotRenewOnAnotherServer() {
        AtomicBoolean isOnCopy = new AtomicBoolean();
        LockClient client = database.open((connection, sql, statement) -> {
            try (Statement set = connection.createStatement()) {
                set.execute("SET server_id = " + (isOnCopy.get() ? "77" : "@@global.server_id"));
            }
            return statement.call();
        });
        Lease old = client.lock("x").tryAcquire().orElseThrow();
        isOnCopy.set(true);
        database.advance(Duration.ofSeconds(16));
        assertThat(old.isValid()).isFalse();
    }

    @Test
    void M3_aDumpFromBeforeTheFirstClientPausesToo() {
        sql("DROP TABLE claviger_control; " + MySqlSchema.sql() + " DO SLEEP(1); ALTER TABLE claviger FORCE");
        database.setClock(Instant.now());
        assertThat(remainingPause()).isPositive();
    }

    @Test
    void M3_theAgeOfATableIsNeverInTheFutureOrAnHourTooEarlyWhenTheClocksGoBack() {
        long change = Instant.parse("2026-10-25T01:00:00Z").getEpochSecond();
        sql(
                "REPLACE INTO mysql.time_zone VALUES (9999, 'N'); REPLACE INTO mysql.time_zone_name VALUES ('Autumn', 9999);"
                        + " REPLACE INTO mysql.time_zone_transition_type VALUES (9999, 0, 3600, 0, 'CET'), (9999, 1, 7200, 1, 'CEST');"
                        + " REPLACE INTO mysql.time_zone_transition VALUES (9999, 86400, 1), (9999, " + change
                        + ", 0)");
        String column = TableAge.column(new Location("", /* isMariaDb= */ true, /* isGalera= */ false, ""));
        for (long created : List.of(change - 7_200, change - 1_800, change + 1_800, change + 7_200)) {
            // Depending on the kind of its zone, a server converts a time of that hour to either meaning.
            for (long converted :
                    Math.abs(created - change) < 3_600 ? List.of(change - 1_800, change + 1_800) : List.of(created)) {
                assertThat(sql(
                                "SET time_zone = 'Autumn', timestamp = %d; SELECT %s FROM (SELECT FROM_UNIXTIME(%d) ct, %d cs) o"
                                        .formatted(created + 5, column, created, converted)))
                        .isEqualTo("" + created);
            }
        }
    }

    @Test
    void locksWorkBehindAProxyThatRefusesTheInformationSchema() {
        LockClient client = database.open((connection, sql, statement) -> {
            if (sql.contains("information_schema")) {
                throw new SQLException("denied");
            }
            return statement.call();
        });
        sql("DO SLEEP(0.3)");
        // This server does not flush. Without the age of its table, the client pauses after the server's start.
        database.stepClock(Duration.ofMinutes(1));
        assertThat(client.lock("x").tryAcquire()).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"DELETE FROM claviger", "UPDATE claviger SET state = NULL, stamp = 1, version = 1"})
    void M3_aWaiterThatSeesItsRowGoBackStartsThePause(String restore) {
        Lease old = a.lock("x").tryAcquire().orElseThrow();
        CompletableFuture<Lease> next = b.lock("x").acquireAsync();
        database.settle();
        sql(restore);
        database.advance(Duration.ofSeconds(29));
        assertThat(next).isNotDone();
        assertThat(old.isValid()).isFalse();
        database.advance(Duration.ofSeconds(4));
        assertThat(next.getNow(old).token().isNewerThan(old.token())).isTrue();
    }

    @Test
    void M3_aDumpWhoseControlRowHasNoTimeIsRecognizedByItsRows() {
        a.keyValues().put("k", Value.text("v"));
        sql("UPDATE claviger_control SET paused_until = 0; UPDATE claviger SET version = version - 3600000000");
        assertThat(remainingPause()).isPositive();
    }

    @Test
    void aTestThatEmptiesTheTableBetweenItsLocksCausesNoPause() {
        for (int tests = 0; tests < 4; tests++) {
            a.lock("x").tryAcquire().orElseThrow().release();
            database.settle();
            sql("DELETE FROM claviger");
        }
        assertThat(a.lock("x").tryAcquire()).isPresent();
    }

    @Test
    void M3_duringThePauseAClientOpensAndReadsButCannotWrite() {
        a.keyValues().put("k", Value.text("v"));
        sql(FAILOVER);
        assertThat(remainingPause()).hasSeconds(30);
        LockClient client = database.open();
        assertThat(client.keyValues().get("k")).isPresent();
        assertThat(client.holders("x")).isEmpty();

        LockClient hasty =
                database.open(database.source(), builder -> builder.lazy(true).connectTimeout(Duration.ofSeconds(3)));
        assertThatThrownBy(() -> hasty.keyValues().put("k", Value.text("new")))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("the locks pause after a failover or a restore, for another 30s");
    }

    @Test
    void M7_aNewerFormatIsRefusedByNewAndByRunningClients() {
        sql("UPDATE claviger_control SET format_version = 2");
        String message = "it has the format 2, and this client knows the format 1. Upgrade Claviger";
        assertThatThrownBy(database::open).isInstanceOf(RejectedException.class).hasMessageEndingWith(message);
        assertThatThrownBy(() -> a.lock("x").tryAcquire())
                .isInstanceOf(RejectedException.class)
                .hasMessageEndingWith(message);
        assertThatThrownBy(() -> a.keyValues().get("k")).isInstanceOf(RejectedException.class);
        assertThat(sql("SELECT COUNT(*) FROM claviger")).isEqualTo("0");
    }

    @Test
    void aDamagedRowIsNamedAndCostsNoOtherLock() {
        assertThat(a.lock("x").tryAcquire()).isPresent();
        sql("UPDATE claviger SET state = LEFT(state, 30), stamp = 5");
        assertThatThrownBy(() -> b.lock("x").tryAcquire())
                .isInstanceOf(RejectedException.class)
                .hasMessageContainingAll("the row 'Lx'", "delete the row");
        assertThat(b.lock("y").tryAcquire()).isPresent();
    }
}
