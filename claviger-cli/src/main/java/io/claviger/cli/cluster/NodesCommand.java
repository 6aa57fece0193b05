package io.claviger.cli.cluster;

import io.claviger.RejectedException;
import io.claviger.cli.command.AdminCommand;
import io.claviger.cli.command.CliContext;
import io.claviger.cli.output.Table;
import io.claviger.cli.output.Table.Align;
import io.claviger.cli.output.Table.Column;
import io.claviger.client.RemoteAdmin;
import io.claviger.client.RemoteAdmin.Node;
import java.util.List;

/** The common part of the commands that print the nodes of a cluster. */
abstract class NodesCommand extends AdminCommand {
    private static final int FAILED = 1;
    private static final List<Column> COLUMNS =
            List.of(new Column("NODE", Align.LEFT), new Column("ADDRESS", Align.LEFT), new Column("STATE", Align.LEFT));

    NodesCommand(CliContext context) {
        super(context);
    }

    /** Does the work of the command, and returns the nodes after it. */
    abstract List<Node> nodes(RemoteAdmin admin);

    @Override
    protected int run() {
        try (RemoteAdmin admin = open()) {
            Table table = new Table(COLUMNS, columns());
            for (Node node : nodes(admin)) {
                table.add(out(), List.of(node.name(), node.address(), node.state()));
            }
            table.finish(out());
            return 0;
        } catch (RejectedException refused) {
            complain(String.valueOf(refused.getMessage()));
            return FAILED;
        }
    }
}
