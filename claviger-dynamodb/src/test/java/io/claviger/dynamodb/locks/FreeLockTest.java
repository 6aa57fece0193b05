package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ClavigerException;
import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.UnavailableException;
import io.claviger.dynamodb.DynamoLayout;
import io.claviger.dynamodb.locks.UnreliableTableFixture.Party;
import io.claviger.spi.AcquireRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that trouble with the table does not make a free lock look taken. */
@ParameterizedClass
@CsvSource({"NATIVE, 1", "NATIVE, 3", "LYNK, 1", "DYNALOCK, 1"})
class FreeLockTest {
    private enum Fault {
        SLOW_REQUEST,
        SLOW_RESPONSE,
        ERROR,
        LOST_REQUEST,
        LOST_RESPONSE
    }

    private static final Duration SLOW = Duration.ofSeconds(4);
    private static final Duration NEVER = Duration.ofDays(1);

    private final DynamoLayout layout;
    private final int permits;
    private final UnreliableTableFixture world;
    private final Party earlier;
    private final Party caller;

    FreeLockTest(DynamoLayout layout, int permits) {
        this.layout = layout;
        this.permits = permits;
        world = new UnreliableTableFixture(layout);
        earlier = world.party();
        caller = world.party();
    }

    @AfterEach
    void close() {
        world.close();
    }

    private CompletableFuture<Optional<Lease>> ask(Party party, LockOptions options, Duration limit) {
        return party.client()
                .backend()
                .acquire(new AcquireRequest("job", permits, permits, options, Optional.of(limit)));
    }

    private CompletableFuture<Optional<Lease>> tryOnce() {
        return ask(caller, LockOptions.DEFAULT, Duration.ZERO);
    }

    private Lease take(Party party, LockOptions options) {
        return world.await(ask(party, options, Duration.ZERO)).orElseThrow();
    }

    private void begin(Fault fault) {
        switch (fault) {
            case SLOW_REQUEST -> caller.table().slow(SLOW, Duration.ZERO);
            case SLOW_RESPONSE -> caller.table().slow(Duration.ZERO, SLOW);
            case ERROR -> caller.table().refuse(UnreliableLockTable.THROTTLED);
            case LOST_REQUEST -> caller.table().silent(true);
            case LOST_RESPONSE -> caller.table().slow(Duration.ZERO, NEVER);
        }
    }

    private void heal() {
        caller.table().slow(Duration.ZERO, Duration.ZERO);
        caller.table().refuse(null);
        caller.table().silent(false);
    }

    /** Returns the result of a try that meets a fault. If the fault makes it fail, returns that of the next try. */
    private Optional<Lease> tryThrough(Fault fault) {
        begin(fault);
        if (fault != Fault.SLOW_REQUEST && fault != Fault.SLOW_RESPONSE) {
            assertThat(world.awaitFailure(tryOnce())).isInstanceOf(ClavigerException.class);
            heal();
        }
        return world.await(tryOnce());
    }

    /** Lets the caller see the earlier grant, whose lease then ends while the table fails. */
    private Optional<Lease> tryAfterOutage() {
        assertThat(world.await(tryOnce())).isEmpty();
        begin(Fault.ERROR);
        assertThat(world.awaitFailure(ask(caller, LockOptions.DEFAULT, Duration.ofMinutes(1))))
                .isInstanceOf(UnavailableException.class);
        heal();
        return world.await(tryOnce());
    }

    @ParameterizedTest
    @EnumSource
    void S22_aReleasedLockIsFree(Fault fault) {
        world.await(take(earlier, LockOptions.DEFAULT).releaseAsync());
        assertThat(tryThrough(fault)).isPresent();
    }

    @ParameterizedTest
    @EnumSource
    void S22_aReleasedLockIsFreeAfterItsMinimumTime(Fault fault) {
        world.await(take(earlier, LockOptions.atLeast(Duration.ofSeconds(20))).releaseAsync());
        world.passSeconds(21);
        assertThat(tryThrough(fault)).isPresent();
    }

    @Test
    void S22_aHandOffThatExpiresInAnOutageGetsNoGracePeriod() {
        world.await(take(earlier, LockOptions.DEFAULT).handOffAsync(Duration.ofSeconds(20)));
        assertThat(tryAfterOutage()).isPresent();
    }

    @Test
    void S22_O28_anExpiredLeaseGetsAGracePeriodOnlyInTheLayoutWithRecords() {
        take(earlier, LockOptions.DEFAULT);
        earlier.table().silent(true);
        assertThat(tryAfterOutage().isEmpty()).isEqualTo(layout == DynamoLayout.DYNALOCK);
    }

    @Test
    void S22_aGrantThatItsCallerNeverGotDoesNotKeepItsClientOut() {
        begin(Fault.LOST_RESPONSE);
        CompletableFuture<?> lost = ask(caller, LockOptions.atLeast(Duration.ofHours(1)), Duration.ZERO);
        begin(Fault.LOST_REQUEST);
        world.passSeconds(120);
        assertThat(lost).isCompletedExceptionally();
        heal();
        assertThat(world.await(tryOnce())).isPresent();
    }

    @Test
    void S22_aTryIsNotRefusedByTheSlowResponseToAnEarlierOne() {
        Lease lease = take(earlier, LockOptions.DEFAULT);
        begin(Fault.SLOW_RESPONSE);
        CompletableFuture<Optional<Lease>> first = tryOnce();
        world.pass(Duration.ofMillis(450));
        begin(Fault.LOST_REQUEST);
        world.await(lease.releaseAsync());
        world.passSeconds(2);
        CompletableFuture<Optional<Lease>> second = tryOnce();
        assertThat(world.await(first)).isEmpty();
        heal();
        assertThat(world.await(second)).isPresent();
    }
}
