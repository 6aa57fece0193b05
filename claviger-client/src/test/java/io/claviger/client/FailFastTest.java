package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.UnavailableException;
import io.claviger.client.VirtualNetwork.VirtualClient;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how long the callers of a client wait during an outage, if it fails fast. */
@SuppressWarnings("MemberName")
class FailFastTest extends VirtualFixture {
    @BeforeEach
    void failFast() {
        a.locks.close();
        a = network.client(
                RemoteConfig.builder().sessionTtl(Duration.ofMinutes(1)).failFast(true));
    }

    /** A silent outage has connections that are never accepted, like those that wait for a pool. */
    private static void beginOutage(VirtualClient client, boolean silent) {
        client.refuse(!silent);
        client.cut();
        client.lose(silent, silent);
    }

    private void endOutage() {
        a.refuse(false);
        a.lose(false, false);
        a.cut();
        passSeconds(1.1);
    }

    private List<CompletableFuture<Lease>> acquire(VirtualClient client, String prefix) {
        List<CompletableFuture<Lease>> calls = IntStream.range(0, 5)
                .mapToObj(i -> client.locks.lock(prefix + i).acquireAsync())
                .toList();
        network.settle();
        return calls;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void L16_allCallsRideOutAShortOutage(boolean silent) {
        beginOutage(a, silent);
        List<CompletableFuture<Lease>> calls = acquire(a, "x");
        passSeconds(3);
        endOutage();
        calls.forEach(this::granted);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void L16_afterTheConnectTimeoutOnlyOneCallWaits(boolean silent) {
        beginOutage(a, silent);
        passSeconds(4);
        List<CompletableFuture<Lease>> early = acquire(a, "early");
        passSeconds(2.1);
        List<CompletableFuture<Lease>> late = acquire(a, "late");

        assertThat(early.get(0)).isNotDone();
        assertThat(early.subList(1, 5))
                .allSatisfy(call -> assertThat(failure(call)).isInstanceOf(UnavailableException.class));
        assertThat(late)
                .allSatisfy(call -> assertThat(failure(call)).hasMessageContaining("no server could be reached"));
        assertThat(failure(a.locks.keyValues().getAsync("k"))).isInstanceOf(UnavailableException.class);
        assertThat(failure(a.locks.keyValues().putAsync("k", Value.text("v"))))
                .isInstanceOf(UnavailableException.class);

        endOutage();
        granted(early.get(0));
        assertFree(b, "early1");
        assertThat(b.locks.keyValues().get("k")).isEmpty();
        acquire(a, "late").forEach(this::granted);
    }

    @Test
    void theLogNamesTheSettingOnceInEachLongOutage() {
        List<String> logged = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger(LockClient.class.getName());
        logger.setFilter(line -> !logged.add(line.getMessage()));
        try {
            beginOutage(b, false);
            for (int seconds : List.of(20, 3, 20)) {
                beginOutage(a, false);
                acquire(a, "x");
                passSeconds(seconds);
                endOutage();
            }
        } finally {
            logger.setFilter(null);
        }
        assertThat(logged).hasSize(2).allMatch(line -> line.contains("claviger.fail-fast=false"));
    }

    @Test
    void L16_aSingleCallerThatRetriesWaitsEachTime() {
        beginOutage(a, false);
        for (int retry = 0; retry < 3; retry++) {
            CompletableFuture<Lease> call = queue(a, "x");
            passSeconds(4.9);
            assertThat(call).isNotDone();
            passSeconds(1.2);
            assertThat(failure(call)).isInstanceOf(UnavailableException.class);
            CompletableFuture<?> limited = a.locks.lock("x").acquireAsync(Duration.ofMillis(10));
            network.settle();
            assertThat(limited).isNotDone();
            passSeconds(1.1);
            assertThat(failure(limited)).isInstanceOf(UnavailableException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void L16_waitersKeepTheirPlaces_andNoNewCallWaitsBesideThem(boolean silent) {
        Lease holder = take(b, "x");
        CompletableFuture<Lease> first = queue(a, "x");
        CompletableFuture<Lease> second = queue(a, "x");
        beginOutage(a, silent);
        passSeconds(20);
        assertThat(failure(a.locks.lock("y").acquireAsync())).isInstanceOf(UnavailableException.class);

        endOutage();
        holder.release();
        granted(first).release();
        granted(second).release();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void L16_theWritesAndReleasesOfHoldersArriveAlthoughTheirCallersHaveLeft(boolean silent) {
        Lease one = take(a, "one");
        Lease other = take(a, "other");
        beginOutage(a, silent);
        // The outage counts from the first attempt to connect. An earlier call would reach its own timeout first.
        passSeconds(1);
        CompletableFuture<?> spared = a.locks.keyValues().ifHolding(one).putAsync("one", Value.text("done"));
        passSeconds(20);
        assertThat(failure(a.locks.keyValues().ifHolding(other).putAsync("other", Value.text("done"))))
                .isInstanceOf(IndeterminateException.class);
        assertThat(failure(other.releaseAsync())).isInstanceOf(IndeterminateException.class);
        passSeconds(20);

        endOutage();
        assertThat(spared).isCompleted();
        assertThat(b.locks.keyValues().get("other")).isPresent();
        assertFree(b, "other");
        assertTaken(b, "one");
    }

    @Test
    void L16_aLazyClientCountsFromItsStart() {
        VirtualClient lazy = network.unopened(RemoteConfig.builder().lazy(true).failFast(true));
        lazy.refuse(true);
        assertThat(lazy.backend.open()).isCompleted();
        passSeconds(7);
        assertThat(acquire(lazy, "x")).filteredOn(call -> !call.isDone()).hasSize(1);
        lazy.locks.close();
    }

    @Test
    void L16_eachOutageHasItsOwnTimeout() {
        beginOutage(a, false);
        passSeconds(7);
        endOutage();
        L16_allCallsRideOutAShortOutage(false);
    }

    @Test
    void otherClientsLetEachCallWait() {
        beginOutage(b, false);
        passSeconds(7);
        List<CompletableFuture<Lease>> calls = acquire(b, "x");
        passSeconds(2);
        b.refuse(false);
        passSeconds(2);
        calls.forEach(this::granted);
    }
}
