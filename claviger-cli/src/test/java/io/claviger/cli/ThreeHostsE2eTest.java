package io.claviger.cli;

import static io.claviger.cli.GuideHosts.part;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Types the commands of {@code docs/server.md} and {@code docs/cluster.md} as they stand. */
class ThreeHostsE2eTest {
    @Test
    @Tag("full")
    void fiveCommandsRunAJobOnThreeHosts_andThreeServersFormACluster(@TempDir Path folder) throws Exception {
        GuideHosts hosts = new GuideHosts(folder, Map.of());
        try {
            hosts.type(part("server.md", "## Connect three hosts", "\n## "));
            // Each host runs the plain job, and only one runs that of the crontab.
            assertThat(Files.readAllLines(folder.resolve("backups"))).hasSize(3 + 1);
            assertThat(folder.resolve("web1/.config/claviger")).isDirectoryNotContaining("glob:**server*");
            hosts.type(part("cluster.md", "## Three servers", "\n## "));
            assertThat(hosts.run("lock3", "claviger cluster status"))
                    .contains("a     lock1:7660", "b     lock2:7660", "c     lock3:7660", "leads");
        } finally {
            hosts.stop();
        }
    }
}
