package io.claviger.dynamodb.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.DistributedSemaphore;
import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.RejectedException;
import io.claviger.dynamodb.items.DynamoItem;
import io.claviger.dynamodb.items.MultiPermitItemLayout;
import io.claviger.dynamodb.items.NativeItemLayout;
import io.claviger.dynamodb.locks.ScriptedTable.Accident;
import io.claviger.engine.Rejection;
import io.claviger.internal.failure.Reasons;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Names with so many grants and requests that they do not fit into one DynamoDB expression. */
@SuppressWarnings("MemberName")
class CrowdsTest extends VirtualTimeFixture {
    private static final int MANY = 1_000;
    private static final Duration DEAD_LEASE = Duration.ofSeconds(10);

    /** A partition can renew 300 holders with this lease. */
    private static final LockOptions LONG_LEASE = LockOptions.lease(Duration.ofMinutes(1));

    CrowdsTest() {
        super(NativeItemLayout::new);
    }

    /** Creates an item with this many crashed holders, each of one permit. */
    private void crashed(int holders, int capacity) {
        Map<String, Object> grants = new HashMap<>();
        for (int i = 0; i < holders; i++) {
            grants.put(
                    "slot-" + i,
                    new DynamoItem(Map.of(
                            "version",
                            "dead-" + i,
                            "lease",
                            BigDecimal.TEN,
                            "permits",
                            BigDecimal.ONE,
                            "token",
                            BigDecimal.ONE)));
        }
        space.items.put(
                "x",
                new DynamoItem(Map.of(
                        NativeItemLayout.VERSION,
                        "dead",
                        NativeItemLayout.KEY,
                        "dead",
                        NativeItemLayout.LEASE,
                        BigDecimal.TEN,
                        NativeItemLayout.TOKEN,
                        BigDecimal.valueOf(7),
                        MultiPermitItemLayout.CAPACITY,
                        BigDecimal.valueOf(capacity),
                        MultiPermitItemLayout.GRANTS,
                        new DynamoItem(grants))));
    }

    @Test
    @Tag("full")
    void L3_aThousandCrashedHoldersOfPermitsAreFollowed() {
        crashed(MANY, MANY);
        CompletableFuture<Lease> waiting = b.semaphore("x", MANY).acquireAsync();
        pass(DEAD_LEASE.minusMillis(100));
        assertThat(waiting).isNotDone();
        passSeconds(1);
        assertThat(done(waiting).isValid()).isTrue();
    }

    @Test
    @Tag("full")
    void L3_aWriterFollowsAThousandCrashedReaders() {
        crashed(MANY, Integer.MAX_VALUE);
        CompletableFuture<Lease> waiting = b.readWriteLock("x").writeLock().acquireAsync();
        pass(DEAD_LEASE.minusMillis(100));
        assertThat(waiting).isNotDone();
        passSeconds(1);
        assertThat(done(waiting).isValid()).isTrue();
        assertThat(tableOfB.writes).as("requests").hasSizeLessThan(50);
    }

    @Test
    void S10_anotherCapacityIsRefusedWithItsReason() {
        takeAll(a.semaphore("x", 2), 1);

        Throwable refusal = failure(b.lock("x").acquireAsync());

        assertThat(refusal).hasMessageContaining("'x' is in use with another capacity than 1");
        assertThat(Reasons.has(refusal, Rejection.CAPACITY_MISMATCH)).isTrue();
        assertThat(refusal).hasMessageContaining("use a limit");
        assertThat(failure(b.limit("x", 2).acquireAsync()))
                .hasMessageContaining("'x' is in use as another kind of lock");
    }

    @Test
    void S21_aLimitThatOneItemCannotServeIsRefusedAtOnce() {
        assertThat(failure(b.limit("x", 300).acquireAsync()))
                .hasMessageContainingAll("the limit 300 is too large for DynamoDB", "a longer lease");
        assertThat(failure(b.limit("x", 1_001, LockOptions.lease(Duration.ofHours(1)))
                        .acquireAsync()))
                .hasMessageEndingWith("can have 1000 holders with this lease. Use a smaller limit or several names");
        assertThat(tableOfB.writes).isEmpty();

        assertThat(b.limit("x", 300, LONG_LEASE).tryAcquire()).isPresent();
        assertThat(b.semaphore("y", 5_000).tryAcquire()).as("a capacity").isPresent();
        assertThat(b.semaphore("z", Integer.MAX_VALUE - 1)
                        .permits((Integer.MAX_VALUE - 1) / 300)
                        .tryAcquire())
                .as("a capacity with the permits of such a limit")
                .isPresent();
    }

    private List<Lease> takeAll(DistributedSemaphore semaphore, int count) {
        List<Lease> leases = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            leases.add(semaphore.tryAcquire().orElseThrow());
        }
        return leases;
    }

    @Test
    @Tag("full")
    void aClientThatIsClosedGivesAllItsHundredsOfPermitsBack() {
        takeAll(a.semaphore("x", 300, LONG_LEASE), 300);
        a.close();
        assertThat(b.semaphore("x", 300).permits(300).tryAcquire()).isPresent();
    }

    @Test
    @Tag("full") // waits
    void hundredsOfPermitsThatAreReleasedWhileTheTableIsSilentAreAllGivenBack() {
        List<Lease> leases = takeAll(a.semaphore("x", 300, LONG_LEASE), 300);
        tableOfA.expect(Accident.HELD_UP);
        List<CompletableFuture<Void>> released =
                leases.stream().map(Lease::releaseAsync).toList();
        tableOfA.arrive();
        passSeconds(5);
        released.forEach(VirtualTimeFixture::done);
        assertThat(b.semaphore("x", 300).permits(300).tryAcquire()).isPresent();
    }

    @Test
    void aSemaphoreRefusesMoreHoldersThanAPartitionCanRenew() {
        List<Lease> leases = new ArrayList<>();
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 250; i++) {
                        leases.add(a.semaphore("x", 250).tryAcquire().orElseThrow());
                    }
                })
                .isInstanceOf(RejectedException.class)
                .hasMessageMatching("'x' has \\d+ holders and cannot take this one: their renewals would need 1\\d{3}"
                        + " write units a second, but DynamoDB gives a partition 1000\\. Use a longer lease, fewer"
                        + " holders, or several names");
        assertThat(leases).hasSizeBetween(190, 215);
        assertThat(failure(b.semaphore("x", 250).acquireAsync())).isInstanceOf(RejectedException.class);
        leases.get(0).release();
        assertThat(b.semaphore("x", 250).tryAcquire()).isPresent();
    }

    @Test
    void manualLeasesNeedNoRenewals_butMakeThoseOfOthersDearer() {
        LockOptions manual = LockOptions.manualLease(Duration.ofSeconds(1));
        takeAll(a.semaphore("x", 200, manual), 100);
        assertThatThrownBy(() -> takeAll(b.semaphore("x", 200, LockOptions.lease(Duration.ofSeconds(1))), 25))
                .isInstanceOf(RejectedException.class);
    }

    @Test
    void leasesThatAreShortenedAfterTheGrantCountForLaterRequests() {
        List<Lease> leases = takeAll(a.semaphore("x", 200, LONG_LEASE), 60);
        leases.forEach(lease -> lease.renew(Duration.ofSeconds(1)));
        assertThatThrownBy(() -> b.semaphore("x", 200, LONG_LEASE).tryAcquire())
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("write units a second");
    }

    @Test
    void anAdoptedManualLeaseStillNeedsNoRenewals() {
        LockOptions manual = LockOptions.manualLease(Duration.ofSeconds(1));
        for (Lease lease : takeAll(a.semaphore("x", 200, manual), 60)) {
            b.adopt(lease.handOff());
        }
        assertThat(a.semaphore("x", 200).tryAcquire()).isPresent();
        passSeconds(2);
        assertThat(a.semaphore("x", 200).permits(199).tryAcquire()).isPresent();
    }

    @Test
    void readersWithShortLeasesOrLongActorsAreRefusedSooner_butAWriterWaits() {
        LockOptions brief = LockOptions.lease(Duration.ofMillis(200));
        for (LockOptions options :
                List.of(brief, LockOptions.lease(Duration.ofSeconds(1)).withActor("j".repeat(200)))) {
            String name = "rw" + options.lease().orElseThrow();
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 35; i++) {
                            a.readWriteLock(name, options)
                                    .readLock()
                                    .tryAcquire()
                                    .orElseThrow();
                        }
                    })
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("write units a second");
            assertThat(b.readWriteLock(name).writeLock().acquireAsync()).isNotDone();
        }
    }

    @Test
    void S9_triesWithoutAnswersDoNotMakeTheNextOneTooLong() {
        Accident[] silence = new Accident[150];
        Arrays.fill(silence, Accident.LOST);
        tableOfA.expect(silence);
        for (int i = 0; i < silence.length; i++) {
            assertThatThrownBy(() -> a.lock("x").tryAcquire()).isInstanceOf(IndeterminateException.class);
        }
        CompletableFuture<Void> released = take(a, "x").releaseAsync();
        passSeconds(5);
        done(released);
        take(b, "x");
    }

    @Test
    void unansweredRenewalsOfALongLeaseAreAllRemembered() {
        Lease lease = take(a, "x", LockOptions.lease(Duration.ofHours(1)));
        tableOfA.expect(Accident.DONE_UNANSWERED);
        CompletableFuture<Void> renewed = lease.renewAsync();
        tableOfA.silent(true);
        pass(Duration.ofMinutes(10));
        assertThat(renewed).isNotDone();
        tableOfA.silent(false);
        pass(Duration.ofMinutes(1));
        done(renewed);
        assertThat(lease.validity()).isGreaterThan(Duration.ofMinutes(55));
        lease.release();
        take(b, "x");
    }

    @Test
    void S10_anItemThatWouldBeTooLongFailsWhoAsks_andGivesBackWhatWasReturned() {
        Lease held = a.semaphore("x", 3).tryAcquire().orElseThrow();
        tableOfA.expect(Accident.HELD_UP, Accident.DENIED);
        CompletableFuture<Void> renewing = held.renewAsync();
        CompletableFuture<Lease> tooLong = a.semaphore("x", 3).permits(3).acquireAsync();
        CompletableFuture<Void> released = held.releaseAsync();
        assertThat(failure(tooLong)).isInstanceOf(RejectedException.class).hasMessageContaining("an accident");
        passSeconds(1);
        done(released);
        tableOfA.arrive();
        assertThat(renewing).isCompletedExceptionally();
        assertThat(b.semaphore("x", 3).permits(3).tryAcquire()).isPresent();
    }
}
