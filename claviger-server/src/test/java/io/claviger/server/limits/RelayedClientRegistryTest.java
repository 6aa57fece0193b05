package io.claviger.server.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Uses addresses for documentation (RFC 5737, RFC 3849), and opens no connection. */
class RelayedClientRegistryTest {
    private final ConnectionLimiter places = new ConnectionLimiter(2 * ConnectionLimiter.MIN_SLOTS_PER_ADDRESS, false);
    private final RelayedClientRegistry clients = new RelayedClientRegistry(places);

    private static InetSocketAddress follower(int port) {
        return new InetSocketAddress("192.0.2.1", port);
    }

    private String networkOf(String key, String client) throws UnknownHostException {
        Runnable forget = clients.accept(follower(1), RelayedClientRegistry.header(key, InetAddress.getByName(client)));
        String network = ClientNetworkKey.of(follower(1));
        forget.run();
        assertThat(ClientNetworkKey.of(follower(1))).isEqualTo("192.0.2.1");
        return network;
    }

    @Test
    void onlyANodeWithTheKeyCanNameTheClient() throws Exception {
        assertThat(networkOf(clients.key(), "198.51.100.7")).isEqualTo("198.51.100.7");
        assertThat(networkOf(clients.key(), "2001:db8::7")).isEqualTo("2001:db8:0:0:0:0:0:0");
        assertThat(networkOf("another key", "198.51.100.7")).isEqualTo("192.0.2.1");
        assertThat(networkOf(clients.key(), "127.0.0.1"))
                .as("a client on the follower's host")
                .isEqualTo("192.0.2.1");
    }

    @Test
    void eachClientOfAFollowerHasItsOwnShareOfTheConnections() throws Exception {
        AtomicInteger closed = new AtomicInteger();
        List<Runnable> ends = new ArrayList<>();
        for (int port = 1; port <= ConnectionLimiter.MIN_SLOTS_PER_ADDRESS + 2; port++) {
            InetAddress client = InetAddress.getByName(
                    port <= ConnectionLimiter.MIN_SLOTS_PER_ADDRESS + 1 ? "198.51.100.7" : "198.51.100.8");
            ends.add(places.tryAdmit(follower(port), closed::incrementAndGet).orElseThrow()::release);
            ends.add(clients.accept(follower(port), RelayedClientRegistry.header(clients.key(), client)));
        }
        ends.forEach(Runnable::run);
        assertThat(closed).as("only the last connection of the first client").hasValue(1);
    }
}
