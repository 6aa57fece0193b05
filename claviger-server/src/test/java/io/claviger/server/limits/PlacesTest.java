package io.claviger.server.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.limits.Places.Place;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests which clients get a place when there are too many connections. */
class PlacesTest {
    private static final SocketAddress GREEDY = address("192.0.2.1");
    private static final SocketAddress OTHER = address("192.0.2.2");

    private final List<Place> closed = new ArrayList<>();

    private static SocketAddress address(String digits) {
        return new InetSocketAddress(digits, 1);
    }

    private Optional<Place> enter(Places places, SocketAddress client) {
        List<Place> own = new ArrayList<>();
        Optional<Place> place = places.enter(client, () -> closed.addAll(own));
        place.ifPresent(own::add);
        return place;
    }

    private int enterAll(Places places, SocketAddress client) {
        int count = 0;
        while (enter(places, client).isPresent()) {
            count++;
        }
        return count;
    }

    @Test
    void aClientThatIsPassedOnNeedsNoPasswordHere_butHasProvedNone() {
        Places places = new Places(8, true);
        AtomicBoolean isClosed = new AtomicBoolean();
        Places.Place passed = places.enter(null, () -> isClosed.set(true)).orElseThrow();
        passed.passedOn();
        places.enter(null, () -> {}).orElseThrow().leave();
        assertThat(isClosed).isFalse();
        assertThat(passed.isPasswordAccepted()).isFalse();
        passed.passwordAccepted();
        passed.passedOn();
        assertThat(passed.isPasswordAccepted()).isTrue();
    }

    @Test
    void oneAddressGetsHalfOfWhatIsFree() {
        Places places = new Places(1_000, false);
        assertThat(enterAll(places, GREEDY)).isEqualTo(500);
        assertThat(enterAll(places, OTHER)).isEqualTo(250);
        assertThat(enterAll(places, GREEDY)).isZero();
    }

    @Test
    void waitingCallsHaveALimitOfTheirOwn_whichLeavesPlacesForHolders() {
        Places places = new Places(1_000, false);
        List<Place> waiting = new ArrayList<>();
        Place next = enter(places, GREEDY).orElseThrow();
        while (next.beginWait()) {
            waiting.add(next);
            next = enter(places, GREEDY).orElseThrow();
        }
        assertThat(waiting).hasSize(600);
        waiting.get(0).endWait();
        assertThat(next.beginWait()).isTrue();

        next.leave();
        waiting.forEach(Place::leave);
        assertThat(enterAll(places, GREEDY)).isEqualTo(500);
    }

    @Test
    void aFewPlacesAreForAnybody() {
        Places places = new Places(100, false);
        assertThat(enterAll(places, GREEDY)).isEqualTo(Places.ALWAYS);
        assertThat(enterAll(places, OTHER)).isEqualTo(100 - Places.ALWAYS);
    }

    @Test
    void whoLeavesMakesRoom() {
        Places places = new Places(1, false);
        Place only = enter(places, GREEDY).orElseThrow();
        assertThat(enter(places, OTHER)).isEmpty();
        only.leave();
        only.leave();
        assertThat(enterAll(places, OTHER)).isEqualTo(1);
    }

    @Test
    void theOldestStrangerMakesRoomForTheNext() {
        Places places = new Places(16, true);
        Place known = enter(places, GREEDY).orElseThrow();
        known.passwordAccepted();
        Place first = enter(places, GREEDY).orElseThrow();
        Place second = enter(places, GREEDY).orElseThrow();
        assertThat(closed).isEmpty();
        Place third = enter(places, OTHER).orElseThrow();
        assertThat(closed).containsExactly(first);
        assertThat(known.isPasswordAccepted()).isTrue();
        assertThat(List.of(second.isPasswordAccepted(), third.isPasswordAccepted()))
                .containsOnly(false);
        first.leave();
        second.passwordAccepted();
        enter(places, OTHER);
        assertThat(closed).containsExactly(first);
    }

    @Test
    void noMoreThanTheFilesOfTheProcess() {
        assertThat(Places.possible(70)).isEqualTo(70);
        assertThat(Places.possible(Integer.MAX_VALUE)).isPositive();
    }

    @Test
    void theConnectionsOfAnAddressTakeAtMostHalfOfTheMemoryForConnections() {
        Places places = new Places(20_000, false, 400_000, 0);
        InetSocketAddress greedy = new InetSocketAddress("10.0.0.1", 1);
        List<Place> taken = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            places.enter(greedy, 1_000, () -> {}).ifPresent(taken::add);
        }
        assertThat(taken).hasSize(200);
        assertThat(places.enter(new InetSocketAddress("10.0.0.2", 1), 1_000, () -> {}))
                .isPresent();
        taken.forEach(Place::leave);
        assertThat(places.enter(greedy, 399_000, () -> {})).isPresent();
    }

    @Test
    void waitingCallsLeaveTheirAddressItsMemoryForNewConnections() {
        Places places = new Places(20_000, false, 6_000_000, 0);
        List<Place> taken = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            taken.add(places.enter(GREEDY, 10_000, () -> {}).orElseThrow());
            assertThat(taken.get(i).beginWait()).isTrue();
        }
        taken.forEach(Place::endWait);
        assertThat(places.enter(GREEDY, 10_000, () -> {})).isEmpty();

        taken.subList(0, 150).forEach(Place::beginWait);
        taken.forEach(Place::leave);
        for (int i = 0; i < 300; i++) {
            assertThat(places.enter(GREEDY, 10_000, () -> {})).isPresent();
        }
        assertThat(places.enter(GREEDY, 10_000, () -> {})).isEmpty();
    }

    @Test
    void onlySomeRefusedConnectionsStayOpen() {
        Refusals refusals = new Places(1, false).refusals();
        for (int i = 0; i < Refusals.MAX_OPEN; i++) {
            assertThat(refusals.begin()).isTrue();
        }
        assertThat(refusals.begin()).isFalse();
        refusals.end();
        assertThat(refusals.begin()).isTrue();
        assertThat(refusals.begin()).isFalse();
    }

    @Test
    void waitingCallsWithTlsLeaveMemoryForHolders() {
        Places places = new Places(20_000, false, 4_000_000, 16 * 1024);
        int waiting = 0;
        while (enter(places, GREEDY).orElseThrow().beginWait()) {
            waiting++;
        }
        assertThat(waiting).isEqualTo(3_500_000 / (25 * 1024));
        assertThat(enterAll(places, GREEDY)).isGreaterThan(20);
    }

    @Test
    void aConnectionOfAProxyMovesOnlyToAnAddressBelowItsShare() {
        Places places = new Places(1_000, false);
        Place proxied = enter(places, OTHER).orElseThrow();
        assertThat(proxied.countFor(GREEDY)).isTrue();
        assertThat(enterAll(places, GREEDY)).isEqualTo(499);
        assertThat(proxied.countFor(GREEDY)).isTrue();
        assertThat(enter(places, OTHER).orElseThrow().countFor(GREEDY)).isFalse();
    }
}
