package io.claviger.server.cluster.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.fixtures.pki.TestPki;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.Member;
import io.claviger.server.cluster.port.PeerTransport;
import io.claviger.server.limits.RelayedClientRegistry;
import io.claviger.server.net.NettyTransport;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.server.security.NodeTls;
import io.claviger.testkit.internal.FreePorts;
import io.netty.channel.EventLoopGroup;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClientTunnelsTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private static final class NoCalls implements PeerTransport.RpcReceiver {
        @Override
        public void receive(String peer, byte[] request, Consumer<byte[]> response) {}

        @Override
        public void disconnected(String peer) {}
    }

    private static ServerAddress freeAddress() throws IOException {
        return new ServerAddress("127.0.0.1", FreePorts.next());
    }

    private static NodeTls tls(Path folder) throws Exception {
        X509Bundle nodes = TestPki.selfSigned("nodes", settings -> settings.addSanIpAddress("127.0.0.1"));
        Path certificate = Files.writeString(folder.resolve("node.pem"), nodes.getCertificatePEM());
        Path key = Files.writeString(folder.resolve("key.pem"), nodes.getPrivateKeyPEM());
        return NodeTls.of(certificate, key, certificate);
    }

    /** Skips the follower's probe, which sends nothing. */
    private static Socket acceptClient(ServerSocket front) throws IOException {
        Socket accepted = front.accept();
        byte[] header = accepted.getInputStream().readNBytes(RelayedClientRegistry.HEADER_BYTES);
        if (header.length == 0) {
            accepted.close();
            return acceptClient(front);
        }
        assertThat(header).isEqualTo(RelayedClientRegistry.header("key", LOOPBACK));
        return accepted;
    }

    /** On two hosts without {@code --listen}, the leader's address for clients is that of the follower. */
    @Test
    void aClientReachesALeaderThatHasTheAddressOfItsRelay(@TempDir Path folder) throws Exception {
        EventLoopGroup clientLoop = NettyTransport.newLoops(1, "clients");
        NodeTls tls = tls(folder);
        ServerAddress leader = freeAddress();
        PeerTransport ofLeader =
                new PeerTransport(new Member("a-1", leader), tls, ClusterConfig.DEFAULT_ELECTION_TIMEOUT);
        ofLeader.listen(question -> "", new NoCalls());
        PeerTransport ofFollower =
                new PeerTransport(new Member("b-1", freeAddress()), tls, ClusterConfig.DEFAULT_ELECTION_TIMEOUT);
        ofFollower.listen(question -> "", new NoCalls());
        RoutingClientPort relay = new RoutingClientPort(
                "text",
                ConnectionSecurityGuard.none(),
                NettyTransport.bootstrap(clientLoop),
                new InetSocketAddress(LOOPBACK, 0),
                new LeaderRoute(clientLoop, false, ClusterConfig.DEFAULT_ELECTION_TIMEOUT));
        relay.start(client -> client.unsafe().closeForcibly());
        try (ServerSocket front = new ServerSocket(0, 1, LOOPBACK)) {
            var unused =
                    new ClientTunnels(ofLeader, name -> Optional.of((InetSocketAddress) front.getLocalSocketAddress()));
            ClientTunnels tunnels = new ClientTunnels(ofFollower, name -> Optional.empty());
            relay.route()
                    .switchTo(new ClientPortRole.Following(new LeaderEndpoint(
                            relay.address(), "key", false, Optional.of(() -> tunnels.open(leader, "text")))));
            byte[] bytes = new byte[40_000];
            new Random(1).nextBytes(bytes);
            try (Socket client = new Socket(LOOPBACK, relay.address().getPort());
                    Socket passedOn = acceptClient(front)) {
                client.getOutputStream().write(bytes);
                client.shutdownOutput();
                assertThat(passedOn.getInputStream().readAllBytes()).isEqualTo(bytes);
                passedOn.getOutputStream().write(bytes);
                passedOn.shutdownOutput();
                assertThat(client.getInputStream().readAllBytes()).isEqualTo(bytes);
            }
        } finally {
            relay.close(1_000);
            ofLeader.close();
            ofFollower.close();
            clientLoop.shutdownGracefully();
        }
    }
}
