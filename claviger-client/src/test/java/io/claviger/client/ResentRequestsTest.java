package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockOptions;
import io.claviger.NotHoldingException;
import io.claviger.UnavailableException;
import io.claviger.client.VirtualNetwork.VirtualClient;
import io.claviger.engine.Command;
import io.claviger.engine.Event;
import io.claviger.engine.Origin;
import io.claviger.engine.Rejection;
import io.claviger.kv.KeyValueStore;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Delays or loses the response to each kind of request. The clients, the server and the clock run in one thread. */
class ResentRequestsTest {
    private static final Duration LEASE = Duration.ofSeconds(10);
    private static final Duration DELAY = Duration.ofSeconds(1);
    private static final LockOptions MANUAL = LockOptions.manualLease(LEASE);

    /** The fate of the response to a request that the server has applied. */
    enum ResponseFault {
        LATE,
        LOST,
        LOST_TWICE
    }

    private final VirtualNetwork network = new VirtualNetwork(new ArrayDeque<>(), VolatileVirtualServer::new);
    private final VirtualClient a = open();
    private final VirtualClient b = open();

    @ParameterizedTest
    @EnumSource
    void S7_aGrantCountsFromTheFirstSending(ResponseFault fault) {
        assertEndsBeforeTheNextGrant(despite(fault, () -> request(a, MANUAL)));
    }

    @ParameterizedTest
    @EnumSource
    void S7_aRenewalCountsFromTheFirstSending(ResponseFault fault) {
        Lease lease = done(request(a, MANUAL));
        despite(fault, lease::renewAsync);
        assertEndsBeforeTheNextGrant(lease);
    }

    @ParameterizedTest
    @EnumSource
    void S7_aRenewalWithAnotherLengthCountsFromTheFirstSending(ResponseFault fault) {
        Lease lease = done(request(a, MANUAL));
        despite(fault, () -> lease.renewAsync(LEASE.dividedBy(2)));
        assertEndsBeforeTheNextGrant(lease);
    }

    @ParameterizedTest
    @EnumSource
    void S7_anAdoptionCountsFromTheFirstSending(ResponseFault fault) {
        String ticket = done(done(request(b, MANUAL)).handOffAsync(LEASE));
        assertEndsBeforeTheNextGrant(despite(fault, () -> a.locks.adoptAsync(ticket)));
    }

    @ParameterizedTest
    @EnumSource
    void S7_theGrantOfAWaiterDoesNotCountFromItsRepeatedRequest(ResponseFault fault) {
        Lease holder = done(request(b, LockOptions.DEFAULT));
        CompletableFuture<Lease> waiting = request(a, MANUAL);
        assertEndsBeforeTheNextGrant(despite(fault, () -> holder.releaseAsync().thenCompose(released -> waiting)));
    }

    @ParameterizedTest
    @EnumSource
    void S7_theRenewalOfALateGrantCountsFromTheFirstSending(ResponseFault fault) {
        a.holdUp(true);
        CompletableFuture<Lease> late = request(a, MANUAL);
        network.advance(LEASE.dividedBy(2));
        a.holdUp(true, false);
        network.settle();

        assertEndsBeforeTheNextGrant(despite(fault, () -> late));
    }

    @Test
    void S7_aGrantThatCrossesItsWithdrawalDoesNotCountFromIt() {
        Lease holder = done(request(b, LockOptions.DEFAULT));
        CompletableFuture<Optional<Lease>> limited = a.locks.lock("x", MANUAL).acquireAsync(DELAY.minusMillis(100));
        network.settle();

        assertEndsBeforeTheNextGrant(
                despite(ResponseFault.LATE, () -> holder.releaseAsync().thenCompose(released -> limited))
                        .orElseThrow());
    }

    @Test
    void S7_aConfirmedRenewalDoesNotHideAShorterOneWithoutAResponse() {
        Lease lease = done(request(a, MANUAL));
        a.holdUp(true);
        CompletableFuture<Void> longer = lease.renewAsync(LEASE.multipliedBy(2));
        network.settle();
        a.lose(false, true);
        CompletableFuture<Void> shorter = lease.renewAsync(DELAY);
        network.settle();
        a.holdUp(false);
        done(longer);

        assertThat(shorter).isNotDone();
        assertEndsBeforeTheNextGrant(lease);
    }

    @Test
    void S7_aSessionCountsFromTheSendingOfItsOpening() {
        VirtualClient slow = network.unopened(RemoteConfig.builder());
        slow.holdUp(true);
        CompletableFuture<?> opened = slow.backend.open();
        network.advance(DELAY);
        slow.holdUp(true, false);
        done(opened);

        assertThat(Duration.ofNanos(slow.backend.session().heartbeats().leftNanos()))
                .isPositive()
                .isLessThan(RemoteConfig.DEFAULT_SESSION_TTL.minus(DELAY));
    }

    @Test
    void S7_aNewConnectionRenewsFromTheSendingOfItsFirstFrame() {
        Lease lease = done(request(a, LockOptions.lease(LEASE)));
        network.advance(DELAY);
        a.holdUp(true);
        a.cut();
        network.advance(DELAY);
        a.holdUp(true, false);
        network.settle();

        assertThat(lease.validity()).isGreaterThan(LEASE.minus(DELAY.multipliedBy(2)));
        assertEndsBeforeTheNextGrant(lease);
    }

    @Test
    void S7_aNewConnectionReportsAGrantThatWasLostMeanwhile() {
        Lease lease = done(request(a, LockOptions.DEFAULT));
        a.holdUp(true);
        network.revoke("x", Command.Urgency.NOW);
        a.cut();
        a.holdUp(false);
        network.advance(DELAY);

        assertThat(lease.isValid()).isFalse();
    }

    @Test
    void K4_resentWritesDoNotOverwriteALaterOne() {
        a.holdUp(true);
        List<CompletableFuture<?>> writes = IntStream.range(0, 40)
                .<CompletableFuture<?>>mapToObj(i -> put(a, "old"))
                .toList();
        network.settle();
        done(put(b, "new"));
        a.cut();
        a.holdUp(false);
        network.advance(DELAY);

        writes.forEach(this::done);
        assertThat(stored()).isEqualTo("new");
    }

    @Test
    void K4_aWriteWithoutAResponseIsNotRepeatedInTheNextSession() {
        a.holdUp(true);
        CompletableFuture<?> write = put(a, "old");
        network.settle();
        network.restart();
        CompletableFuture<?> later = put(b, "new");
        network.advance(DELAY);
        done(later);
        a.holdUp(false);
        network.advance(DELAY);

        assertThatThrownBy(() -> done(write)).hasCauseInstanceOf(IndeterminateException.class);
        assertThat(stored()).isEqualTo("new");
    }

    @Test
    void K4_aWriteThatIsReportedAsNotDoneIsNeverSent() {
        a.refuse(true);
        a.cut();
        CompletableFuture<?> write = put(a, "old");
        network.advance(RemoteConfig.DEFAULT_CONNECT_TIMEOUT.plusSeconds(2));
        assertThatThrownBy(() -> done(write)).hasCauseInstanceOf(UnavailableException.class);
        done(put(b, "new"));
        a.refuse(false);
        network.advance(LEASE);

        done(request(a, MANUAL));
        assertThat(stored()).isEqualTo("new");
    }

    /** The success of a job is such a write. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void L16_aHoldersWriteIsStillSentAfterItsCallHasFailedFast(boolean deletes) {
        VirtualClient fast =
                network.unopened(RemoteConfig.builder().failFast(true).connectTimeout(DELAY));
        done(fast.backend.open());
        done(put(b, "old"));
        Lease lease = done(request(fast, LockOptions.DEFAULT));
        KeyValueStore guarded = fast.locks.keyValues().ifHolding(lease);
        fast.refuse(true);
        fast.cut();
        CompletableFuture<?> onlyWaiter = lease.renewAsync();
        CompletableFuture<?> write = deletes ? guarded.deleteAsync("k") : guarded.putAsync("k", Value.text("new"));
        CompletableFuture<?> unguarded = put(fast, "unguarded");
        network.advance(DELAY.multipliedBy(3));
        assertThatThrownBy(() -> done(write)).hasCauseInstanceOf(IndeterminateException.class);
        assertThatThrownBy(() -> done(unguarded)).hasCauseInstanceOf(UnavailableException.class);
        fast.refuse(false);
        network.advance(DELAY.multipliedBy(5));

        done(onlyWaiter);
        assertThat(stored()).isEqualTo(deletes ? "" : "new");
    }

    @Test
    void K4_aWriteIsIndeterminateIfTheServerNoLongerKnowsItsSession() {
        a.holdUp(true);
        Command delete = new Command.DeleteRecord(Origin.NONE, "k", Command.ANY_VERSION, Optional.empty());
        PendingRecordWrite<Event> write =
                new PendingRecordWrite<>(a.backend.session(), delete, "k", Optional.empty(), event -> event);
        CompletableFuture<Event> result = write.send();

        write.onResponse(
                new Event.Rejected(1, Rejection.UNKNOWN_SESSION),
                a.backend.session().now());

        assertThatThrownBy(() -> done(result)).hasCauseInstanceOf(IndeterminateException.class);
    }

    @Test
    void K3_aResentWriteOfAFormerHolderIsRefused() {
        Lease lease = done(request(a, MANUAL));
        a.stall();
        CompletableFuture<?> write = a.locks.keyValues().ifHolding(lease).putAsync("k", Value.text("old"));
        network.settle();
        network.revoke("x", Command.Urgency.NOW);
        done(put(b, "new"));
        a.cut();
        network.advance(DELAY);

        assertThatThrownBy(() -> done(write)).hasCauseInstanceOf(NotHoldingException.class);
        assertThat(stored()).isEqualTo("new");
    }

    /** Returns the result of a call, whose response reaches the client {@link #a} only after a fault. */
    private <T> T despite(ResponseFault fault, Supplier<CompletableFuture<T>> call) {
        a.holdUp(true);
        CompletableFuture<T> result = call.get();
        network.advance(DELAY);
        for (int losses = switch (fault) {
                    case LATE -> 0;
                    case LOST -> 1;
                    case LOST_TWICE -> 2;
                };
                losses > 0;
                losses--) {
            a.cut();
            network.advance(DELAY);
        }
        assertThat(result).isNotDone();
        a.holdUp(false);
        return done(result);
    }

    private void assertEndsBeforeTheNextGrant(Lease lease) {
        assertThat(lease.isValid()).isTrue();
        // Otherwise the server would notify the holder of the expiry.
        a.lose(true, true);
        CompletableFuture<Boolean> overlap = request(b, LockOptions.DEFAULT).thenApply(next -> lease.isValid());
        network.advance(LEASE.plus(DELAY));

        assertThat(done(overlap)).as("two holders").isFalse();
    }

    private VirtualClient open() {
        VirtualClient client = network.unopened(RemoteConfig.builder());
        done(client.backend.open());
        return client;
    }

    private CompletableFuture<Lease> request(VirtualClient client, LockOptions options) {
        CompletableFuture<Lease> request = client.locks.lock("x", options).acquireAsync();
        network.settle();
        return request;
    }

    private static CompletableFuture<?> put(VirtualClient client, String value) {
        return client.locks.keyValues().putAsync("k", Value.text(value));
    }

    private String stored() {
        return done(b.locks.keyValues().getAsync("k"))
                .map(record -> record.value().asText())
                .orElse("");
    }

    private <T> T done(CompletableFuture<T> future) {
        network.settle();
        assertThat(future).isDone();
        return future.join();
    }
}
