package io.claviger.client;

import static io.claviger.client.ClientConfigs.localhost;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.IndeterminateException;
import io.claviger.ServerAddress;
import io.claviger.client.RemoteAdmin.Grants;
import io.claviger.client.RemoteAdmin.Urgency;
import io.claviger.fixtures.server.TestServer;
import io.claviger.testkit.FaultProxy;
import io.claviger.testkit.FaultProxy.Direction;
import io.claviger.testkit.FaultProxy.Ending;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests an administrator with two addresses of one server. Without pings, a frozen address would outlast a test. */
@Tag("full")
@Timeout(AdminFailoverE2eTest.SECONDS_PER_TEST)
class AdminFailoverE2eTest {
    static final int SECONDS_PER_TEST = 50;

    /** More than the answer to a ping, and less than that together with a response. */
    private static final int BYTES_BEFORE_THE_CUT = 7;

    private final TestServer server = TestServer.start();
    private final FaultProxy first = FaultProxy.to(server.text());
    private final FaultProxy second = FaultProxy.to(server.text());
    private final RemoteConfig config = RemoteConfig.builder()
            .servers(List.of(address(first), address(second)))
            .connectTimeout(ClientConfigs.CONNECT_TIMEOUT)
            .build();

    @AfterEach
    void stop() {
        first.close();
        second.close();
        server.close();
    }

    private static ServerAddress address(FaultProxy proxy) {
        return localhost(proxy.address());
    }

    /** Returns an administrator whose server has answered the first ping. */
    private RemoteAdmin connected() {
        RemoteAdmin admin = config.connectAdmin();
        admin.status();
        admin.status();
        return admin;
    }

    private FaultProxy proxyOf(RemoteAdmin admin) {
        return admin.server().equals(address(first)) ? first : second;
    }

    @Test
    void aFrozenFirstAddressIsPassedOver() {
        first.hold(Direction.TO_CLIENT);
        try (RemoteAdmin admin = config.connectAdmin()) {
            assertThat(admin.server()).isEqualTo(address(second));
        }
    }

    @Test
    void aQueryLeavesAFrozenServer() {
        try (RemoteAdmin admin = connected()) {
            proxyOf(admin).hold(Direction.TO_CLIENT);
            assertThat(admin.status().holders()).isZero();
        }
    }

    @Test
    void aQueryIsRepeatedAfterABrokenConnection() {
        try (RemoteAdmin admin = connected()) {
            proxyOf(admin).cutAfter(Direction.TO_CLIENT, BYTES_BEFORE_THE_CUT, Ending.RST);
            assertThat(admin.status().holders()).isZero();
        }
    }

    @Test
    void aChangeIsNotSentToAFrozenServer() {
        try (RemoteAdmin admin = connected()) {
            proxyOf(admin).hold(Direction.TO_CLIENT);
            assertThat(admin.unlock("n", Grants.ofToken(1), Urgency.NOW)).isZero();
        }
    }

    @Test
    void aChangeWithoutAResponseIsNotRepeated() {
        try (RemoteAdmin admin = connected()) {
            proxyOf(admin).cutAfter(Direction.TO_CLIENT, BYTES_BEFORE_THE_CUT, Ending.RST);
            assertThatThrownBy(() -> admin.unlock("n", Grants.ofToken(1), Urgency.NOW))
                    .isInstanceOf(IndeterminateException.class);
        }
    }

    @Test
    void slowServersAreNotGivenUp() {
        try (RemoteAdmin admin = connected()) {
            first.delay(Direction.TO_CLIENT, Duration.ofMillis(1_500));
            second.delay(Direction.TO_CLIENT, Duration.ofMillis(1_500));
            assertThat(admin.status().holders()).isZero();
        }
    }
}
