package io.claviger.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockClient;
import io.claviger.RejectedException;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.access.AccessRules;
import io.claviger.server.security.Security;
import io.claviger.shedlock.ClavigerLockProvider;
import io.claviger.spring.ClavigerLockRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.health.contributor.Status;

@Tag("full")
class MissingRoleTest {
    @Test
    void aMissingRoleIsNeitherATakenLockNorAnOutage(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(
                folder.resolve("access.yaml"),
                "app: {passwords: ['" + AccessRules.hash("of-app") + "'], allow: {own: [lock]}}");
        try (TestServer server = TestServer.builder()
                        .security(Security.builder().accessFile(file).build())
                        .start();
                LockClient client = RemoteConfig.parse(server.url()).toBuilder()
                        .password("of-app")
                        .build()
                        .connect()) {
            LockConfiguration job =
                    new LockConfiguration(Instant.now(), "foreign", Duration.ofMinutes(1), Duration.ZERO);
            assertThatThrownBy(() -> new ClavigerLockProvider(client).lock(job)).isInstanceOf(RejectedException.class);
            assertThatThrownBy(() ->
                            new ClavigerLockRegistry(client).obtain("foreign").tryLock())
                    .hasMessageContaining("app may not lock 'foreign'");
            assertThat(new ClavigerHealthIndicator(client).health()).returns(Status.UP, health -> health.getStatus());
        }
    }
}
