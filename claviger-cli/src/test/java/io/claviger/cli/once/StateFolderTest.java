package io.claviger.cli.once;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests where a host remembers an outage. */
class StateFolderTest {
    @Test
    void O25_withoutHome_theAccountHasTheFolder() {
        assertThat(JobAlertNotifier.stateFolder(Map.of(), "/root")).contains(Path.of("/root/.local/state"));
        assertThat(JobAlertNotifier.stateFolder(Map.of("HOME", "/home/a"), "/root"))
                .contains(Path.of("/home/a/.local/state"));
        assertThat(JobAlertNotifier.stateFolder(Map.of("HOME", "/home/a", "XDG_STATE_HOME", "/state"), "/root"))
                .contains(Path.of("/state"));
        assertThat(JobAlertNotifier.stateFolder(Map.of(), "?")).isEmpty();
    }
}
