package io.claviger.cli.cluster;

import io.claviger.cli.command.CliContext;
import io.claviger.cli.options.CommandDefinition;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import java.util.List;

/** {@code claviger cluster cancel}: cancels a membership change. */
@CommandDefinition(
        name = "cancel",
        header = {"Cancel a cluster add or replace that is under way.", ""},
        usage = "claviger cluster cancel [options]",
        description = "The members stay as they were. You can add the node again later.")
final class ClusterCancelChangeCommand extends MembershipChangeCommand {
    ClusterCancelChangeCommand(CliContext context) {
        super(context);
    }

    @Override
    List<NodeDetails> nodes(RemoteAdmin admin) {
        return admin.cancelMemberChange();
    }
}
