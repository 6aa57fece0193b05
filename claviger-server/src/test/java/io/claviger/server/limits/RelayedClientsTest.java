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
class RelayedClientsTest {
    private final Places places = new Places(2 * Places.ALWAYS, false);
    private final RelayedClients clients = new RelayedClients(places);

    private static InetSocketAddress follower(int port) {
        return new InetSocketAddress("192.0.2.1", port);
    }

    private String networkOf(String key, String client) throws UnknownHostException {
        Runnable forget = clients.accept(follower(1), RelayedClients.header(key, InetAddress.getByName(client)));
        String network = Network.of(follower(1));
        forget.run();
        assertThat(Network.of(follower(1))).isEqualTo("192.0.2.1");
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
        for (int port = 1; port <= Places.ALWAYS + 2; port++) {
            InetAddress client = InetAddress.getByName(port <= Places.ALWAYS + 1 ? "198.51.100.7" : "198.51.100.8");
            ends.add(places.enter(follower(port), closed::incrementAndGet).orElseThrow()::leave);
            ends.add(clients.accept(follower(port), RelayedClients.header(clients.key(), client)));
        }
        ends.forEach(Runnable::run);
        assertThat(closed).as("only the last connection of the first client").hasValue(1);
    }
}
