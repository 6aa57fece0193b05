package io.claviger.cli.cluster;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Command;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Node;
import java.util.List;

/** {@code claviger cluster status}: shows the nodes of a cluster. */
@Command(
        name = "status",
        header = {"Show the nodes of the cluster, and which one is the leader.", ""},
        usage = "claviger cluster status [options]",
        description =
                "Without a leader, it shows the nodes as a running one sees them, says why, and ends with status 125.")
final class ClusterStatusCommand extends NodesCommand {
    ClusterStatusCommand(CliContext context) {
        super(context);
    }

    @Override
    List<Node> nodes(RemoteAdmin admin) {
        return admin.nodes();
    }
}
