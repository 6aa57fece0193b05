package io.claviger.cli.cluster;

import io.claviger.cli.command.GroupCommand;
import io.claviger.cli.options.CommandDefinition;

/** {@code claviger cluster}: groups the commands for the nodes of a cluster. */
@CommandDefinition(
        name = "cluster",
        header = {
            "Show, add, replace and remove the nodes of a cluster.",
            "",
            "  claviger cluster status                     which node is the leader",
            "  claviger cluster check                      whether the states are equal",
            "  claviger cluster lead b                     make b the leader",
            "  claviger cluster replace c                  after c has lost its disk",
            "  claviger cluster add d=lock4                a new node",
            "  claviger cluster remove d                   a node that you no longer need",
            "  claviger cluster cancel                     stop an add or replace",
            ""
        },
        usage = "claviger cluster COMMAND",
        subcommands = {
            ClusterStatusCommand.class,
            ClusterDigestCheckCommand.class,
            ClusterMoveLeaderCommand.class,
            ClusterAddCommand.class,
            ClusterReplaceCommand.class,
            ClusterRemoveCommand.class,
            ClusterCancelChangeCommand.class
        })
public final class ClusterCommand extends GroupCommand {}
