package io.claviger.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.server.net.Transport;
import io.claviger.server.security.Guard;
import io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class RelayTest {
    @RepeatedTest(20)
    void bytesArrive_andAConnectionEnds_whenBothSidesHaveSentEverything() throws Exception {
        EventLoopGroup loops = Transport.newLoops(1, "test");
        try (ServerSocket leader = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Relay relay = new Relay(
                    "text",
                    Guard.none(),
                    Transport.bootstrap(loops),
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            relay.leadTo((InetSocketAddress) leader.getLocalSocketAddress());
            try (Socket client = new Socket(
                            relay.address().getAddress(), relay.address().getPort());
                    Socket passedOn = leader.accept()) {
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
            relay.close(1_000);
        } finally {
            loops.shutdownGracefully();
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
