package io.claviger.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerStartExceptionTest {
    @Test
    void aMessageOfTheSystemGetsItsContextAlsoIfItHasASlash() {
        assertThat(ServerStartException.dataUnusable(new IOException("Input/output error")))
                .hasMessage("the data directory cannot be used: Input/output error");
    }

    @Test
    void aRecognizedReasonKeepsItsMessage(@TempDir Path directory) throws IOException {
        Files.createDirectory(directory.resolve("log"));
        ServerConfig config = ServerConfig.builder()
                .textPort(0)
                .grpcPort(ServerConfig.OFF)
                .dataDirectory(directory)
                .build();
        assertThatThrownBy(() -> ClavigerServer.start(config).close())
                .isInstanceOf(ServerStartException.class)
                .hasMessageStartingWith(directory + " is not a data directory of Claviger");
    }
}
