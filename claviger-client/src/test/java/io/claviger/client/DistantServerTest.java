package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LockOptions;
import io.claviger.UnavailableException;
import io.claviger.client.VirtualNetwork.VirtualClient;
import io.claviger.kv.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which calls are sent early to a distant server, and what that changes in an outage. */
@SuppressWarnings("MemberName")
class DistantServerTest extends VirtualFixture {
    private static final Duration ROUND_TRIP = Duration.ofMillis(50);
    private static final int CALLS = 20;

    @Test
    void byDefault_twoCallsAreSent_andTheOthersFailAtTheConnectTimeout() {
        List<CompletableFuture<Lease>> calls = callInAnOutage(distantClient(""));

        assertThat(calls.subList(0, 2)).noneMatch(CompletableFuture::isDone);
        assertThat(calls.subList(2, CALLS)).allMatch(CompletableFuture::isDone);
        assertThat(calls.subList(2, CALLS)).allMatch(call -> failure(call) instanceof UnavailableException);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "?eager-send=true"})
    void noAcquireOrReleaseWaitsForAnother(String options) {
        VirtualClient client = distantClient(options);
        int before = client.commandsSent.get();
        client.holdUp(true);
        List<CompletableFuture<Lease>> calls = call(client);

        assertThat(client.commandsSent.get() - before).isEqualTo(CALLS);
        client.holdUp(false);
        List<Lease> leases = calls.stream().map(this::granted).toList();

        client.holdUp(true);
        leases.forEach(lease -> {
            var unused = lease.releaseAsync();
            network.settle();
        });
        assertThat(client.commandsSent.get() - before).isEqualTo(2 * CALLS);
        client.holdUp(false);
    }

    @Test
    void byDefault_aWriteAndAMinimumHoldTimeWaitForTheNarrowWindow_andNoCallOvertakesThem() {
        List<Function<LockClient, CompletableFuture<?>>> kinds = List.of(
                locks -> locks.keyValues().putAsync("key", Value.text("value")),
                locks -> locks.lock("kept", LockOptions.atLeast(TTL)).acquireAsync());
        for (Function<LockClient, CompletableFuture<?>> kind : kinds) {
            VirtualClient client = distantClient("");
            client.holdUp(true);
            List<CompletableFuture<?>> calls = new ArrayList<>(call(client));
            int before = client.commandsSent.get();
            calls.add(kind.apply(client.locks));
            calls.add(client.locks.lock("behind").acquireAsync());
            network.settle();
            assertThat(client.commandsSent.get()).isEqualTo(before);

            client.holdUp(false);
            network.settle();
            assertThat(calls).allMatch(call -> call.isDone() && !call.isCompletedExceptionally());
            client.locks.close();
        }
    }

    /** The server grants all calls, but only the first two still have a caller when the client is back. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void L5_aCallThatHasFailedLeavesNoLock_notEvenForItsOwnRetry(boolean failsFast) {
        VirtualClient client = distantClient(RemoteConfig.builder().failFast(failsFast));
        client.lose(false, true);
        List<CompletableFuture<Lease>> calls = callInAnOutage(client, this::call);
        assertThat(calls.subList(2, CALLS)).allMatch(call -> failure(call) instanceof UnavailableException);
        assertTaken(b, "x2");

        heal(client);
        CompletableFuture<Optional<Lease>> retry = client.locks.lock("x2").tryAcquireAsync();
        passSeconds(1.5);

        granted(calls.get(0));
        granted(calls.get(1));
        // A client that fails fast refuses the retry itself.
        assertThat(retry.handle((lease, failure) -> failsFast || lease.isPresent()))
                .isCompletedWithValue(true);
        for (int i = 3; i < CALLS; i++) {
            assertFree(b, "x" + i);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void L5_aCallThatHasFailedDoesNotBeatOneThatStillWaits(boolean reachesServer) {
        VirtualClient client = distantClient("");
        client.lose(!reachesServer, true);
        List<CompletableFuture<Lease>> calls = call(client);
        client.refuse(true);
        client.cut();
        passSeconds(4);
        CompletableFuture<Optional<Lease>> later = client.locks.lock("x2").tryAcquireAsync();
        passSeconds(3);
        assertThat(failure(calls.get(2))).isInstanceOf(UnavailableException.class);

        heal(client);
        passSeconds(1.5);
        assertThat(later.getNow(Optional.empty())).isPresent();
    }

    @Test
    void L5_aNewConnectionDoesNotMakeARequestThatHasFailed() {
        VirtualClient client = distantClient("");
        callInAnOutage(client);
        heal(client);
        client.holdUp(true);
        passSeconds(1.5);

        assertTaken(b, "x1");
        assertFree(b, "x2");
        client.holdUp(false);
    }

    @Test
    void aSessionThatEndsWithItsConnectionSendsNothingEarly() {
        VirtualClient client = distantClient("?session-ttl=0s");
        int before = client.commandsSent.get();
        client.holdUp(true);
        call(client);

        assertThat(client.commandsSent.get() - before).isEqualTo(2);
        client.holdUp(false);
    }

    @Test
    void L5_aTimeoutOrACancellationEndsAnEarlyCallLikeAnUnsentOne() {
        VirtualClient client = distantClient("");
        client.holdUp(true);
        List<CompletableFuture<Lease>> calls = call(client);
        CompletableFuture<?> tried = client.locks.lock("tried").tryAcquireAsync();
        CompletableFuture<?> timed = client.locks.lock("timed").acquireAsync(Duration.ofSeconds(1));
        network.settle();
        calls.get(2).cancel(false);
        network.advance(CONNECT_TIMEOUT);

        assertThat(failure(tried)).isInstanceOf(UnavailableException.class);
        assertThat(failure(timed)).isInstanceOf(UnavailableException.class);
        client.holdUp(false);
        passSeconds(1.5);
        List.of("tried", "timed", "x2").forEach(name -> assertFree(b, name));
        granted(calls.get(3));
    }

    @Test
    void anEarlyReleaseFailsAtTheConnectTimeout_andStillTakesEffect() {
        VirtualClient client = distantClient("");
        client.holdUp(true);
        CompletableFuture<Lease> taken = client.locks.lock("taken").acquireAsync();
        network.advance(ROUND_TRIP);
        client.holdUp(false);
        Lease lease = granted(taken);
        client.lose(true, true);
        CompletableFuture<Void> released = callInAnOutage(client, same -> {
            call(client);
            return lease.releaseAsync();
        });

        assertThat(failure(released)).isInstanceOf(IndeterminateException.class);
        heal(client);
        passSeconds(1.5);
        assertFree(b, "taken");
    }

    @Test
    void withEagerSend_theFirstCallsOfAnOutageWaitForTheEndOfTheSession() {
        List<CompletableFuture<Lease>> calls = callInAnOutage(distantClient("?eager-send=true"));

        assertThat(calls).noneMatch(CompletableFuture::isDone);
        network.advance(TTL);
        assertThat(calls).allMatch(call -> failure(call) instanceof IndeterminateException);
    }

    /** Returns a client whose only command has taken a round trip. */
    private VirtualClient distantClient(String options) {
        return distantClient(RemoteConfig.parse("claviger://server" + options).toBuilder());
    }

    private VirtualClient distantClient(RemoteConfig.Builder config) {
        VirtualClient client = network.client(config);
        network.settle();
        client.holdUp(true);
        CompletableFuture<Lease> first = client.locks.lock("first").acquireAsync();
        network.advance(ROUND_TRIP);
        client.holdUp(false);
        granted(first);
        return client;
    }

    private List<CompletableFuture<Lease>> call(VirtualClient client) {
        List<CompletableFuture<Lease>> calls = new ArrayList<>();
        for (int i = 0; i < CALLS; i++) {
            calls.add(client.locks.lock("x" + i).acquireAsync());
            network.advance(Duration.ofMillis(2));
        }
        return calls;
    }

    /** Returns the calls of the first moments of an outage, after the connect timeout. */
    private List<CompletableFuture<Lease>> callInAnOutage(VirtualClient client) {
        client.lose(true, true);
        return callInAnOutage(client, this::call);
    }

    private <T> T callInAnOutage(VirtualClient client, Function<VirtualClient, T> caller) {
        T calls = caller.apply(client);
        network.settle();
        client.refuse(true);
        client.cut();
        network.advance(CONNECT_TIMEOUT.plusSeconds(2));
        return calls;
    }

    private static void heal(VirtualClient client) {
        client.lose(false, false);
        client.refuse(false);
    }
}
