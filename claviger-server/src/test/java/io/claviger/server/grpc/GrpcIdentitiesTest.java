package io.claviger.server.grpc;

import static io.claviger.fixtures.Await.await;
import static io.claviger.fixtures.server.Identities.identity;
import static io.claviger.fixtures.server.Identities.password;
import static io.claviger.server.gate.Commands.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.fixtures.server.TestConnection;
import io.claviger.fixtures.server.TestServer;
import io.claviger.protocol.ldlm.LockRequest;
import io.claviger.protocol.ldlm.LockResponse;
import io.claviger.server.LdlmConfig;
import java.nio.file.Path;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("full")
class GrpcIdentitiesTest {
    private static final String OPS = identity("ops", "*=admin");
    private static final String TEAM = identity("team", "t/*=lock");

    @TempDir
    Path directory;

    private static LdlmClient connect(TestServer server) {
        return LdlmClient.connect(server.grpc()).with(password("team"));
    }

    @Test
    void A2_aConnectionBelongsToItsFirstIdentity() {
        try (TestServer server = TestServer.builder()
                        .grpc()
                        .identities(directory, TEAM, OPS)
                        .start();
                LdlmClient team = connect(server)) {
            String key = team.tryLock("t/1").getKey();
            assertThatThrownBy(() -> team.with(password("ops")).tryLock("t/2"))
                    .hasMessageStartingWith("PERMISSION_DENIED: ops may not use the session of another identity");
            assertThatThrownBy(() -> team.with("wrong").unlock("t/1", key)).hasMessageStartingWith("UNAUTHENTICATED");
            assertThat(team.unlock("t/1", key).getUnlocked()).isTrue();
        }
    }

    @Test
    void A4_withoutTheRole_aHolderGoesOn_andAWaiterIsRefused() {
        try (TestServer server = TestServer.builder()
                        .grpc()
                        .identities(directory, TEAM, OPS)
                        .start();
                TestConnection admin = server.administer("ops");
                LdlmClient team = connect(server)) {
            String key = team.lock(LockRequest.newBuilder().setName("t/1").setLockTimeoutSeconds(300))
                    .getKey();
            assertThat(admin.lock("t/1").orElseThrow().holders().get(0).label()).startsWith("team: LDLM client");
            Future<LockResponse> waiter =
                    team.lockLater(LockRequest.newBuilder().setName("t/1"));
            await().until(() -> admin.waiting("t/1") == 1);
            server.changeIdentities(identity("team", "other=lock"), OPS);
            assertThatThrownBy(() -> waiter.get(20, TimeUnit.SECONDS))
                    .hasMessageContaining("PERMISSION_DENIED: team may not lock 't/1'");
            assertThat(team.renew("t/1", key, 300).getLocked()).isTrue();
            assertThat(team.unlock("t/1", key).getUnlocked()).isTrue();
        }
    }

    @Test
    void A3_aRemovedIdentityLosesItsConnection() {
        try (TestServer server = TestServer.builder()
                        .grpc()
                        .identities(directory, TEAM, OPS)
                        .start();
                TestConnection admin = server.administer("ops");
                LdlmClient team = connect(server)) {
            assertThat(team.tryLock("t/1").getLocked()).isTrue();
            server.changeIdentities(OPS);
            await().until(() -> admin.lock("t/1").isEmpty());
        }
    }

    @Test
    void A3_aRemovedIdentityLosesItsConnection_alsoWithAnUnfinishedCall() {
        try (TestServer server = TestServer.builder()
                        .grpc()
                        .identities(directory, TEAM, OPS)
                        .start();
                TestConnection admin = server.administer("ops");
                LdlmClient team = connect(server)) {
            assertThat(team.tryLock("t/1").getLocked()).isTrue();
            // A call that is never complete keeps a connection from ending in order.
            team.beginCall();
            Future<LockResponse> waiter =
                    team.lockLater(LockRequest.newBuilder().setName("t/1"));
            await().until(() -> admin.waiting("t/1") == 1);
            server.changeIdentities(OPS);
            assertThatThrownBy(() -> waiter.get(20, TimeUnit.SECONDS)).hasMessageContaining("PERMISSION_DENIED");
            await().until(() -> admin.lock("t/1").isEmpty());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"claims", "sessions"})
    void A5_atALimit_anotherConnectionCanStillUnlock(String limit) {
        try (TestServer server = TestServer.builder()
                        .grpc()
                        .ldlm(LdlmConfig.DEFAULT.withKeepOnDisconnect(true))
                        .identities(directory, TEAM + "  limits: {" + limit + ": 1}\n")
                        .start();
                LdlmClient first = connect(server);
                LdlmClient second = connect(server)) {
            String key = first.tryLock("t/1").getKey();
            assertThatThrownBy(() -> second.tryLock("t/2"))
                    .hasMessageStartingWith("RESOURCE_EXHAUSTED: team has reached its limit (" + limit + ": 1)");
            assertThat(second.unlock("t/1", key).getUnlocked()).isTrue();
        }
    }
}
