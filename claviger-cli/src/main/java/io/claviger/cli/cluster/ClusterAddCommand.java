package io.claviger.cli.cluster;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.Argument;
import io.claviger.cli.options.BadOptionException;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import java.util.List;

/** {@code claviger cluster add}: adds a node to a cluster. */
@CommandDefinition(
        name = "add",
        header = {"Add a node to the cluster.", ""},
        usage = "claviger cluster add [options] NODE=HOST:PORT",
        description = "Start the node first, with all nodes in its --cluster, also itself.")
final class ClusterAddCommand extends NodeJoinCommand {
    @Argument(label = "NODE=HOST:PORT")
    private String node = "";

    ClusterAddCommand(CliContext context) {
        super(context);
    }

    @Override
    List<NodeDetails> nodes(RemoteAdmin admin) {
        int equals = node.indexOf('=');
        if (equals < 1 || equals == node.length() - 1) {
            throw new BadOptionException("'" + node + "' is not NODE=HOST:PORT, as in d=lock4:7660");
        }
        return letIn(admin, node.substring(0, equals), node.substring(equals + 1));
    }
}
