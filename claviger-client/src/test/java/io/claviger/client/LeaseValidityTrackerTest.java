package io.claviger.client;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockOptions;
import io.claviger.LossReason;
import io.claviger.spi.AcquireRequest;
import io.claviger.spi.SendTime;
import io.claviger.spi.Validity;
import io.claviger.test.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Checks the exact validity of sessions and leases, and the times of heartbeats, without a network. */
class LeaseValidityTrackerTest implements HeartbeatScheduler.HeartbeatListener {
    private static final Duration TTL = ofSeconds(30);

    private final VirtualTime time = new VirtualTime();
    private final long began = time.nanoTime();
    private final List<String> events = new ArrayList<>();
    private HeartbeatScheduler heartbeats = session(TTL);

    private HeartbeatScheduler session(Duration ttl) {
        HeartbeatScheduler started = new HeartbeatScheduler(ttl.toNanos(), time, Runnable::run, this);
        started.start(SendTime.now(time));
        return started;
    }

    @Override
    public void due() {
        note("beat");
    }

    @Override
    public void silent() {
        note("silent");
    }

    @Override
    public void expired(LossReason reason) {
        note(reason.name());
        heartbeats.stop();
    }

    private void note(String event) {
        events.add(event + " " + Duration.ofNanos(time.nanoTime() - began).toMillis());
    }

    private LeaseValidityTracker grant(LockOptions options) {
        LeaseValidityTracker lease =
                new LeaseValidityTracker(new AcquireRequest("a", 1, 1, options, Optional.empty()), time, heartbeats);
        lease.restart(SendTime.now(time));
        lease.begin();
        return lease;
    }

    /** Returns the present time, and lets time pass until an answer. */
    private SendTime sentBefore(Duration delay) {
        SendTime sent = SendTime.now(time);
        time.advance(delay);
        return sent;
    }

    private static void assertLeft(long nanos, long expectedMillis) {
        assertThat(Duration.ofNanos(nanos)).isEqualTo(ofMillis(expectedMillis));
    }

    @Test
    void S7_theMarginIsTwoPercent_butMoreForShortLeases() {
        assertLeft(Validity.marginNanos(ofSeconds(10).toNanos()), 200);
        assertLeft(Validity.marginNanos(ofMillis(500).toNanos()), 20);
        assertLeft(Validity.marginNanos(ofMillis(50).toNanos()), 10);
    }

    @Test
    void S7_aSessionCountsFromTheSendingOfItsNewestConfirmedFrame() {
        SendTime older = sentBefore(ofSeconds(1));
        heartbeats.renewed(sentBefore(ofSeconds(2)));
        assertLeft(heartbeats.leftNanos(), 27_400);
        heartbeats.renewed(older);
        assertLeft(heartbeats.leftNanos(), 27_400);
    }

    @Test
    void S7_aSessionEndsWithItsValidity_andALateAnswerDoesNotReviveIt() {
        LeaseValidityTracker lease = grant(LockOptions.DEFAULT);
        time.advance(ofSeconds(5));
        heartbeats.renewed(SendTime.now(time));
        time.advance(TTL);

        assertThat(events).containsExactly("beat 10000", "beat 20000", "beat 30000", "SERVER_UNREACHABLE 34400");
        heartbeats.renewed(SendTime.now(time));
        assertThat(lease.leftNanos()).isZero();
        assertThat(time.pending()).isZero();
    }

    @Test
    void S7_aSuspensionCounts_andIsSignalledInsteadOfTheNextHeartbeat() {
        time.suspend(ofSeconds(5));
        assertLeft(heartbeats.leftNanos(), 24_400);
        heartbeats.renewed(SendTime.now(time));
        assertLeft(heartbeats.leftNanos(), 29_400);
        time.suspend(ofMillis(19_400));
        time.advance(ofSeconds(10));

        assertThat(events).containsExactly("SUSPENDED 10000");
    }

    @Test
    void S7_aSessionWithoutATimeToLiveIsValidUntilItStops_andBeatsOnlyForLeases() {
        heartbeats.stop();
        heartbeats = session(Duration.ZERO);
        LeaseValidityTracker plain = grant(LockOptions.DEFAULT);
        time.advance(TTL);
        LeaseValidityTracker leased = grant(LockOptions.lease(ofSeconds(9)));
        time.advance(ofSeconds(3));

        assertThat(events).containsExactly("beat 33000");
        assertThat(plain.leftNanos()).isEqualTo(Long.MAX_VALUE);
        assertLeft(leased.leftNanos(), 5_820);
        heartbeats.stop();
        assertThat(List.of(plain.leftNanos(), leased.leftNanos())).containsOnly(0L);
    }

    @Test
    void S7_aLeaseCountsFromTheLaterOfItsOwnRenewalAndTheSessions_aManualOneOnlyFromItsOwn() {
        time.advance(ofSeconds(1));
        LeaseValidityTracker automatic = grant(LockOptions.lease(ofSeconds(10)));
        LeaseValidityTracker manual = grant(LockOptions.manualLease(ofSeconds(10)));
        time.advance(ofSeconds(1));
        assertLeft(automatic.leftNanos(), 8_800);

        heartbeats.renewed(sentBefore(ofSeconds(1)));
        assertLeft(automatic.leftNanos(), 8_800);
        assertLeft(manual.leftNanos(), 7_800);
        assertThat(automatic.overdueReason()).isEqualTo(LossReason.SERVER_UNREACHABLE);
        assertThat(manual.overdueReason()).isEqualTo(LossReason.EXPIRED);

        manual.renewed(sentBefore(ofSeconds(1)), ofSeconds(20).toNanos());
        assertLeft(manual.leftNanos(), 18_600);
        assertLeft(manual.leaseNanos(), 20_000);
    }

    @Test
    void S7_aLeaseEndsWithItsSession() {
        assertLeft(grant(LockOptions.lease(TTL.multipliedBy(2))).leftNanos(), 29_400);
    }

    @Test
    void S7_aPushedGrantCountsFromTheSessionsRenewal_andIsRenewedIfHalfOfItHasPassed() {
        LeaseValidityTracker automatic = grant(LockOptions.lease(ofSeconds(10)));
        LeaseValidityTracker manual = grant(LockOptions.manualLease(ofSeconds(10)));
        time.advance(ofMillis(4_799));
        automatic.restart(null);
        manual.restart(null);

        assertThat(manual.leftNanos()).isZero();
        assertThat(automatic.isStale()).isFalse();
        time.advance(ofMillis(1));
        assertThat(automatic.isStale()).isTrue();
    }

    @Test
    void S7_untilARenewalIsConfirmed_theShorterLengthCounts() {
        LeaseValidityTracker lease = grant(LockOptions.lease(ofSeconds(10)));
        lease.renewing(ofSeconds(20).toNanos());
        assertLeft(lease.leftNanos(), 9_800);
        lease.renewing(ofSeconds(3).toNanos());
        assertLeft(lease.leftNanos(), 2_940);
        time.advance(ofSeconds(1));
        assertThat(events).containsExactly("beat 1000");

        lease.renewed(SendTime.now(time), ofSeconds(15).toNanos());
        assertLeft(lease.leftNanos(), 14_700);
        time.advance(ofSeconds(6));
        assertThat(events).containsExactly("beat 1000", "beat 2000", "beat 7000");
    }

    @Test
    void L6_theShortestLeaseThatIsStillHeldSetsTheInterval() {
        LeaseValidityTracker first = grant(LockOptions.lease(ofSeconds(3)));
        LeaseValidityTracker second = grant(LockOptions.lease(ofSeconds(3)));
        grant(LockOptions.manualLease(ofSeconds(1)));
        time.advance(ofMillis(500));
        grant(LockOptions.lease(ofSeconds(12)));
        first.end();
        time.advance(ofSeconds(1));
        second.end();
        time.advance(ofSeconds(5));

        assertThat(events).containsExactly("beat 1000", "beat 2000", "beat 6000");
    }

    @Test
    void L6_aHeartbeatWithoutAnAnswerCausesAReconnection_unlessTheServerAnswersPings() {
        heartbeats.sent(1, SendTime.now(time));
        time.advance(ofSeconds(5));
        heartbeats.onPingResponse();
        time.advance(ofSeconds(5));
        heartbeats.sent(2, SendTime.now(time));
        heartbeats.acknowledged(0);
        assertThat(heartbeats.isPending()).isTrue();
        time.advance(ofSeconds(10));
        heartbeats.acknowledged(1);

        assertThat(heartbeats.isPending()).isFalse();
        assertThat(events).containsExactly("beat 10000", "silent 20000");
    }
}
