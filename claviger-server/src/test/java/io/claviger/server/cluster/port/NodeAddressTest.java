package io.claviger.server.cluster.port;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.ServerAddress;
import io.claviger.server.ClusterConfig;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class NodeAddressTest {
    private static final Map<String, String> DEBIAN =
            Map.of("lock1", "127.0.1.1", "lock2", "192.0.2.2", "lock3", "192.0.2.3");
    private static final String MANUAL = "a=lock1,b=lock2,c=lock3";
    private static final String ONE_MACHINE = "a=lock1:1,b=lock1:2,c=127.0.0.1:3";

    private static ClusterConfig config(String node, String members, boolean hasCertificates) {
        Path unread = Path.of("unread");
        return new ClusterConfig(
                node,
                ClusterConfig.parseMembers(members),
                hasCertificates ? Optional.of(new ClusterConfig.NodeTls(unread, unread, unread)) : Optional.empty());
    }

    private static NodeAddress address(ClusterConfig config) throws IOException {
        return NodeAddress.of(
                config,
                host -> Optional.ofNullable(
                        NetUtil.createInetAddressFromIpAddressString(DEBIAN.getOrDefault(host, host))));
    }

    @Test
    void aNodeWhoseNameIsLoopbackOnlyOnItsMachineListensEverywhere() throws IOException {
        NodeAddress everywhere =
                new NodeAddress(new ServerAddress("lock1", 7660), new InetSocketAddress(7660), false, false);
        assertThat(address(config("a", MANUAL, true))).isEqualTo(everywhere);
        assertThat(address(config("a", "a=lock1,b=unknown2,c=unknown3", true))).isEqualTo(everywhere);
    }

    @Test
    void otherNodesListenOnTheirOwnEntry() throws IOException {
        assertThat(address(config("a", ONE_MACHINE, false)).bound()).isEqualTo(new InetSocketAddress("127.0.1.1", 1));
        assertThat(address(config("a", ONE_MACHINE, true)).bound()).isEqualTo(new InetSocketAddress("127.0.1.1", 1));
        assertThat(address(config("b", MANUAL, true)).bound()).isEqualTo(new InetSocketAddress("192.0.2.2", 7660));
    }

    @Test
    void S19_aPortThatOtherMachinesReachNeedsCertificates() {
        for (ClusterConfig open : List.of(
                config("a", MANUAL, false),
                config("b", MANUAL, false),
                config("b", MANUAL, false).withListen(new ServerAddress("127.0.0.1", 1)),
                config("a", ONE_MACHINE, false).withListen(new ServerAddress("0.0.0.0", 1)))) {
            assertThatThrownBy(() -> address(open)).hasMessageContaining("need certificates: --node-ca");
        }
    }

    @Test
    void aNodeBehindNatNeedNotKnowItsOwnName() throws IOException {
        ClusterConfig config = config("a", "a=public:17660,b=lock2,c=lock3", true);
        assertThatThrownBy(() -> address(config)).hasMessageContainingAll("'public' is unknown", "--node-listen");
        assertThat(address(config.withListen(new ServerAddress("0.0.0.0", 7660))))
                .isEqualTo(new NodeAddress(config.address(), new InetSocketAddress(7660), false, true));
    }
}
