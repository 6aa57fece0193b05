package io.claviger.cli.cluster;

import io.claviger.UnavailableException;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.output.TablePrinter;
import io.claviger.cli.output.TablePrinter.Align;
import io.claviger.cli.output.TablePrinter.Column;
import io.claviger.client.NodeDetails;
import io.claviger.client.RemoteAdmin;
import java.util.List;

/** Base class of the commands that change the members of a cluster, and then print them. */
abstract class MembershipChangeCommand extends ClusterAdminCommand {
    private static final List<Column> COLUMNS =
            List.of(new Column("NODE", Align.LEFT), new Column("ADDRESS", Align.LEFT), new Column("STATE", Align.LEFT));

    MembershipChangeCommand(CliContext context) {
        super(context, FAILED);
    }

    /** Does the work of the command, and returns the nodes after it. */
    abstract List<NodeDetails> nodes(RemoteAdmin admin);

    @Override
    int run(RemoteAdmin admin) {
        print(nodes(admin));
        return 0;
    }

    @Override
    void showWithoutLeader(UnavailableException failed) {
        print(RemoteAdmin.nodesOf(failed));
    }

    private void print(List<NodeDetails> nodes) {
        TablePrinter table = new TablePrinter(COLUMNS, columns());
        for (NodeDetails node : nodes) {
            table.add(out(), List.of(node.name(), node.address(), node.state()));
        }
        table.finish(out());
    }
}
