package io.claviger.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LeaseLostException;
import io.claviger.LossReason;
import io.claviger.test.TestLocks;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A job learns that its lock is lost, and a warning names the lock. */
@Timeout(60)
class LostLockTest {
    private static final String NAME = "billing";
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    @RegisterExtension
    final TestLocks locks = new TestLocks();

    @RegisterExtension
    final WarningCollector warnings = new WarningCollector(NAME);

    private static LockConfiguration job(String name, Duration atLeast) {
        return new LockConfiguration(Instant.now(), name, HOUR, atLeast);
    }

    private void run(String name, Runnable work) {
        new DefaultLockingTaskExecutor(new ClavigerLockProvider(locks.client()))
                .executeWithLock(work, job(name, Duration.ZERO));
    }

    private SimpleLock lock() {
        return new ClavigerLockProvider(locks.client())
                .lock(job(NAME, Duration.ZERO))
                .orElseThrow();
    }

    private SimpleLock parked(Duration atLeast) {
        return ClavigerLockProvider.untilLockAtMostFor(locks.client())
                .lock(job(NAME, atLeast))
                .orElseThrow();
    }

    private static boolean isInterrupted() {
        return Thread.currentThread().isInterrupted();
    }

    private boolean isTaken() {
        return !locks.client().tryRunLocked(locks.client().lock(NAME), lease -> {});
    }

    @ParameterizedTest
    @EnumSource(LossReason.class)
    void theJobIsInterruptedAndTheLossIsLoggedOnce(LossReason reason) {
        run(NAME, () -> {
            locks.lose(NAME, reason);
            assertThat(isInterrupted()).isTrue();
        });
        assertThat(isInterrupted()).isFalse();
        assertThat(warnings.all).singleElement().asString().contains("'billing' is lost: " + reason);
    }

    @Test
    void theJobOfALostNodeIsSkippedUntilItsExtendedLockAtMostFor() {
        assertThat(lock().extend(HOUR.multipliedBy(2), Duration.ZERO)).isPresent();
        locks.client().close();
        locks.advance(HOUR.multipliedBy(2).minus(MINUTE));
        assertThat(new ClavigerLockProvider(locks.client()).lock(job(NAME, HOUR)))
                .isEmpty();
        locks.advance(MINUTE);
        lock().unlock();
    }

    @Test
    void aRevocationLetsTheJobRunAgain() {
        run(NAME, () -> {
            locks.lose(NAME, LossReason.REVOKED);
            CompletableFuture.runAsync(() -> lock().unlock()).join();
        });
    }

    @Test
    void aLockThatWasLeftBehindDoesNotInterruptTheEndOfItsProgram() throws InterruptedException {
        lock();
        locks.client().close();
        assertThat(warnings.all.take()).contains("CLIENT_CLOSED");
        assertThat(isInterrupted()).isFalse();
    }

    @Test
    void anExtensionInAnotherThreadLeavesTheInterruptWithTheJob() {
        SimpleLock first = lock();
        SimpleLock longer = CompletableFuture.supplyAsync(() -> first.extend(HOUR, MINUTE))
                .join()
                .orElseThrow();
        locks.lose(NAME, LossReason.REVOKED);
        assertThat(isInterrupted()).isTrue();
        longer.unlock();
        assertThat(isInterrupted()).isFalse();
        assertThat(warnings.all).hasSize(1);
    }

    @Test
    void aFailedExtensionEndsTheJobWithItsOwnException() {
        assertThatThrownBy(() -> run(NAME, () -> {
                    locks.lose(NAME, LossReason.SESSION_LOST);
                    LockExtender.extendActiveLock(HOUR, Duration.ZERO);
                }))
                .isInstanceOf(LockExtender.LockCanNotBeExtendedException.class);
        assertThat(isInterrupted()).isFalse();
    }

    @Test
    void anInnerJobClearsOnlyItsOwnInterrupt() {
        run("outer", () -> {
            run(NAME, () -> locks.lose(NAME, LossReason.REVOKED));
            assertThat(isInterrupted()).isFalse();
            run(NAME, () -> {
                locks.lose(NAME, LossReason.SESSION_LOST);
                locks.lose("outer", LossReason.SESSION_LOST);
            });
            assertThat(isInterrupted()).isTrue();
        });
        assertThat(isInterrupted()).isFalse();
        assertThatThrownBy(() -> locks.client().runLocked("outer", lease -> {
                    run(NAME, () -> {
                        locks.lose(NAME, LossReason.SESSION_LOST);
                        locks.lose("outer", LossReason.SESSION_LOST);
                    });
                    assertThat(isInterrupted()).isTrue();
                }))
                .isInstanceOf(LeaseLostException.class);
    }

    @Test
    void anInterruptFromElsewhereStays() {
        run(NAME, () -> Thread.currentThread().interrupt());
        assertThat(Thread.interrupted()).isTrue();
        assertThat(isTaken()).isFalse();
        assertThat(warnings.all).isEmpty();
    }

    @Test
    void aJobThatOutlastsLockAtMostForIsLoggedAndGoesOn() {
        run(NAME, () -> {
            locks.advance(HOUR);
            assertThat(isTaken()).isFalse();
            assertThat(isInterrupted()).isFalse();
            assertThat(warnings.all).singleElement().asString().contains("lockAtMostFor is PT1H");
        });
        assertThat(warnings.all).hasSize(1);
    }

    @Test
    void aNameCannotForgeALineOfTheLog() {
        String name = NAME + "\nSEVERE: {0}";
        run(name, () -> locks.lose(name, LossReason.REVOKED));
        assertThat(warnings.all).singleElement().asString().contains("'billing?SEVERE: {0}'");
    }

    @Test
    void aParkedLockOutlivesItsClientUntilLockAtMostFor() {
        parked(Duration.ZERO);
        locks.client().close();
        locks.advance(HOUR.minus(MINUTE));
        assertThat(isTaken()).isTrue();
        locks.advance(MINUTE);
        assertThat(isTaken()).isFalse();
        assertThat(isInterrupted()).isFalse();
    }

    @Test
    void aParkedLockEndsWithItsJobOrAfterLockAtLeastFor() {
        parked(Duration.ZERO).unlock();
        assertThat(isTaken()).isFalse();
        parked(MINUTE.multipliedBy(10)).unlock();
        locks.advance(MINUTE.multipliedBy(9));
        assertThat(isTaken()).isTrue();
        locks.advance(MINUTE);
        assertThat(isTaken()).isFalse();
        assertThat(warnings.all).isEmpty();
    }

    @Test
    void aParkedLockCanBeExtended() {
        SimpleLock longer = parked(Duration.ZERO)
                .extend(HOUR.multipliedBy(3), Duration.ZERO)
                .orElseThrow();
        locks.advance(HOUR.multipliedBy(2));
        assertThat(isTaken()).isTrue();
        longer.unlock();
        assertThat(isTaken()).isFalse();
        assertThat(warnings.all).isEmpty();
    }

    @Test
    void aParkedLockThatHasExpiredLeavesTheNextHolderAlone() {
        SimpleLock late = parked(Duration.ZERO);
        locks.advance(HOUR);
        SimpleLock next = parked(Duration.ZERO);
        assertThat(late.extend(HOUR, Duration.ZERO)).isEqualTo(Optional.empty());
        late.unlock();
        assertThat(isTaken()).isTrue();
        next.unlock();
        assertThat(warnings.all).singleElement().asString().contains("lockAtMostFor is PT1H");
    }

    @Test
    void aParkedLockThatCannotBeReleasedIsLogged() {
        SimpleLock lock = parked(Duration.ZERO);
        locks.client().close();
        lock.unlock();
        assertThat(warnings.all).singleElement().asString().contains("cannot release the lock 'billing'");
    }
}
