package io.claviger.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a client that takes one lock after the other, so that its grants share a check for a restore. */
@SuppressWarnings("MemberName")
class WitnessTest extends InVirtualDatabase {
    private static final String DUMP = "CREATE TABLE dump LIKE claviger; INSERT INTO dump SELECT * FROM claviger";
    private static final String RESTORE = "RENAME TABLE claviger TO lost, dump TO claviger";

    private final List<String> statements = new CopyOnWriteArrayList<>();
    private final AtomicReference<Runnable> beforeNextStatement = new AtomicReference<>(() -> {});
    private final AtomicReference<String> serverId = new AtomicReference<>("@@global.server_id");
    private LockClient busy;

    @BeforeEach
    void openBusyClient() {
        busy = database.open((connection, sql, statement) -> {
            statements.add(sql);
            beforeNextStatement.getAndSet(() -> {}).run();
            try (Statement set = connection.createStatement()) {
                set.execute("SET server_id = " + serverId.get());
            }
            return statement.call();
        });
        statements.clear();
    }

    private void use(LockClient client, String... names) {
        for (String name : names) {
            Lease lease = client.lock(name).tryAcquire().orElseThrow();
            // A release that overtakes the end of the grant's step may cost one more read.
            database.settle();
            lease.release();
            database.settle();
        }
    }

    private long readsOfTheAge() {
        return statements.stream().filter(sql -> sql.contains("create_time")).count();
    }

    /** Lets each new table be younger than the first, whose time is rounded down to a second, and be in the server's past. */
    private void prepareRestore() {
        sql("DO SLEEP(1)");
        database.setClock(Instant.now().plusSeconds(15));
    }

    private void assertPauses(String name) {
        CompletableFuture<Lease> next = busy.lock(name).acquireAsync();
        database.settle();
        assertThat(next).isNotDone();
        assertThat(database.config(database.source()).build().remainingPause()).isPositive();
        database.advance(Duration.ofSeconds(32));
        assertThat(next.getNow(null)).isNotNull();
    }

    @Test
    void grantsShareTheCheckForAShortTime() {
        use(busy, "1", "2", "3", "4", "5");
        assertThat(statements).hasSize(5 * 3);
        assertThat(readsOfTheAge()).isEqualTo(2);

        database.jump(Duration.ofMillis(40));
        use(busy, "6");
        assertThat(statements).hasSize(6 * 3);
        assertThat(readsOfTheAge()).isEqualTo(3);
    }

    @Test
    void aLockThatWasHeldForLongLeavesAWitnessToo() {
        Lease held = busy.lock("long").tryAcquire().orElseThrow();
        database.jump(Duration.ofSeconds(1));
        held.release();
        database.settle();
        use(busy, "1", "2");
        assertThat(readsOfTheAge()).isEqualTo(2);
    }

    @Test
    void aSharedCheckStillFindsTheHolder() {
        assertThat(a.lock("x").tryAcquire()).isPresent();
        use(busy, "1", "2");
        assertThat(busy.lock("x").tryAcquire()).isEmpty();
        assertThat(readsOfTheAge()).isEqualTo(2);
    }

    @Test
    void M3_aRestoreBetweenTwoLocksIsNoticed() {
        prepareRestore();
        sql(DUMP);
        assertThat(a.lock("x").tryAcquire()).isPresent();
        use(busy, "1", "2", "3");
        sql(RESTORE);
        assertPauses("x");
    }

    @Test
    void M3_aRowThatWasWrittenAfterTheCheckIsNoWitness() {
        prepareRestore();
        sql(DUMP);
        assertThat(a.lock("x").tryAcquire()).isPresent();
        use(busy, "1");
        beforeNextStatement.set(() -> beforeNextStatement.set(() -> sql(RESTORE)));
        use(busy, "2");
        assertPauses("x");
    }

    @Test
    void M3_aWitnessExpiresWhileItsReadIsDelayed() {
        prepareRestore();
        use(busy, "1", "2");
        sql(DUMP);
        assertThat(a.lock("x").tryAcquire()).isPresent();
        beforeNextStatement.set(() -> {
            sql(RESTORE);
            database.time().advance(Duration.ofMillis(50));
        });
        assertPauses("x");
    }

    @Test
    void M3_aWitnessOnAnotherServerDoesNotCount() {
        use(busy, "1", "2");
        statements.clear();
        serverId.set("77");
        CompletableFuture<Lease> next = busy.lock("x").acquireAsync();
        database.settle();
        assertThat(next).isNotDone();
        assertThat(statements).noneMatch(InVirtualDatabase::isWrite);
    }

    @Test
    void otherUsersOfTheSameNamesCostOneReadInASecond() {
        for (int name = 0; name < 6; name++) {
            use(busy, "" + name);
            use(a, "" + name);
        }
        assertThat(statements).hasSize(6 * 3 + 1);
    }
}
