package io.claviger.server.cluster.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.net.Transport;
import io.claviger.server.security.Guard;
import io.claviger.server.security.RelayedClients;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RelayTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final String KEY = "key";

    private final EventLoopGroup loops = Transport.newLoops(1, "test");
    private final ServerSocket leader = new ServerSocket(0, 1, LOOPBACK);
    private final ServerSocket outage = new ServerSocket(0, 1, LOOPBACK);
    private final Relay relay = new Relay(
            "text",
            Guard.none(),
            Transport.bootstrap(loops),
            new InetSocketAddress(LOOPBACK, 0),
            name -> CompletableFuture.completedFuture(target(outage)));

    RelayTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        relay.close(1_000);
        leader.close();
        outage.close();
        loops.shutdownGracefully();
    }

    private static Relay.Target target(ServerSocket front) {
        return new Relay.Target((InetSocketAddress) front.getLocalSocketAddress(), KEY);
    }

    private Socket connect() throws IOException {
        return new Socket(LOOPBACK, relay.address().getPort());
    }

    private static Socket accept(ServerSocket front) throws IOException {
        Socket passedOn = front.accept();
        assertThat(passedOn.getInputStream().readNBytes(RelayedClients.HEADER_BYTES))
                .isEqualTo(RelayedClients.header(KEY, LOOPBACK));
        return passedOn;
    }

    @RepeatedTest(20)
    void bytesArrive_andAConnectionEnds_whenBothSidesHaveSentEverything() throws Exception {
        relay.leadTo(target(leader));
        try (Socket client = connect();
                Socket passedOn = accept(leader)) {
            client.getOutputStream().write(bytes("ping"));
            client.shutdownOutput();
            assertThat(passedOn.getInputStream().readAllBytes()).isEqualTo(bytes("ping"));
            passedOn.getOutputStream().write(bytes("pong"));
            passedOn.shutdownOutput();
            assertThat(client.getInputStream().readAllBytes()).isEqualTo(bytes("pong"));
            while (relay.connections() > 0) {
                Thread.onSpinWait();
            }
        }
    }

    @Test
    @Tag("full")
    void aRelayNeverConnectsToItself_andClientsLeaveTheOutageFrontForANewLeader() throws Exception {
        relay.leadTo(new Relay.Target(relay.address(), KEY));
        try (Socket client = connect();
                Socket explained = accept(outage)) {
            assertThat(relay.connections()).isEqualTo(1);
            relay.leadTo(target(leader));
            assertThat(client.getInputStream().read()).isEqualTo(-1);
            assertThat(explained.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void aFormerLeaderDoesNotPassOnTheConnectionOfAnotherRelay() throws Exception {
        relay.leadTo(target(leader));
        try (Socket otherRelay = connect();
                Socket passedOn = accept(leader)) {
            otherRelay.getOutputStream().write(RelayedClients.header("the former leader's key", LOOPBACK));
            assertThat(passedOn.getInputStream().read()).isEqualTo(-1);
            assertThat(otherRelay.getInputStream().read()).isEqualTo(-1);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
