package io.claviger.cli.handle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.claviger.LockOptions;
import io.claviger.client.DetachedLockClient;
import io.claviger.client.RemoteConfig;
import io.claviger.engine.EngineLimits;
import io.claviger.engine.LockView.ClaimView;
import io.claviger.engine.OwnerKey;
import io.claviger.fixtures.server.TestServer;
import io.claviger.spi.AcquireRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pins the stored form of a handle. Never change the fixture or the numbers: pipelines hold locks during upgrades. */
class LockHandleTest {
    private static final OwnerKey ID =
            OwnerKey.parse("0f1e2d3c-4b5a-4978-8796-a5b4c3d2e1f0").orElseThrow();

    @Test
    void theFixtureOfFormat1IsRead() {
        assertThat(HandleFile.read(Path.of("src/test/resources/handle-format-1.txt")))
                .isEqualTo(new LockHandle(ID, "deploy/st\u00e4ging 1", "ci", List.of("lock1:7654", "lock2:7654")));
    }

    @Test
    void anIdLeadsToTheSameStoredSessionInEveryRelease() {
        LockOptions lease = LockOptions.lease(Duration.ofHours(1));
        try (TestServer server = TestServer.start();
                DetachedLockClient client = DetachedLockClient.connect(RemoteConfig.parse(server.url()))) {
            client.acquire(ID, new AcquireRequest("a", 1, 1, lease, Optional.empty()), Duration.ZERO);

            assertThat(server.lock("a").orElseThrow().holders())
                    .extracting(ClaimView::session)
                    .containsExactly(0xDE7ACB4374282243L);
        }
    }

    @Test
    void aLaterFormatIsRefused() {
        assertThatThrownBy(
                        () -> LockHandle.parse(
                                "claviger-handle.Zm9ybWF0PTImaWQ9MGYxZTJkM2MtNGI1YS00OTc4LTg3OTYtYTViNGMzZDJlMWYwJm5hbWU9YSZpZGVudGl0eT0.9dfd027f"))
                .hasMessageContaining("needs a newer version");
    }

    @Test
    void theLongestNameFits(@TempDir Path folder) {
        LockHandle handle = new LockHandle(ID, "\u65e5".repeat(EngineLimits.MAX_NAME_LENGTH), "", List.of("a:1"));
        try (HandleFile file = HandleFile.open(folder.resolve("handle"))) {
            file.write(handle);
        }
        assertThat(HandleFile.read(folder.resolve("handle"))).isEqualTo(handle);
    }
}
