package io.claviger.cli;

import static io.claviger.cli.GuideHosts.part;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Types the commands of {@code docs/recovery.md} as they stand, on the servers that the other guides set up. */
class RecoveryPageE2eTest {
    private static final String PAGE = "recovery.md";

    @Test
    @Timeout(600)
    @Tag("full")
    @Tag("release")
    void aServerAndAClusterHaveTheRecordsOfTheirBackups(@TempDir Path folder) throws Exception {
        // The variable skips the 30 seconds that each restore waits.
        GuideHosts hosts = new GuideHosts(folder, Map.of("CLAVIGER_NOW", "true"));
        try {
            hosts.type(part("server.md", "## Connect three hosts", "**3. and 4."));
            hosts.run("lock1", "claviger kv put release saved");
            hosts.type(part(PAGE, "## Back up and restore a server", "To restore it"));
            hosts.run("lock1", "claviger kv put release too-late");
            hosts.type(part(PAGE, "To restore it", "## Back up a cluster"));
            assertThat(hosts.run("lock1", "claviger kv get release")).isEqualTo("saved");

            hosts.type(part("cluster.md", "## Three servers", "The cluster is ready when"));
            hosts.awaitCluster("lock1");
            hosts.type(part(PAGE, "## Back up a cluster", "## Restore a cluster"));
            hosts.run("lock1", "claviger kv put release too-late");
            hosts.type(part(PAGE, "## Restore a cluster", "## The states of the nodes differ"));
            assertThat(hosts.run("lock3", "claviger kv get release")).isEqualTo("saved");

            hosts.type(part(PAGE, "**2.** List the records", ""));
            assertThat(folder.resolve("lock1/side.txt")).content().contains("release", "saved");
        } finally {
            hosts.stop();
        }
    }
}
