package io.claviger.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.fixtures.server.TestServer;
import io.claviger.server.FrontAddress;
import io.claviger.server.security.Security;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the message of a command without a password, within a job and outside. */
@Tag("full")
class NestedPasswordTest {
    private static final String HINT = "claviger run has removed the password. Set CLAVIGER_PASSWORD_FILE";

    @Test
    void aCommandWithinAJobSaysWhyItHasNoPassword(@TempDir Path folder) throws Exception {
        Security security = Security.builder()
                .accessFile(Files.writeString(folder.resolve("access.yaml"), "{}"))
                .build();
        for (String line : List.of("run a -- true", "hold a", "kv get a", "once ls", "ls", "cluster status")) {
            // A new server has no delay from the earlier attempts.
            try (TestServer server = TestServer.builder().security(security).start()) {
                String url = FrontAddress.text(server.text());
                assertThat(error(line, Map.of("CLAVIGER_URL", url, "CLAVIGER_LOCK", "job")))
                        .as(line)
                        .contains(HINT);
                assertThat(error(line, Map.of("CLAVIGER_URL", url)))
                        .contains("a password is required")
                        .doesNotContain(HINT);
            }
        }
    }

    private static String error(String line, Map<String, String> environment) throws Exception {
        InProcessCli command = InProcessCli.start(new BackendClientFactory(), environment, line.split(" ", -1));
        assertThat(command.status()).as(line).isPositive();
        return command.err();
    }
}
