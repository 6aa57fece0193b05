package io.claviger.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ServerConfigTest {
    @Test
    void theShortConstructorDescribesAVolatileServerWithoutAConsole() {
        ServerConfig built = ServerConfig.builder()
                .console(false)
                .maxConnections(9)
                .eventLoops(2)
                .build();
        assertThat(new ServerConfig(
                        built.text(),
                        built.grpc(),
                        built.http(),
                        Optional.empty(),
                        false,
                        LdlmConfig.DEFAULT,
                        9,
                        2,
                        built.security()))
                .isEqualTo(built);
    }

    @Test
    void theShortConstructorForLdlmHasTheDefaultsForARestart() {
        Duration idle = Duration.ofSeconds(7);
        Duration every = Duration.ofSeconds(5);
        Duration within = Duration.ofSeconds(3);
        assertThat(new LdlmConfig(true, idle, every, within))
                .isEqualTo(LdlmConfig.DEFAULT
                        .withKeepOnDisconnect(true)
                        .withRestSessionIdle(idle)
                        .withKeepAlive(every, within));
    }
}
