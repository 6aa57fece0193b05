package io.claviger.cli.cluster;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import java.util.List;

/** {@code claviger cluster lead}: moves the leadership to a node. */
@CommandDefinition(
        name = "lead",
        header = {"Make a node the leader.", ""},
        usage = "claviger cluster lead [options] NODE",
        description =
                "The node must be healthy. Clients reconnect, and their sessions keep their locks. Locks that are bound to a"
                        + " connection end, as at any change of the leader.")
final class ClusterMoveLeaderCommand extends MembershipChangeCommand {
    @Argument(label = "NODE")
    private String node = "";

    ClusterMoveLeaderCommand(CliContext context) {
        super(context);
    }

    @Override
    List<NodeDetails> nodes(RemoteAdmin admin) {
        return admin.lead(node);
    }
}
