package io.claviger.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.Lease;
import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.fence.Fence;
import io.claviger.shedlock.ClavigerLockProvider;
import io.claviger.spring.internal.advice.LockTransactionBridge;
import io.claviger.test.TestLocks;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A job of ShedLock commits only while no other holder can have had its lock. */
class ShedLockCommitTest {
    private static final String NAME = "billing";
    private static final Duration HOUR = Duration.ofHours(1);

    @RegisterExtension
    final TestLocks locks = new TestLocks();

    private final EmbeddedDatabase database = new EmbeddedDatabaseBuilder()
            .setType(EmbeddedDatabaseType.H2)
            .generateUniqueName(true)
            .build();
    private final JdbcTemplate jdbc = new JdbcTemplate(database);
    private final JdbcTransactionManager manager = new JdbcTransactionManager(database);

    @BeforeEach
    void prepare() {
        manager.addListener(new LockTransactionBridge.LostLockCommitGuard());
        jdbc.execute("CREATE TABLE payment (id int)");
    }

    @AfterEach
    void close() {
        database.shutdown();
    }

    private static LockConfiguration config(String name) {
        return new LockConfiguration(Instant.now(), name, HOUR, Duration.ZERO);
    }

    private static void job(LockProvider provider, Runnable work) {
        new DefaultLockingTaskExecutor(provider).executeWithLock(work, config(NAME));
    }

    private void job(Runnable work) {
        job(new ClavigerLockProvider(locks.client()), work);
    }

    private void pay(int id, Runnable meanwhile) {
        new TransactionTemplate(manager).executeWithoutResult(status -> {
            jdbc.update("INSERT INTO payment VALUES (?)", id);
            meanwhile.run();
        });
    }

    private void pay(int id) {
        pay(id, () -> {});
    }

    private List<Integer> payments() {
        return jdbc.query("SELECT id FROM payment ORDER BY id", (row, number) -> row.getInt(1));
    }

    private void loseAndIgnoreInterrupt() {
        locks.lose(NAME, LossReason.SERVER_UNREACHABLE);
        assertThat(Thread.interrupted()).isTrue();
    }

    private Lease successor() {
        return locks.client().lock(NAME).tryAcquire().orElseThrow();
    }

    @Test
    void aJobThatIgnoresItsInterruptRollsBack_andItsThreadCommitsAgainAfterwards() {
        assertThatThrownBy(() -> job(() -> {
                    pay(1);
                    pay(2, this::loseAndIgnoreInterrupt);
                }))
                .isInstanceOf(LeaseLostException.class);
        pay(3);
        assertThat(payments()).containsExactly(1, 3);
    }

    @Test
    void aTransactionAroundTheJobRollsBackToo() {
        pay(1, () -> job(() -> {}));
        assertThatThrownBy(() -> pay(2, () -> job(this::loseAndIgnoreInterrupt)))
                .isInstanceOf(LeaseLostException.class);
        pay(3);
        assertThat(payments()).containsExactly(1, 3);
    }

    @Test
    void aWrapperOfTheProviderChangesNothing() {
        LockProvider provider = new ClavigerLockProvider(locks.client());
        LockProvider wrapper = wanted -> provider.lock(config(wanted.getName()));
        assertThatThrownBy(() -> job(wrapper, () -> pay(1, this::loseAndIgnoreInterrupt)))
                .isInstanceOf(LeaseLostException.class);
        assertThat(payments()).isEmpty();
    }

    @Test
    void anOverdueJobDoesNotCommitBesideItsSuccessor() {
        job(() -> {
            locks.advance(HOUR);
            try (Lease next = successor()) {
                assertThatThrownBy(() -> pay(1)).hasMessageContaining("Increase lockAtMostFor");
                assertThat(next.isValid()).isTrue();
            }
        });
        assertThat(payments()).isEmpty();
    }

    @Test
    void anOverdueJobDoesNotCommitAfterItsSuccessor() {
        job(() -> {
            locks.advance(HOUR);
            successor().close();
            assertThatThrownBy(() -> pay(1)).isInstanceOf(LeaseLostException.class);
            assertThatThrownBy(() -> pay(2)).isInstanceOf(LeaseLostException.class);
        });
        assertThat(payments()).isEmpty();
    }

    @Test
    void anOverdueJobWithoutASuccessorTakesItsLockBack_forItsTimeAgain() {
        job(() -> {
            for (int id = 1; id <= 2; id++) {
                pay(id, () -> {
                    locks.advance(HOUR);
                    assertThat(locks.client().holders(NAME)).isEmpty();
                });
                assertThat(locks.client().holders(NAME)).hasSize(1);
            }
        });
        assertThat(payments()).containsExactly(1, 2);
        assertThat(locks.client().holders(NAME)).isEmpty();
    }

    @Test
    void anOverdueJobThatOnlyReadsLeavesItsLockFree() {
        TransactionTemplate reading = new TransactionTemplate(manager);
        reading.setReadOnly(true);
        job(() -> {
            locks.advance(HOUR);
            reading.executeWithoutResult(status -> payments());
            assertThat(locks.client().holders(NAME)).isEmpty();
        });
    }

    @Test
    void anOverdueJobCannotKnowTheHoldersOfAnotherProvider() {
        job(new ClavigerLockProvider(locks.client()).alongWith(wanted -> Optional.of(() -> {})), () -> {
            locks.advance(HOUR);
            assertThatThrownBy(() -> pay(1)).isInstanceOf(LeaseLostException.class);
        });
        assertThat(payments()).isEmpty();
    }

    @Test
    void aParkedJobCommitsUntilItsExtendedTime() {
        job(ClavigerLockProvider.untilLockAtMostFor(locks.client()), () -> {
            LockExtender.extendActiveLock(HOUR.multipliedBy(2), Duration.ZERO);
            pay(1, () -> locks.advance(HOUR));
            assertThatThrownBy(() -> pay(2, () -> locks.advance(HOUR))).isInstanceOf(LeaseLostException.class);
        });
        assertThat(payments()).containsExactly(1);
    }

    @Test
    void aLockThatIsLeftToExpireDoesNotStopItsThread() {
        LockProvider provider = ClavigerLockProvider.untilLockAtMostFor(locks.client());
        assertThat(provider.lock(config("mail/1"))).isPresent();
        job(() -> assertThat(provider.lock(config("mail/2"))).isPresent());
        locks.advance(HOUR);
        pay(1);
        assertThat(payments()).containsExactly(1);
    }

    @Test
    void fencesDoNotSeeTheLockOfAJob() {
        job(() -> {
            assertThat(Fence.current()).isEmpty();
            pay(1, () -> locks.advance(HOUR));
            assertThat(Fence.current()).isEmpty();
        });
    }
}
