package io.claviger.server.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.limits.ConnectionLimiter.Slot;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests which clients get a place when there are too many connections. */
class ConnectionLimiterTest {
    private static final SocketAddress GREEDY = address("192.0.2.1");
    private static final SocketAddress OTHER = address("192.0.2.2");

    private final List<Slot> closed = new ArrayList<>();

    private static SocketAddress address(String digits) {
        return new InetSocketAddress(digits, 1);
    }

    private Optional<Slot> enter(ConnectionLimiter places, SocketAddress client) {
        List<Slot> own = new ArrayList<>();
        Optional<Slot> place = places.tryAdmit(client, () -> closed.addAll(own));
        place.ifPresent(own::add);
        return place;
    }

    private int enterAll(ConnectionLimiter places, SocketAddress client) {
        int count = 0;
        while (enter(places, client).isPresent()) {
            count++;
        }
        return count;
    }

    @Test
    void aClientThatIsPassedOnNeedsNoPasswordHere_butHasProvedNone() {
        ConnectionLimiter places = new ConnectionLimiter(8, true);
        AtomicBoolean isClosed = new AtomicBoolean();
        ConnectionLimiter.Slot passed =
                places.tryAdmit(null, () -> isClosed.set(true)).orElseThrow();
        passed.markRelayed();
        places.tryAdmit(null, () -> {}).orElseThrow().release();
        assertThat(isClosed).isFalse();
        assertThat(passed.isPasswordAccepted()).isFalse();
        passed.passwordAccepted();
        passed.markRelayed();
        assertThat(passed.isPasswordAccepted()).isTrue();
    }

    @Test
    void oneAddressGetsHalfOfWhatIsFree() {
        ConnectionLimiter places = new ConnectionLimiter(1_000, false);
        assertThat(enterAll(places, GREEDY)).isEqualTo(500);
        assertThat(enterAll(places, OTHER)).isEqualTo(250);
        assertThat(enterAll(places, GREEDY)).isZero();
    }

    @Test
    void waitingCallsHaveALimitOfTheirOwn_whichLeavesPlacesForHolders() {
        ConnectionLimiter places = new ConnectionLimiter(1_000, false);
        List<Slot> waiting = new ArrayList<>();
        Slot next = enter(places, GREEDY).orElseThrow();
        while (next.beginWait()) {
            waiting.add(next);
            next = enter(places, GREEDY).orElseThrow();
        }
        assertThat(waiting).hasSize(600);
        waiting.get(0).endWait();
        assertThat(next.beginWait()).isTrue();

        next.release();
        waiting.forEach(Slot::release);
        assertThat(enterAll(places, GREEDY)).isEqualTo(500);
    }

    @Test
    void aFewPlacesAreForAnybody() {
        ConnectionLimiter places = new ConnectionLimiter(100, false);
        assertThat(enterAll(places, GREEDY)).isEqualTo(ConnectionLimiter.MIN_SLOTS_PER_ADDRESS);
        assertThat(enterAll(places, OTHER)).isEqualTo(100 - ConnectionLimiter.MIN_SLOTS_PER_ADDRESS);
    }

    @Test
    void whoLeavesMakesRoom() {
        ConnectionLimiter places = new ConnectionLimiter(1, false);
        Slot only = enter(places, GREEDY).orElseThrow();
        assertThat(enter(places, OTHER)).isEmpty();
        only.release();
        only.release();
        assertThat(enterAll(places, OTHER)).isEqualTo(1);
    }

    @Test
    void theOldestStrangerMakesRoomForTheNext() {
        ConnectionLimiter places = new ConnectionLimiter(16, true);
        Slot known = enter(places, GREEDY).orElseThrow();
        known.passwordAccepted();
        Slot first = enter(places, GREEDY).orElseThrow();
        Slot second = enter(places, GREEDY).orElseThrow();
        assertThat(closed).isEmpty();
        Slot third = enter(places, OTHER).orElseThrow();
        assertThat(closed).containsExactly(first);
        assertThat(known.isPasswordAccepted()).isTrue();
        assertThat(List.of(second.isPasswordAccepted(), third.isPasswordAccepted()))
                .containsOnly(false);
        first.release();
        second.passwordAccepted();
        enter(places, OTHER);
        assertThat(closed).containsExactly(first);
    }

    @Test
    void noMoreThanTheFilesOfTheProcess() {
        assertThat(ConnectionLimiter.capToOpenFileLimit(70)).isEqualTo(70);
        assertThat(ConnectionLimiter.capToOpenFileLimit(Integer.MAX_VALUE)).isPositive();
    }

    @Test
    void theConnectionsOfAnAddressTakeAtMostHalfOfTheMemoryForConnections() {
        ConnectionLimiter places = new ConnectionLimiter(20_000, false, 400_000, 0);
        InetSocketAddress greedy = new InetSocketAddress("10.0.0.1", 1);
        List<Slot> taken = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            places.tryAdmit(greedy, 1_000, () -> {}).ifPresent(taken::add);
        }
        assertThat(taken).hasSize(200);
        assertThat(places.tryAdmit(new InetSocketAddress("10.0.0.2", 1), 1_000, () -> {}))
                .isPresent();
        taken.forEach(Slot::release);
        assertThat(places.tryAdmit(greedy, 399_000, () -> {})).isPresent();
    }

    @Test
    void waitingCallsLeaveTheirAddressItsMemoryForNewConnections() {
        ConnectionLimiter places = new ConnectionLimiter(20_000, false, 6_000_000, 0);
        List<Slot> taken = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            taken.add(places.tryAdmit(GREEDY, 10_000, () -> {}).orElseThrow());
            assertThat(taken.get(i).beginWait()).isTrue();
        }
        taken.forEach(Slot::endWait);
        assertThat(places.tryAdmit(GREEDY, 10_000, () -> {})).isEmpty();

        taken.subList(0, 150).forEach(Slot::beginWait);
        taken.forEach(Slot::release);
        for (int i = 0; i < 300; i++) {
            assertThat(places.tryAdmit(GREEDY, 10_000, () -> {})).isPresent();
        }
        assertThat(places.tryAdmit(GREEDY, 10_000, () -> {})).isEmpty();
    }

    @Test
    void onlySomeRefusedConnectionsStayOpen() {
        RefusedConnectionLimiter refusals = new ConnectionLimiter(1, false).refusedConnections();
        for (int i = 0; i < RefusedConnectionLimiter.MAX_OPEN; i++) {
            assertThat(refusals.tryAdmit()).isTrue();
        }
        assertThat(refusals.tryAdmit()).isFalse();
        refusals.release();
        assertThat(refusals.tryAdmit()).isTrue();
        assertThat(refusals.tryAdmit()).isFalse();
    }

    @Test
    void waitingCallsWithTlsLeaveMemoryForHolders() {
        ConnectionLimiter places = new ConnectionLimiter(20_000, false, 4_000_000, 16 * 1024);
        int waiting = 0;
        while (enter(places, GREEDY).orElseThrow().beginWait()) {
            waiting++;
        }
        assertThat(waiting).isEqualTo(3_500_000 / (25 * 1024));
        assertThat(enterAll(places, GREEDY)).isGreaterThan(20);
    }

    @Test
    void aConnectionOfAProxyMovesOnlyToAnAddressBelowItsShare() {
        ConnectionLimiter places = new ConnectionLimiter(1_000, false);
        Slot proxied = enter(places, OTHER).orElseThrow();
        assertThat(proxied.countFor(GREEDY)).isTrue();
        assertThat(enterAll(places, GREEDY)).isEqualTo(499);
        assertThat(proxied.countFor(GREEDY)).isTrue();
        assertThat(enter(places, OTHER).orElseThrow().countFor(GREEDY)).isFalse();
    }
}
