package io.claviger.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.IndeterminateException;
import io.claviger.Lease;
import io.claviger.UnavailableException;
import io.claviger.client.VirtualNetwork.VirtualClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests what the option {@code eager-send} gains with a distant server, and what it costs in an outage. */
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

    @Test
    void withEagerSend_noCallWaitsForAnother() {
        VirtualClient client = distantClient("?eager-send=true");
        int before = client.commandsSent.get();
        client.holdUp(true);
        List<CompletableFuture<Lease>> calls = call(client);

        assertThat(client.commandsSent.get() - before).isEqualTo(CALLS);
        client.holdUp(false);
        calls.forEach(this::granted);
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
        VirtualClient client = network.client(RemoteConfig.parse("claviger://server" + options).toBuilder());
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
        List<CompletableFuture<Lease>> calls = call(client);
        client.refuse(true);
        client.cut();
        network.advance(CONNECT_TIMEOUT.plusSeconds(2));
        return calls;
    }
}
