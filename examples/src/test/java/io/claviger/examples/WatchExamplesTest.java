package io.claviger.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.LockClient;
import io.claviger.kv.Value;
import io.claviger.local.LocalBackend;
import io.claviger.local.LocalLockSpace;
import io.claviger.test.VirtualTime;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class WatchExamplesTest {
    @Test
    void theSettingsFollowTheRecords() {
        AtomicBoolean isShutDown = new AtomicBoolean();
        LocalLockSpace space = new LocalLockSpace(new VirtualTime(), 1, 1);
        try (LockClient client = LockClient.over(new LocalBackend(space, Runnable::run, () -> {}))) {
            Map<String, Value> settings = new HashMap<>(Map.of("config/stale", Value.text("")));
            client.keyValues().put("config/old", Value.text("1"));
            WatchExamples.followSettings(client, settings, () -> isShutDown.set(true));
            assertThat(settings).containsOnlyKeys("config/old");
            client.keyValues().put("config/new", Value.text("2"));
            client.keyValues().delete("config/old");
            assertThat(settings).containsOnlyKeys("config/new");
            assertThat(isShutDown).isFalse();
        }
        assertThat(isShutDown).as("the watch has failed with its client").isTrue();
    }
}
