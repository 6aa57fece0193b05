package io.claviger.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class DataDirectoryResolverTest {
    @Test
    void theStateFolderComesFirst_thenTheHomeVariable_thenTheHomeOfTheAccount() {
        assertThat(DataDirectoryResolver.defaultDirectory(Map.of("XDG_STATE_HOME", "/state", "HOME", "/ada")))
                .hasToString("/state/claviger");
        assertThat(DataDirectoryResolver.defaultDirectory(Map.of("XDG_STATE_HOME", "relative", "HOME", "/ada")))
                .hasToString("/ada/.local/state/claviger");
        assertThat(DataDirectoryResolver.defaultDirectory(Map.of("HOME", "")))
                .hasToString(System.getProperty("user.home") + "/.local/state/claviger");
    }
}
