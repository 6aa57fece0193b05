package io.claviger.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.Lease;
import io.claviger.LockClient;
import io.claviger.LossReason;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.server.ClavigerServer;
import io.claviger.server.ServerConfig;
import io.claviger.server.ServerStartException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The examples of {@code docs/java.md}, word for word. */
class ServerExamplesTest {
    private final List<String> names = new ArrayList<>();

    private static void embed(Consumer<String> use) throws ServerStartException {
        ServerConfig config =
                ServerConfig.builder().textPort(0).grpcPort(ServerConfig.OFF).build();
        try (ClavigerServer server = ClavigerServer.start(config)) {
            int port = server.fronts().get(0).address().getPort();
            use.accept("claviger://127.0.0.1:" + port);
        }
    }

    private void administer(String url) {
        try (RemoteAdmin admin = RemoteConfig.parse(url).connectAdmin()) {
            admin.forEachLock("jobs/", lock -> names.add(lock.name()));
            admin.unlock("jobs/nightly", RemoteAdmin.Grants.all(), RemoteAdmin.Urgency.WHEN_SAFE);
        }
    }

    @Test
    void anAdministratorListsAndRevokesALockOfAnEmbeddedServer() throws ServerStartException {
        embed(url -> {
            try (LockClient client = LockClient.connect(url)) {
                Lease lease = client.lock("jobs/nightly").acquireAsync().join();
                CompletableFuture<LossReason> lost = new CompletableFuture<>();
                lease.onLost(lost::complete);
                administer(url);
                assertThat(lost).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(LossReason.REVOKED);
            }
        });
        assertThat(names).containsExactly("jobs/nightly");
    }
}
