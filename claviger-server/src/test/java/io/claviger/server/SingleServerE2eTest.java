package io.claviger.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestServer;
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
        Program.Result server = Program.java(Main.class, folder.toString())
                .jvmOptions("-Xlog:class+load")
                .mergeErr()
                .run();
        List<String> lines = server.out().lines().toList();
        assertThat(server.status()).isZero();
        assertThat(lines).anyMatch(line -> line.contains("io.claviger.server.log.WriteAheadLog "));
        assertThat(lines).filteredOn(line -> line.contains("com.alipay.")).isEmpty();
    }

    static final class Main {
        private Main() {}

        public static void main(String[] arguments) throws Exception {
            TestServer.builder()
                    .grpc()
                    .dataDirectory(Path.of(arguments[0]))
                    .start()
                    .close();
            System.exit(0);
        }
    }
}
