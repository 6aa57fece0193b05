package io.claviger.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.DistributedLock;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.NotHoldingException;
import io.claviger.RejectedException;
import io.claviger.client.RemoteAdmin;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.ListOptions;
import io.claviger.kv.Page;
import io.claviger.kv.PutOptions;
import io.claviger.kv.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the rows: their names, their clock, their limits, their listing and their removal. */
@SuppressWarnings("MemberName")
class TableTest extends InVirtualDatabase {

    private String ids() {
        return sql("SELECT GROUP_CONCAT(id ORDER BY id) FROM claviger");
    }

    @Test
    void namesThatACollationWouldConfuseAreDistinct() {
        String plain = "n".repeat(1_983);
        List<String> names = List.of(
                "job",
                "JOB",
                "job ",
                "job  ",
                "jöb",
                "job\0",
                "job😀",
                "job😁",
                "j'\\%_",
                plain,
                plain + "a",
                plain + "b");
        for (String name : names) {
            assertThat(a.lock(name).tryAcquire()).as(name).isPresent();
            assertThat(b.lock(name).tryAcquire()).as(name).isEmpty();
        }
        names.subList(0, 9).forEach(name -> a.keyValues().put(name, Value.text(name)));
        assertThat(b.keyValues().list("", ListOptions.DEFAULT).entries())
                .hasSize(9)
                .allMatch(entry -> entry.value().asText().equals(entry.key()));
        try (RemoteAdmin admin = database.admin()) {
            List<String> listed = new ArrayList<>();
            RemoteAdmin.LockPage page;
            do {
                page = admin.locks("", listed.isEmpty() ? "" : listed.get(listed.size() - 1), 1);
                page.locks().forEach(lock -> listed.add(lock.name()));
            } while (page.more());
            assertThat(listed).containsExactlyInAnyOrderElementsOf(names);
            assertThat(admin.locks(plain + "a", "", 10).locks())
                    .extracting(RemoteAdmin.Lock::name)
                    .containsExactly(plain + "a");
        }
    }

    @Test
    void M1_timeZonesAndDaylightSavingChangeNoLease() {
        database.setClock(Instant.parse("2027-10-31T00:59:58Z"));
        LockClient east = database.open((connection, sql, statement) -> {
            try (var set = connection.createStatement()) {
                set.execute("SET time_zone = '+13:00'");
                Object result = statement.call();
                set.execute("SET time_zone = '-05:00'");
                return result;
            }
        });
        Lease lease = east.lock("x", LockOptions.manualLease(Duration.ofSeconds(10)))
                .tryAcquire()
                .orElseThrow();
        assertThat(Instant.ofEpochMilli(lease.token().value() / 1_000)).isEqualTo("2027-10-31T00:59:58Z");
        database.advance(Duration.ofMillis(9_900));
        assertThat(b.lock("x").tryAcquire()).isEmpty();
        database.advance(Duration.ofMillis(200));
        assertThat(b.lock("x").tryAcquire()).isPresent();
    }

    @Test
    void M1_aClockThatGoesBackKeepsTokensAndVersionsGrowing() {
        Lease first = a.lock("x").tryAcquire().orElseThrow();
        first.release();
        long version = a.keyValues().put("k", Value.text("v")).version();
        a.keyValues().delete("k");
        database.stepClock(Duration.ofHours(-1));
        assertThat(b.lock("x").tryAcquire().orElseThrow().token().isNewerThan(first.token()))
                .isTrue();
        assertThat(b.keyValues().get("k")).isEmpty();
        assertThat(b.keyValues().put("k", Value.text("v")).version()).isGreaterThan(version);
    }

    @Test
    void M8_clientsDeleteTheRowsThatNothingNeeds() {
        a.lock("free").tryAcquire().orElseThrow().release();
        a.lock("minimum", LockOptions.atLeast(Duration.ofHours(2)))
                .tryAcquire()
                .orElseThrow()
                .release();
        a.lock("parked").tryAcquire().orElseThrow().handOff(Duration.ofHours(2));
        assertThat(a.lock("dead").tryAcquire()).isPresent();
        assertThat(a.lock("dead-minimum", LockOptions.atLeast(Duration.ofHours(2)))
                        .tryAcquire())
                .isPresent();
        KeyValueStore store = a.keyValues();
        store.put("kept", Value.text("v"));
        store.put("expired", Value.text("v"), PutOptions.timeToLive(Duration.ofSeconds(1)));
        store.put("deleted", Value.text("v"));
        store.delete("deleted");

        database.stepClock(Duration.ofMinutes(9));
        database.open();
        assertThat(ids()).contains("Lfree", "Rdeleted", "Rexpired");

        database.stepClock(Duration.ofMinutes(110));
        database.open();
        assertThat(ids()).isEqualTo("Ldead-minimum,Lminimum,Lparked,Rkept");

        a.close();
        database.stepClock(Duration.ofHours(3));
        database.jump(Duration.ofMinutes(1));
        assertThat(ids()).as("running clients sweep too").isEqualTo("Rkept");
    }

    @Test
    void M8_aSweepGoesOnUntilNothingIsLeft() {
        sql("INSERT INTO claviger SELECT CONCAT('R', seq), 1, 1, 1, NULL FROM seq_1_to_5500");
        database.jump(Duration.ofMinutes(1));
        database.advance(Duration.ofSeconds(1));
        assertThat(sql("SELECT COUNT(*) FROM claviger")).isEqualTo("0");
    }

    @Test
    void M9_aNameHasAtMost1000HoldersAndWaiters() {
        Lease holder = a.lock("x").tryAcquire().orElseThrow();
        List<CompletableFuture<Lease>> waiters = IntStream.range(1, 1_000)
                .mapToObj(i -> a.lock("x").acquireAsync())
                .toList();
        database.settle();
        assertThatThrownBy(() -> b.lock("x").acquire())
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("'x' has 1000 holders and waiters");
        assertThat(b.lock("x").tryAcquire()).isEmpty();
        holder.release();
        assertThat(waiters.get(0).join().isValid()).isTrue();
    }

    @Test
    void M9_aClientHasAtMost1000Names() {
        List<Lease> leases = IntStream.range(0, 1_000)
                .mapToObj(i -> a.lock("x" + i).tryAcquire().orElseThrow())
                .toList();
        assertThatThrownBy(() -> a.lock("y").tryAcquire())
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("holds or waits for 1000 names");
        leases.get(0).release();
        database.settle();
        assertThat(a.lock("y").tryAcquire()).isPresent();
        a.close();
        assertThat(sql("SELECT COUNT(*) FROM claviger WHERE state IS NOT NULL")).isEqualTo("0");
    }

    @Test
    void S21_aLimitAbove1000IsRefused() {
        assertThatThrownBy(() -> a.limit("x", 1_001).tryAcquire())
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("the limit 1001 is too large for MySQL and MariaDB");
        assertThat(a.limit("x", 1_000).tryAcquire()).isPresent();
    }

    @Test
    void aPageOfLargeRecordsEndsAtFourMebibytes() {
        Value large = Value.bytes(new byte[KeyValueStore.MAX_VALUE_BYTES]);
        IntStream.range(10, 25).forEach(i -> a.keyValues().put("k" + i, large));
        Page first = b.keyValues().list("k", ListOptions.DEFAULT);
        assertThat(first.entries()).hasSize(11).allMatch(entry -> entry.value().equals(large));
        Page rest = b.keyValues()
                .list("k", ListOptions.DEFAULT.withAfter(first.next().orElseThrow()));
        assertThat(rest.entries()).hasSize(4);
        assertThat(rest.next()).isEmpty();
    }

    @Test
    void anAcquireTakesTwoStatementsAReleaseOneAndARefusalNoWrite() {
        List<String> statements = new ArrayList<>();
        LockClient client = database.open((connection, sql, statement) -> {
            statements.add(sql.split(" ", 2)[0]);
            return statement.call();
        });
        statements.clear();
        takeAndSettle(client.lock("x")).release();
        assertThat(a.lock("x").tryAcquire()).isPresent();
        database.jump(Duration.ofSeconds(1));
        assertThat(client.lock("x").tryAcquire()).isEmpty();
        assertThat(statements).containsExactly("SELECT", "INSERT", "UPDATE", "SELECT");
    }

    @Test
    void K3_aHolderWritesWithoutReadingItsLockButNotAfterARevocation() {
        AtomicInteger reads = new AtomicInteger();
        LockClient client = counting(reads);
        Lease lease = takeAndSettle(client.lock("x"));
        reads.set(0);
        client.keyValues().ifHolding(lease).put("k", Value.text("held"));
        assertThat(reads).hasValue(1);

        sql("DELETE FROM claviger WHERE id = 'Lx'");
        assertThatThrownBy(() -> client.keyValues().ifHolding(lease).put("k", Value.text("lost")))
                .isInstanceOf(NotHoldingException.class);
        assertThat(a.keyValues().get("k").orElseThrow().value()).isEqualTo(Value.text("held"));
        // The lost row starts a pause, which the client's close would wait for.
        database.advance(Duration.ofSeconds(20));
    }

    @Test
    void onlyAPlainLockThatIsTakenAgainAtOnceSavesTheRead() {
        AtomicInteger reads = new AtomicInteger();
        LockClient client = counting(reads);
        takeAndSettle(client.lock("x")).release();
        reads.set(0);
        takeAndSettle(client.lock("x")).release();
        assertThat(reads).hasValue(0);
        takeAndSettle(client.lock("x", LockOptions.lease(Duration.ofSeconds(5))))
                .release();
        takeAndSettle(client.lock("x", LockOptions.atLeast(Duration.ofSeconds(5))))
                .closeUnused();
        database.jump(Duration.ofMillis(50));
        takeAndSettle(client.lock("x")).release();
        assertThat(reads).hasValue(3);

        Lease other = a.lock("x").tryAcquire().orElseThrow();
        assertThat(client.lock("x").tryAcquire())
                .as("the remembered row is outdated")
                .isEmpty();
        other.release();
        assertThat(client.lock("x").tryAcquire()).isPresent();
    }

    @Test
    void M5_aWaiterFarBackPollsLessOftenThanTheFirst() {
        Set<Long> first = ConcurrentHashMap.newKeySet();
        Set<Long> last = ConcurrentHashMap.newKeySet();
        assertThat(a.lock("x").tryAcquire()).isPresent();
        queue(recording(first), 1);
        queue(b, 40);
        queue(recording(last), 1);
        database.advance(Duration.ofSeconds(2));
        first.clear();
        last.clear();
        database.advance(Duration.ofSeconds(10));
        assertThat(first).hasSizeBetween(30, 45);
        assertThat(last).hasSizeBetween(10, 15);
    }

    /** Records the times of a client's steps. Their statements vary, because heartbeats at the same time can conflict. */
    private LockClient recording(Set<Long> times) {
        return database.open((connection, sql, statement) -> {
            times.add(database.time().nanoTime());
            return statement.call();
        });
    }

    /** A call that races with the end of the previous step can cost another read. */
    private Lease takeAndSettle(DistributedLock lock) {
        database.settle();
        Lease lease = lock.tryAcquire().orElseThrow();
        database.settle();
        return lease;
    }

    private LockClient counting(AtomicInteger reads) {
        return database.open((connection, sql, statement) -> {
            reads.addAndGet(isWrite(sql) ? 0 : 1);
            return statement.call();
        });
    }

    private void queue(LockClient client, int waiters) {
        List<CompletableFuture<Lease>> all = IntStream.range(0, waiters)
                .mapToObj(i -> client.lock("x").acquireAsync())
                .toList();
        database.settle();
        assertThat(all).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void M5_anAdministratorSeesTheQueueAndAHolderNoticesItsRevocationAtItsNextHeartbeat() {
        Lease lease = a.lock("x").tryAcquire().orElseThrow();
        CompletableFuture<LossReason> lost = new CompletableFuture<>();
        lease.onLost(lost::complete);
        CompletableFuture<Lease> waiter = b.lock("x").acquireAsync();
        database.settle();
        try (RemoteAdmin admin = database.admin()) {
            assertThat(admin.lock("x").orElseThrow().lock().waiters()).hasSize(1);
            RemoteAdmin.ServerStatus status = admin.status();
            assertThat(List.of(status.locks(), status.sessions(), status.holders(), status.waiters()))
                    .containsExactly(1, 2, 1L, 1L);
            assertThat(status.version()).matches("MariaDB [0-9.]+, schema 1");
            List<RemoteAdmin.Session> sessions = new ArrayList<>();
            admin.forEachSession(sessions::add);
            assertThat(sessions).hasSize(2);
            assertThatThrownBy(() -> admin.history("", 0, 1))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("no history");
            assertThat(admin.unlock("x", RemoteAdmin.Grants.all(), RemoteAdmin.Urgency.NOW))
                    .isEqualTo(1);
        }
        database.advance(Duration.ofMillis(5_100));
        assertThat(lost).isCompletedWithValue(LossReason.REVOKED);
        assertThat(waiter).isCompleted();
    }
}
