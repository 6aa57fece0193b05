package io.claviger.cli.cluster;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import java.util.List;

/** {@code claviger cluster replace}: adds a node again after it has lost its data directory. */
@CommandDefinition(
        name = "replace",
        header = {"Add a node to the cluster again after it has lost its disk.", ""},
        usage = "claviger cluster replace [options] NODE",
        description = "Start the node first, with the same options and an empty data directory.")
final class ClusterReplaceCommand extends NodeJoinCommand {
    @Argument(label = "NODE")
    private String node = "";

    ClusterReplaceCommand(CliContext context) {
        super(context);
    }

    @Override
    List<NodeDetails> nodes(RemoteAdmin admin) {
        return letIn(admin, node, "");
    }
}
