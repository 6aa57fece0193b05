package io.claviger.cli.cluster;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import java.util.List;

/** {@code claviger cluster remove}: removes a node from a cluster. */
@CommandDefinition(
        name = "remove",
        header = {"Remove a node from the cluster.", ""},
        usage = "claviger cluster remove [options] NODE",
        description = "At least three nodes must remain, and a majority of them must work. A leader passes the"
                + " leadership on first. Stop the node afterwards.")
final class ClusterRemoveCommand extends MembershipChangeCommand {
    @Argument(label = "NODE")
    private String node = "";

    ClusterRemoveCommand(CliContext context) {
        super(context);
    }

    @Override
    List<NodeDetails> nodes(RemoteAdmin admin) {
        return admin.remove(node);
    }
}
