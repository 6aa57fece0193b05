package io.claviger.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.NotHoldingException;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.internal.jdbc.ConnectionSource;
import io.claviger.kv.Entry;
import io.claviger.kv.Value;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests shared statements that meet a conflict, come late, or get no response. */
class SharedFaultsTest extends InBusyClient {
    private static final int CALLS = 4;
    private static final Value OURS = Value.text("ours");

    @BeforeEach
    void openBusy() {
        openBusy(Sharing.ALWAYS);
    }

    private List<CompletableFuture<Optional<Lease>>> tryLocks() {
        return together(CALLS, i -> busy.lock("n" + i).tryAcquireAsync());
    }

    /** The client waits for open calls when it closes, and their timers need virtual time. */
    private void withdraw(List<CompletableFuture<Optional<Lease>>> calls) {
        calls.forEach(call -> call.cancel(true));
        for (int minutes = 0; minutes < 3; minutes++) {
            database.jump(Duration.ofMinutes(1));
        }
    }

    private List<Lease> leases() {
        return tryLocks().stream().map(lease -> result(lease).orElseThrow()).toList();
    }

    private List<CompletableFuture<Entry>> guardedPuts(List<Lease> leases) {
        return together(CALLS, i -> busy.keyValues().ifHolding(leases.get(i)).putAsync("k" + i, OURS));
    }

    private void assertHeld(CompletableFuture<Optional<Lease>> call) {
        Lease lease = result(call).orElseThrow();
        assertThat(b.holders(lease.name()))
                .singleElement()
                .matches(holder -> holder.token().equals(lease.token()));
    }

    private static void assertRefused(CompletableFuture<Entry> put) {
        assertThat(put)
                .failsWithin(Duration.ofMinutes(1))
                .withThrowableThat()
                .withCauseInstanceOf(NotHoldingException.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void M10_aLockThatARivalTakesAfterTheReadIsNotGranted_butTheOthersAre(boolean rowsExist) {
        if (rowsExist) {
            leases().forEach(Lease::release);
        }
        beforeSharedWrite(() -> assertThat(a.lock("n1").tryAcquire()).isPresent());
        List<CompletableFuture<Optional<Lease>>> tries = tryLocks();
        assertThat(result(tries.get(1))).isEmpty();
        List.of(0, 2, 3).forEach(i -> assertHeld(tries.get(i)));
    }

    @Test
    void K2_aRecordThatChangesAfterTheReadIsNotOverwritten() {
        List<Long> versions = IntStream.range(0, CALLS)
                .mapToObj(i -> a.keyValues().put("k" + i, Value.text("old")).version())
                .toList();
        beforeSharedWrite(() -> a.keyValues().put("k1", Value.text("theirs")));
        List<CompletableFuture<Optional<Entry>>> puts =
                together(CALLS, i -> busy.keyValues().atomicPutAsync("k" + i, OURS, versions.get(i)));
        assertThat(puts).extracting(put -> result(put).isPresent()).containsExactly(true, false, true, true);
        assertThat(b.keyValues().entries("k"))
                .extracting(entry -> entry.value().asText())
                .containsExactly("ours", "theirs", "ours", "ours");
    }

    @Test
    void K3_aGuardThatMovesOnAfterTheReadRefusesOnlyItsOwnWrite() {
        List<Lease> leases = leases();
        beforeSharedWrite(() -> {
            try (RemoteAdmin admin = database.admin()) {
                admin.unlock("n1", RemoteAdmin.Grants.all(), RemoteAdmin.Urgency.NOW);
            }
        });
        assertRefused(guardedPuts(leases).get(1));
        assertThat(b.keyValues().entries("k")).extracting(Entry::key).containsExactly("k0", "k2", "k3");
    }

    @Test
    void K3_aWriteThatArrivesAfterTheFirstOfItsGuardsHasExpiredIsRefused() {
        List<Lease> leases = IntStream.range(0, CALLS)
                .mapToObj(
                        i -> busy.lock("n" + i, i == 1 ? LockOptions.lease(Duration.ofSeconds(2)) : LockOptions.DEFAULT)
                                .tryAcquire()
                                .orElseThrow())
                .toList();
        beforeSharedWrite(() -> database.stepClock(Duration.ofSeconds(3)));
        assertRefused(guardedPuts(leases).get(1));
        assertThat(b.keyValues().entries("k")).extracting(Entry::key).containsExactly("k0", "k2", "k3");
    }

    @Test
    void S7_aLeaseCountsFromBeforeTheSharedRead() {
        nextSharedRead.set(read -> {
            Object response = read.call();
            database.time().advance(Duration.ofSeconds(4));
            return response;
        });
        assertThat(leases())
                .allSatisfy(lease -> assertThat(lease.validity()).isLessThanOrEqualTo(Duration.ofSeconds(11)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void M4_eachCallOfAWriteWithoutAResponseFindsItsOutcomeAlone(boolean hasArrived) {
        Fault lost = write -> {
            if (hasArrived) {
                write.call();
            }
            statements.clear();
            throw brokenConnection();
        };
        nextSharedWrite.set(lost);
        List<CompletableFuture<Optional<Lease>>> tries = tryLocks();
        database.advance(Duration.ofMillis(300));
        tries.forEach(this::assertHeld);
        assertThat(statements).isNotEmpty().noneMatch(InBusyClient::isSharedRead);

        nextSharedWrite.set(lost);
        List<CompletableFuture<Optional<Entry>>> puts =
                together(CALLS, i -> busy.keyValues().atomicPutAsync("k" + i, OURS, 0));
        assertThat(puts).allSatisfy(put -> {
            Entry written = result(put).orElseThrow();
            assertThat(b.keyValues().get(written.key()).orElseThrow().version()).isEqualTo(written.version());
        });
        assertThat(statements).isNotEmpty().noneMatch(InBusyClient::isSharedRead);
    }

    @Test
    void M4_releasesWithoutAResponseSucceed() {
        List<Lease> leases = leases();
        nextSharedWrite.set(write -> {
            write.call();
            throw brokenConnection();
        });
        List<CompletableFuture<Void>> releases =
                together(CALLS, i -> leases.get(i).releaseAsync());
        assertThat(nextSharedWrite.get()).as("the fault has happened").isNull();
        database.advance(Duration.ofMillis(300));
        releases.forEach(InBusyClient::result);
        assertThat(leases).allMatch(lease -> b.holders(lease.name()).isEmpty());
    }

    @Test
    void M10_afterAFailedReadTheCallsRunAlone() {
        nextSharedRead.set(read -> {
            statements.clear();
            throw new SQLException("the firewall refuses this statement");
        });
        List<CompletableFuture<Optional<Lease>>> tries = tryLocks();
        database.advance(Duration.ofMillis(300));
        tries.forEach(this::assertHeld);
        assertThat(statements).noneMatch(InBusyClient::isSharedRead);
    }

    /** Galera reports a refused row as a deadlock. */
    @Test
    void M10_afterTwoConflictsTheCallsRunAlone() {
        nextSharedWrite.set(new Fault() {
            @Override
            public Object around(Callable<Object> write) throws SQLException {
                nextSharedWrite.set(this);
                throw new SQLException("Deadlock found when trying to get lock", "40001", 1213);
            }
        });
        tryLocks().forEach(this::assertHeld);
        assertThat(statements).filteredOn(InBusyClient::isSharedWrite).hasSize(2);
    }

    @Test
    void M10_aSharedReadDoesNotEndAnOutageOfTheWrites() {
        CompletableFuture<Outage> outage = new CompletableFuture<>();
        List<Boolean> isOutageAtWrite = new CopyOnWriteArrayList<>();
        ConnectionSource source =
                new ConnectionSource.Borrowed(HookedDataSource.of(database.source(), (connection, sql, statement) -> {
                    if (isSharedRead(sql)) {
                        outage.join().failed(new SQLException("the disk is full"));
                    } else if (isSharedWrite(sql)) {
                        isOutageAtWrite.add(outage.join().cause().isPresent());
                    }
                    return statement.call();
                }));
        try (StatementRunner started = StatementRunner.start(new MySqlSettings(
                source, Duration.ofSeconds(15), database.patience(), false, Sharing.ALWAYS, "test", Runnable::run))) {
            outage.complete(started.outage());
            started.awaitConnection();
            isOutageAtWrite.clear(); // The client has tried a shared write when it opened.
            result(started.call(new RecordWrite(
                    "k",
                    new byte[] {'R', 'k'},
                    new byte[] {1},
                    Row.NEVER,
                    OptionalLong.empty(),
                    Optional.empty(),
                    name -> Optional.empty())));
            assertThat(isOutageAtWrite).containsExactly(true);
            assertThat(started.outage().cause()).isEmpty();
        }
    }

    @Test
    void M3_sharedCallsWriteNothingDuringThePause() {
        sql("UPDATE claviger_control SET paused_until = " + Long.MAX_VALUE / 2);
        List<CompletableFuture<Optional<Lease>>> calls = tryLocks();
        assertThat(statements).anyMatch(InBusyClient::isSharedRead);
        assertThat(sql("SELECT COUNT(*) FROM claviger")).isEqualTo("0");
        withdraw(calls);
    }

    @Test
    void M3_aSharedWriteDoesNotCrossAFailover() {
        beforeNextSharedWrite.set("SET server_id = 77");
        List<CompletableFuture<Optional<Lease>>> calls = tryLocks();
        assertThat(statements).anyMatch(InBusyClient::isSharedWrite);
        assertThat(sql("SELECT COUNT(*) FROM claviger")).isEqualTo("0");
        withdraw(calls);
    }

    @Test
    void M10_aSharedReadFromAnotherServerIsRepeatedAlone() {
        a.keyValues().put("k0", OURS);
        nextSharedRead.set(read -> {
            // Like a replica, this server is not the one that the control row names, and lacks the record.
            sql("UPDATE claviger_control SET server_id = server_id + 1; UPDATE claviger SET id = 'hidden'");
            Object stale = read.call();
            sql("UPDATE claviger_control SET server_id = server_id - 1; UPDATE claviger SET id = 'Rk0'");
            return stale;
        });
        assertThat(result(
                        together(CALLS, i -> busy.keyValues().getAsync("k" + i)).get(0)))
                .isPresent();
    }
}
