package io.claviger.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts a server without a cluster in a JVM of its own. */
@Tag("full")
@Timeout(120)
class SingleServerE2eTest {
    @Test
    void aSingleServerNeverLoadsJRaft(@TempDir Path folder) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Xlog:class+load",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        folder.toString())
                .redirectErrorStream(true)
                .start();
        List<String> lines = process.inputReader(UTF_8).lines().toList();
        assertThat(process.waitFor()).isZero();
        assertThat(lines).anyMatch(line -> line.contains("io.claviger.server.log.WriteAheadLog "));
        assertThat(lines).filteredOn(line -> line.contains("com.alipay.")).isEmpty();
    }

    static final class Main {
        private Main() {}

        public static void main(String[] arguments) throws Exception {
            ClavigerServer.start(ServerConfig.builder()
                            .textPort(0)
                            .grpcPort(0)
                            .dataDirectory(Path.of(arguments[0]))
                            .build())
                    .close();
            System.exit(0);
        }
    }
}
