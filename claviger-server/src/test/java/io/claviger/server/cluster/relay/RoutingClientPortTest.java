package io.claviger.server.cluster.relay;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.claviger.server.cluster.port.NodeAddress;
import io.claviger.server.limits.RelayedClientRegistry;
import io.claviger.server.net.NettyTransport;
import io.claviger.server.net.VirtualServerChannel;
import io.claviger.server.security.ConnectionSecurityGuard;
import io.claviger.testkit.internal.FreePorts;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RoutingClientPortTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final String KEY = "key";

    private final EventLoopGroup loops = NettyTransport.newLoops(1, "test");
    private final ServerSocket leader = new ServerSocket(0, 1, LOOPBACK);
    private final LeaderRoute route = new LeaderRoute(loops, false, ClusterConfig.DEFAULT_ELECTION_TIMEOUT);
    private final RoutingClientPort port = new RoutingClientPort(
            "text",
            ConnectionSecurityGuard.none(),
            NettyTransport.bootstrap(loops),
            new InetSocketAddress(LOOPBACK, 0),
            route);

    RoutingClientPortTest() throws IOException {
        port.start(front("s"));
    }

    /** Returns a front that greets its clients. */
    private Consumer<Channel> front(String greeting) {
        VirtualServerChannel inlet = new VirtualServerChannel();
        NettyTransport.bootstrap(loops, inlet)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel client) {
                        client.writeAndFlush(Unpooled.wrappedBuffer(bytes(greeting)));
                    }
                })
                .bind(port.address())
                .syncUninterruptibly();
        return inlet::accept;
    }

    @AfterEach
    void close() throws IOException {
        port.close(1_000);
        leader.close();

        loops.shutdownGracefully();
    }

    private static LeaderEndpoint target(ServerSocket front) {
        return new LeaderEndpoint((InetSocketAddress) front.getLocalSocketAddress(), KEY, false, Optional.empty());
    }

    /** Follows the leader, which gets a probe first. */
    private void follow() throws IOException {
        route.switchTo(new ClientPortRole.Following(target(leader)));
        leader.accept().close();
    }

    private Socket connect() throws IOException {
        return new Socket(LOOPBACK, port.address().getPort());
    }

    private static Socket accept(ServerSocket front) throws IOException {
        Socket passedOn = front.accept();
        assertThat(passedOn.getInputStream().readNBytes(RelayedClientRegistry.HEADER_BYTES))
                .isEqualTo(RelayedClientRegistry.header(KEY, LOOPBACK));
        return passedOn;
    }

    @Test
    void L11_aRouteWhoseTlsFailsIsBroken_untilACallSucceedsOrTheLeaderChanges() {
        LeaderRoute http = new LeaderRoute(loops, true, Duration.ofMinutes(1));
        InetSocketAddress address = target(leader).address();
        http.switchTo(new ClientPortRole.Following(new LeaderEndpoint(address, KEY, true, Optional.empty())));
        LeaderRoute.LeaderChannel opened =
                http.openForCalls(LOOPBACK, false).toCompletableFuture().join().orElseThrow();

        opened.resultListener().accept(false);
        assertThat(http.isBroken()).isTrue();
        opened.resultListener().accept(true);
        assertThat(http.isBroken()).isFalse();

        opened.resultListener().accept(false);
        http.switchTo(new ClientPortRole.Following(new LeaderEndpoint(address, "new key", true, Optional.empty())));
        assertThat(http.isBroken()).isFalse();
    }

    @RepeatedTest(20)
    void bytesArrive_andAConnectionEnds_whenBothSidesHaveSentEverything() throws Exception {
        follow();
        try (Socket client = connect();
                Socket passedOn = accept(leader)) {
            client.getOutputStream().write(bytes("ping"));
            client.shutdownOutput();
            assertThat(passedOn.getInputStream().readAllBytes()).isEqualTo(bytes("ping"));
            passedOn.getOutputStream().write(bytes("pong"));
            passedOn.shutdownOutput();
            assertThat(client.getInputStream().readAllBytes()).isEqualTo(bytes("pong"));
            await().until(() -> port.connections() == 0);
        }
    }

    @Test
    @Tag("full")
    void clientsLeaveTheStandbyFrontForANewLeader() throws Exception {
        try (Socket client = connect()) {
            assertThat(client.getInputStream().read()).isEqualTo('s');
            follow();
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void L14_aClientThatArrivesDuringTheElectionIsServedByTheWinner() throws Exception {
        follow();
        try (Socket former = connect();
                Socket passedOn = accept(leader)) {
            route.switchTo(new ClientPortRole.Elected());
            assertThat(former.getInputStream().read()).isEqualTo(-1);
            assertThat(passedOn.getInputStream().read()).isEqualTo(-1);
        }
        await().until(() -> port.connections() == 0);
        try (Socket client = connect()) {
            await().until(() -> port.connections() == 1);
            route.switchTo(new ClientPortRole.Leading(front("l"), target(leader)));
            assertThat(client.getInputStream().read()).isEqualTo('l');
        }
    }

    @Test
    void aWaitingClientIsClosedWithThePort() throws Exception {
        route.switchTo(new ClientPortRole.Elected());
        try (Socket client = connect()) {
            await().until(() -> port.connections() == 1);
            port.close(1_000);
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    @Tag("full")
    void anUnreachableLeaderIsNoticedWithoutClients_andSoIsItsReturn() throws Exception {
        int closed = FreePorts.next();
        route.switchTo(new ClientPortRole.Following(
                new LeaderEndpoint(new InetSocketAddress(LOOPBACK, closed), KEY, false, Optional.empty())));
        await().until(route::isBroken);
        assertThat(route.hasLeader()).isFalse();
        try (ServerSocket back = new ServerSocket(closed, 1, LOOPBACK)) {
            back.accept().close();
            await().until(route::hasLeader);
        }
    }

    private static AdvertisedClientPorts list(
            boolean isOneMachine, boolean isTranslated, AdvertisedClientPorts.HttpTlsMode calls) {
        return new AdvertisedClientPorts(
                new NodeAddress(new ServerAddress("lock1", 1), new InetSocketAddress(1), isOneMachine, isTranslated),
                KEY,
                calls);
    }

    private LeaderEndpoint under(String announcement, AdvertisedClientPorts own) {
        return ((ClientPortRole.Following) own.roleUnder(announcement, port, CompletableFuture::new)).leader();
    }

    @Test
    void aFollowerUsesThePortForNodesIfTheLeadersAddressLeadsElsewhere() {
        AdvertisedClientPorts local = list(true, false, AdvertisedClientPorts.HttpTlsMode.PLAIN);
        assertThat(under("text=127.0.0.1:1,key=k", local).tunnel()).isEmpty();
        assertThat(under(local.announce(List.of(port)), local).tunnel())
                .as("its own port")
                .isPresent();
        assertThat(under("text=127.0.0.1:1,key=k", list(false, false, AdvertisedClientPorts.HttpTlsMode.PLAIN))
                        .tunnel())
                .as("the loopback address of another machine")
                .isPresent();
        String behindNat = list(false, true, AdvertisedClientPorts.HttpTlsMode.PLAIN)
                .announce(List.of(port))
                .replace(":" + port.address().getPort(), ":1");
        assertThat(under(behindNat, local).tunnel()).isPresent();
    }

    @Test
    void callsAreForwardedOnlyToALeaderThatProtectsThemAlike() {
        AdvertisedClientPorts tls = list(true, false, AdvertisedClientPorts.HttpTlsMode.TLS);
        AdvertisedClientPorts certificates = list(true, false, AdvertisedClientPorts.HttpTlsMode.CLIENT_CERTIFICATES);
        assertThat(under(tls.announce(List.of(port)), tls).takesCalls()).isTrue();
        assertThat(under(certificates.announce(List.of(port)), certificates).takesCalls())
                .isTrue();
        assertThat(under(certificates.announce(List.of(port)), tls).takesCalls())
                .isFalse();
    }

    @Test
    void aFormerLeaderDoesNotPassOnTheConnectionOfAnotherRelay() throws Exception {
        follow();
        try (Socket otherRelay = connect();
                Socket passedOn = accept(leader)) {
            otherRelay.getOutputStream().write(RelayedClientRegistry.header("the former leader's key", LOOPBACK));
            assertThat(passedOn.getInputStream().read()).isEqualTo(-1);
            assertThat(otherRelay.getInputStream().read()).isEqualTo(-1);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
