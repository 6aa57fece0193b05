package io.claviger.cli;

import static io.claviger.fixtures.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.claviger.cli.command.BackendClientFactory;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteConfig;
import io.claviger.fixtures.Program;
import io.claviger.fixtures.server.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs commands and opens clients against a {@link TestCluster}. */
final class ClusterCommands {
    static final String[] ALL = {"a", "b", "c"};

    private ClusterCommands() {}

    /** Starts a node as a process of its own. */
    static Program serve(TestCluster cluster, String name, Path directory, String... javaOptions) {
        List<String> command = CliPrograms.command(
                "claviger",
                "serve",
                "--node=" + name,
                "--cluster=" + cluster.memberList(),
                "--data-dir=" + directory,
                "--text-port=" + cluster.textPort(name),
                "--grpc-port=off",
                "--http-port=off",
                "--ipc-socket=off",
                "--election-timeout=" + cluster.electionTimeout().toMillis() + "ms");
        return CliPrograms.isolated(command)
                .jvmOptions(javaOptions)
                .environment(Map.of("CLAVIGER_VOLATILE", ""))
                .start();
    }

    static RemoteAdmin administer(TestCluster cluster, String... names) {
        return RemoteConfig.parse(cluster.url(names)).connectAdmin();
    }

    /** Waits until all nodes are members, and makes one of them the leader. */
    static void makeLeader(TestCluster cluster, String name) throws Exception {
        try (RemoteAdmin admin = administer(cluster)) {
            await("all nodes have joined")
                    .atMost(Program.TIMEOUT)
                    .until(() -> admin.nodes().stream()
                                    .filter(node -> node.state().matches("(leads|follows).*"))
                                    .count()
                            == ALL.length);
        }
        InProcessCli lead =
                InProcessCli.start(new BackendClientFactory(), "cluster", "lead", name, "--url", cluster.url());
        assertThat(lead.status()).as(lead.err()).isZero();
    }
}
